using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Simulation.Partitions;

namespace ClusterMonitor.Simulation.Tests;

public sealed class PartitionTests
{
    [Fact]
    public void Seeds_agree_with_the_logs_of_recipients_and_operators() => AssertInvariantsHold(firstSeed: 1, count: 8);

    [Fact]
    public void A_second_network_outage_during_an_isolation_pages_nobody() => AssertInvariantsHold(firstSeed: 1383, count: 1);

    [Fact]
    public void An_incident_that_a_delayed_attempt_reopens_is_resolved_again() => AssertInvariantsHold(firstSeed: 849, count: 1);

    [Fact]
    public void A_held_alert_waits_for_its_delay_again_if_the_next_leader_loses_the_agents() =>
        AssertInvariantsHold(firstSeed: 1128, count: 1);

    [Fact]
    public void A_test_ends_the_failure_of_a_receiver_whose_only_alert_was_acknowledged() =>
        AssertInvariantsHold(firstSeed: 1342, count: 1);

    [Slow]
    [Fact]
    public void Seeds_agree_with_the_logs_in_many_runs() => AssertInvariantsHold(firstSeed: 9, count: 100);

    [Theory]
    [InlineData(0, 25, true)]
    [InlineData(0, 25, false)]
    [InlineData(0, 100, true)]
    [InlineData(1, 25, true)]
    [InlineData(1, 25, false)]
    [InlineData(1, 100, false)]
    public void A_seed_that_was_cut_off_pages_nobody(int seedIndex, int seconds, bool dropsPackets)
    {
        var world = Start();
        world.Sites[seedIndex].DropsPackets = dropsPackets;

        world.CutOff(world.Sites[seedIndex], Partition.Everything, TimeSpan.FromSeconds(seconds));
        world.Run(TimeSpan.FromSeconds(seconds + 90));

        Assert.Empty(world.Checker.Finish());
        Assert.DoesNotContain(world.Received, received => received.IsPage);
        Assert.DoesNotContain(world.Received, received => received.Notification.Receiver != PartitionConfig.Pager);
    }

    [Theory]
    [InlineData(0, 20, 10, true)]
    [InlineData(0, 20, 60, true)]
    [InlineData(0, 20, 60, false)]
    [InlineData(0, 45, 60, true)]
    [InlineData(1, 20, 10, true)]
    [InlineData(1, 20, 10, false)]
    [InlineData(1, 20, 60, true)]
    [InlineData(1, 45, 60, true)]
    public void A_seed_that_was_killed_while_cut_off_sends_no_recovery(int seedIndex, int killedAfter, int downSeconds, bool dropsPackets)
    {
        var world = Start();
        var site = world.Sites[seedIndex];
        site.DropsPackets = dropsPackets;
        world.CutOff(site, Partition.Everything, TimeSpan.FromSeconds(killedAfter + 30));
        world.Run(TimeSpan.FromSeconds(killedAfter));

        world.KillSeed(site, TimeSpan.FromSeconds(downSeconds));
        world.Run(TimeSpan.FromSeconds(180));

        Assert.Empty(world.Checker.Finish());
        var notifications = world.Received.Select(received => received.Notification).Where(sent => sent.Receiver != PartitionConfig.Pager);
        Assert.Empty(notifications.Select(sent => sent.Title));
        Assert.Contains(world.GetAlerts(site), alert => world.Nodes.Contains(alert.Node));
    }

    [Fact]
    public void The_alert_IDs_of_both_seeds_are_resolved_after_only_their_link_was_cut()
    {
        var world = Start();
        world.CutOff(world.Sites[1], Partition.Peer, TimeSpan.FromSeconds(50));
        world.FailNode("a3", TimeSpan.FromSeconds(80));

        world.Run(TimeSpan.FromSeconds(150));

        var ids = world.Received.Where(received => received.Notification.Receiver == PartitionConfig.Chat)
            .SelectMany(received => received.Notification.Alerts, (received, alert) => (received.IsPage, alert.Id))
            .ToLookup(use => use.IsPage, use => use.Id);
        Assert.Equal(2, ids[true].Distinct().Count());
        Assert.Equal(ids[true].Distinct().Order(), ids[false].Order());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void The_outage_of_a_whole_site_is_notified_within_20_seconds(int failedSeedIndex)
    {
        var world = Start();
        var duration = TimeSpan.FromSeconds(60);
        world.CutOff(world.Sites[failedSeedIndex], Partition.Everything, duration);
        world.KillSeed(world.Sites[failedSeedIndex], duration);
        foreach (var node in world.Nodes)
        {
            world.FailNode(node, duration);
        }

        world.Run(TimeSpan.FromSeconds(20));

        var pages = world.Received.Select(received => received.Notification).Where(sent => sent.Receiver == PartitionConfig.Chat);
        Assert.Equal(world.Nodes, pages.SelectMany(page => page.Alerts).Select(alert => alert.Node).Order());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Only_alerts_that_an_isolated_seed_has_sent_count_toward_flapping(int seedIndex)
    {
        var world = new PartitionWorld(randomSeed: 1, flappingFires: 2);
        world.Run(TimeSpan.FromSeconds(15));
        var site = world.Sites[seedIndex];
        world.CutOff(site, Partition.Everything, TimeSpan.FromSeconds(25));
        world.Run(TimeSpan.FromSeconds(60));
        world.KillSeed(site.Peer, TimeSpan.FromMinutes(10));
        world.Run(TimeSpan.FromSeconds(15));

        for (var i = 0; i < 2; i++)
        {
            world.FailNode("a3", TimeSpan.FromSeconds(25));
            world.Run(TimeSpan.FromSeconds(45));
        }

        var alerts = world.GetAlerts(site).Where(alert => alert.Node == "a3").OrderBy(alert => alert.FiredMs);
        Assert.Equal([false, false, true], alerts.Select(alert => alert.Flapping));
    }

    [Fact]
    public void Checks_find_each_kind_of_violation()
    {
        var world = Start();
        var page = new Notification("i1-0/chat/1", "chat", NotificationKind.Firing, Severity.Critical, "", [CreateAlert("a1")], default);
        world.Received.Add(new ReceivedNotification(world.Time.Elapsed, world.Sites[0], page));
        world.Received.Add(world.Received[0] with { Notification = page with { Alerts = [CreateAlert("a2")] } });
        world.Checker.CheckPage(world.Received[0]);
        world.Checker.RecordMute("s1", "a1", TimeSpan.FromHours(1));

        var violations = string.Join('\n', world.Checker.Finish());

        string[] expected = ["which is healthy", "still has the incident", "means both", "has lost the alert", "has lost the mute"];
        Assert.All(expected, text => Assert.Contains(text, violations, StringComparison.Ordinal));

        static AlertInfo CreateAlert(string node) => new() { Id = "a1", Node = node };
    }

    private static PartitionWorld Start()
    {
        var world = new PartitionWorld(randomSeed: 1);
        world.Run(TimeSpan.FromSeconds(15));
        return world;
    }

    private static void AssertInvariantsHold(int firstSeed, int count)
    {
        for (var randomSeed = firstSeed; randomSeed < firstSeed + count; randomSeed++)
        {
            var violations = new PartitionRun(randomSeed).Execute();
            Assert.True(violations.Count == 0, $"replay: {PartitionCommand.GetReplayCommand(randomSeed)}\n{string.Join('\n', violations)}");
        }
    }
}
