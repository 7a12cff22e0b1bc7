using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

public sealed class DeliveredHostTests
{
    [Theory]
    [InlineData("204 No Content", 2)]
    [InlineData("502 Bad Gateway", 0)]
    public async Task The_host_is_reported_if_it_accepts_a_notification_or_heartbeat(string status, int expectedCount)
    {
        await using var server = FakeHttpServer.WithResponse(status, "");
        List<string> hosts = [];
        var dependencies = NotificationTestData.CreateDependencies() with { OnDelivered = hosts.Add };
        var heartbeat = DeadMansSwitchConfig.Read(HoconReader.Read($"url = \"{server.Url}\"", "rules.conf"), dependencies)!;

        await NotificationTestData.TrySendAsync($"type = webhook, url = \"{server.Url}\"", dependencies);
        await heartbeat.SendAsync();

        Assert.Equal(Enumerable.Repeat("127.0.0.1", expectedCount), hosts);
    }
}
