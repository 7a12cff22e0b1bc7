using System.IO.Compression;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Client;
using Xunit.Abstractions;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class FleetColumnsTests
{
    private const long Now = 1_797_900_000_000;

    private readonly ITestOutputHelper _output;
    private readonly Random _dice = new(7);
    private readonly FleetState _fleet = new();
    private readonly FleetColumns _columns = new();
    private long _version;

    public FleetColumnsTests(ITestOutputHelper output)
    {
        _output = output;
        Take(Enumerable.Range(0, 1_000).Select(i => new FleetNode
        {
            NodeId = $"n-{i}",
            Identity = new NodeIdentity { Name = $"web-{i:0000}", Labels = { ["rack"] = $"r{i % 20}" } },
            Standing = new NodeStanding { State = AvailabilityUp, SinceMs = Now - _dice.Next(), Availability24H = 1 },
            Vitals = Vitals(),
        }));
    }

    [Fact]
    public void A_second_in_which_all_numbers_change_at_random_is_less_than_10_kB()
    {
        Take(_fleet.Rows.Select(r => new FleetNode { NodeId = r.Id, Vitals = Vitals() }));
        var (whole, changes) = (Frame(0).Bytes, Frame(1).Bytes);
        _output.WriteLine($"whole {whole} bytes, changes {changes} bytes");
        Assert.InRange(changes, 1_000, 10_000);
        Assert.True(whole > 2 * changes);
    }

    [Fact]
    public void Who_comes_a_little_later_brings_his_own_numbers_alone()
    {
        var late = _fleet.Find("n-3")!;
        Take([new FleetNode { NodeId = late.Id, Vitals = new NodeVitals(late.Vitals) { Load1 = 17.04f } }]);
        var (bytes, frame) = Frame(1);
        Assert.InRange(bytes, 1, 400);
        Assert.False(frame.TryGetProperty("cpu", out _));
        Assert.Equal([-1, -1, -1, 17, -1], frame.GetProperty("load1").EnumerateArray().Take(5).Select(v => v.GetDouble()));
    }

    [Fact]
    public void A_page_that_missed_some_frames_gets_what_changed_in_all_of_them()
    {
        Take(
            [new FleetNode { NodeId = "n-1", Standing = new NodeStanding { State = AvailabilityDown, SinceMs = Now, Reason = "silent" } }]);
        Take([new FleetNode { NodeId = "n-2", Standing = new NodeStanding { State = AvailabilityLeft, SinceMs = Now } }]);
        Assert.Equal(["-1", "down", "left", "-1"], Texts(Frame(1).Json, "state").Take(4));
        Assert.Equal(["-1", "-1", "left", "-1"], Texts(Frame(2).Json, "state").Take(4));
        Assert.Equal("silent", Texts(Frame(1).Json, "reason")[1]);
    }

    [Fact]
    public void When_nodes_come_or_go_the_list_is_told_anew()
    {
        Take([], "n-0");
        var names = Texts(Frame(1).Json, "name");
        Assert.Equal((999, "web-0001"), (names.Count, names[0]));
        Assert.Equal(names, Texts(Frame(77).Json, "name"));
    }

    private static List<string> Texts(JsonElement frame, string column) =>
        [.. frame.GetProperty(column).EnumerateArray().Select(v => v.ToString())];

    private void Take(IEnumerable<FleetNode> nodes, params string[] gone)
    {
        var frame = new FleetFrame
        {
            Full = _version == 0,
            Version = ++_version,
            TimeMs = Now,
            Seed = new SeedInfo { Name = "seed-1", Version = "1.0.0" },
        };
        frame.Nodes.Add(nodes);
        frame.Removed.Add(gone);
        Assert.True(_fleet.Apply(frame));
        _columns.Take(_fleet);
    }

    private (int Bytes, JsonElement Json) Frame(long known)
    {
        var bytes = CompressedResponse.Live(json => _columns.Write(json, known));
        using var plain = new GZipStream(new MemoryStream(bytes), CompressionMode.Decompress);
        return (bytes.Length, JsonSerializer.Deserialize<JsonElement>(plain));
    }

    private NodeVitals Vitals()
    {
        return new NodeVitals
        {
            TimeMs = Now,
            Cpu = Share(),
            Memory = Share(),
            Disk = Share(),
            RxBytesPerS = Rate(),
            TxBytesPerS = Rate(),
            Load1 = _dice.NextSingle() * 4,
        };

        float Share() => (float)Math.Pow(_dice.NextDouble(), 2);
        double Rate() => Math.Pow(10, 3 + (3 * _dice.NextDouble()));
    }
}
