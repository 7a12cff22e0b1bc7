using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Alerting.Reports;

/// <summary>Tests the history of status page components, which is derived from node and check availability. Times are in hours.</summary>
public sealed class ComponentUptimeCalculatorTests
{
    private const long HourMs = 3_600_000;

    private static readonly ComponentSource Shop = new() { Nodes = "role=web", MinUp = 2 };

    [Theory]
    [InlineData(ComponentState.Operational, 2, AvailabilityUp, AvailabilityUp, AvailabilityDown)]
    [InlineData(ComponentState.Operational, 1, AvailabilitySuspect, AvailabilityDown)]
    [InlineData(ComponentState.Degraded, 2, AvailabilityUp, AvailabilityDown)]
    [InlineData(ComponentState.Degraded, 2, AvailabilityUp)]
    [InlineData(ComponentState.Down, 1, AvailabilityDown, AvailabilityLeft)]
    [InlineData(ComponentState.Maintenance, 2, AvailabilityUp, AvailabilityExpectedOff)]
    [InlineData(ComponentState.Unknown, 1, AvailabilityUnknown, AvailabilityDown)]
    [InlineData(ComponentState.Unknown, 1)]
    public void Component_state_depends_on_node_states_and_the_required_node_count(
        ComponentState expected, int minUp, params AvailabilityState[] nodes) =>
            Assert.Equal(
                expected,
                ComponentUptimeCalculator.BuildHistory(nodes.Select(state => new StateInterval(state, 0, HourMs, "")), minUp, HourMs)
                    .GetCurrentState());

    [Fact]
    public void Outage_lasts_until_enough_nodes_are_up_again()
    {
        var history = ReadHistory(
            Shop,
            10,
            CreateTimeline("a", "web", (0, AvailabilityUp)),
            CreateTimeline("b", "web", (0, AvailabilityUp), (1, AvailabilityDown), (3, AvailabilityUp)),
            CreateTimeline("c", "db", (0, AvailabilityDown)));
        Assert.Equal([(ComponentState.Degraded, 1, 3)], GetIntervals(history));
        Assert.Equal(1, GetAvailability(history, 10));
    }

    [Fact]
    public void Uptime_counts_degraded_time_as_up_and_an_outage_as_downtime()
    {
        var history = ReadHistory(
            Shop,
            10,
            CreateTimeline("a", "web", (0, AvailabilityUp), (2, AvailabilityDown), (4, AvailabilityUp)),
            CreateTimeline("b", "web", (0, AvailabilityUp), (1, AvailabilityDown), (7, AvailabilityUp)));
        Assert.Equal(
            [(ComponentState.Degraded, 1, 2), (ComponentState.Down, 2, 4), (ComponentState.Degraded, 4, 7)], GetIntervals(history));
        Assert.Equal(0.8, GetAvailability(history, 10), 6);
    }

    [Fact]
    public void Initial_node_setup_does_not_count_as_an_outage()
    {
        var history = ReadHistory(
            Shop, 4, CreateTimeline("a", "web", (2, AvailabilityUp)), CreateTimeline("b", "web", (3, AvailabilityUp)));
        Assert.Empty(history.Periods);
        Assert.Equal((2 * HourMs, 1.0), (history.SinceMs, GetAvailability(history, 4)));
    }

    [Fact]
    public void Counts_a_node_only_while_its_labels_match_the_component()
    {
        var history = ReadHistory(
            Shop,
            9,
            CreateTimeline("a", "web", (0, AvailabilityUp), (5, null)),
            CreateTimeline("a", "db", (5, AvailabilityDown)),
            CreateTimeline("b", "web", (0, AvailabilityUp)),
            CreateTimeline("c", "web", (0, AvailabilityDown), (4, AvailabilityUp)));
        Assert.Empty(history.Periods);
    }

    [Fact]
    public void Component_based_on_a_check_ignores_a_node_with_the_same_name()
    {
        var search = new ComponentSource { Check = "search", MinUp = 1 };
        var nodes = new[] { CreateTimeline("search", "web", (0, AvailabilityUp)) };
        var checks = new[]
        {
            CreateTimeline("search", "", (0, AvailabilityUp), (1, AvailabilityDown)),
            CreateTimeline("mail", "", (0, AvailabilityUp)),
        };
        Assert.Equal([(ComponentState.Down, 1, 0)], GetIntervals(ReadHistory(search, 4, nodes, checks)));
        checks[0] = CreateTimeline("search", "", (0, AvailabilityUp), (1, AvailabilityLeft));
        Assert.Equal([(ComponentState.Unknown, 1, 0)], GetIntervals(ReadHistory(search, 4, nodes, checks)));
        Assert.Equal([(ComponentState.Unknown, 4, 0)], GetIntervals(ReadHistory(search, 4, nodes, [])));
    }

    [Fact]
    public void A_shutdown_that_is_not_an_outage_is_shown_as_down_but_does_not_lower_the_uptime()
    {
        var history = ReadHistory(
            new ComponentSource { Node = "a", MinUp = 1 }, 4, CreateTimeline("a", "web", (0, AvailabilityUp), (1, AvailabilityLeft)));
        Assert.Equal((ComponentState.Down, 1.0), (history.GetCurrentState(), GetAvailability(history, 4)));
    }

    private static double GetAvailability(ComponentHistory history, int hours) =>
        AvailabilityCalculator.GetTotals(history.ToIntervals(hours * HourMs)).Availability;

    private static IEnumerable<(ComponentState State, long From, long To)> GetIntervals(ComponentHistory history) =>
        history.Periods.Select(s => (s.State, s.FromMs / HourMs, s.ToMs / HourMs));

    private static ComponentHistory ReadHistory(ComponentSource component, int hours, params StateTimeline[] nodes) =>
        ReadHistory(component, hours, nodes, []);

    private static ComponentHistory ReadHistory(ComponentSource component, int hours, StateTimeline[] nodes, StateTimeline[] checks) =>
        Assert.Single(
            ComponentUptimeCalculator.Calculate(new ComponentsQuery { Components = { component } }, nodes, checks, [], hours * HourMs)
                .Components);

    /// <param name="states">The states with their start hours. A null state ends the timeline.</param>
    private static StateTimeline CreateTimeline(string name, string role, params (int Hour, AvailabilityState? State)[] states) => new(
        name,
        name,
        [.. states.Zip(
            [.. states.Skip(1).Select(s => s.Hour * HourMs), long.MaxValue],
            (s, toMs) => new StateInterval(s.State ?? AvailabilityUnspecified, s.Hour * HourMs, toMs, ""))
            .Where(span => span.State != AvailabilityUnspecified)])
    {
        Identity = new NodeIdentity { Name = name, Labels = { ["role"] = role } },
    };
}
