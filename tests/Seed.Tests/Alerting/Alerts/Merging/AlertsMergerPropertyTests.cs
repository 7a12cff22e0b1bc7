using ClusterMonitor.Seed.Alerting.Alerts.Merging;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Merging;

public sealed class AlertsMergerPropertyTests
{
    private const int RunCount = 25;

    [Fact]
    public void An_older_state_changes_nothing() => ForEachSeed(randomSeed =>
    {
        var seed = new MergeScenario().Leader;
        var random = new Random(randomSeed);
        List<AlertsSnapshot> history = [];
        for (var i = 0; i < 8; i++)
        {
            RunSteps(seed, random, count: 4);
            var current = MergeScenario.Save(seed);
            history.Add(current);
            Assert.All(history, older => AssertEqual(current, MergeScenario.Merge(current, older)));
        }
    });

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void Merging_again_changes_nothing(bool hasOwnIds, bool tracksAlertState) => ForEachSeed(randomSeed =>
    {
        var seeds = Diverge(randomSeed, hasOwnIds);
        var (primary, other) = (MergeScenario.Save(seeds.Leader), MergeScenario.Save(seeds.Standby));

        var merged = Merge(primary, other);

        AssertEqual(MergeScenario.Save(seeds.Leader), primary);
        AssertEqual(MergeScenario.Save(seeds.Standby), other);
        AssertEqual(merged, Merge(merged, other));
        AssertEqual(merged, Merge(merged, merged));

        // The follower keeps its own result until the leader's arrives, and must then have nothing left to send.
        var reloaded = Reload(merged);
        AssertEqual(reloaded, Merge(reloaded, Reload(merged)));

        AlertsSnapshot Merge(AlertsSnapshot first, AlertsSnapshot second) => AlertsMerger.Merge(first, second, _ => tracksAlertState);

        AlertsSnapshot Reload(AlertsSnapshot snapshot)
        {
            var state = new AlertsState();
            state.Load(snapshot.Clone(), seeds.Leader.Now);
            return (AlertsSnapshot)state.ToSnapshot(seeds.Leader.Now);
        }
    });

