using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Fleet.Projection;

public sealed class FleetTableTests
{
    private readonly FleetTable _table = new();

    public FleetTableTests() => Register("b");

    private void Register(string id, AvailabilityState state = AvailabilityUp) =>
        _table.Apply(new NodeStatusChanged(id, new NodeIdentity { Name = "name-" + id }, new NodeStatus { State = state }));

    private void AddSample(string id, long second = 1, float cpu = 0.5f) =>
        _table.Apply(NodeSampledFactory.FromSummary(id, new NodeSummary { TimeMs = second * 1000, Cpu = cpu }));

    [Fact]
    public void First_frame_is_full_and_includes_CPU_trails()
    {
        AddSample("b");
        var frame = _table.CreateFrame(0);
        Assert.True(frame.Full);
        var node = Assert.Single(frame.Nodes);
        Assert.NotNull(node.Identity);
        Assert.NotNull(node.Status);
        Assert.NotNull(node.Summary);
        Assert.Equal(100, node.CpuTrail[^1]);
    }

    [Fact]
    public void Delta_contains_only_the_changed_fields()
    {
        Register("c");
        AddSample("b");
        var known = _table.CreateFrame(0).Version;
        AddSample("b", second: 2);
        var frame = _table.CreateFrame(known);
        Assert.False(frame.Full);
        var node = Assert.Single(frame.Nodes);
        Assert.Equal("b", node.NodeId);
        Assert.Null(node.Identity);
        Assert.Null(node.Status);
        Assert.Equal(2_000, node.Summary.TimeMs);
        Assert.True(node.CpuTrail.IsEmpty);
    }

    [Fact]
    public void Omits_a_node_until_its_identity_is_known_and_then_sends_it_in_full()
    {
        AddSample("c");
        var known = _table.CreateFrame(0);
        Assert.Single(known.Nodes);
        Register("c");
        var node = Assert.Single(_table.CreateFrame(known.Version).Nodes);
        Assert.NotNull(node.Identity);
        Assert.False(node.CpuTrail.IsEmpty);
    }

    [Fact]
    public void Sends_a_CPU_trail_loaded_from_history_as_a_delta()
    {
        AddSample("b", second: 12, cpu: 1);
        var known = _table.CreateFrame(0).Version;
        var history = new CpuTrail();
        history.Add(10_000, 0.25);
        _table.Apply("b", history);
        Assert.Equal([50, 255, 200], Assert.Single(_table.CreateFrame(known).Nodes).CpuTrail.ToByteArray()[^3..]);
    }

    [Fact]
    public void Reports_a_removal_only_to_clients_with_an_older_version()
    {
        var known = _table.CreateFrame(0).Version;
        _table.Apply(new NodeRemoved("b"));
        Assert.Equal(["b"], _table.CreateFrame(known).Removed);
        Assert.Empty(_table.CreateFrame(_table.Version).Removed);
        Assert.Empty(_table.CreateFrame(0).Nodes);
    }

    [Fact]
    public void Sends_a_full_frame_when_a_removed_node_registers_again()
    {
        var known = _table.CreateFrame(0).Version;
        _table.Apply(new NodeRemoved("b"));
        Register("b");
        var frame = _table.CreateFrame(known);
        Assert.True(frame.Full);
        Assert.NotNull(Assert.Single(frame.Nodes).Identity);
    }

    [Fact]
    public void Sends_a_full_frame_when_the_client_missed_more_removals_than_are_retained()
    {
        var known = _table.CreateFrame(0).Version;
        for (var i = 0; i < 1_100; i++)
        {
            Register("x" + i);
            _table.Apply(new NodeRemoved("x" + i));
        }

        Assert.True(_table.CreateFrame(known).Full);
    }

    [Fact]
    public void Sends_a_full_frame_when_the_client_version_is_in_the_future()
    {
        Assert.True(_table.CreateFrame(_table.Version + 5).Full);
    }

    [Fact]
    public void Returns_an_empty_frame_when_nothing_changed()
    {
        var frame = _table.CreateFrame(_table.Version);
        Assert.False(frame.Full);
        Assert.Empty(frame.Nodes);
    }

    [Fact]
    public void Merged_deltas_equal_the_full_frame()
    {
        var random = new Random(4053);
        var view = new Dictionary<string, FleetNode>();
        var known = 0L;
        for (var i = 0; i < 2_000; i++)
        {
            var id = "n" + random.Next(20);
            switch (random.Next(10))
            {
                case 0:
                    _table.Apply(new NodeRemoved(id));
                    break;
                case < 3:
                    Register(id, (AvailabilityState)random.Next(1, 9));
                    break;
                default:
                    AddSample(id, i);
                    break;
            }

            if (random.Next(7) == 0)
            {
                known = Merge(view, _table.CreateFrame(known));
            }
        }

        Merge(view, _table.CreateFrame(known));
        var fullState = _table.CreateFrame(0).Nodes.ToDictionary(n => n.NodeId);
        Assert.Equal(fullState.Keys.Order(), view.Keys.Order());
        Assert.All(
            fullState,
            n => Assert.Equal(
                (n.Value.Identity, n.Value.Status, n.Value.Summary), (view[n.Key].Identity, view[n.Key].Status, view[n.Key].Summary)));
    }

    [Fact]
    public void Finds_nodes_by_id_and_by_case_insensitive_name()
    {
        Assert.Equal("b", _table.Find("b")?.NodeId);
        Assert.Equal("b", _table.Find("name-b")?.NodeId);
        Assert.Equal("b", _table.Find("NAME-B")?.NodeId);
        Assert.Null(_table.Find("name-c"));
    }

    [Fact]
    public void Counts_up_and_suspect_nodes_as_connected()
    {
        Register("c", AvailabilityDown);
        Register("d", AvailabilitySuspect);
        Assert.Equal(2, _table.ConnectedCount);
        Assert.Equal(["name-b", "name-d"], _table.ConnectedNames);
    }

    private static long Merge(Dictionary<string, FleetNode> view, FleetFrame frame)
    {
        if (frame.Full)
        {
            view.Clear();
        }

        foreach (var id in frame.Removed)
        {
            view.Remove(id);
        }

        foreach (var node in frame.Nodes)
        {
            var row = view.TryGetValue(node.NodeId, out var known) ? known : view[node.NodeId] = new FleetNode { NodeId = node.NodeId };
            row.Identity = node.Identity ?? row.Identity;
            row.Status = node.Status ?? row.Status;
            row.Summary = node.Summary ?? row.Summary;
        }

        return frame.Version;
    }
}
