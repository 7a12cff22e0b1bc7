using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Sends events to the PagerDuty Events API v2 (developer.pagerduty.com). A trigger with an existing <c>dedup_key</c> only adds a log
/// entry, so a new key is used whenever the severity rises. All keys are acknowledged and resolved with the alert group.
/// </summary>
internal sealed record PagerDutyChannel(EndpointUrl Server, Secret Key, TlsTrustOptions Tls, ChannelDependencies Dependencies) : IChannel
{
    private const int MaxSummaryLength = 1_024;
    private const int MaxDetailsLength = 8_000;

    /// <summary>PagerDuty also returns 400 for an invalid routing key. That is a configuration error, which affects all events.</summary>
    private static readonly HttpServiceDescriptor Service = new("PagerDuty", (status, responseBody) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest && !responseBody.Contains("routing", StringComparison.OrdinalIgnoreCase)));

    public string Destination => $"PagerDuty at {Server.DisplayText}";

    public bool TracksAlertState => true;

    public bool AcceptsAcknowledgments => true;

    public bool OnlyQueues => true;

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies) => new PagerDutyChannel(
        fields.GetUrl("url", "https://events.pagerduty.com"), fields.GetSecret("key"), fields.ReadTlsTrust(), dependencies);

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Server.Resolve(redactor), Dependencies, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var delivery = DeliveryResult.Delivered();
        foreach (var (action, dedupKey) in GetEvents(notification))
        {
            using var content = HttpNotificationSender.CreateJsonContent(
                CreatePayload(notification, redactor.Resolve(Key), action, dedupKey));
            using var request = HttpNotificationSender.CreateRequest(Server.Resolve(redactor, "v2/enqueue"), notification, content);
            delivery = await HttpNotificationSender.SendAsync(request, Service, Tls, Dependencies, redactor, cancellationToken)
                .ConfigureAwait(false);
            if (delivery.Outcome != DeliveryOutcome.Delivered)
            {
                break;
            }
        }

        return delivery;
    }

    private static IEnumerable<(string Action, string DedupKey)> GetEvents(Notification notification)
    {
        var previousSeverities = notification.PreviousSeverities;
        string[] openKeys = [notification.ThreadId, .. previousSeverities.Skip(1).Select(GetSeverityKey)];
        return notification switch
        {
            { Kind: NotificationKind.Resolved } => openKeys.Select(key => ("resolve", key)),
            { Kind: NotificationKind.Acknowledged } => openKeys.Select(key => ("acknowledge", key)),
            _ when previousSeverities is [.., var highest] && notification.Severity > highest =>
                [("trigger", GetSeverityKey(notification.Severity))],

            // The API cannot remove an acknowledgment, and triggering an acknowledged alert sends no notification.
            { Reopens: true } => [("resolve", openKeys[^1]), ("trigger", openKeys[^1])],
            _ => [("trigger", openKeys[^1])],
        };

        string GetSeverityKey(Severity severity) => $"{notification.ThreadId}-{severity.ToName()}";
    }

    private static JsonObject CreatePayload(Notification notification, string routingKey, string action, string dedupKey)
    {
        var node = notification.Alerts is [var firstAlert, ..] ? NotificationTextFormatter.FormatNodeName(firstAlert) : "";
        var body = new JsonObject
        {
            ["routing_key"] = routingKey,
            ["event_action"] = action,
            ["dedup_key"] = dedupKey,
            ["payload"] = new JsonObject
            {
                ["summary"] = TextSanitizer.Truncate(NotificationTextFormatter.FormatTitle(notification), MaxSummaryLength),
                ["source"] = node.Length == 0 ? "ClusterMonitor" : node,
                ["severity"] = notification.Severity.ToName(),
                ["timestamp"] = notification.Timestamp.ToString("O", CultureInfo.InvariantCulture),
                ["custom_details"] =
                    new JsonObject { ["alerts"] = ChatMessageFormatter.FormatWithoutSubject(notification, MaxDetailsLength) },
            },
        };
        if (notification.Link.Length > 0)
        {
            body["links"] = new JsonArray(new JsonObject
            {
                ["href"] = notification.Link,
                ["text"] = NotificationTextFormatter.GetLinkLabel(notification),
            });
        }

        return body;
    }
}
