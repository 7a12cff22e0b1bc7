using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// Alerts of Opsgenie (docs.opsgenie.com/docs/alert-api), and of Jira Service Management, which has the same at another address. All
/// messages about an incident have the same alias, by which the last one closes the alert.
/// </summary>
internal sealed record OpsgenieChannel(WebAddress Server, Secret Key, TlsTrust Tls, ChannelDependencies Needs) : IChannel
{
    private const int LongestMessage = 130;
    private const int LongestDescription = 15_000;

    /// <summary>Creating an alert with a known alias only increments its count. Each of these fields has an update request.</summary>
    private static readonly string[] UpdatedFields = ["priority", "message", "description"];

    private static readonly HttpService Service = new("Opsgenie", (status, _) =>
        status is HttpStatusCode.UnprocessableEntity or HttpStatusCode.RequestEntityTooLarge);

    public string Where => $"Opsgenie by {Server.Shown}";

    public bool TracksIncidents => true;

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs) => new OpsgenieChannel(
        fields.Address("url", "https://api.opsgenie.com"), fields.Secret("key"), TlsTrust.Read(fields), needs);

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        if (notification.Kind == NotificationKind.Resolved)
        {
            return await RequestAsync(HttpMethod.Post, PathOf("close"), End(notification)).ConfigureAwait(false);
        }

        var alert = Alert(notification);
        var delivery = await RequestAsync(HttpMethod.Post, "v2/alerts", alert).ConfigureAwait(false);
        foreach (var field in notification.EarlierSeverities.IsEmpty ? [] : UpdatedFields)
        {
            if (delivery.Outcome == DeliveryOutcome.Delivered)
            {
                var update = new JsonObject { [field] = alert[field]!.DeepClone() };
                delivery = await RequestAsync(HttpMethod.Put, PathOf(field), update).ConfigureAwait(false);
            }
        }

        return delivery;

        string PathOf(string action) => $"v2/alerts/{notification.Thread}/{action}?identifierType=alias";

        async Task<Delivery> RequestAsync(HttpMethod method, string path, JsonObject body)
        {
            using var content = HttpPost.Json(body);
            using var request = HttpPost.Request(Server.Reveal(vault, path), notification, content);
            request.Method = method;
            request.Headers.TryAddWithoutValidation("Authorization", $"GenieKey {vault.Reveal(Key)}");
            return await HttpPost.SendAsync(request, Service, Tls, Needs, vault, token).ConfigureAwait(false);
        }
    }

    private static JsonObject End(Notification notification) => new()
    {
        ["source"] = "ClusterMonitor",
        ["note"] = NotificationText.Subject(notification),
    };

    private static JsonObject Alert(Notification notification) => new()
    {
        ["message"] = TextSanitizer.Short(NotificationText.Title(notification), LongestMessage),
        ["alias"] = notification.Thread,
        ["description"] = ChatText.WithoutSubject(notification, LongestDescription),
        ["source"] = "ClusterMonitor",
        ["priority"] = notification.Severity switch { Severity.Critical => "P1", Severity.Warning => "P3", _ => "P5" },
    };
}
