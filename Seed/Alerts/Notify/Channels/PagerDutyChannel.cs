using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// Events for PagerDuty (developer.pagerduty.com, Events API v2). A trigger with a known <c>dedup_key</c> only adds a log entry, so an
/// incident gets another key each time its severity rises. All of its keys are resolved at the end.
/// </summary>
internal sealed record PagerDutyChannel(WebAddress Server, Secret Key, TlsTrust Tls, ChannelDependencies Needs) : IChannel
{
    private const int LongestSummary = 1_024;
    private const int LongestDetails = 8_000;

    /// <summary>A wrong key is answered with 400 too, and named.</summary>
    private static readonly HttpService Service = new("PagerDuty", (status, said) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest && !said.Contains("routing", StringComparison.OrdinalIgnoreCase)));

    public string Where => $"PagerDuty by {Server.Shown}";

    public bool TracksIncidents => true;

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs) => new PagerDutyChannel(
        fields.Address("url", "https://events.pagerduty.com"), fields.Secret("key"), TlsTrust.Read(fields), needs);

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        var delivery = Delivery.Delivered();
        foreach (var dedupKey in DedupKeys(notification))
        {
            using var content = HttpPost.Json(Body(notification, vault.Reveal(Key), dedupKey));
            using var request = HttpPost.Request(Server.Reveal(vault, "v2/enqueue"), notification, content);
            delivery = await HttpPost.SendAsync(request, Service, Tls, Needs, vault, token).ConfigureAwait(false);
            if (delivery.Outcome != DeliveryOutcome.Delivered)
            {
                break;
            }
        }

        return delivery;
    }

    private static string[] DedupKeys(Notification notification)
    {
        var earlier = notification.EarlierSeverities;
        string[] open = [notification.Thread, .. earlier.Skip(1).Select(KeyOf)];
        return notification.Kind == NotificationKind.Resolved ? open
            : earlier is [.., var highest] && notification.Severity > highest ? [KeyOf(notification.Severity)]
            : [open[^1]];

        string KeyOf(Severity severity) => $"{notification.Thread}-{severity.Word()}";
    }

    private static JsonObject Body(Notification notification, string key, string dedupKey)
    {
        var isOver = notification.Kind == NotificationKind.Resolved;
        var node = notification.Alerts is [var cause, ..] ? NotificationText.Node(cause) : "";
        var body = new JsonObject
        {
            ["routing_key"] = key,
            ["event_action"] = isOver ? "resolve" : "trigger",
            ["dedup_key"] = dedupKey,
            ["payload"] = new JsonObject
            {
                ["summary"] = TextSanitizer.Short(NotificationText.Title(notification), LongestSummary),
                ["source"] = node.Length == 0 ? "ClusterMonitor" : node,
                ["severity"] = notification.Severity.Word(),
                ["timestamp"] = notification.At.ToString("O", CultureInfo.InvariantCulture),
                ["custom_details"] = new JsonObject { ["alerts"] = ChatText.WithoutSubject(notification, LongestDetails) },
            },
        };
        if (notification.Link.Length > 0)
        {
            body["links"] = new JsonArray(new JsonObject
            {
                ["href"] = notification.Link,
                ["text"] = NotificationText.LinkLabel(notification),
            });
        }

        return body;
    }
}
