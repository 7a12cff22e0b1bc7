using ClusterMonitor.Seed.Alerting.Alerts;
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
        var scenario = new AlertScenario(Rules).AddNodes("a");
        scenario.Respond = n => DeliveryResult.Delivered() with { MessageId = n.Receiver == "ops" ? $"m{scenario.Attempts.Count}" : "" };
        scenario.SetNodeState("a", AvailabilityDown).Advance(5);
        var firstId = scenario.Attempts.Single(attempt => attempt.Notification.Receiver == "ops").Result.MessageId;

        scenario.Restart(TimeSpan.FromSeconds(5), snapshot).SetNodeState("a", AvailabilityUp).Advance(5);

        var resolutions = scenario.Delivered.Where(n => n.Kind == NotificationKind.Resolved);
        Assert.Equal(["boss ", $"ops {firstId}"], resolutions.Select(e => $"{e.Receiver} {e.FirstMessageId}").Order());
    }

    [Fact]
    public void Replicates_message_IDs_to_peer_seeds()
    {
        var accepted = new NotificationCompleted { Key = "i1-5/ops/1", MessageId = "m1" };

        var update = AlertsUpdate.Parser.ParseFrom(AlertReplicationMapper.ToMessage([accepted]).ToByteArray());

        Assert.Equal([accepted], AlertReplicationMapper.GetEvents(update));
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
}
