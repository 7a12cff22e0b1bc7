namespace ClusterMonitor.Client.Tests.Fleet;

public sealed class EventLogTests
{
    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 3)]
    public void Device_state_changes_can_be_deduplicated(bool deduplicate, int count)
    {
        var log = new EventLog(deduplicate: deduplicate);
        log.Append(new EventsResponse { Checks = { CreateChange("switch", 1_999), CreateChange("switch", 9_000) } });
        log.Append(new EventsResponse { Transitions = { CreateChange("device-id", 2_004) } });
        Assert.Equal(count, log.Lines.Count);

        static StateChanged CreateChange(string id, long timeMs) =>
            new() { NodeId = id, Name = "switch", TimeMs = timeMs, To = AvailabilityState.AvailabilityDown, Reason = "timed out" };
    }

    [Fact]
    public void Events_are_reloaded_after_a_clock_correction()
    {
        var log = new EventLog();
        log.Append(new EventsResponse { Transitions = { new StateChanged { TimeMs = 5 }, new StateChanged { TimeMs = 900 } } });
        log.ResetIfAheadOf(900);
        Assert.Equal(900, log.LatestTransitionMs);

        log.ResetIfAheadOf(100);
        log.Append(new EventsResponse { Transitions = { new StateChanged { TimeMs = 5 }, new StateChanged { TimeMs = 9 } } });

        Assert.Equal([9L, 5L], log.Lines.Select(line => line.TimeMs));
        Assert.Equal(9, log.LatestTransitionMs);
    }

    [Fact]
    public void An_alert_has_one_entry_for_firing_and_one_for_resolving()
    {
        var log = new EventLog();
        var fired = new AlertInfo { Id = "a1", Node = "db", Severity = Severity.Critical, FiredMs = 5, Text = "db: full" };
        var resolved = new AlertInfo(fired) { State = AlertState.Resolved, ResolvedMs = 9, Text = "db: free", FiredText = fired.Text };
        foreach (var alert in new[] { fired, resolved, resolved })
        {
            log.AppendAlerts(log.CreateAlertsQuery(0, 100), new AlertsResponse { Alerts = { alert } });
        }

        Assert.Equal([("resolved", "free"), ("critical", "full")], log.Lines.Select(line => (line.ToLabel, line.Reason)));
    }

    [Fact]
    public void A_delayed_resolution_states_the_duration_of_the_alert()
    {
        var log = new EventLog();
        var alert = new AlertInfo { Id = "a1", Node = "db", State = AlertState.Resolved, Text = "db: free", FiredText = "db: full" };
        (alert.SinceMs, alert.FiredMs, alert.ResolvedMs, alert.ClearDelayMs) = (10_000, 12_000, 133_000, 60_000);

        log.AppendAlerts(log.CreateAlertsQuery(0, 200_000), new AlertsResponse { Alerts = { alert } });

        Assert.Equal("lasted 1m 03s, ended 1m earlier: free", log.Lines[0].Reason);
    }

    [Theory]
    [InlineData(AvailabilityState.AvailabilityJoining, "waiting for first result", "pending", "joining")]
    [InlineData(AvailabilityState.AvailabilityLeft, "check paused", "paused", "left")]
    [InlineData(AvailabilityState.AvailabilityLeft, "check removed", "removed", "left")]
    public void A_check_is_joining_or_left_only_in_JSON(AvailabilityState state, string reason, string label, string name)
    {
        var line = Assert.Single(
            new EventLog().Append(new EventsResponse { Checks = { new StateChanged { To = state, Reason = reason } } }));

        Assert.Equal((label, name), (line.ToLabel, line.ToStateName));
    }

    [Fact]
    public void The_result_of_an_action_replaces_its_start_entry_in_the_event_log()
    {
        var log = new EventLog();
        var started =
            new ActionRecord { Id = 7, Attribution = new() { User = "ann", TimeMs = 5 }, Node = "a", Verb = "run", Target = "backup" };
        var later = new ActionRecord(started) { Id = 8, Attribution = new() { User = "bob", TimeMs = 9 }, EndedMs = 10, Outcome = "done" };
        Assert.Equal(2, log.Append(CreateResponse(started, later)).Count);
        Assert.Equal(5, log.CreateActionsQuery(0, 100).FromMs);
        Assert.Single(
            log.Append(CreateResponse(new ActionRecord(started) { EndedMs = 20, ExitCode = 2, Outcome = "exit code 2" }, later)));
        Assert.Equal(["bob ran backup on a: done", "ann failed to run backup on a: exit code 2"], log.Lines.Select(l => l.Reason));
        Assert.Equal(9, log.CreateActionsQuery(0, 100).FromMs);

        static AlertsResponse CreateResponse(params ActionRecord[] actions) =>
            new() { OperatorEvents = { actions.Select(a => new OperatorEvent { Action = a }) } };
    }
}
