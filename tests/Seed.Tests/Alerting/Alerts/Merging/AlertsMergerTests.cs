using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Merging;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Merging;

public sealed class AlertsMergerTests
{
    private readonly MergeScenario _seeds = new();

    private AlertScenario Leader => _seeds.Leader;

    private AlertScenario Standby => _seeds.Standby;

    [Fact]
    public void Two_alerts_for_one_outage_become_one_that_answers_to_both_IDs()
    {
        _seeds.Split().OnBoth(seed => seed.SetNodeState("n2", AvailabilityDown)).Advance(2);

        _seeds.Reconnect().Advance(2);

        Assert.Equal(["a2"], Assert.Single(Leader.EngineState.OpenAlerts.Values).MergedIds);
        var answer = (AlertsResponse)AlertHistoryQuery.Execute(new AlertsQuery { Id = "a2" }, Leader.GetSuppressions());
        Assert.Equal("a1", Assert.Single(answer.Alerts).Id);
        Assert.IsType<CommandSucceeded>(Leader.Acknowledge("a2"));
        Assert.NotNull(Leader.GetAlert("a1").Acknowledged);
        Assert.IsType<CommandSucceeded>(Leader.Acknowledge("i2:a2-a2", undo: true));
        Assert.Null(Leader.GetAlert("a1").Acknowledged);
    }

    [Fact]
    public void The_incidents_of_both_seeds_are_resolved()
    {
        _seeds.Split().OnBoth(seed => seed.SetNodeState("n2", AvailabilityDown)).Advance(2);
        var opened = Leader.Delivered.Concat(Standby.Delivered).Select(notification => notification.ThreadId).Order().ToList();

        _seeds.Reconnect().Advance(2).SetNodeState("n2", AvailabilityUp).Advance(2);

        Assert.Equal(2, opened.Count);
        Assert.All(Leader.Delivered.Skip(1), notification => Assert.Equal(NotificationKind.Resolved, notification.Kind));
        Assert.Equal(opened, Leader.Delivered.Skip(1).Select(notification => notification.ThreadId).Order());
    }

    [Fact]
    public void Reminders_and_recoveries_name_the_ID_that_their_group_has_announced()
    {
        _seeds.Split().OnBoth(seed => seed.SetNodeState("n2", AvailabilityDown)).Advance(2);

        _seeds.Reconnect().Advance(45).Restart(TimeSpan.Zero, snapshot: true).SetNodeState("n2", AvailabilityUp).Advance(10);

        var sent = Standby.Delivered.Concat(Leader.Delivered).ToLookup(n => (n.GroupId, Assert.Single(n.Alerts).Id), n => n.Kind);
        Assert.Equal([("i1", "a1"), ("i2", "a2")], sent.Select(thread => thread.Key).Order());
        Assert.All(sent, kinds => Assert.Equal([NotificationKind.Firing, NotificationKind.Reminder, NotificationKind.Resolved], kinds));
    }

    [Fact]
    public void A_recovery_names_both_IDs_if_both_seeds_have_added_the_alert_to_the_same_group()
    {
        _seeds.OnBoth(seed => seed.SetNodeState("n2", AvailabilityDown)).Advance(2).Split();
        _seeds.OnBoth(seed => seed.SetNodeState("n3", AvailabilityDown)).Advance(8);
        var announced = Leader.Delivered.Concat(Standby.Delivered).SelectMany(sent => sent.Alerts).Select(alert => alert.Id).ToHashSet();

        _seeds.Reconnect().Advance(2).SetNodeState("n2", AvailabilityUp).SetNodeState("n3", AvailabilityUp).Advance(10);

        var recovery = Assert.Single(Leader.Delivered, sent => sent.Kind == NotificationKind.Resolved);
        Assert.Equal(3, announced.Count);
        Assert.Equal(announced.Order(), recovery.Alerts.Select(alert => alert.Id).Order());
    }

