using System.Net.Http.Headers;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Posts notifications to a URL, in the native JSON format, with a body template, or in the incoming webhook format of Slack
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

    private Secret? Template { get; init; }

    private string ContentType { get; init; } = BodyTemplate.DefaultContentType;

    private ImmutableArray<(string Name, Secret Value)> Headers { get; init; } = [];

    public string Destination => $"{PublicDestination} at {Address.DisplayText}";

    public string PublicDestination => $"{(Template is null ? FormatName : "Custom")} webhook";

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies)
    {
        var format = fields.GetChoice("format", JsonFormat, JsonFormat, SlackFormat, MattermostFormat);
        var contentType = fields.Contains("content-type")
            ? fields.GetValidatedString("content-type", BodyTemplate.ValidateContentType)
            : BodyTemplate.DefaultContentType;
        var template = fields.GetOptionalText("body", text => BodyTemplate.Validate(text, contentType));
        if (template is not null && format != JsonFormat)
        {
            throw fields.CreateError("body", $"cannot be combined with format = {format}; remove one of them");
        }

        return template is null && contentType != BodyTemplate.DefaultContentType
            ? throw fields.CreateError("content-type", "requires \"body\"")
            : Read(fields, dependencies, format) with
            {
                Template = template,
                ContentType = contentType,
                Headers = fields.GetHeaders("headers"),
            };
    }

    public static WebhookChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies, string format) => new(
        fields.GetUrl("url"),
        format,
        fields.GetOptionalSecret("authorization"),
        fields.ReadTlsTrust(),
        dependencies);

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Address.Resolve(redactor), Dependencies, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        // A template in a secret file can change at any time.
        var template = Template is null ? null : redactor.Resolve(Template);
        if (template is not null && BodyTemplate.Validate(template, ContentType) is { } error)
        {
            return DeliveryResult.Retry($"the body in {Template!.Reference} {error}");
        }

        using var content = template is null
            ? HttpNotificationSender.CreateJsonContent(CreatePayload(notification))
            : new StringContent(BodyTemplate.Render(template, ContentType, notification), MediaTypeHeaderValue.Parse(ContentType));
        using var request = HttpNotificationSender.CreateRequest(Address.Resolve(redactor), notification, content);
        foreach (var (name, value) in Headers)
        {
            HttpNotificationSender.SetHeader(request, name, value, redactor);
        }

        HttpNotificationSender.SetHeader(request, "Authorization", Authorization, redactor);
        return await HttpNotificationSender.SendAsync(request, Service, Tls, Dependencies, redactor, cancellationToken)
            .ConfigureAwait(false);
    }

    public byte[] CreatePayload(Notification notification) => Format switch
    {
        SlackFormat => CreateSlackPayload(notification),
        MattermostFormat =>
            CreateChatPayload(ChatMessageFormatter.Format(notification, MaxChatTextLength, MarkdownEscaper.Escape, boldMarker: "**")),
        _ => NotificationJsonSerializer.Serialize(notification),
    };

    private static byte[] CreateSlackPayload(Notification notification)
    {
        if (!SlackTextEscaper.ContainsUrl(FormatText(link: "")))
        {
            return CreateChatPayload(FormatText(notification.Link));
        }

        // Disable link detection only when necessary, because other services that accept this format may not support the option.
        var explicitLink = notification.Link.Length == 0 ? "" : $"<{SlackTextEscaper.EscapeControlChars(notification.Link)}>";
        return NotificationJsonSerializer.Write(json =>
        {
            json.WriteString("text", FormatText(explicitLink));
            json.WriteString("parse", "none");
        });

        string FormatText(string link) =>
            ChatMessageFormatter.Format(notification with { Link = link }, MaxChatTextLength, SlackTextEscaper.Escape, boldMarker: "*");
    }

    private static byte[] CreateChatPayload(string text) => NotificationJsonSerializer.Write(json => json.WriteString("text", text));
}
