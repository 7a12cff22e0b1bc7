using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Sends notifications through a Telegram bot (core.telegram.org/bots/api#sendmessage). Follow-up notifications are sent as replies to the
/// first message of the alert group.
/// </summary>
internal sealed partial record TelegramChannel(
    EndpointUrl Server,
    Secret Token,
    string Chat,
    int TopicId,
    TlsTrustOptions Tls,
    ChannelDependencies Dependencies) : IChannel
{
    public const string DefaultApiUrl = "https://api.telegram.org";
    private const int MaxTextLength = 4_096;

    /// <summary>Telegram also returns 400 for an unknown chat, so the error description must be checked.</summary>
    private static readonly HttpServiceDescriptor Service = new("Telegram", (status, responseBody) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest && HttpServiceDescriptor.JsonValueMatches(responseBody, "description", text =>
            text.Contains("is too long", StringComparison.Ordinal) || text.Contains("is empty", StringComparison.Ordinal))))
    {
        MessageIdPath = "result.message_id",
        ErrorMessagePath = "description",
    };

    public string Destination => $"Telegram chat {Chat} via {Server.DisplayText}";

    public string LegacyDestination => $"Telegram chat {Chat} by {Server.DisplayText}";

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies) => new TelegramChannel(
        fields.GetUrl("url", DefaultApiUrl),
        fields.GetSecret("token"),
        fields.GetValidatedString(
            "chat", c => ChatIdRegex().IsMatch(c) ? null : "must be a numeric chat ID such as -1001234567890, or a channel @username"),
        fields.GetInt32("topic", 0, 0, int.MaxValue),
        fields.ReadTlsTrust(),
        dependencies);

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Server.Resolve(redactor), Dependencies, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var (delivery, body) = await SendToAsync(Chat).ConfigureAwait(false);
        if (HttpServiceDescriptor.GetJsonValue(body, "parameters.migrate_to_chat_id") is not { } newChat || !ChatIdRegex().IsMatch(newChat))
        {
            return delivery;
        }

        var hint = $"the group has become a supergroup; set chat = {newChat}";
        (delivery, _) = await SendToAsync(newChat).ConfigureAwait(false);
        return delivery with { Reason = delivery.Reason.Length == 0 ? hint : $"{delivery.Reason}; {hint}" };

        async Task<(DeliveryResult Delivery, string Body)> SendToAsync(string chat)
        {
            using var content = HttpNotificationSender.CreateJsonContent(CreatePayload(notification, chat));
            using var request = HttpNotificationSender.CreateRequest(
                Server.Resolve(redactor, $"bot{redactor.Resolve(Token)}/sendMessage"), notification, content);
            return await HttpNotificationSender.ExchangeAsync(request, Service, Tls, Dependencies, redactor, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    private JsonObject CreatePayload(Notification notification, string chat)
    {
        // Telegram rejects the entire message if a button links to a host name without a dot.
        var hasButton = Uri.TryCreate(notification.Link, UriKind.Absolute, out var link)
            && link.Host.Contains('.', StringComparison.Ordinal);
        var linkSuffix = hasButton || notification.Link.Length == 0 ? "" : $"\n{notification.Link}";
        var text = ChatMessageFormatter.Format(notification with { Link = "" }, MaxTextLength - linkSuffix.Length);
        var body = new JsonObject
        {
            ["chat_id"] = chat,
            ["text"] = text + linkSuffix,

            // Format the text as code to prevent Telegram from detecting commands (such as /var), mentions and links.
            ["entities"] = new JsonArray(new JsonObject { ["type"] = "code", ["offset"] = 0, ["length"] = text.Length }),
            ["link_preview_options"] = new JsonObject { ["is_disabled"] = true },
        };
        if (TopicId > 0)
        {
            body["message_thread_id"] = TopicId;
        }

        if (int.TryParse(notification.FirstMessageId, CultureInfo.InvariantCulture, out var firstMessageId))
        {
            body["reply_parameters"] = new JsonObject { ["message_id"] = firstMessageId, ["allow_sending_without_reply"] = true };
        }

        if (hasButton)
        {
            var button = new JsonObject { ["text"] = NotificationTextFormatter.GetLinkLabel(notification), ["url"] = notification.Link };
            body["reply_markup"] = new JsonObject { ["inline_keyboard"] = new JsonArray(new JsonArray(button)) };
        }

        return body;
    }

    [GeneratedRegex("^(-?[0-9]{1,19}|@[A-Za-z][A-Za-z0-9_]{3,31})$")]
    private static partial Regex ChatIdRegex();
}
