using ClusterMonitor.Client.Fleet;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Client.Tests.Fleet;

public sealed class EventSummarizerTests
{
    private readonly EventsResponse _events = new();
    private readonly AlertsResponse _alerts = new();

    [Fact]
    public void A_crash_has_one_row_for_the_failure_and_one_for_the_recovery()
    {
        AddStates(
            AvailabilityUp, AvailabilitySuspect, AvailabilityUnreachable, AvailabilityDown, AvailabilityJoining, AvailabilityUp);
        AddCorrection(5, 20, AvailabilityUnreachable);
        AddAlert("a1", firedSecond: 25, resolvedSecond: 51, metric: "");

        Assert.Equal(["5 down", "50 up"], Summarize());
    }

    [Fact]
    public void A_failure_omits_the_duration_that_was_measured_at_its_start()
    {
        AddStates(AvailabilityUp, AvailabilityUnreachable);
        _events.Transitions[0].Reason = "agent disconnected for 1.0s: connection closed by peer";

        Assert.Equal("agent disconnected: connection closed by peer", Assert.Single(CreateLog().Summary).Reason);
    }

    [Fact]
    public void A_failure_is_listed_at_the_earliest_part_of_its_backdated_start()
    {
        AddStates(AvailabilityUp, AvailabilitySuspect, AvailabilityUnreachable);
        AddCorrection(3, 10, AvailabilityDown);
        AddCorrection(10, 20, AvailabilityDown);

        Assert.Equal(["3 unreachable"], Summarize());
    }

