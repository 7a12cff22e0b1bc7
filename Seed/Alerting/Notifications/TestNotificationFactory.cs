namespace ClusterMonitor.Seed.Alerting.Notifications;

internal static class TestNotificationFactory
{
    public static Notification Create(string receiver, string seedName, TimeProvider clock, Random random, string externalUrl = "")
    {
        var now = clock.GetUtcNow();
        var alert = new AlertInfo
        {
            Id = "test",
            Rule = "test",
            Node = seedName,
            Severity = Severity.Info,
            Text = "this is a test alert; no action is required",
            Attributes = { ["mountpoint"] = "/example" },
            SinceMs = now.ToUnixTimeMilliseconds(),
        };
        var key = $"test-{now.ToUnixTimeMilliseconds()}-{random.Next():x}";
        var title = $"test notification for receiver {receiver} from seed {seedName}";
        return new Notification(key, receiver, NotificationKind.Test, Severity.Info, title, [alert], now)
        {
            Link = externalUrl.Length == 0 ? "" : externalUrl + "alerts",
        };
    }
}
