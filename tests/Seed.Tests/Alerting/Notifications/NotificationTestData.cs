namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

internal static class NotificationTestData
{
    /// <summary>Combines injection attempts that an attacker could put in a node name or label.</summary>
    public const string InjectionPayload =
        "web\r\nBcc: victim@example.org\r\n\r\n<script>alert(1)</script>\r\n.\r\nQUIT\u0001\u0003[31m\u202e\u2028<!channel> @all";

    public static readonly DateTimeOffset Timestamp = new(2026, 11, 21, 20, 15, 0, TimeSpan.Zero);

    public static Notification Create(
        string key = "i1-mail-1",
        string receiver = "mail",
        NotificationKind kind = NotificationKind.Firing,
        string title = "web-1: /var is 93 % full",
        params AlertInfo[] alerts) =>
        new(key, receiver, kind, Severity.Critical, title, alerts.Length == 0 ? [CreateAlert()] : [.. alerts], Timestamp);

    public static AlertInfo CreateAlert(
        string id = "a1", string node = "web-1", string text = "/var is 93 % full, and full in 3 h at this pace") => new()
        {
            Id = id,
            Rule = "filesystem-full",
            Node = node,
            State = AlertState.Firing,
            Severity = Severity.Critical,
            Text = text,
            Labels = { ["rack"] = "b4" },
            Attributes = { ["mountpoint"] = "/var" },
            SinceMs = Timestamp.AddMinutes(-5).ToUnixTimeMilliseconds(),
        };

    public static Notification CreateWithInjectionPayload()
    {
        var alert = CreateAlert(InjectionPayload, InjectionPayload, InjectionPayload);
        alert.Rule = InjectionPayload;
        alert.Labels.Add(InjectionPayload, InjectionPayload);
        return Create(InjectionPayload, title: InjectionPayload, alerts: alert);
    }

    public static Notification CreateWithAlerts(int count) =>
        Create(alerts: [.. Enumerable.Range(1, count).Select(i => CreateAlert($"a{i}", $"node-{i:d5}", "is unreachable"))]);

    public static ReceiverSet ParseReceivers(string text, ChannelDependencies? dependencies = null) =>
        ReceiverSet.Read(HoconReader.Read(text, "rules.conf"), dependencies ?? CreateDependencies());

    public static Receiver ParseReceiver(string config, ChannelDependencies? dependencies = null) =>
        ParseReceivers($"it {{ {config} }}", dependencies).ByName["it"];

    /// <summary>Parses the receiver configuration and makes a single delivery attempt for the first recipient.</summary>
    public static Task<DeliveryResult> TrySendAsync(
        string config, ChannelDependencies? dependencies = null, Notification? notification = null) =>
            ParseReceiver(config, dependencies).TrySendToFirstAsync(notification ?? Create(), dependencies ?? CreateDependencies());

    public static Task<DeliveryResult> TrySendToFirstAsync(
        this Receiver receiver, Notification notification, ChannelDependencies dependencies) =>
            receiver.TrySendAsync(notification with { Recipient = receiver.Channel.Recipients[0] }, dependencies);

    public static ChannelDependencies CreateDependencies(params (string Name, string Value)[] variables)
    {
        var environment = variables.ToDictionary(v => v.Name, v => v.Value);
        return new ChannelDependencies(new ManualTimeProvider(Timestamp), environment.GetValueOrDefault);
    }
}
