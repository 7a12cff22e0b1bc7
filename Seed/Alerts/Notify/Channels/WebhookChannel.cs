using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// Posts to an address of the web: our own JSON, or the form that Slack's incoming webhooks and those of Mattermost take (<c>{"text":
/// …}</c>, docs.slack.dev/messaging/sending-messages-using-incoming-webhooks, developers.mattermost.com/integrate/webhooks/incoming).
/// </summary>
internal sealed record WebhookChannel(
    WebAddress Address,
    string Format,
    Secret? Authorization,
    TlsTrust Tls,
    ChannelDependencies Needs) : IChannel
{
    public const string Slack = "slack";
    public const string Mattermost = "mattermost";
    private const string OwnFormat = "json";

    /// <summary>Chats cut longer messages, or refuse them.</summary>
    private const int LongestChat = 3_500;

    /// <summary>Slack answers a word (api.slack.com/changelog/2016-05-17-changes-to-errors-for-incoming-webhooks).</summary>
    private static readonly HttpService SlackService = new("Slack", (status, said) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest
            && (said.StartsWith("invalid_payload", StringComparison.Ordinal) || said.StartsWith("no_text", StringComparison.Ordinal))));

    /// <summary>
    /// Mattermost answers 400 to a webhook that was deleted as well. Only these ids are about the message (HandleIncomingWebhook in
    /// server/channels/app/webhook.go); recent versions say <c>general</c> for all, which may be either.
    /// </summary>
    private static readonly HttpService MattermostService = new("Mattermost", (status, said) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest
            && HttpService.Says(said, "id", id => id is "web.incoming_webhook.parse.app_error" or "web.incoming_webhook.decode.app_error"
                or "web.incoming_webhook.text.app_error")));

    private HttpService Service => Format switch { Slack => SlackService, Mattermost => MattermostService, _ => HttpService.Any };

    public string Where => $"{Format} to {Address.Shown}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs) =>
        Read(fields, needs, fields.Word("format", OwnFormat, OwnFormat, Slack, Mattermost));

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs, string format) => new WebhookChannel(
        fields.Address("url"),
        format,
        fields.OptionalSecret("authorization"),
        TlsTrust.Read(fields),
        needs);

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        using var content = HttpPost.Json(Body(notification));
        using var request = HttpPost.Request(Address.Reveal(vault), notification, content);
        if (Authorization is not null && !request.Headers.TryAddWithoutValidation("Authorization", vault.Reveal(Authorization)))
        {
            return Delivery.Retry($"{Authorization.Place} holds no value of an Authorization header, such as: Bearer …");
        }

        return await HttpPost.SendAsync(request, Service, Tls, Needs, vault, token).ConfigureAwait(false);
    }

    public byte[] Body(Notification notification) => Format switch
    {
        Slack => Chat(ChatText.Of(notification, LongestChat, SlackText.Escape, bold: "*")),
        Mattermost => Chat(ChatText.Of(notification, LongestChat, Markdown.Escape, bold: "**")),
        _ => NotificationJson.Of(notification),
    };

    private static byte[] Chat(string text) => NotificationJson.Write(json => json.WriteString("text", text));
}
