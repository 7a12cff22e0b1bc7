using System.IO.Compression;
using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.Live;
using Xunit.Abstractions;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class ColumnarFleetSerializerTests
{
    private const long Now = 1_797_900_000_000;

    private readonly ITestOutputHelper _output;
    private readonly Random _random = new(7);
    private readonly FleetState _fleet = new();
    private readonly ColumnarFleetSerializer _columns = new();
    private long _version;

    public ColumnarFleetSerializerTests(ITestOutputHelper output)
    {
        _output = output;
        ApplyFrame(Enumerable.Range(0, 1_000).Select(i => new FleetNode
        {
            NodeId = $"n-{i}",
            Identity = new NodeIdentity { Name = $"web-{i:0000}", Labels = { ["rack"] = $"r{i % 20}" } },
            Status = new NodeStatus { State = AvailabilityUp, SinceMs = Now - _random.Next(), Availability24H = 1 },
            Summary = CreateSummary(),
        }));
    }

    [Fact]
    public void A_delta_is_under_10_kB_when_all_values_of_1000_nodes_change()
    {
        ApplyFrame(_fleet.Rows.Select(r => new FleetNode { NodeId = r.Id, Summary = CreateSummary() }));
        var (full, delta) = (WriteFrame(0).Bytes, WriteFrame(1).Bytes);
        _output.WriteLine($"whole {full} bytes, changes {delta} bytes");
        Assert.InRange(delta, 1_000, 10_000);
        Assert.True(full > 2 * delta);
    }

    [Fact]
    public void A_late_sample_produces_a_delta_with_only_its_changed_values()
    {
        var late = _fleet.Find("n-3")!;
        ApplyFrame([new FleetNode { NodeId = late.Id, Summary = new NodeSummary(late.Metrics) { Load1 = 17.04f } }]);
        var (bytes, frame) = WriteFrame(1);
        Assert.InRange(bytes, 1, 400);
        Assert.False(frame.TryGetProperty("cpu", out _));
        Assert.Equal([-1, -1, -1, 17, -1], frame.GetProperty("load1").EnumerateArray().Take(5).Select(v => v.GetDouble()));
    }

    [Theory]
    [InlineData(0.99f, 0.6f, "disk_shows_inodes")]
    [InlineData(0.6f, 0.99f, "disk_shows_metadata")]
    public void Marks_a_disk_value_that_is_not_disk_space(float inodes, float metadata, string column)
    {
        var summary = new NodeSummary(CreateSummary()) { Disk = 0.1f, Inodes = inodes, DiskMetadata = metadata };
        ApplyFrame([new FleetNode { NodeId = "n-1", Summary = summary }]);

        Assert.Equal("99", GetColumnValues(WriteFrame(0).Json, "disk")[1]);
        Assert.Equal(["0", "1", "0"], GetColumnValues(WriteFrame(0).Json, column).Take(3));
    }

    [Fact]
    public void A_client_that_missed_frames_receives_all_accumulated_changes()
    {
        ApplyFrame(
            [new FleetNode { NodeId = "n-1", Status = new NodeStatus { State = AvailabilityDown, SinceMs = Now, Reason = "silent" } }]);
        ApplyFrame([new FleetNode { NodeId = "n-2", Status = new NodeStatus { State = AvailabilityLeft, SinceMs = Now } }]);
        Assert.Equal(["-1", "down", "left", "-1"], GetColumnValues(WriteFrame(1).Json, "state").Take(4));
        Assert.Equal(["-1", "-1", "left", "-1"], GetColumnValues(WriteFrame(2).Json, "state").Take(4));
        Assert.Equal("silent", GetColumnValues(WriteFrame(1).Json, "reason")[1]);
    }

    [Fact]
    public void Resends_the_full_list_when_a_node_is_removed()
    {
        ApplyFrame([], "n-0");
        var names = GetColumnValues(WriteFrame(1).Json, "name");
        Assert.Equal((999, "web-0001"), (names.Count, names[0]));
        Assert.Equal(names, GetColumnValues(WriteFrame(77).Json, "name"));
    }

    [Fact]
    public void Marks_each_node_with_its_most_severe_unacknowledged_alert_and_counts_unavailable_nodes()
    {
        ApplyFrame([new FleetNode { NodeId = "n-5", Status = new NodeStatus { State = AvailabilityDown } }]);
        var alerts = new AlertListState();
        var frame = new AlertsFrame { Full = true };
        frame.Alerts.Add(
        [
            new() { Id = "a1", NodeId = "n-1", State = AlertState.Firing, Severity = Severity.Critical, Acknowledged = new() },
            new() { Id = "a2", NodeId = "n-1", State = AlertState.Firing, Severity = Severity.Info },
            new() { Id = "a3", NodeId = "n-1", State = AlertState.Firing, Severity = Severity.Warning, Rule = "swap" },
            new() { Id = "a4", NodeId = "n-2", State = AlertState.Resolved, Severity = Severity.Critical },
        ]);
        alerts.Apply(frame);
        _columns.Update(_fleet, alerts);

        var json = WriteFrame(1).Json;
        Assert.Equal(
            ["-1", """{"id":"a3","rule":"swap","severity":"warning","status":"firing","count":3}""", "-1"],
            GetColumnValues(json, "alert").Take(3));
        Assert.Equal(1, json.GetProperty("nodes_down").GetInt32());
    }

    private static List<string> GetColumnValues(JsonElement frame, string column) =>
        [.. frame.GetProperty(column).EnumerateArray().Select(v => v.ToString())];

    private void ApplyFrame(IEnumerable<FleetNode> nodes, params string[] removed)
    {
        var frame = new FleetFrame
        {
            Full = _version == 0,
            Version = ++_version,
            TimeMs = Now,
            Seed = new SeedInfo { Name = "seed-1", Version = "1.0.0" },
        };
        frame.Nodes.Add(nodes);
        frame.Removed.Add(removed);
        Assert.True(_fleet.Apply(frame));
        _columns.Update(_fleet);
    }

    private (int Bytes, JsonElement Json) WriteFrame(long clientVersion)
    {
        var bytes = CompressedResponse.CreateLiveMessage(json => _columns.Write(json, clientVersion));
        using var decompressed = new GZipStream(new MemoryStream(bytes), CompressionMode.Decompress);
        return (bytes.Length, JsonSerializer.Deserialize<JsonElement>(decompressed));
    }

    private NodeSummary CreateSummary()
    {
        return new NodeSummary
        {
            TimeMs = Now,
            Cpu = NextRatio(),
            Memory = NextRatio(),
            Disk = NextRatio(),
            RxBytesPerS = NextRate(),
            TxBytesPerS = NextRate(),
            Load1 = _random.NextSingle() * 4,
        };

        float NextRatio() => (float)Math.Pow(_random.NextDouble(), 2);
        double NextRate() => Math.Pow(10, 3 + (3 * _random.NextDouble()));
    }
}
