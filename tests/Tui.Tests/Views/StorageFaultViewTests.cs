using ClusterMonitor.Tui.Views;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class StorageFaultViewTests : ViewTestBase
{
    private const string LongText = "btrfs metadata on /srv/containers/storage is 98% full; delete snapshots or many small files, or add a "
        + "device, and then run `btrfs balance start -dusage=50 '/srv/containers/storage'` as root on the node that reports this alert";

    [Fact]
    public void The_node_view_shows_an_alert_without_data()
    {
        SampleFleet.OpenNode(_state, 2);
        ApplyAlert(AlertState.Unknown);

        Assert.Contains("! alert a1 no data: btrfs metadata", DrawWords(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("node")]
    [InlineData("nodes")]
    [InlineData("alerts")]
    public void The_full_text_of_an_alert_is_one_key_away(string view)
    {
        SampleFleet.OpenNode(_state, 2);
        SampleStatus.ApplyProblems(_state);
        ApplyAlert(AlertState.Firing);
        _state.Fleet.Status!.Problems.Insert(0, new StatusProblem { Kind = ProblemKind.Alert, Names = { "db" }, AlertIds = { "a1" } });
        _state.SwitchTo(_state.GetView(view));
        DrawWords();
        Type("!");
        Assert.Matches(" i (full )?text ", DrawWords());

        Type("i");
        Assert.Contains(LongText, DrawWords(), StringComparison.Ordinal);

        Press(Key.Esc);
        Assert.Equal(view, _state.View.Name);
    }

    [Fact]
    public void The_hardware_table_shows_whole_names_readings_and_states()
    {
        OpenThinPool();

        Assert.Matches(@"thin pool pve-storage/data_tdata \|.* 98% data unknown \|", DrawWords());
    }

    [Fact]
    public void Only_nodes_with_pools_have_pool_charts()
    {
        SampleFleet.OpenNode(_state, 2);
        Assert.Empty(GetPoolRequests());

        OpenThinPool();
        var request = Assert.Single(GetPoolRequests());
        Assert.Equal("data", ((HistoryQuery)request.Request).Selectors[0].Attributes["resource"]);
        var before = DrawWords();
        Assert.Contains("- data pve-storage/", before, StringComparison.Ordinal);

        var times = Enumerable.Range(1, 200).Select(i => SampleFleet.Now.AddSeconds(i - 220).ToUnixTimeMilliseconds()).ToList();
        request.OnResponse(new HistoryResponse { Series = { new HistorySeries { TimeMs = { times }, Avg = { times.Select(_ => 0.9) } } } });
        Assert.NotEqual(before, DrawWords());
    }

    private static MetricDescriptorProto DescribePool(string name, string key, string value) => new()
    {
        Name = name,
        Attributes =
        {
            new MetricAttribute { Key = "type", Value = "thin pool" },
            new MetricAttribute { Key = "device", Value = "pve-storage/data_tdata" },
            new MetricAttribute { Key = key, Value = value },
        },
    };

    private IEnumerable<SeedRequest> GetPoolRequests() => _state.View.GetRequests(_state)
        .Where(request => request.Request is HistoryQuery { Selectors: [{ Metric: "hw.thin_pool.utilization" }] });

    private void OpenThinPool()
    {
        SampleFleet.OpenNode(_state, 2);
        _state.Node.ApplyDetail(new NodeDetail
        {
            Node = SampleFleet.CreateDetail(2).Node,
            Metrics = { DescribePool("hw.status", "state", "failed"), DescribePool("hw.thin_pool.utilization", "resource", "data") },
            Current = { double.NaN, 0.98 },
        });
    }

    private void ApplyAlert(AlertState state)
    {
        var alert = new AlertInfo { Id = "a1", NodeId = _state.Node.Id, State = state, Severity = Severity.Critical, Text = LongText };
        _state.Alerts.Apply(new AlertsFrame { Full = true, Version = 1, Alerts = { alert } });
    }

    /// <summary>Returns the text of an 80x24 screen with single spaces between words.</summary>
    private string DrawWords()
    {
        var screen = new Screen(80, 24);
        DashboardRenderer.Draw(screen, _state);
        return string.Join(' ', screen.Dump().Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries));
    }
}
