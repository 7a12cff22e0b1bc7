using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Sends notifications to a Matrix room (spec.matrix.org, client-server API, "Sending events to a room"). The notification key is used as
/// the transaction ID, so retries are idempotent. Follow-ups are sent as replies to the alert group's first message.
/// </summary>
internal sealed record MatrixChannel(EndpointUrl Server, Secret Token, string Room, TlsTrustOptions Tls, ChannelDependencies Dependencies)
    : IChannel
{
    /// <summary>Events are limited to 65,536 bytes and contain the text twice, as plain text and as HTML.</summary>
    private const int MaxMessageLength = 4_000;

    private static readonly HttpServiceDescriptor Service = new("Matrix", (status, responseBody) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest
            && HttpServiceDescriptor.JsonValueMatches(responseBody, "errcode", code => code is "M_BAD_JSON" or "M_NOT_JSON")))
    {
        MessageIdPath = "event_id",
        ErrorMessagePath = "error",
    };

    public string Destination => $"Matrix room {Room} via {Server.DisplayText}";

    public string LegacyDestination => $"Matrix room {Room} by {Server.DisplayText}";

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies) => new MatrixChannel(
        fields.GetUrl("url"),
        fields.GetSecret("token"),
        fields.GetValidatedString(
            "room", r => r.StartsWith('!') ? null : "must be a room ID from the room settings, such as !abc:example.org"),
        fields.ReadTlsTrust(),
        dependencies);

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Server.Resolve(redactor), Dependencies, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var transactionId = Uri.EscapeDataString(notification.Key.Replace('/', '-'));
        var uri = Server.Resolve(redactor, $"_matrix/client/v3/rooms/{Uri.EscapeDataString(Room)}/send/m.room.message/{transactionId}");
        using var content = HttpNotificationSender.CreateJsonContent(CreatePayload(notification));
        using var request = HttpNotificationSender.CreateRequest(uri, notification, content);
        request.Method = HttpMethod.Put;
        request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {redactor.Resolve(Token)}");
        return await HttpNotificationSender.SendAsync(request, Service, Tls, Dependencies, redactor, cancellationToken)
            .ConfigureAwait(false);
    }

    private static JsonObject CreatePayload(Notification notification)
    {
        // Code formatting prevents untrusted text from being rendered as links or mentions.
        var text = ChatMessageFormatter.Format(notification with { Link = "" }, MaxMessageLength);
        var html = string.Join("<br>", text.Split('\n').Select(line => $"<code>{WebUtility.HtmlEncode(line)}</code>"));
        var link = WebUtility.HtmlEncode(notification.Link);
        var body = new JsonObject
        {
            ["msgtype"] = "m.text",
            ["body"] = notification.Link.Length == 0 ? text : $"{text}\n{notification.Link}",
            ["format"] = "org.matrix.custom.html",
            ["formatted_body"] = link.Length == 0
                ? html
                : $"{html}<br><a href=\"{link}\">{NotificationTextFormatter.GetLinkLabel(notification)}</a>",

            // An empty m.mentions object disables legacy mention matching in the message text.
            ["m.mentions"] = new JsonObject(),
        };
        if (notification.FirstMessageId.Length > 0)
        {
            body["m.relates_to"] = new JsonObject { ["m.in_reply_to"] = new JsonObject { ["event_id"] = notification.FirstMessageId } };
        }

        return body;
    }
}
