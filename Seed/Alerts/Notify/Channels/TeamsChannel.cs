using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// Adaptive Cards for a workflow of Microsoft Teams that starts with "When a Teams webhook request is received"
/// (learn.microsoft.com/connectors/teams). Such a workflow names no message, so that none can be answered.
/// </summary>
internal sealed record TeamsChannel(WebAddress Address, TlsTrust Tls, ChannelDependencies Needs) : IChannel
{
    /// <summary>A message may have 28 KB; a line takes 100 bytes more, and some letters six.</summary>
    private const int Longest = 3_500;

    /// <summary>Everything else, such as a workflow that was deleted or switched off, is a setting.</summary>
    private static readonly HttpService Service = new("Teams", (status, _) => status == HttpStatusCode.RequestEntityTooLarge)
    {
        Reason = "error.message",
    };

    public string Where => $"Teams by {Address.Shown}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs) =>
        new TeamsChannel(fields.Address("url"), TlsTrust.Read(fields), needs);

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        using var content = HttpPost.Json(Body(notification));
        using var request = HttpPost.Request(Address.Reveal(vault), notification, content);
        return await HttpPost.SendAsync(request, Service, Tls, Needs, vault, token).ConfigureAwait(false);
    }

    private static JsonObject Body(Notification notification)
    {
        var lines = ChatText.Of(notification with { Link = "" }, Longest).Split('\n');
        var card = new JsonObject
        {
            ["$schema"] = "http://adaptivecards.io/schemas/adaptive-card.json",
            ["type"] = "AdaptiveCard",
            ["version"] = "1.4",
            ["body"] = new JsonArray([.. lines.Select((line, i) => Line(line, isBold: i == 0))]),
            ["msteams"] = new JsonObject { ["width"] = "Full" },
        };
        if (notification.Link.Length > 0)
        {
            card["actions"] = new JsonArray(new JsonObject
            {
                ["type"] = "Action.OpenUrl",
                ["title"] = NotificationText.LinkLabel(notification),
                ["url"] = notification.Link,
            });
        }

        var attachment = new JsonObject { ["contentType"] = "application/vnd.microsoft.card.adaptive", ["content"] = card };
        return new JsonObject { ["type"] = "message", ["attachments"] = new JsonArray(attachment) };
    }

    /// <summary>A TextRun is shown as it is; a TextBlock would read Markdown.</summary>
    private static JsonObject Line(string text, bool isBold) => new()
    {
        ["type"] = "RichTextBlock",
        ["inlines"] = new JsonArray(new JsonObject
        {
            ["type"] = "TextRun",
            ["text"] = text,
            ["weight"] = isBold ? "Bolder" : "Default",
        }),
    };
}
