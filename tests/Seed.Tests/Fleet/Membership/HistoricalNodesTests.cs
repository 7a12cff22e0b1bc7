using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

/// <summary>Verifies that history is preserved when a node is removed, renamed, or relabeled. Times are in minutes.</summary>
public sealed class HistoricalNodesTests
{
    private const long MinuteMs = 60_000;
    private const long StartMs = 1_700_000_000_000;

    private readonly MembershipState _state = new();

    public HistoricalNodesTests()
    {
        Register(0, "id-a", "web-1", "web");
        SetState(0, "id-a", AvailabilityUp);
        SetState(3, "id-a", AvailabilityDown);
    }

    [Fact]
    public void Keeps_the_history_of_a_removed_node_across_restarts_until_it_expires()
    {
        _state.Apply(new NodeForgotten { NodeId = "id-a", TimeMs = ToTimestampMs(5) });
        Assert.Equal(["web-1 web: 0 up, 3 down, 5"], FormatTimelines(_state));
        var restored = new MembershipState();
        restored.Load(_state.ToSnapshot(ToTimestampMs(6)));
        Assert.Equal(FormatTimelines(_state), FormatTimelines(restored));
        Assert.Equal(["web-1: 3-5"], FormatReportedOutages(restored));
        Assert.Empty(restored.ToSnapshot(ToTimestampMs(5) + AvailabilityHistory.RetentionMs + 1).Former);
    }

    [Fact]
    public void Timelines_use_the_name_and_labels_that_applied_at_the_time()
    {
        Register(4, "id-a", "web-1", "db");
        Register(5, "id-a", "web-1", "db");
        Register(6, "id-a", "db-1", "db");
        SetState(7, "id-a", AvailabilityUp);
        Assert.Equal(["web-1 web: 0 up, 3 down, 4", "web-1 db: 4 down, 6", "db-1 db: 6 down, 7 up, 9"], FormatTimelines(_state));
    }

    [Fact]
    public void Reinstalled_node_continues_under_the_same_name()
    {
        Register(4, "id-b", "web-1", "web");
        SetState(4, "id-b", AvailabilityUp);
        Assert.Equal(["web-1 web: 0 up, 3 down, 4", "web-1~id-a web: 4 down, 9", "web-1 web: 4 up, 9"], FormatTimelines(_state));
    }

    [Fact]
    public void A_report_counts_the_outage_of_a_removed_node_once_and_keeps_names_unique()
    {
        Register(4, "id-a", "web-1", "db");
        _state.Apply(new NodeForgotten { NodeId = "id-a", TimeMs = ToTimestampMs(5) });
        Register(6, "id-b", "web-1", "web");
        SetState(6, "id-b", AvailabilityUp);

        Assert.Equal(["web-1: ", "web-1~id-a: 3-5"], FormatReportedOutages(_state));
    }

    [Fact]
    public void A_report_includes_the_earlier_outages_of_a_removed_node_that_has_joined_again()
    {
        _state.Apply(new NodeForgotten { NodeId = "id-a", TimeMs = ToTimestampMs(5) });
        Register(6, "id-a", "web-1", "web");
        SetState(6, "id-a", AvailabilityUp);
        SetState(8, "id-a", AvailabilityDown);

        Assert.Equal(["web-1: 3-5 8-9"], FormatReportedOutages(_state));
    }

    [Fact]
    public void A_report_includes_a_node_that_was_removed_after_its_retirement()
    {
        SetState(4, "id-a", AvailabilityLeft);
        var availability = _state.Find("id-a")!.ToSnapshot();
        _state.Apply(new NodeForgotten { NodeId = "id-a", TimeMs = ToTimestampMs(4), Retired = true });
        _state.Apply(new NodeForgotten { NodeId = "id-a", TimeMs = ToTimestampMs(5), Availability = availability });

        Assert.Equal(["web-1: 3-4"], FormatReportedOutages(_state));
        Assert.Null(Assert.Single(_state.RemovedNodes).Availability);
    }

    [Theory]
    [InlineData(AvailabilityLeft, 1_500, 1)]
    [InlineData(AvailabilityUnknown, 15_000, 1)]
    [InlineData(AvailabilityLeft, 16_000, 2)]
    public void A_short_wait_for_the_first_sample_after_a_restart_is_not_an_outage(AvailabilityState before, long waitMs, int outages)
    {
        SetState(4, "id-a", AvailabilityUp);
        SetState(5, "id-a", before);
        SetState(6, "id-a", AvailabilityJoining);
        _state.Apply(
            new StateChanged { NodeId = "id-a", TimeMs = ToTimestampMs(6) + waitMs, From = AvailabilityJoining, To = AvailabilityUp });

        Assert.Equal(outages, _state.Find("id-a")!.History.GetOutages(9 * MinuteMs, ToTimestampMs(9)).Count);
    }

    private static IEnumerable<string> FormatReportedOutages(MembershipState state) =>
        from timeline in state.GetTimelines(new StateTimelinesQuery(0, ToTimestampMs(9))).Timelines
        let outages = AvailabilityCalculator.GetOutages(timeline.Spans)
            .Select(outage => $"{(outage.FromMs - StartMs) / MinuteMs}-{(outage.ToMs - StartMs) / MinuteMs}")
        select $"{timeline.Name}: {string.Join(' ', outages)}";

    private static long ToTimestampMs(int minute) => StartMs + (minute * MinuteMs);

    private static IEnumerable<string> FormatTimelines(MembershipState state) =>
        from timeline in state.GetTimelines(new StateTimelinesQuery(0, ToTimestampMs(9), UseHistoricalIdentity: true)).Timelines
        let spans = timeline.Spans.Select(s => $"{(s.FromMs - StartMs) / MinuteMs} {s.State.ToName()}")
        select $"{timeline.Name} {timeline.Identity!.Labels["role"]}: {string.Join(", ", spans)}, "
            + $"{(timeline.Spans[^1].ToMs - StartMs) / MinuteMs}";

    private void Register(int minute, string id, string name, string role) => _state.Apply(new NodeRegistered
    {
        TimeMs = ToTimestampMs(minute),
        Hello = new NodeHello { NodeId = id, Name = name, Labels = { ["role"] = role } },
    });

    private void SetState(int minute, string id, AvailabilityState state) =>
        _state.Apply(new StateChanged { NodeId = id, TimeMs = ToTimestampMs(minute), From = _state.Find(id)!.History.State, To = state });
}
