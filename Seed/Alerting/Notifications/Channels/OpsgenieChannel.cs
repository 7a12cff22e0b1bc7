using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Creates alerts in Opsgenie (docs.opsgenie.com/docs/alert-api) or Jira Service Management, which has a compatible API. All notifications
/// for an alert group share one alias, which is also used to acknowledge and close the alert.
/// </summary>
internal sealed record OpsgenieChannel(EndpointUrl Server, Secret Key, TlsTrustOptions Tls, ChannelDependencies Dependencies) : IChannel
{
    private const int MaxMessageLength = 130;
    private const int MaxDescriptionLength = 15_000;
    private const int MaxNoteLength = 1_000;

    /// <summary>
    /// Creating an alert with an existing alias only increments its count, so these fields require separate update requests.
    /// </summary>
    private static readonly string[] UpdatedFields = ["priority", "message", "description"];

    private static readonly HttpServiceDescriptor Service = new("Opsgenie", (status, _) =>
        status is HttpStatusCode.UnprocessableEntity or HttpStatusCode.RequestEntityTooLarge);

    public string Destination => $"Opsgenie at {Server.DisplayText}";

    public bool TracksAlertState => true;

    public bool AcceptsAcknowledgments => true;

    public bool OnlyQueues => true;

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies) => new OpsgenieChannel(
        fields.GetUrl("url", "https://api.opsgenie.com"), fields.GetSecret("key"), fields.ReadTlsTrust(), dependencies);

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Server.Resolve(redactor), Dependencies, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var (delivery, responseBody) = (DeliveryResult.Delivered(), "");
        foreach (var (method, path, payload) in GetRequests(notification))
        {
            using var content = HttpNotificationSender.CreateJsonContent(payload);
            using var request = HttpNotificationSender.CreateRequest(Server.Resolve(redactor, path), notification, content);
            request.Method = method;
            (delivery, responseBody) = await ExchangeAsync(request).ConfigureAwait(false);
            if (delivery.Outcome != DeliveryOutcome.Delivered)
            {
                return delivery;
            }
        }

        if (notification.Kind != NotificationKind.Test || HttpServiceDescriptor.GetJsonValue(responseBody, "requestId") is not { } id)
        {
            return delivery;
        }

        return await DeliveryStatusPoller.WaitAsync(Service.Name, GetStatusAsync, Dependencies.Clock, cancellationToken)
            .ConfigureAwait(false);

        async Task<DeliveryResult?> GetStatusAsync()
        {
            using var request = new HttpRequestMessage(
                HttpMethod.Get, Server.Resolve(redactor, $"v2/alerts/requests/{Uri.EscapeDataString(id)}"));
            return ParseFinalStatus((await ExchangeAsync(request).ConfigureAwait(false)).Body);
        }

        Task<(DeliveryResult Delivery, string Body)> ExchangeAsync(HttpRequestMessage request)
        {
            request.Headers.TryAddWithoutValidation("Authorization", $"GenieKey {redactor.Resolve(Key)}");
            return HttpNotificationSender.ExchangeAsync(request, Service, Tls, Dependencies, redactor, cancellationToken);
        }
    }

    private static IEnumerable<(HttpMethod Method, string Path, JsonObject Payload)> GetRequests(Notification notification)
    {
        if (notification.Kind is NotificationKind.Resolved or NotificationKind.Acknowledged)
        {
            var action = notification.Kind == NotificationKind.Resolved ? "close" : "acknowledge";
            yield return (HttpMethod.Post, GetActionPath(action), CreateActionPayload(notification));
            yield break;
        }

        var alert = CreateAlertPayload(notification);
        yield return (HttpMethod.Post, "v2/alerts", alert);
        if (!notification.PreviousSeverities.IsEmpty)
        {
            foreach (var field in UpdatedFields)
            {
                yield return (HttpMethod.Put, GetActionPath(field), new JsonObject { [field] = alert[field]!.DeepClone() });
            }
        }

        // Unacknowledging restarts Opsgenie's notifications, so it must be sent after the updates.
        if (notification.Reopens)
        {
            yield return (HttpMethod.Post, GetActionPath("unacknowledge"), CreateActionPayload(notification));
        }

        string GetActionPath(string action) => $"v2/alerts/{notification.ThreadId}/{action}?identifierType=alias";
    }

    /// <summary>
    /// Returns the final result, or null if it is pending. Opsgenie responds with 404 until it has processed the request.
    /// </summary>
    private static DeliveryResult? ParseFinalStatus(string responseBody)
    {
        const string Failure = "Opsgenie accepted the request but did not create the alert";
        if (!bool.TryParse(HttpServiceDescriptor.GetJsonValue(responseBody, "data.isSuccess"), out var isSuccess))
        {
            return null;
        }

        var status = HttpServiceDescriptor.GetJsonValue(responseBody, "data.status");
        return isSuccess
            ? DeliveryResult.Delivered("Opsgenie has created the alert")
            : DeliveryResult.Rejected($"{Failure}: {status}") with { RedactedReason = $"{Failure}; check its logs" };
    }

    private static JsonObject CreateActionPayload(Notification notification) => new()
    {
        ["source"] = "ClusterMonitor",
        ["note"] = FormatNote(notification),
    };

    private static string FormatNote(Notification notification) =>
        notification is { Kind: NotificationKind.Acknowledged, Alerts: [{ Acknowledged: { } acknowledgment }, ..] }
            ? TextSanitizer.ToSingleLine(
                $"Acknowledged by {acknowledgment.User}{(acknowledgment.Reason.Length > 0 ? ": " : "")}{acknowledgment.Reason}",
                MaxNoteLength)
            : NotificationTextFormatter.FormatSubject(notification);

    private static JsonObject CreateAlertPayload(Notification notification) => new()
    {
        ["message"] = TextSanitizer.Truncate(NotificationTextFormatter.FormatTitle(notification), MaxMessageLength),
        ["alias"] = notification.ThreadId,
        ["description"] = ChatMessageFormatter.FormatWithoutSubject(notification, MaxDescriptionLength),
        ["source"] = "ClusterMonitor",
        ["priority"] = notification.Severity switch { Severity.Critical => "P1", Severity.Warning => "P3", _ => "P5" },
    };
}