    [Fact]
    public void An_alert_that_the_other_seed_has_delivered_is_not_announced_again()
    {
        Leader.Respond = _ => DeliveryResult.Retry("no route to host");
        _seeds.Split().OnBoth(seed => seed.SetNodeState("n2", AvailabilityDown)).Advance(2);
        Leader.Respond = _ => DeliveryResult.Delivered();

        _seeds.Reconnect().Advance(20).SetNodeState("n2", AvailabilityUp).Advance(10);

        var recovery = Assert.Single(Leader.Delivered);
        Assert.Equal((NotificationKind.Resolved, Standby.Delivered[0].ThreadId), (recovery.Kind, recovery.ThreadId));
    }

    [Fact]
    public void A_reminder_after_the_recovery_is_followed_by_another_recovery_with_a_new_key()
    {
        _seeds.OnBoth(seed => seed.SetNodeState("n2", AvailabilityDown)).Advance(2).Split();
        Leader.SetNodeState("n2", AvailabilityUp);
        _seeds.Advance(45);
        Assert.Equal(NotificationKind.Reminder, Standby.Delivered[^1].Kind);

        _seeds.Reconnect().Advance(2);

        Assert.Equal(
            [NotificationKind.Firing, NotificationKind.Resolved, NotificationKind.Resolved], Leader.Delivered.Select(sent => sent.Kind));
        Assert.Equal(4, Leader.Delivered.Concat(Standby.Delivered).DistinctBy(sent => sent.Key).Count());
    }

    [Fact]
    public void A_recovery_that_the_other_seed_has_sent_is_not_repeated()
    {
        _seeds.OnBoth(seed => seed.SetNodeState("n2", AvailabilityDown)).Advance(2).Split();
        Standby.SetNodeState("n2", AvailabilityUp);
        _seeds.Advance(5);
        Leader.Respond = _ => DeliveryResult.Retry("no route to host");
        Leader.SetNodeState("n2", AvailabilityUp).Advance(1);
        Leader.Respond = _ => DeliveryResult.Delivered();

        _seeds.Reconnect().Advance(30);

        Assert.Equal(NotificationKind.Firing, Assert.Single(Leader.Delivered).Kind);
        Assert.Empty(Leader.EngineState.Notifications.Groups);
    }

    [Fact]
    public void A_seed_that_stopped_while_a_recipient_was_hanging_causes_no_second_recovery()
    {
        Leader.Respond = _ => DeliveryResult.Retry("timed out") with { MayHaveArrived = true };
        var stopped = MergeScenario.Save(Leader.SetNodeState("n2", AvailabilityDown).Advance(2));
        Leader.Respond = _ => DeliveryResult.Delivered();

        var current = MergeScenario.Save(Leader.Advance(10).SetNodeState("n2", AvailabilityUp).Advance(10));

        Assert.Equal(current, MergeScenario.Merge(current, stopped));
    }

    [Fact]
    public void The_later_of_an_acknowledgment_and_its_removal_applies()
    {
        _seeds.OnBoth(seed => seed.SetNodeState("n2", AvailabilityDown).SetNodeState("n3", AvailabilityDown)).Advance(2);
        _seeds.OnBoth(seed => seed.Acknowledge("a1")).Advance(1).Split();
        Standby.Acknowledge("a1", undo: true);
        Leader.Acknowledge("a2");
        _seeds.Advance(1);
        Leader.Acknowledge("a2", undo: true);
        _seeds.Advance(1);
        Standby.Acknowledge("a2");

        _seeds.Reconnect();

        Assert.Null(Leader.GetAlert("a1").Acknowledged);
        Assert.NotNull(Leader.GetAlert("a2").Acknowledged);
    }

    [Fact]
    public void A_mute_that_an_earlier_release_has_removed_stays_removed()
    {
        _seeds.OnBoth(seed => seed.AddMute(TimeSpan.FromHours(1), node: "n1")).Advance(1);
        Leader.EndMute("s1");
        var upgraded = MergeScenario.Save(Leader);
        upgraded.EndedMutes.Clear();

        Assert.Empty(MergeScenario.Merge(upgraded, MergeScenario.Save(Standby)).Mutes);
    }

