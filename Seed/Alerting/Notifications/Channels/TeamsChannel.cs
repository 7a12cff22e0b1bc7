using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Sends Adaptive Cards to a Microsoft Teams workflow with the "When a Teams webhook request is received" trigger
/// (learn.microsoft.com/connectors/teams). The workflow does not return a message ID, so notifications cannot be threaded.
/// </summary>
internal sealed record TeamsChannel(EndpointUrl Address, TlsTrustOptions Tls, ChannelDependencies Dependencies) : IChannel
{
    /// <summary>Teams limits a message to 28 KB. Each line adds 100 bytes of overhead, and an escaped character takes six bytes.</summary>
    private const int MaxTextLength = 3_500;

    /// <summary>
    /// Any status other than 413, such as the response for a deleted or disabled workflow, is treated as a configuration error.
    /// </summary>
    private static readonly HttpServiceDescriptor Service = new("Teams", (status, _) => status == HttpStatusCode.RequestEntityTooLarge)
    {
        ErrorMessagePath = "error.message",
    };

    public string Destination => $"Teams via {Address.DisplayText}";

    public string PublicDestination => "Teams";

    public bool OnlyQueues => true;

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies) =>
        new TeamsChannel(fields.GetUrl("url"), fields.ReadTlsTrust(), dependencies);

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Address.Resolve(redactor), Dependencies, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        using var content = HttpNotificationSender.CreateJsonContent(CreatePayload(notification));
        using var request = HttpNotificationSender.CreateRequest(Address.Resolve(redactor), notification, content);
        return await HttpNotificationSender.SendAsync(request, Service, Tls, Dependencies, redactor, cancellationToken)
            .ConfigureAwait(false);
    }

    private static JsonObject CreatePayload(Notification notification)
    {
        var lines = ChatMessageFormatter.Format(notification with { Link = "" }, MaxTextLength).Split('\n');
        var card = new JsonObject
        {
            ["$schema"] = "http://adaptivecards.io/schemas/adaptive-card.json",
            ["type"] = "AdaptiveCard",
            ["version"] = "1.4",
            ["body"] = new JsonArray([.. lines.Select((line, i) => CreateTextBlock(line, isBold: i == 0))]),
            ["msteams"] = new JsonObject { ["width"] = "Full" },
        };
        if (notification.Link.Length > 0)
        {
            card["actions"] = new JsonArray(new JsonObject
            {
                ["type"] = "Action.OpenUrl",
                ["title"] = NotificationTextFormatter.GetLinkLabel(notification),
                ["url"] = notification.Link,
            });
        }

        var attachment = new JsonObject { ["contentType"] = "application/vnd.microsoft.card.adaptive", ["content"] = card };
        return new JsonObject { ["type"] = "message", ["attachments"] = new JsonArray(attachment) };
    }

    /// <summary>Uses a TextRun because a TextBlock would interpret the text as Markdown.</summary>
    private static JsonObject CreateTextBlock(string text, bool isBold) => new()
    {
        ["type"] = "RichTextBlock",
        ["inlines"] = new JsonArray([.. CodeSpans.Split(text).Select(part => CreateTextRun(part.Text, isBold, part.IsCode))]),
    };

    private static JsonObject CreateTextRun(string text, bool isBold, bool isCode)
    {
        var run = new JsonObject { ["type"] = "TextRun", ["text"] = text, ["weight"] = isBold ? "Bolder" : "Default" };
        if (isCode)
        {
            run["fontType"] = "Monospace";
        }

        return run;
    }
}
