using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Routing;
using ClusterMonitor.Seed.Alerting.Notifications.Delivery;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Verifies that later notifications for an alert group reply to the first message sent to the same receiver.</summary>
public sealed class NotificationThreadingTests : AlertsActorTestBase
{
    private const string Rules = AlertScenario.Receivers + """
        rules.away { state = [unreachable, down] }
        routes = [ { receivers = [ops, boss] } ]
        """;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void First_message_ID_of_each_receiver_survives_a_restart(bool snapshot)
    {
        var scenario = new AlertScenario(Rules).AddNodes("a").SetNodeState("a", AvailabilityDown).Advance(5);
        RecordDelivery(scenario, scenario.Notifications.Single(p => p.Receiver == "ops"), "m1");
        scenario.Advance(5).Restart(TimeSpan.FromSeconds(5), snapshot).SetNodeState("a", AvailabilityUp).Advance(5);

        var resolutions = scenario.Notifications.Where(p => p.Kind == (int)NotificationKind.Resolved)
            .Select(p => NotificationBuilder.Build(p, scenario.EngineState));
        Assert.Equal(["boss ", "ops m1"], resolutions.Select(e => $"{e.Receiver} {e.FirstMessageId}").Order());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Queued_resolution_replies_to_the_first_message_after_a_restart(bool snapshot)
    {
        var scenario = new AlertScenario(Rules).AddNodes("a").SetNodeState("a", AvailabilityDown).Advance(5)
            .SetNodeState("a", AvailabilityUp).Advance(5);
        RecordDelivery(scenario, scenario.Notifications.First(p => p.Receiver == "ops"), "m1");
        scenario.Advance(5).Restart(TimeSpan.FromSeconds(5), snapshot);

        Assert.Equal("m1", Assert.Single(scenario.EngineState.PendingNotifications.Values, p => p.Receiver == "ops").FirstMessage);
    }

    [Fact]
    public void Replicates_message_IDs_to_peer_seeds()
    {
        var accepted = new PageTaken { Key = "i1-5/ops/1", MessageId = "m1" };

        var update = AlertsSaid.Parser.ParseFrom(AlertReplicationMapper.ToMessage([accepted]).ToByteArray());

        Assert.Equal([accepted], AlertReplicationMapper.GetEvents(update));
    }

    [Fact]
    public void Queued_notification_replies_to_the_first_message_of_its_group()
    {
        var queue = new NotificationQueue(RetryPolicy.Default);
        var ops = new Receiver("ops", "", new FakeChannel(), TimeSpan.FromSeconds(5));
        queue.UpdateReceivers(new ReceiverSet(ImmutableSortedDictionary<string, Receiver>.Empty.Add("ops", ops)));
        queue.Add(NotificationTestData.Create("i1-5/ops/1", "ops"), TimeSpan.Zero);
        queue.Add(NotificationTestData.Create("i1-5/ops/2", "ops"), TimeSpan.Zero);
        queue.Add(NotificationTestData.Create("i2-6/ops/1", "ops"), TimeSpan.Zero);

        var replyToIds = new List<string>();
        while (queue.StartDueAttempts(TimeSpan.Zero) is [var attempt])
        {
            replyToIds.Add(attempt.Notification.FirstMessageId);
            queue.CompleteAttempt(
                "ops",
                DeliveryResult.Delivered() with { MessageId = $"m{replyToIds.Count}" },
                TimeSpan.Zero,
                NotificationTestData.Timestamp,
                0);
        }

        Assert.Equal(["", "m1", ""], replyToIds);
    }

    [Fact]
    [LinuxOnly]
    public async Task Telegram_resolution_is_a_reply_to_the_firing_message()
    {
        await using var telegram = new FakeTelegramServer();
        var tokenPath = Path.Combine(Folder, "token");
        await File.WriteAllTextAsync(tokenPath, FakeTelegramServer.Token);
        var kit = Track(new AlertsTestKit(Folder)
        {
            Channel = NotificationTestData.ParseReceiver(
                telegram.ReceiverConfig.Replace("env:TOKEN", $"file:{tokenPath}", StringComparison.Ordinal)).Channel,
        });

        kit.RegisterNode();
        kit.SendSample(0.95);
        WaitUntil(() => telegram.Messages.Count == 1);
        kit.SendSample(0.2);
        WaitUntil(() => telegram.Messages.Count == 2);

        Assert.Equal(["", telegram.Messages[0].Id], telegram.Messages.Select(m => m.ReplyToId));
    }

    private static void RecordDelivery(AlertScenario scenario, PagePlanned notification, string messageId) =>
        scenario.Lifecycle.Emit(new PageTaken { Key = notification.Key, MessageId = messageId }, scenario.Now);
}
