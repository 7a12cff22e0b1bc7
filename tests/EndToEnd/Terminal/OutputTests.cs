using System.Text.Json;

namespace ClusterMonitor.EndToEnd.Terminal;

/// <summary>A seed with one agent, shared by all tests in a class.</summary>
public sealed class SingleAgentFleetFixture : IAsyncLifetime
{
    internal MonitoredFleet Fleet { get; } = new();

    public async Task InitializeAsync()
    {
        await Fleet.StartSeedAsync();
        Fleet.StartAgent("web-1", "--label", "rack=a7");
        await Fleet.WaitForAsync("both nodes report metrics", s => s.GetCpu("seed") is not null && s.GetCpu("web-1") is not null);
    }

    public async Task DisposeAsync() => await Fleet.DisposeAsync();
}

/// <summary>Verifies the output formats that scripts depend on.</summary>
public sealed class OutputTests(SingleAgentFleetFixture fixture) : IClassFixture<SingleAgentFleetFixture>
{
    private readonly MonitoredFleet _fleet = fixture.Fleet;

    [Fact]
    public async Task Status_JSON_contains_all_documented_fields()
    {
        await _fleet.WaitForAsync(
            "availability is known",
            s => s.Find("web-1") is { } n && n.GetProperty("availability").GetProperty("1h").ValueKind == JsonValueKind.Number);

        var node = JsonElement.Parse((await QueryAsync("node", "list", "--json", "--filter", "web-1")).GetOutputOrThrow());
        string[] fields =
        [
            "name", "id", "address", "state", "since", "reason", "last_sample", "incarnation", "labels", "agent_version", "os", "metrics",
            "availability",
        ];
        Assert.All(fields, f => Assert.True(node.TryGetProperty(f, out _), $"Field {f} is missing from {node}"));
        Assert.Equal("a7", node.GetProperty("labels").GetProperty("rack").GetString());
        string[] metrics =
        [
            "cpu", "mem", "swap", "disk", "rx_bytes_per_s", "tx_bytes_per_s", "read_bytes_per_s", "write_bytes_per_s", "load1", "updates",
        ];
        Assert.All(metrics, m => Assert.True(node.GetProperty("metrics").TryGetProperty(m, out _), $"Metric {m} is missing from {node}"));
        Assert.InRange(node.GetProperty("metrics").GetProperty("cpu").GetDouble(), 0, 1);
        Assert.InRange(node.GetProperty("metrics").GetProperty("mem").GetDouble(), 0, 1);
        string[] windows = ["1h", "24h", "7d", "30d"];
        Assert.All(windows, w => Assert.InRange(node.GetProperty("availability").GetProperty(w).GetDouble(), 0, 1));
    }

    [Fact]
    public async Task Status_prints_a_table_by_default()
    {
        var result = await QueryAsync("node", "list");
        Assert.Equal(0, result.ExitCode);
        Assert.Contains("web-1", result.Out, StringComparison.Ordinal);
        Assert.Contains("up", result.Out, StringComparison.Ordinal);
        Assert.Contains("no receivers are configured", Assert.Single(result.ErrorLines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("system.cpu.utilization", "1")]
    [InlineData("system.memory.utilization", "1")]
    [InlineData("system.network.io", "By")]
    public async Task History_returns_points_with_time_min_avg_and_max(string metric, string unit)
    {
        var result = await Wait.ForAsync(
            "points of " + metric,
            () => _fleet.QueryAsync("metric", "history", "web-1", metric, "--since", "5m", "--step", "1s", "--json"),
            e => e.ExitCode == 0 && JsonDocument.Parse(e.Out).RootElement.GetProperty("points").GetArrayLength() > 1);
        var root = JsonDocument.Parse(result.Out).RootElement;
        Assert.Equal("web-1", root.GetProperty("node").GetString());
        Assert.Equal(metric, root.GetProperty("metric").GetString());
        Assert.StartsWith(unit, root.GetProperty("unit").GetString(), StringComparison.Ordinal);
        Assert.Equal(1, root.GetProperty("step_s").GetDouble());
        Assert.Equal(JsonValueKind.Object, root.GetProperty("attributes").ValueKind);
        Assert.All(root.GetProperty("points").EnumerateArray(), p =>
        {
            Assert.Equal(4, p.GetArrayLength());
            Assert.Equal(0, p[0].GetInt64() % 1000);
            Assert.True(p[1].GetDouble() <= p[2].GetDouble() && p[2].GetDouble() <= p[3].GetDouble());
        });
    }

    [Theory]
    [InlineData("nobody", "system.cpu.utilization")]
    [InlineData("web-1", "no.such.metric")]
    public async Task History_reports_a_single_line_error_for_an_unknown_node_or_metric(string node, string metric)
    {
        var result = await QueryAsync("metric", "history", node, metric, "--since", "5m");
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(node == "nobody" ? node : metric, Assert.Single(result.ErrorLines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Events_are_printed_as_JSON_lines_with_state_names()
    {
        var events = await _fleet.GetEventsAsync("web-1");
        Assert.Equal(["time", "node", "from", "to", "reason"], events[0].EnumerateObject().Select(p => p.Name));
        Assert.Equal("up", events[^1].GetProperty("to").GetString());
    }

    [Theory]
    [InlineData("120x40")]
    [InlineData("80x24")]
    public async Task Frame_fits_the_requested_height_and_lists_the_nodes(string size)
    {
        var result = await QueryAsync("dashboard", "frame", "--size", size);
        Assert.Equal(0, result.ExitCode);
        var lines = result.Out.TrimEnd('\n').Split('\n');
        Assert.True(lines.Length <= int.Parse(size.Split('x')[1], System.Globalization.CultureInfo.InvariantCulture));
        Assert.Contains(lines, l => l.Contains("web-1", StringComparison.Ordinal));
        Assert.DoesNotContain('\u001b', result.Out);
    }

    [Fact]
    public async Task Frame_succeeds_at_a_size_of_10x5()
    {
        var result = await QueryAsync("dashboard", "frame", "--size", "10x5");
        Assert.Equal(0, result.ExitCode);
    }

    [Fact]
    public async Task Sample_command_does_not_require_a_seed()
    {
        var result = await RunningProgram.RunAsync(Programs.NodeAgent, _fleet.Folder, "agent", "sample", "--count", "1", "--json");
        Assert.Equal(0, result.ExitCode);
        Assert.Contains("system.cpu.utilization", result.Out, StringComparison.Ordinal);
    }

    /// <summary>Runs a <c>Tui</c> command, retrying if a busy seed does not respond in time.</summary>
    private Task<ProgramResult> QueryAsync(params string[] args) => Wait.ForAsync(
        "the seed responds", () => _fleet.RunTuiAsync(args), e => !e.Error.Contains("no response from seed", StringComparison.Ordinal));
}
