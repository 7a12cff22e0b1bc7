using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.Web.Live;
using Jint;
using Jint.Native;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Verifies that the web UI node filter matches the same nodes as the dashboard filter.</summary>
public sealed class FilterScriptTests : IDisposable
{
    private const string TestModule = """
        import { findFilterError, parseFilter } from './js/nodes/filter.js';
        export const error = (frame, text) => findFilterError(text, JSON.parse(frame)) ?? '';
        export function names(frame, text) {
          const fleet = JSON.parse(frame);
          const matches = parseFilter(text);
          return fleet.name.filter((name, index) => matches(fleet, index)).join(', ');
        }
        """;

    private readonly FleetState _fleet = new();
    private readonly Engine _engine = new();
    private readonly JsValue _getNames;
    private readonly string _frame;

    public FilterScriptTests()
    {
        var frame = new FleetFrame { Full = true, SeedIncarnation = 1, Version = 1, TimeMs = 1 };
        frame.Nodes.Add(CreateNode("gpu-a001", AvailabilityUp, ("rack", "a1"), ("role", "db")));
        frame.Nodes.Add(CreateNode("GPU-A002", AvailabilitySuspect, ("rack", "A10"), ("place", "Hall 2, left = west")));
        frame.Nodes.Add(CreateNode("web(1)*.example", AvailabilityDown, ("Rack", "a1")));
        frame.Nodes.Add(CreateNode("数据-\u001b", AvailabilityUnreachable));
        frame.Nodes[0].Identity.MergeFrom(new NodeIdentity { Kernel = "6.1.0-31-amd64", Cores = 8, MemoryBytes = 16L << 30 });
        frame.Nodes[0].Summary.MergeFrom(new NodeSummary { RebootRequired = true, Updates = 3, DiskFullInS = 5_400 });
        frame.Nodes[1].Identity.MergeFrom(new NodeIdentity { Os = "Alpine Linux", Kernel = "6.12.4", Cores = 2, MemoryBytes = 1L << 30 });
        frame.Nodes[1].Summary.MergeFrom(new NodeSummary { RebootRequired = false });
        _fleet.Apply(frame);
        var columns = new ColumnarFleetSerializer();
        columns.Update(_fleet);
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream))
        {
            columns.Write(json, includeExtraColumns: true);
        }

        _frame = Encoding.UTF8.GetString(stream.ToArray());
        WebScriptLoader.AddModule(_engine, "../lib/patterns.js", "js/lib/patterns.js");
        WebScriptLoader.AddModules(_engine, "js/nodes/filter.js");
        _engine.Modules.Add("caller", TestModule);
        _getNames = _engine.Modules.Import("caller").Get("names");
    }

    public static TheoryData<string> FilterExpressions =>
    [
        "cpu>49 CPU<51%", "cpu>50", "memory>24.5 mem<2.55e1", "swap>9", "disk>=50", "load>3.9", "rx>1.9MB", "rx>2MB", "rx>1M",
        "rx<2Mi", "rx<2mb", "tx<2kilobytes", "read>.5kB", "write>1.2.3", "cpu>", "<5", "constructor>5", "constructor=a*",
        "rack=A1", "Rack=a1", "rack=", "!rack=*", "place=hall*", "left", "STATE:DO", "state:", "!gpu !web", "(1)*.", "10.0.0.7",
        "debian", "!!gpu", "place=\"hall 2, left = west\"", "!\"place=Hall 2*\" gpu", "\"debian gnu", "\"!gpu\"", "\"\"",
    ];

    public void Dispose() => _engine.Dispose();

    [Theory]
    [MemberData(nameof(FilterCases.All), MemberType = typeof(FilterCases))]
    public void Matches_the_dashboard_filter_for_the_shared_test_cases(string filter, int count)
    {
        Assert.InRange(count, 0, 26);
        AssertSameMatches(filter);
    }

    [Theory]
    [MemberData(nameof(FilterExpressions))]
    public void Matches_the_dashboard_filter_for_every_kind_of_term(string filter) => AssertSameMatches(filter);

    [Theory]
    [InlineData("OS:alpine", "GPU-A002")]
    [InlineData("os:\"debian gnu\" gpu", "gpu-a001")]
    [InlineData("kernel:6.1", "gpu-a001")]
    [InlineData("kernel:6.*", "gpu-a001, GPU-A002")]
    [InlineData("cores>4", "gpu-a001")]
    [InlineData("cores<4", "GPU-A002")]
    [InlineData("ram>8GiB", "gpu-a001")]
    [InlineData("ram<2G", "GPU-A002")]
    [InlineData("updates<5", "gpu-a001")]
    [InlineData("reboot:yes", "gpu-a001")]
    [InlineData("full<1d", "gpu-a001")]
    [InlineData("full>1.4h full<91m", "gpu-a001")]
    [InlineData("full<1h", "")]
    [InlineData("Reboot:No", "GPU-A002")]
    public void A_property_selects_only_the_nodes_for_which_it_is_known(string filter, string expected)
    {
        Assert.Equal(expected, _engine.Invoke(_getNames, _frame, filter).AsString());
        AssertSameMatches(filter);
    }

    [Theory]
    [InlineData("security>0", "unknown field \"security\"; use state:")]
    [InlineData("!security<1", "unknown field \"security\"")]
    [InlineData("gpu distro:debian", "unknown field \"distro\"")]
    [InlineData("reboot:maybe", "invalid term \"reboot:maybe\"")]
    [InlineData("os=debian", "no node has the label \"os\"; use state:")]
    [InlineData("ram>16", "missing unit in \"ram>16\"; write it like ram>16GiB")]
    [InlineData("full<24", "missing unit in \"full<24\"; write it like full<24h")]
    [InlineData("full<2days", "invalid comparison")]
    [InlineData("full<-2d", "invalid comparison")]
    [InlineData("reboot", "the field \"reboot\" needs a value; use state:")]
    [InlineData("!Updates", "the field \"Updates\" needs a value")]
    [InlineData("cpu:80", "unknown field \"cpu\"")]
    [InlineData("cpu>=80", "invalid comparison \"cpu>=80\"")]
    [InlineData("rx>fast", "invalid comparison \"rx>fast\"")]
    [InlineData("state:dwn", "unknown state \"dwn\"; the states are up,")]
    [InlineData("rol=db", "no node has the label \"rol\"; the labels are Rack, place, rack, role")]
    [InlineData("state=down", "no node has the label \"state\"; use state:")]
    public void An_unknown_field_is_an_error(string filter, string expected)
    {
        Assert.StartsWith(expected, NodeFilter.Parse(filter).FindError(_fleet.Rows), StringComparison.Ordinal);
        AssertSameMatches(filter);
    }

    [Fact]
    public void A_valid_filter_that_matches_nothing_is_not_an_error()
    {
        string[] filters =
        [
            "role=web", "!canary=true", "version:9", "nothing", "db.example:5432", "https://shop.example/",
            .. SummaryColumn.All.Select(column => $"{column.FilterWord}>9000000"),
            .. Enum.GetValues<AvailabilityState>().SelectMany(state => new[] { state.ToName(), Client.Formatting.StateNames.Format(state) })
                .Select(state => $"state:{state}"),
        ];
        Assert.All(filters, filter => Assert.Null(NodeFilter.Parse(filter).FindError(_fleet.Rows)));
        Assert.All(filters, filter => Assert.Equal("", GetScriptError(filter)));
    }

    private string GetScriptError(string filter) =>
        _engine.Invoke(_engine.Modules.Import("caller").Get("error"), _frame, filter).AsString();

    private void AssertSameMatches(string filter)
    {
        var nodeFilter = NodeFilter.Parse(filter);
        Assert.Equal(nodeFilter.FindError(_fleet.Rows) ?? "", GetScriptError(filter));
        Assert.Equal(
            string.Join(", ", _fleet.Rows.Where(nodeFilter.Matches).Select(r => r.Name)),
            _engine.Invoke(_getNames, _frame, filter).AsString());
    }

    private static FleetNode CreateNode(string name, AvailabilityState state, params (string Key, string Value)[] labels)
    {
        var identity = new NodeIdentity { Name = name, Address = $"10.0.0.{name.Length}:4053", Os = "Debian GNU/Linux 13" };
        foreach (var (key, value) in labels)
        {
            identity.Labels[key] = value;
        }

        var isUp = state is AvailabilityUp or AvailabilitySuspect;
        return new FleetNode
        {
            NodeId = name,
            Identity = identity,
            Status = new NodeStatus { State = state },
            Summary = !isUp ? null : new NodeSummary
            {
                TimeMs = 1,
                Cpu = 0.5f,
                Memory = 0.25f,
                Swap = 0.1f,
                Disk = float.NaN,
                Load1 = 4,
                RxBytesPerS = 2_000_000,
                TxBytesPerS = 1_500,
                ReadBytesPerS = 640,
                WriteBytesPerS = 0,
            },
        };
    }
}
