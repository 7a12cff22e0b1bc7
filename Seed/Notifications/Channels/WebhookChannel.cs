using ClusterMonitor.Seed.Notifications.Formatting;
using ClusterMonitor.Seed.Outbound;

namespace ClusterMonitor.Seed.Notifications.Channels;

/// <summary>
/// Posts notifications to a URL, either in the native JSON format or in the incoming webhook format of Slack
/// (docs.slack.dev/messaging/sending-messages-using-incoming-webhooks) and Mattermost
/// (developers.mattermost.com/integrate/webhooks/incoming).
/// </summary>
internal sealed record WebhookChannel(
    WebAddress Address,
    string Format,
    Secret? Authorization,
    TlsTrust Tls,
    ChannelDependencies Dependencies) : IChannel
{
    public const string Slack = "slack";
    public const string Mattermost = "mattermost";
    private const string JsonFormat = "json";

    /// <summary>Chat services truncate or reject longer messages.</summary>
    private const int MaxChatTextLength = 3_500;

    /// <summary>
    /// Slack returns a plain-text error code (api.slack.com/changelog/2016-05-17-changes-to-errors-for-incoming-webhooks).
    /// </summary>
    private static readonly HttpService SlackService = new("Slack", (status, responseBody) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest
            && (responseBody.StartsWith("invalid_payload", StringComparison.Ordinal)
                || responseBody.StartsWith("no_text", StringComparison.Ordinal))));

    /// <summary>
    /// Mattermost also returns 400 for a deleted webhook. Only the listed error IDs indicate an invalid message (see HandleIncomingWebhook
    /// in server/channels/app/webhook.go). Recent versions return the ambiguous ID <c>general</c> for all errors.
    /// </summary>
    private static readonly HttpService MattermostService = new("Mattermost", (status, responseBody) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest
            && HttpService.JsonValueMatches(
                responseBody, "id", id => id is "web.incoming_webhook.parse.app_error" or "web.incoming_webhook.decode.app_error"
                    or "web.incoming_webhook.text.app_error")));

    private HttpService Service => Format switch { Slack => SlackService, Mattermost => MattermostService, _ => HttpService.Generic };

    public string Destination => $"{Format} webhook at {Address.DisplayText}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies dependencies) =>
        Read(fields, dependencies, fields.GetChoice("format", JsonFormat, JsonFormat, Slack, Mattermost));

    public static IChannel Read(ReceiverFields fields, ChannelDependencies dependencies, string format) => new WebhookChannel(
        fields.GetUrl("url"),
        format,
        fields.GetOptionalSecret("authorization"),
        fields.ReadTlsTrust(),
        dependencies);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        using var content = HttpPost.CreateJsonContent(CreatePayload(notification));
        using var request = HttpPost.CreateRequest(Address.Resolve(redactor), notification, content);
        if (Authorization is not null && !request.Headers.TryAddWithoutValidation("Authorization", redactor.Resolve(Authorization)))
        {
            return DeliveryResult.Retry(
                $"{Authorization.Reference} does not contain a valid Authorization header value, such as \"Bearer TOKEN\"");
        }

        return await HttpPost.SendAsync(request, Service, Tls, Dependencies, redactor, cancellationToken).ConfigureAwait(false);
    }

    public byte[] CreatePayload(Notification notification) => Format switch
    {
        Slack => CreateChatPayload(ChatText.Format(notification, MaxChatTextLength, SlackText.Escape, boldMarker: "*")),
        Mattermost => CreateChatPayload(ChatText.Format(notification, MaxChatTextLength, Markdown.Escape, boldMarker: "**")),
        _ => NotificationJson.Serialize(notification),
    };

    private static byte[] CreateChatPayload(string text) => NotificationJson.Write(json => json.WriteString("text", text));
}
