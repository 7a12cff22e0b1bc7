using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.Api.Scopes;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

public sealed class RemovalEventTests
{
    private readonly MembershipState _state = new();

    public RemovalEventTests()
    {
        _state.Apply(new NodeForgotten { NodeId = "n1", Name = "web-1", TimeMs = 10, User = "ann" });
        _state.Apply(new NodeForgotten { NodeId = "n2", Name = "db-1", TimeMs = 20, User = "bob", Retired = true });
    }

    [Fact]
    public void Events_show_who_removed_or_retired_a_node()
    {
        Assert.Equal(["ann removed node web-1", "bob retired node db-1"], Format(Query()));
        Assert.Equal(["bob retired node db-1"], Format(Query(fromMs: 11)));
    }

    [Fact]
    public void Removal_outside_the_scope_is_hidden()
    {
        var scope = new ResolvedScope { Nodes = { ["n2"] = "db-1", ["n3"] = "web-1" } };

        Assert.Equal(["bob retired node db-1"], Format(Query(scope: scope)));
        Assert.Equal(["bob retired node db-1"], Format(new ResponseFilter(new ScopeMatcher(scope)).Filter(Query())));
    }

    [Fact]
    public void Removal_of_an_earlier_release_has_the_last_name_of_its_node()
    {
        _state.Apply(new NodeRegistered { Hello = new NodeHello { NodeId = "n3", Name = "mail-1" }, TimeMs = 25 });
        _state.Apply(new NodeForgotten { NodeId = "n3", TimeMs = 30, User = "ann" });

        Assert.Equal(["ann removed node mail-1"], Format(Query(fromMs: 30)));
    }

    [Fact]
    public void Range_that_starts_before_the_retained_removals_is_truncated()
    {
        Assert.False(Query().RemovalsTruncated);
        for (var i = 0; i < MembershipState.MaxRemovedNodes; i++)
        {
            _state.Apply(new NodeForgotten { NodeId = $"old-{i}", Name = $"old-{i}", TimeMs = 100 + i, User = "ann" });
        }

        var log = new EventLog();
        log.AppendCommands(Query(fromMs: 101));
        Assert.False(log.HasOmittedCommands);

        log.AppendCommands(Query());
        Assert.True(log.HasOmittedCommands);
    }

    private static IEnumerable<string> Format(EventsResponse events) =>
        new EventLog().AppendCommands(events).Select(line => $"{line.Name} {line.Reason}");

    private EventsResponse Query(long fromMs = 0, ResolvedScope? scope = null)
    {
        var tracker = new AvailabilityTracker(_state, new NodeStateMachine("seed-1", FailureDetectionTimeouts.CreateDefault(20_000)));
        var query = new EventsQuery { FromMs = fromMs, ToMs = long.MaxValue, Scope = scope };
        return Assert.IsType<EventsResponse>(new MembershipQueries(tracker).GetEvents(query));
    }
}
