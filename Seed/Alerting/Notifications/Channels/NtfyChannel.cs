using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Sends push notifications through ntfy. Messages are published as JSON (docs.ntfy.sh/publish/#publish-as-json), so that alert text never
/// appears in HTTP headers.
/// </summary>
internal sealed partial record NtfyChannel(
    EndpointUrl Server,
    Secret Topic,
    Secret? Token,
    TlsTrustOptions Tls,
    ChannelDependencies Dependencies) : IChannel
{
    /// <summary>ntfy converts messages longer than 4096 bytes into attachments.</summary>
    private const int MaxMessageBytes = 3_900;

    /// <summary>
    /// ntfy rejects larger payloads with status 413. The limit is twice the message limit and applies after JSON escaping (server/server.go
    /// in binwiederhier/ntfy).
    /// </summary>
    private const int MaxPayloadBytes = 8_192;
    private const int MaxTitleBytes = 240;
    private const int MaxListedAlerts = 45;

    /// <summary>
    /// Codes 40009 and 40010 indicate an invalid or disallowed topic (server/errors.go). These are configuration errors, which affect
    /// all messages.
    /// </summary>
    private static readonly HttpServiceDescriptor Service = new("ntfy", (status, responseBody) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest
            && HttpServiceDescriptor.JsonValueMatches(responseBody, "code", code => code is not ("40009" or "40010"))));

    public string Destination => $"ntfy at {Server.DisplayText}";

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies) => new NtfyChannel(
        fields.GetUrl("url", "https://ntfy.sh"),
        fields.GetOptionalText("topic", t => TopicNameRegex().IsMatch(t) ? null : "must be 1 to 64 letters, digits, - or _")
            ?? throw fields.CreateMissingKeyError("topic"),
        fields.GetOptionalSecret("token"),
        fields.ReadTlsTrust(),
        dependencies);

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Server.Resolve(redactor), Dependencies, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        // Responses do not contain the topic, and redacting a word such as "alerts" would garble them.
        var topic = SecretFileCache.Read(Topic, Dependencies.GetEnvironmentVariable);
        using var content = HttpNotificationSender.CreateJsonContent(CreatePayload(notification, topic));
        using var request = HttpNotificationSender.CreateRequest(Server.Resolve(redactor), notification, content);
        if (Token is not null)
        {
            request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {redactor.Resolve(Token)}");
        }

        return await HttpNotificationSender.SendAsync(request, Service, Tls, Dependencies, redactor, cancellationToken)
            .ConfigureAwait(false);
    }

    public static byte[] CreatePayload(Notification notification, string topic)
    {
        var maxMessageBytes = MaxMessageBytes;
        var body = CreatePayload(notification, topic, maxMessageBytes);
        while (body.Length > MaxPayloadBytes)
        {
            maxMessageBytes -= maxMessageBytes / 4;
            body = CreatePayload(notification, topic, maxMessageBytes);
        }

        return body;
    }

    private static byte[] CreatePayload(Notification notification, string topic, int maxMessageBytes) =>
        NotificationJsonSerializer.WriteCompact(json =>
        {
            json.WriteString("topic", topic);
            json.WriteString("title", TextSanitizer.TruncateUtf8(NotificationTextFormatter.FormatSubject(notification), MaxTitleBytes));
            json.WriteString("message", FormatMessage(notification, maxMessageBytes));
            json.WriteNumber("priority", GetPriority(notification));
            if (notification.Link.Length > 0)
            {
                json.WriteString("click", notification.Link);
            }

            json.WriteStartArray("tags");
            json.WriteStringValue(GetTag(notification));
            json.WriteEndArray();
        });

    /// <summary>
    /// Omits alerts until the message fits, so that truncation does not remove the alert count or the acknowledge command.
    /// </summary>
    private static string FormatMessage(Notification notification, int maxBytes)
    {
        for (var count = Math.Min(notification.Alerts.Length, MaxListedAlerts); count > 0; count--)
        {
            var message = NotificationTextFormatter.FormatBody(notification, count);
            if (Encoding.UTF8.GetByteCount(message) <= maxBytes)
            {
                return message;
            }
        }

        // This format also truncates the text of a single alert. A UTF-16 code unit takes up to three bytes in UTF-8.
        return TextSanitizer.TruncateUtf8(ChatMessageFormatter.FormatWithoutSubject(notification, maxBytes / 3), maxBytes);
    }

    /// <summary>Returns a priority from 1 to 5.</summary>
    private static int GetPriority(Notification notification) =>
        notification.Kind is NotificationKind.Resolved or NotificationKind.Test ? 3 : notification.Severity switch
        {
            Severity.Critical => 5,
            Severity.Warning => 4,
            _ => 2,
        };

    /// <summary>ntfy renders these tags as emoji.</summary>
    private static string GetTag(Notification notification) => notification.Kind switch
    {
        NotificationKind.Resolved => "white_check_mark",
        NotificationKind.Test => "test_tube",
        _ => notification.Severity == Severity.Critical ? "rotating_light" : "warning",
    };

    [GeneratedRegex("^[-_A-Za-z0-9]{1,64}$")]
    private static partial Regex TopicNameRegex();
}
