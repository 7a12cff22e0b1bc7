using ClusterMonitor.Seed.Reports;

namespace ClusterMonitor.Seed.Tests.Reports;

/// <summary>The past of services of the public page, from the ledgers of their nodes and checks. Times are hours.</summary>
public sealed class ServiceUptimeTests
{
    private const long Hour = 3_600_000;

    private static readonly ServiceParts Shop = new() { Nodes = "role=web", Needs = 2 };

    [Theory]
    [InlineData(ServiceState.Works, 2, AvailabilityUp, AvailabilityUp, AvailabilityDown)]
    [InlineData(ServiceState.Works, 1, AvailabilitySuspect, AvailabilityDown)]
    [InlineData(ServiceState.Limited, 2, AvailabilityUp, AvailabilityDown)]
    [InlineData(ServiceState.Limited, 2, AvailabilityUp)]
    [InlineData(ServiceState.Down, 1, AvailabilityDown, AvailabilityLeft)]
    [InlineData(ServiceState.Maintenance, 2, AvailabilityUp, AvailabilityExpectedOff)]
    [InlineData(ServiceState.Unknown, 1, AvailabilityUnknown, AvailabilityDown)]
    [InlineData(ServiceState.Unknown, 1)]
    public void A_service_does_as_well_as_the_nodes_that_it_needs(ServiceState expected, int needs, params AvailabilityState[] nodes) =>
        Assert.Equal(expected, ServiceUptime.Of(nodes.Select(state => new StateInterval(state, 0, Hour, "")), needs, Hour).State());

    [Fact]
    public void An_outage_lasts_until_enough_nodes_are_up_again()
    {
        var past = Read(
            Shop,
            10,
            Node("a", "web", (0, AvailabilityUp)),
            Node("b", "web", (0, AvailabilityUp), (1, AvailabilityDown), (3, AvailabilityUp)),
            Node("c", "db", (0, AvailabilityDown)));
        Assert.Equal([(ServiceState.Limited, 1, 3)], Spells(past));
        Assert.Equal(0.8, past.Availability(0, 10 * Hour), 6);
    }

    [Fact]
    public void While_its_first_nodes_are_set_up_a_service_is_not_away()
    {
        var past = Read(Shop, 4, Node("a", "web", (2, AvailabilityUp)), Node("b", "web", (3, AvailabilityUp)));
        Assert.Empty(past.Spells);
        Assert.Equal((2 * Hour, 1.0), (past.SinceMs, past.Availability(0, 4 * Hour)));
    }

    [Fact]
    public void A_node_counts_while_it_has_the_labels_of_the_service()
    {
        var past = Read(
            Shop,
            9,
            Node("a", "web", (0, AvailabilityUp), (5, null)),
            Node("a", "db", (5, AvailabilityDown)),
            Node("b", "web", (0, AvailabilityUp)),
            Node("c", "web", (0, AvailabilityDown), (4, AvailabilityUp)));
        Assert.Empty(past.Spells);
    }

    [Fact]
    public void A_service_may_depend_on_a_check_alone_also_of_the_name_of_a_node()
    {
        var search = new ServiceParts { Check = "search", Needs = 1 };
        var nodes = new[] { Node("search", "web", (0, AvailabilityUp)) };
        var checks = new[] { Node("search", "", (0, AvailabilityUp), (1, AvailabilityDown)), Node("mail", "", (0, AvailabilityUp)) };
        Assert.Equal([(ServiceState.Down, 1, 0)], Spells(Read(search, 4, nodes, checks)));
        checks[0] = Node("search", "", (0, AvailabilityUp), (1, AvailabilityLeft));
        Assert.Equal([(ServiceState.Unknown, 1, 0)], Spells(Read(search, 4, nodes, checks)));
        Assert.Equal([(ServiceState.Unknown, 4, 0)], Spells(Read(search, 4, nodes, [])));
    }

    private static IEnumerable<(ServiceState State, long From, long To)> Spells(ServicePast past) =>
        past.Spells.Select(s => (s.State, s.FromMs / Hour, s.ToMs / Hour));

    private static ServicePast Read(ServiceParts parts, int hours, params StateTimeline[] nodes) => Read(parts, hours, nodes, []);

    private static ServicePast Read(ServiceParts parts, int hours, StateTimeline[] nodes, StateTimeline[] checks) =>
        Assert.Single(ServiceUptime.Read(new ServicesQuery { Services = { parts } }, nodes, checks, hours * Hour).Services);

    /// <param name="states">With the hour of their start; null ends them.</param>
    private static StateTimeline Node(string name, string role, params (int Hour, AvailabilityState? State)[] states) => new(
        name,
        name,
        [.. states.Zip(
            [.. states.Skip(1).Select(s => s.Hour * Hour), long.MaxValue],
            (s, toMs) => new StateInterval(s.State ?? AvailabilityUnspecified, s.Hour * Hour, toMs, ""))
            .Where(span => span.State != AvailabilityUnspecified)])
    {
        Identity = new NodeIdentity { Name = name, Labels = { ["role"] = role } },
    };
}
