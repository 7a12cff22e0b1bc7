using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.Web.Live;
using Jint;
using Jint.Native;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Verifies that the web UI node filter matches the same nodes as the dashboard filter.</summary>
public sealed class FilterScriptTests : IDisposable
{
    private const string TestModule = """
        import { parseFilter } from './js/nodes/filter.js';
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

    private void AssertSameMatches(string filter)
    {
        var nodeFilter = NodeFilter.Parse(filter);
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
            Standing = new NodeStanding { State = state },
            Vitals = !isUp ? null : new NodeVitals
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
