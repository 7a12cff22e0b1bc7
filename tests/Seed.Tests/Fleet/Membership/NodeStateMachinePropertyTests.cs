using ClusterMonitor.Seed.Fleet.Membership;
using FsCheck;
using FsCheck.Fluent;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

public sealed class NodeStateMachinePropertyTests
{
    /// <summary>Generates arbitrary transport, member and operator events, each followed by a delay.</summary>
    private static readonly Gen<(NodeInput Input, int WaitMs)> EventGenerator =
        from input in Gen.OneOf(
            Gen.Constant<NodeInput>(new NodeInput.LinkOpened()),
            Gen.Constant<NodeInput>(new NodeInput.LinkClosed("connection closed")),
            Gen.Elements<ulong>(1, 2, 3).Select(i => (NodeInput)new NodeInput.HandshakeAccepted(i)),
            Gen.Elements<ulong>(1, 2, 3).Select(i => (NodeInput)new NodeInput.SampleReceived(i)),
            Gen.Elements(Enum.GetValues<MemberState>()).Select(state => (NodeInput)new NodeInput.MemberChanged(state)),
            Gen.Constant<NodeInput>(new NodeInput.ShutdownAnnounced()),
            Gen.Constant<NodeInput>(new NodeInput.MonitoringResumed(2_000)),
            Gen.Choose(-20_000, 40_000)
                .Select(ms => (NodeInput)new NodeInput.MaintenanceScheduled(NodeScenario.StartMs, NodeScenario.StartMs + ms, "why")),
            Gen.Constant<NodeInput>(new NodeInput.SeedOffline(0, 0)))
        from wait in Gen.OneOf(Gen.Choose(0, 700), Gen.Choose(0, 30_000))
        select (input, wait);

    private static NodeScenario Replay((NodeInput Input, int WaitMs)[] events)
    {
        var node = new NodeScenario();
        foreach (var (input, wait) in events)
        {
            if (input is NodeInput.SeedOffline)
            {
                var from = node.Now.WallMs;
                node.AdvanceWithoutTicks(wait).Apply(new NodeInput.SeedOffline(from, node.Now.WallMs));
            }
            else
            {
                node.Apply(input).Advance(wait);
            }
        }

        return node;
    }

    private static void AssertProperty(Func<(NodeInput Input, int WaitMs)[], bool> property) =>
        Prop.ForAll(EventGenerator.ArrayOf(60).ToArbitrary(), property)
            .Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(300));

    [Fact]
    public void Transitions_form_an_unbroken_chain_that_ends_in_the_current_state() => AssertProperty(events =>
    {
        var node = Replay(events);
        var previous = AvailabilityUnspecified;
        foreach (var change in node.Changes)
        {
            if (change.From != previous || change.To == previous || change.Reason.Length == 0)
            {
                return false;
            }

            previous = change.To;
        }

        return previous == node.State;
    });

    [Fact]
    public void Transition_timestamps_never_decrease() => AssertProperty(events =>
    {
        var changes = Replay(events).Changes;
        return changes.Zip(changes.Skip(1)).All(p => p.First.TimeMs <= p.Second.TimeMs);
    });

    [Fact]
    public void Down_comes_only_after_unreachable_unknown_or_expected_off() => AssertProperty(events =>
        Replay(events).Changes.All(c => c.To != AvailabilityDown
            || c.From is AvailabilityUnreachable or AvailabilityUnknown or AvailabilityExpectedOff));

    [Fact]
    public void Node_is_up_after_a_hello_and_a_sample_from_a_new_incarnation() => AssertProperty(events =>
    {
        var node = Replay(events).Apply(new NodeInput.HandshakeAccepted(9), new NodeInput.SampleReceived(9));
        return node.State == AvailabilityUp;
    });

    [Fact]
    public void Permanently_silent_node_ends_as_down_or_left() => AssertProperty(events =>
    {
        var node = Replay(events);
        if (node.Observations.Incarnation == 0)
        {
            return node.Changes.Count == 0;
        }

        node.Advance(120_000);
        return node.State is AvailabilityDown or AvailabilityLeft;
    });

    [Fact]
    public void Uptime_totals_are_consistent_for_any_event_sequence() => AssertProperty(events =>
    {
        var node = Replay(events);
        var history = new AvailabilityHistory();
        foreach (var change in node.Changes)
        {
            history.Add(change);
        }

        var now = node.Now.WallMs + 5_000;
        return AvailabilityHistory.WindowsMs.Append(17_000).All(window =>
        {
            var totals = history.GetTotals(window, now);
            var outages = history.GetOutages(window, now).Sum(o => o.ToMs - o.FromMs);
            var counted = totals.AvailableMs + totals.UnavailableMs + totals.UnobservedMs + totals.MaintenanceMs + totals.OffMs;
            return outages >= totals.UnavailableMs && outages <= totals.UnavailableMs + totals.UnobservedMs
                && counted <= window && totals.AvailableMs >= 0 && totals.UnavailableMs >= 0 && totals.UnobservedMs >= 0
                && (double.IsNaN(totals.Availability)
                    ? totals.AvailableMs + totals.UnavailableMs == 0
                    : totals.Availability is >= 0 and <= 1);
        });
    });
}
