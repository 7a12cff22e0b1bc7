using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Sends notifications through a Discord webhook (docs.discord.com/developers/resources/webhook). Webhooks cannot reply to messages, so the
/// resolution is also added to the original message as an embed.
/// </summary>
internal sealed record DiscordChannel(EndpointUrl Address, TlsTrustOptions Tls, ChannelDependencies Dependencies) : IChannel
{
    private const int MaxMessageLength = 2_000;
    private const int MaxTitleLength = 256;
    private const int ResolvedColor = 0x2a8f3c;

    /// <summary>Error 50035 indicates an invalid field and 50006 an empty message (developers/topics/opcodes-and-status-codes).</summary>
    private static readonly HttpServiceDescriptor Service = new("Discord", (status, responseBody) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest
            && HttpServiceDescriptor.JsonValueMatches(responseBody, "code", code => code is "50035" or "50006")))
    {
        MessageIdPath = "id",
        BacksOffOnNotFound = true,
    };

    public string Destination => $"Discord via {Address.DisplayText}";

    public string PublicDestination => "Discord";

    public string LegacyDestination => $"Discord by {Address.DisplayText}";

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies) =>
        new DiscordChannel(fields.GetUrl("url"), fields.ReadTlsTrust(), dependencies);

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Address.Resolve(redactor), Dependencies, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        // The URL may already have a query string, such as thread_id.
        var webhook = Address.Resolve(redactor);
        var separator = webhook.Query.Length == 0 ? "?" : "&";
        if (notification is { Kind: NotificationKind.Resolved, IsPartial: false, FirstMessageId.Length: > 0 })
        {
            var firstMessageUrl =
                $"{webhook.GetLeftPart(UriPartial.Path)}/messages/{Uri.EscapeDataString(notification.FirstMessageId)}{webhook.Query}";
            var resolvedEmbed = new JsonObject
            {
                ["title"] = MarkdownEscaper.Escape(
                    TextSanitizer.Truncate(NotificationTextFormatter.FormatSubject(notification), MaxTitleLength / 2)),
                ["color"] = ResolvedColor,
            };

            // The result is ignored because the original message may have been deleted. Other errors surface in the next request.
            var edit = new JsonObject { ["embeds"] = new JsonArray(resolvedEmbed) };
            _ = await RequestAsync(HttpMethod.Patch, new Uri(firstMessageUrl), edit).ConfigureAwait(false);
        }

        var message = new JsonObject
        {
            ["content"] = ChatMessageFormatter.Format(notification, MaxMessageLength, MarkdownEscaper.Escape, boldMarker: "**"),
            ["allowed_mentions"] = new JsonObject { ["parse"] = new JsonArray() },
        };
        return await RequestAsync(HttpMethod.Post, new Uri($"{webhook.AbsoluteUri}{separator}wait=true"), message).ConfigureAwait(false);

        async Task<DeliveryResult> RequestAsync(HttpMethod method, Uri uri, JsonObject body)
        {
            using var content = HttpNotificationSender.CreateJsonContent(body);
            using var request = HttpNotificationSender.CreateRequest(uri, notification, content);
            request.Method = method;

            // Discord may block requests with other User-Agent formats (developers/reference, "User Agent").
            request.Headers.UserAgent.Clear();
            request.Headers.TryAddWithoutValidation("User-Agent", $"DiscordBot (ClusterMonitor, {ProgramContext.Version})");
            return await HttpNotificationSender.SendAsync(request, Service, Tls, Dependencies, redactor, cancellationToken)
                .ConfigureAwait(false);
        }
    }
}
