using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// Messages by a Telegram bot (core.telegram.org/bots/api#sendmessage). Each answers the first one about its incident.
/// </summary>
internal sealed partial record TelegramChannel(
    WebAddress Server,
    Secret Token,
    string Chat,
    int Topic,
    TlsTrust Tls,
    ChannelDependencies Needs) : IChannel
{
    public const string PublicServer = "https://api.telegram.org";
    private const int Longest = 4_096;

    /// <summary>Telegram answers 400 to an unknown chat too.</summary>
    private static readonly HttpService Service = new("Telegram", (status, said) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest && HttpService.Says(said, "description", text =>
            text.Contains("is too long", StringComparison.Ordinal) || text.Contains("is empty", StringComparison.Ordinal))))
    {
        MessageId = "result.message_id",
        Reason = "description",
    };

    public string Where => $"Telegram chat {Chat} by {Server.Shown}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs) => new TelegramChannel(
        fields.Address("url", PublicServer),
        fields.Secret("token"),
        fields.Text("chat", c => ChatId().IsMatch(c) ? null : "must be the number of a chat, such as -1001234567890, or a channel's @name"),
        fields.Integer("topic", 0, 0, int.MaxValue),
        TlsTrust.Read(fields),
        needs);

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        using var content = HttpPost.Json(Body(notification));
        using var request = HttpPost.Request(Server.Reveal(vault, $"bot{vault.Reveal(Token)}/sendMessage"), notification, content);
        return await HttpPost.SendAsync(request, Service, Tls, Needs, vault, token).ConfigureAwait(false);
    }

    private JsonObject Body(Notification notification)
    {
        // Telegram refuses the whole message for a button to a host without a dot.
        var hasButton = Uri.TryCreate(notification.Link, UriKind.Absolute, out var link)
            && link.Host.Contains('.', StringComparison.Ordinal);
        var see = hasButton || notification.Link.Length == 0 ? "" : $"\n{notification.Link}";
        var text = ChatText.Of(notification with { Link = "" }, Longest - see.Length);
        var body = new JsonObject
        {
            ["chat_id"] = Chat,
            ["text"] = text + see,

            // In code nothing becomes a command (/var), a mention or a link.
            ["entities"] = new JsonArray(new JsonObject { ["type"] = "code", ["offset"] = 0, ["length"] = text.Length }),
            ["link_preview_options"] = new JsonObject { ["is_disabled"] = true },
        };
        if (Topic > 0)
        {
            body["message_thread_id"] = Topic;
        }

        if (int.TryParse(notification.FirstMessage, CultureInfo.InvariantCulture, out var first))
        {
            body["reply_parameters"] = new JsonObject { ["message_id"] = first, ["allow_sending_without_reply"] = true };
        }

        if (hasButton)
        {
            var button = new JsonObject { ["text"] = NotificationText.LinkLabel(notification), ["url"] = notification.Link };
            body["reply_markup"] = new JsonObject { ["inline_keyboard"] = new JsonArray(new JsonArray(button)) };
        }

        return body;
    }

    [GeneratedRegex("^(-?[0-9]{1,19}|@[A-Za-z][A-Za-z0-9_]{3,31})$")]
    private static partial Regex ChatId();
}
