using ClusterMonitor.Seed.Notifications.Formatting;
using ClusterMonitor.Seed.Outbound;

namespace ClusterMonitor.Seed.Notifications.Channels;

/// <summary>
/// Posts notifications to a URL, either in the native JSON format or in the incoming webhook format of Slack
/// (docs.slack.dev/messaging/sending-messages-using-incoming-webhooks) and Mattermost
/// (developers.mattermost.com/integrate/webhooks/incoming).
/// </summary>
internal sealed record WebhookChannel(
    EndpointUrl Address,
    string Format,
    Secret? Authorization,
    TlsTrustOptions Tls,
    ChannelDependencies Dependencies) : IChannel
{
    public const string SlackFormat = "slack";
    public const string MattermostFormat = "mattermost";
    private const string JsonFormat = "json";

    /// <summary>Chat services truncate or reject longer messages.</summary>
    private const int MaxChatTextLength = 3_500;

    /// <summary>
    /// Slack returns a plain-text error code (api.slack.com/changelog/2016-05-17-changes-to-errors-for-incoming-webhooks).
    /// </summary>
    private static readonly HttpServiceDescriptor SlackService = new("Slack", (status, responseBody) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest
            && (responseBody.StartsWith("invalid_payload", StringComparison.Ordinal)
                || responseBody.StartsWith("no_text", StringComparison.Ordinal))));

    /// <summary>
    /// Mattermost also returns 400 for a deleted webhook. Only the listed error IDs indicate an invalid message (see HandleIncomingWebhook
    /// in server/channels/app/webhook.go). Recent versions return the ambiguous ID <c>general</c> for all errors.
    /// </summary>
    private static readonly HttpServiceDescriptor MattermostService = new("Mattermost", (status, responseBody) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest
            && HttpServiceDescriptor.JsonValueMatches(
                responseBody, "id", id => id is "web.incoming_webhook.parse.app_error" or "web.incoming_webhook.decode.app_error"
                    or "web.incoming_webhook.text.app_error")));

    private HttpServiceDescriptor Service =>
        Format switch { SlackFormat => SlackService, MattermostFormat => MattermostService, _ => HttpServiceDescriptor.Generic };

    private string FormatName => Format switch { SlackFormat => "Slack", MattermostFormat => "Mattermost", _ => "JSON" };

    public string Destination => $"{FormatName} webhook at {Address.DisplayText}";

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies) =>
        Read(fields, dependencies, fields.GetChoice("format", JsonFormat, JsonFormat, SlackFormat, MattermostFormat));

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies, string format) => new WebhookChannel(
        fields.GetUrl("url"),
        format,
        fields.GetOptionalSecret("authorization"),
        fields.ReadTlsTrust(),
        dependencies);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        using var content = HttpNotificationSender.CreateJsonContent(CreatePayload(notification));
        using var request = HttpNotificationSender.CreateRequest(Address.Resolve(redactor), notification, content);
        if (Authorization is not null && !request.Headers.TryAddWithoutValidation("Authorization", redactor.Resolve(Authorization)))
        {
            return DeliveryResult.Retry(
                $"{Authorization.Reference} does not contain a valid Authorization header value, such as \"Bearer TOKEN\"");
        }

        return await HttpNotificationSender.SendAsync(request, Service, Tls, Dependencies, redactor, cancellationToken)
            .ConfigureAwait(false);
    }

    public byte[] CreatePayload(Notification notification) => Format switch
    {
        SlackFormat =>
            CreateChatPayload(ChatMessageFormatter.Format(notification, MaxChatTextLength, SlackTextEscaper.Escape, boldMarker: "*")),
        MattermostFormat =>
            CreateChatPayload(ChatMessageFormatter.Format(notification, MaxChatTextLength, MarkdownEscaper.Escape, boldMarker: "**")),
        _ => NotificationJsonSerializer.Serialize(notification),
    };

    private static byte[] CreateChatPayload(string text) => NotificationJsonSerializer.Write(json => json.WriteString("text", text));
}