    [Fact]
    public void IDs_that_both_seeds_have_used_are_changed_and_the_incident_keeps_its_key()
    {
        Standby.SetNodeState("n3", AvailabilityDown).AddMute(TimeSpan.FromHours(1), node: "old");
        _seeds.Advance(2);
        Leader.SetNodeState("n2", AvailabilityDown).AddMute(TimeSpan.FromHours(1), node: "new");
        _seeds.Advance(2);

        _seeds.Reconnect().Advance(2);

        Assert.Equal(("n2", "n3"), (Leader.GetAlert("a1").Node, Leader.GetAlert("a2").Node));
        Assert.Equal(["s1 new", "s2 old"], Leader.EngineState.Mutes.Values.Select(mute => $"{mute.Info.Id} {mute.Info.Node}"));
        Assert.Equal(NotificationKind.Resolved, Leader.Delivered[^1].Kind);
        Assert.Equal(Standby.Delivered[0].ThreadId, Leader.Delivered[^1].ThreadId);
    }

    [Fact]
    public void A_receiver_failure_that_only_the_other_seed_has_observed_ends()
    {
        Standby.SetIsolation(hasLostPeers: true).Respond = _ => DeliveryResult.Retry("no route to host");
        _seeds.Split().OnBoth(seed => seed.SetNodeState("n2", AvailabilityDown)).Advance(30);

        _seeds.Reconnect().Advance(10);

        Assert.Equal("another seed took over", Assert.Single(Leader.EngineState.ResolvedAlerts).Ended);
        Assert.Empty(Leader.EngineState.Notifications.Log.Failures);
        Assert.Single(Leader.Delivered);
    }

    [Fact]
    public void An_on_call_service_gets_a_recovery_for_a_page_that_may_have_arrived()
    {
        Standby.Respond = _ => DeliveryResult.Retry("connection refused");
        Standby.SetNodeState("n2", AvailabilityDown);
        _seeds.Split().Advance(2);

        var merged = AlertsMerger.Merge(MergeScenario.Save(Leader), MergeScenario.Save(Standby), tracksAlertState: _ => true);

        var alertGroup = Assert.Single(merged.Groups);
        Assert.Equal(["a2"], Assert.Single(alertGroup.Records).Owed);
        Assert.Empty(alertGroup.Alerts);
        Assert.Empty(merged.Notifications);
    }

    [Fact]
    public void A_full_history_keeps_the_newest_alerts_of_both_seeds()
    {
        var primary = CreateHistory(firstNumber: 1);
        var other = CreateHistory(firstNumber: 2);

        var merged = MergeScenario.Merge(primary, other);

        Assert.Equal(Enumerable.Range(10_001, AlertsState.MaxResolvedAlerts).Select(n => $"a{n}"), merged.Alerts.Select(alert => alert.Id));
        Assert.Equal(merged, MergeScenario.Merge(merged, other));

        static AlertsSnapshot CreateHistory(int firstNumber) => new()
        {
            Alerts =
            {
                Enumerable.Range(0, AlertsState.MaxResolvedAlerts).Select(index => firstNumber + (2 * index)).Select(number => new AlertInfo
                {
                    Id = $"a{number}",
                    NodeId = $"n{number % 500}",
                    State = AlertState.Resolved,
                    FiredMs = number,
                    ResolvedMs = number,
                }),
            },
        };
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    public void Each_number_belongs_to_exactly_one_seed(int seedCount)
    {
        var names = Enumerable.Range(0, seedCount).Select(index => $"seed-{index}").ToList();
        var sequences = names.ConvertAll(name => IdSequence.Create(name, [.. Enumerable.Reverse(names), ""]));

        for (var last = 0; last < 12; last++)
        {
            var numbers = sequences.SelectMany(ids => new[] { ids.Next(last), ids.Next(last, skipped: 1) });
            Assert.Equal(Enumerable.Range(last + 1, 2 * seedCount), numbers.Select(number => (int)number).Order());
            Assert.All(sequences, ids => Assert.Equal(ids.SeedIndex, (ids.Next(last) - 1) % seedCount));
        }
    }
}
