using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Fleet;

public sealed class AssignedNamesTests
{
    private readonly MembershipState _state = new();
    private readonly AvailabilityTracker _tracker;

    public AssignedNamesTests()
    {
        _tracker = new AvailabilityTracker(_state, new NodeStateMachine("seed-1", FailureDetectionTimeouts.CreateDefault(20_000)));
        _tracker.Start(Now);
        Assert.Null(Join(1, "web-1"));
    }

    private static ClockReading Now => new(1_000, 1_000);

    [Fact]
    public void An_agent_that_reports_its_old_name_does_not_conflict_with_a_new_node_of_that_name()
    {
        Assign(("n-1", "shop"));
        Assert.Null(Join(2, "web-1"));
        Assert.Null(Join(1, "web-1"));

        Assert.Equal(["shop", "web-1"], GetNames());
        Assert.Equal(HelloRefusal.NameTaken, Join(3, "shop")?.Reason);
    }

    [Fact]
    public void Two_names_can_be_swapped_in_one_update()
    {
        Join(2, "web-2");
        Assign(("n-1", "web-2"), ("n-2", "web-1"));

        Assert.Equal(["web-2", "web-1"], GetNames());
        Assert.Equal(("n-2", "n-1"), (_state.FindByName("web-1")!.Hello.NodeId, _state.FindByName("web-2")!.Hello.NodeId));
    }

    [Fact]
    public void A_name_is_not_taken_from_another_node()
    {
        Join(2, "web-2");
        Assign(("n-1", "web-2"));

        Assert.Equal(["web-1", "web-2"], GetNames());
    }

    [Fact]
    public void Earlier_events_have_the_new_name()
    {
        Assign(("n-1", "shop"));

        var events = Assert.IsType<EventsResponse>(new MembershipQueries(_tracker).GetEvents(new EventsQuery { ToMs = 2_000 }));
        Assert.Equal("shop", Assert.Single(events.Transitions).Name);
    }

    [Fact]
    public void The_hint_after_a_restore_suggests_the_rename_that_was_lost() => Assert.EndsWith(
        "`clustermonitor node rename web-1 NEW`", UnregisteredAgents.Describe([new("n-2", "web-1", IssuedMs: 1)], _state, startedMs: 10));

    [Fact]
    public void An_entry_of_an_earlier_release_has_its_last_rename()
    {
        var entry = new ConfigEntry(AssignedNames.Kind, "n-1", 1, "ann", UpdatedMs: 500, "name = shop, previous = web-1", 0);
        var history = AssignedNames.From(ConfigSnapshot.Empty.With(entry)).History;

        Assert.Equal(("shop", "web-1"), (history.GetCurrentName("web-1", 500), history.GetCurrentName("web-1", 501)));
        Assert.Equal("shop~former", history.GetCurrentName("shop", 500));
    }

    private string[] GetNames() => [.. _state.Nodes.OrderBy(node => node.Key, StringComparer.Ordinal).Select(n => n.Value.Hello.Name)];

    private void Assign(params (string Id, string Name)[] names)
    {
        var assigned = new AssignedNames(names.ToDictionary(node => node.Id, node => new AssignedName(node.Name, [])));
        var noLabels = new Dictionary<string, ImmutableSortedDictionary<string, string>>();
        _tracker.SetAssignedLabels(new AssignedLabels(noLabels) { Names = assigned }, Now);
    }

    private HelloRefused? Join(int number, string name)
    {
        var hello = new NodeHello { NodeId = $"n-{number}", Name = name, Incarnation = (ulong)number };
        _tracker.HandleHello(hello, Address.Parse($"akka.ssl.tcp://monitor@10.0.0.{number}:4100"), Now, out var rejection);
        return rejection;
    }
}
