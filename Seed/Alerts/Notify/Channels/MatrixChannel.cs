using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// Messages into a room of Matrix (spec.matrix.org, client-server API, "Sending events to a room"). The key is the transaction's id, so
/// that a repeated message is the same message. Each answers the first one about its incident.
/// </summary>
internal sealed record MatrixChannel(WebAddress Server, Secret Token, string Room, TlsTrust Tls, ChannelDependencies Needs) : IChannel
{
    /// <summary>An event may have 65,536 bytes, and holds the text twice.</summary>
    private const int Longest = 4_000;

    private static readonly HttpService Service = new("Matrix", (status, said) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest && HttpService.Says(said, "errcode", code => code is "M_BAD_JSON" or "M_NOT_JSON")))
    {
        MessageId = "event_id",
        Reason = "error",
    };

    public string Where => $"Matrix room {Room} by {Server.Shown}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs) => new MatrixChannel(
        fields.Address("url"),
        fields.Secret("token"),
        fields.Text("room", r => r.StartsWith('!') ? null : "must be the id of a room, such as !abc:example.org; its settings show it"),
        TlsTrust.Read(fields),
        needs);

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        var transaction = Uri.EscapeDataString(notification.Key.Replace('/', '-'));
        var to = Server.Reveal(vault, $"_matrix/client/v3/rooms/{Uri.EscapeDataString(Room)}/send/m.room.message/{transaction}");
        using var content = HttpPost.Json(Body(notification));
        using var request = HttpPost.Request(to, notification, content);
        request.Method = HttpMethod.Put;
        request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {vault.Reveal(Token)}");
        return await HttpPost.SendAsync(request, Service, Tls, Needs, vault, token).ConfigureAwait(false);
    }

    private static JsonObject Body(Notification notification)
    {
        // In code nothing becomes a link or a name of somebody.
        var text = ChatText.Of(notification with { Link = "" }, Longest);
        var html = string.Join("<br>", text.Split('\n').Select(line => $"<code>{WebUtility.HtmlEncode(line)}</code>"));
        var link = WebUtility.HtmlEncode(notification.Link);
        var body = new JsonObject
        {
            ["msgtype"] = "m.text",
            ["body"] = notification.Link.Length == 0 ? text : $"{text}\n{notification.Link}",
            ["format"] = "org.matrix.custom.html",
            ["formatted_body"] = link.Length == 0 ? html : $"{html}<br><a href=\"{link}\">{NotificationText.LinkLabel(notification)}</a>",

            // Without it old clients look for names in the text.
            ["m.mentions"] = new JsonObject(),
        };
        if (notification.FirstMessage.Length > 0)
        {
            body["m.relates_to"] = new JsonObject { ["m.in_reply_to"] = new JsonObject { ["event_id"] = notification.FirstMessage } };
        }

        return body;
    }
}
