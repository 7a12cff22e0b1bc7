using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// Messages by a webhook of Discord (docs.discord.com/developers/resources/webhook). A webhook can't answer a message, but it can edit its
/// own: the end is written below the first message about the incident as well.
/// </summary>
internal sealed record DiscordChannel(WebAddress Address, TlsTrust Tls, ChannelDependencies Needs) : IChannel
{
    private const int Longest = 2_000;
    private const int LongestTitle = 256;
    private const int Green = 0x2a8f3c;

    /// <summary>50035 is an invalid field, 50006 an empty message (developers/topics/opcodes-and-status-codes).</summary>
    private static readonly HttpService Service = new("Discord", (status, said) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest && HttpService.Says(said, "code", code => code is "50035" or "50006")))
    {
        MessageId = "id",
        PausesAfterNotFound = true,
    };

    public string Where => $"Discord by {Address.Shown}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs) =>
        new DiscordChannel(fields.Address("url"), TlsTrust.Read(fields), needs);

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        // The address may have ?thread_id=…
        var webhook = Address.Reveal(vault);
        var separator = webhook.Query.Length == 0 ? "?" : "&";
        if (notification is { Kind: NotificationKind.Resolved, FirstMessage.Length: > 0 })
        {
            var first = $"{webhook.GetLeftPart(UriPartial.Path)}/messages/{Uri.EscapeDataString(notification.FirstMessage)}{webhook.Query}";
            var end = new JsonObject
            {
                ["title"] = Markdown.Escape(TextSanitizer.Short(NotificationText.Subject(notification), LongestTitle / 2)),
                ["color"] = Green,
            };

            // It may be deleted. The message below is sent in any case, and shows any other trouble.
            var edit = new JsonObject { ["embeds"] = new JsonArray(end) };
            _ = await RequestAsync(HttpMethod.Patch, new Uri(first), edit).ConfigureAwait(false);
        }

        var message = new JsonObject
        {
            ["content"] = ChatText.Of(notification, Longest, Markdown.Escape, bold: "**"),
            ["allowed_mentions"] = new JsonObject { ["parse"] = new JsonArray() },
        };
        return await RequestAsync(HttpMethod.Post, new Uri($"{webhook.AbsoluteUri}{separator}wait=true"), message).ConfigureAwait(false);

        async Task<Delivery> RequestAsync(HttpMethod method, Uri to, JsonObject body)
        {
            using var content = HttpPost.Json(body);
            using var request = HttpPost.Request(to, notification, content);
            request.Method = method;

            // Discord may block other formats (developers/reference, "User Agent").
            request.Headers.UserAgent.Clear();
            request.Headers.TryAddWithoutValidation("User-Agent", $"DiscordBot (ClusterMonitor, {ProgramContext.Version})");
            return await HttpPost.SendAsync(request, Service, Tls, Needs, vault, token).ConfigureAwait(false);
        }
    }
}