    [Fact]
    public void A_seed_restart_has_one_row_and_a_brief_doubt_has_none()
    {
        AddStates(AvailabilityUp, AvailabilityUnknown, AvailabilityJoining, AvailabilityUp, AvailabilitySuspect, AvailabilityUp);
        _events.Transitions.Add(new StateChanged(_events.Transitions[0]) { NodeId = "n2" });

        Assert.Equal(["10 unknown"], Summarize());
        Assert.Equal("2 nodes", CreateLog().Summary[0].Name);
        Assert.StartsWith("resumed after 20s; ", CreateLog().Summary[0].Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_gap_in_monitoring_has_no_end_until_one_of_its_nodes_has_a_state()
    {
        AddStates(AvailabilityUp, AvailabilityUnknown, AvailabilityJoining);
        _events.Checks.Add(new StateChanged { NodeId = "shop", TimeMs = 15_000, From = AvailabilityUp, To = AvailabilityDown });
        Assert.Empty(CreateLog().Summary[^1].Reason);
    }

    [Fact]
    public void An_outage_that_spans_a_seed_restart_is_listed_once()
    {
        AddStates(AvailabilityUp, AvailabilityDown, AvailabilityUnknown, AvailabilityDown, AvailabilityUp);
        AddCorrection(20, 30, AvailabilityDown);
        Assert.Equal(["10 down", "20 unknown", "40 up"], Summarize());
    }

    [Fact]
    public void A_mute_is_listed_once_with_its_operator()
    {
        _alerts.OperatorEvents.Add(
            new OperatorEvent { Description = "muted x for 2h (s1)", Attribution = new() { User = "ann", Reason = "deploy", TimeMs = 5 } });
        var log = new EventLog();
        log.AppendCommands(_alerts);
        log.AppendCommands(_alerts);

        var line = Assert.Single(log.Summary);
        Assert.Equal(("ann", "operator", "muted x for 2h (s1): deploy"), (line.Name, line.ToLabel, line.Reason));
    }

    [Fact]
    public void A_check_and_a_node_with_the_same_ID_have_their_own_rows()
    {
        AddStates(AvailabilityUp, AvailabilityDown);
        _events.Checks.Add(new StateChanged(_events.Transitions[0]) { TimeMs = 15_000 });
        AddAlert("a1", firedSecond: 15, resolvedSecond: 0, metric: "").NodeId = "service:n1";

        Assert.Equal(["10 down", "15 down"], Summarize());
    }

    [Theory]
    [InlineData(false, "operator")]
    [InlineData(true, "operator down")]
    public void A_removal_also_deletes_the_state_changes_that_were_already_loaded(bool isRetired, string expected)
    {
        AddStates(AvailabilityUp, AvailabilityDown);
        var log = CreateLog();
        log.AppendCommands(new EventsResponse { Removals = { new NodeForgotten { NodeId = "n1", TimeMs = 60_000, Retired = isRetired } } });

        Assert.Equal(expected.Split(' '), log.Summary.Select(line => line.ToLabel));
    }

    [Theory]
    [InlineData("", 10_000, true)]
    [InlineData("system.filesystem.utilization", 25_000, false)]
    public void The_outage_of_a_removed_node_keeps_its_start_time(string metric, long expectedMs, bool isOutage)
    {
        AddStates(AvailabilityUp, AvailabilityDown);
        AddAlert("a1", firedSecond: 25, resolvedSecond: 60, metric).SinceMs = 10_000;
        var log = CreateLog();
        log.AppendCommands(new EventsResponse { Removals = { new NodeForgotten { NodeId = "n1", TimeMs = 60_000 } } });

        Assert.Equal((expectedMs, isOutage), (log.Summary[^1].TimeMs, log.Summary[^1].Alert!.IsOutage));
    }

    [Fact]
    public void An_outage_that_only_a_correction_records_is_listed()
    {
        AddStates(AvailabilityUp, AvailabilityUnknown, AvailabilityUp);
        AddCorrection(12, 18, AvailabilityDown);
        Assert.Equal(["10 unknown", "12 corrected"], Summarize());
    }

    [Fact]
    public void A_failure_that_was_excused_says_so()
    {
        AddStates(AvailabilityUp, AvailabilityUnreachable, AvailabilityUp);
        AddCorrection(10, 20, AvailabilityUnknown);
        Assert.Contains("seed was paused", CreateLog().Summary[^1].Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 0, "10 critical")]
    [InlineData(20, 21, "10 critical,20 resolved")]
    [InlineData(20, 0, "10 critical,11 critical,20 resolved")]
    public void An_inhibited_alert_is_listed_only_if_it_outlasts_its_cause(int causeResolvedSecond, int resolvedSecond, string expected)
    {
        AddAlert("a1", firedSecond: 10, causeResolvedSecond);
        AddAlert("a2", firedSecond: 11, resolvedSecond).Cause = "a1";

        Assert.Equal(expected.Split(','), Summarize());
    }

    [Theory]
    [InlineData(9, "9 critical,20 critical")]
    [InlineData(11, "20 critical")]
    public void An_inhibited_alert_is_listed_if_it_fired_before_its_cause_began(int firedSecond, string expected)
    {
        AddAlert("a1", firedSecond, resolvedSecond: 0).Cause = "a2";
        AddAlert("a2", firedSecond: 20, resolvedSecond: 0).SinceMs = 10_000;

        Assert.Equal(expected.Split(','), Summarize());
        Assert.Equal(expected.Split(',').Length, AlertListState.ForHistory(_alerts.Alerts).Count());
    }

    [Theory]
    [InlineData("node removed", "web-1: node removed", "node removed (disk-full)")]
    [InlineData("cleared", "web-1: /var is 50% full", "/var is 50% full")]
    public void A_resolution_names_its_rule_if_the_text_is_only_a_reason(string reason, string text, string expected)
    {
        var alert = AddAlert("a1", firedSecond: 10, resolvedSecond: 20);
        (alert.Node, alert.Rule, alert.Ended, alert.Text) = ("web-1", "disk-full", reason, text);

        Assert.Equal(expected, CreateLog().Summary[0].Reason);
    }

    [Fact]
    public void An_alert_about_a_metric_or_query_is_listed_during_an_outage()
    {
        AddStates(AvailabilityUp, AvailabilityDown);
        AddAlert("a1", firedSecond: 11, resolvedSecond: 0);
        AddAlert("a2", firedSecond: 12, resolvedSecond: 0, metric: "").IsQuery = true;
        Assert.Equal(["10 down", "11 critical", "12 critical"], Summarize());
    }

    private void AddStates(params AvailabilityState[] states)
    {
        for (var i = 1; i < states.Length; i++)
        {
            _events.Transitions.Add(new StateChanged { NodeId = "n1", TimeMs = i * 10_000, From = states[i - 1], To = states[i] });
        }
    }

    private void AddCorrection(int fromSecond, int toSecond, AvailabilityState state) => _events.Corrections.Add(new CorrectionEvent
    {
        Correction = new() { NodeId = "n1", FromMs = fromSecond * 1000, ToMs = toSecond * 1000, State = state, Reason = "seed was paused" },
    });

    private AlertInfo AddAlert(string id, int firedSecond, int resolvedSecond, string metric = "system.filesystem.utilization")
    {
        _alerts.Alerts.Add(new AlertInfo
        {
            Id = id,
            NodeId = "n1",
            Metric = metric,
            Severity = Severity.Critical,
            FiredMs = firedSecond * 1000,
            ResolvedMs = resolvedSecond * 1000,
            State = resolvedSecond > 0 ? AlertState.Resolved : AlertState.Firing,
        });
        return _alerts.Alerts[^1];
    }

    private EventLog CreateLog()
    {
        var log = new EventLog();
        log.Append(_events);
        log.AppendAlerts(new AlertsQuery { ToMs = long.MaxValue }, _alerts);
        return log;
    }

    private List<string> Summarize() => [.. Enumerable.Reverse(CreateLog().Summary).Select(line => $"{line.TimeMs / 1000} {line.ToLabel}")];
}