    [Fact]
    public void Nothing_of_either_seed_is_lost() => ForEachSeed(randomSeed =>
    {
        var seeds = Diverge(randomSeed, hasOwnIds: true);
        AlertsSnapshot[] sides = [MergeScenario.Save(seeds.Leader), MergeScenario.Save(seeds.Standby)];

        var state = seeds.Reconnect().EngineState;

        Assert.Distinct(state.OpenAlerts.Values.Select(AlertsState.GetKey));
        var endedIds = sides.SelectMany(side => side.EndedMutes).Select(mute => mute.Id);
        Assert.Equal(sides.SelectMany(side => side.Mutes).Select(mute => mute.Id).Except(endedIds).Order(), state.Mutes.Keys.Order());
        Assert.Empty(sides.SelectMany(side => side.OperatorEvents)
            .Select(entry => entry.Description).Except(state.AuditLog.Select(entry => entry.Description)));
        foreach (var alert in sides.SelectMany(side => side.Alerts))
        {
            var merged = state.Find(alert.Id)!;
            Assert.Equal(AlertsState.GetKey(alert), AlertsState.GetKey(merged));
            Assert.True(alert.State != AlertState.Resolved || merged.State == AlertState.Resolved);
            Assert.False(merged.Acknowledged is null && merged.UnacknowledgedMs < alert.Acknowledged?.TimeMs);
        }

        foreach (var log in sides.SelectMany(side => side.Deliveries))
        {
            var receivers = log.Items.Where(item => item is { State: DeliveryState.Delivered, IsRecovery: false }).Select(i => i.Receiver);
            Assert.Empty(receivers.Except(state.Notifications.GetNotifiedReceivers(state.Find(log.AlertId)!.Id)));
        }
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Every_announcement_is_followed_by_a_recovery(bool hasOwnIds) => ForEachSeed(randomSeed =>
    {
        var seeds = Diverge(randomSeed, hasOwnIds);

        var leader = seeds.Reconnect();
        leader.Respond = _ => DeliveryResult.Delivered();
        foreach (var node in MergeScenario.Nodes)
        {
            leader.SetNodeState(node, AvailabilityUp);
        }

        leader.Advance(200, stepMs: 1_000);

        var delivered = leader.Attempts.Concat(seeds.Standby.Attempts)
            .Where(attempt => attempt.Result.Outcome == DeliveryOutcome.Delivered)
            .OrderBy(attempt => attempt.TimeMs)
            .Select(attempt => attempt.Notification)
            .ToList();
        var subjects = delivered.SelectMany(sent => sent.Alerts, (sent, alert) => (sent.ThreadId, alert.Node, sent.Kind));
        Assert.All(
            subjects.GroupBy(subject => (subject.ThreadId, subject.Node)),
            thread => Assert.Equal(NotificationKind.Resolved, thread.Last().Kind));
        Assert.Empty(leader.EngineState.Notifications.Groups);
        if (hasOwnIds)
        {
            Assert.All(delivered.GroupBy(sent => sent.Key), uses => Assert.Single(uses.DistinctBy(sent => sent.Kind)));
            var ids = delivered.SelectMany(sent => sent.Alerts, (sent, alert) => (sent.ThreadId, alert.Id, sent.Kind));
            Assert.All(ids.GroupBy(use => (use.ThreadId, use.Id)), uses => Assert.Equal(NotificationKind.Resolved, uses.Last().Kind));
        }
    });

    private static void ForEachSeed(Action<int> test) => Assert.All(Enumerable.Range(1, RunCount), test);

    private static void AssertEqual(AlertsSnapshot expected, AlertsSnapshot actual) => Assert.True(
        expected.Equals(actual),
        string.Join(
            '\n',
            from field in AlertsSnapshot.Descriptor.Fields.InDeclarationOrder()
            where !Equals(field.Accessor.GetValue(expected), field.Accessor.GetValue(actual))
            select $"{field.Name}: expected {field.Accessor.GetValue(expected)}\nbut got {field.Accessor.GetValue(actual)}"));

    private static MergeScenario Diverge(int randomSeed, bool hasOwnIds)
    {
        var seeds = new MergeScenario().OnBoth(seed => RunSteps(seed, new Random(randomSeed), count: 8));
        if (hasOwnIds)
        {
            seeds.Split();
        }

        // The offset keeps the seeds from acting in the same millisecond.
        seeds.Standby.StepClock(TimeSpan.FromMilliseconds(1));
        RunSteps(seeds.Leader, new Random(randomSeed + 1_000), count: 10);
        RunSteps(seeds.Standby, new Random(randomSeed + 2_000), count: 10);
        return seeds;
    }

    /// <summary>Each step takes the same time, so that the clocks of two seeds stay aligned.</summary>
    private static void RunSteps(AlertScenario seed, Random random, int count)
    {
        for (var i = 0; i < count; i++)
        {
            var node = MergeScenario.Nodes[random.Next(MergeScenario.Nodes.Length)];
            var alertId = seed.EngineState.OpenAlerts.Keys.ElementAtOrDefault(random.Next(2)) ?? "";
            Action[] steps =
            [
                () => seed.SetNodeState(node, AvailabilityDown),
                () => seed.SetNodeState(node, AvailabilityDown),
                () => seed.SetNodeState(node, AvailabilityUp),
                () => seed.SetNodeState(node, AvailabilityUp),
                () => seed.Acknowledge(alertId, undo: seed.EngineState.Find(alertId)?.Acknowledged is not null),
                () => seed.AddMute(TimeSpan.FromSeconds(random.Next(10, 200)), node: node),
                () => seed.EndMute(seed.EngineState.Mutes.Keys.FirstOrDefault("")),
                () => seed.Respond = _ => DeliveryResult.Retry("connection refused"),
                () => seed.Respond = _ => DeliveryResult.Delivered(),
            ];
            steps[random.Next(steps.Length)]();
            seed.Advance(8, stepMs: 1_000);
        }
    }
}
