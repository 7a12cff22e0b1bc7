using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>Push messages by a server of Gotify (gotify.net/docs/pushmsg, gotify.net/docs/msgextras).</summary>
internal sealed record GotifyChannel(WebAddress Server, Secret Token, TlsTrust Tls, ChannelDependencies Needs) : IChannel
{
    private const int Longest = 4_000;

    /// <summary>400 means a wrong setting, such as a client token (CreateMessage in api/message.go): the body is always valid.</summary>
    private static readonly HttpService Service = new("Gotify", (status, _) => status is HttpStatusCode.RequestEntityTooLarge)
    {
        Reason = "errorDescription",
    };

    public string Where => $"Gotify at {Server.Shown}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs) =>
        new GotifyChannel(fields.Address("url"), fields.Secret("token"), TlsTrust.Read(fields), needs);

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        using var content = HttpPost.Json(Body(notification));
        using var request = HttpPost.Request(Server.Reveal(vault, "message"), notification, content);
        request.Headers.TryAddWithoutValidation("X-Gotify-Key", vault.Reveal(Token));
        return await HttpPost.SendAsync(request, Service, Tls, Needs, vault, token).ConfigureAwait(false);
    }

    private static JsonObject Body(Notification notification)
    {
        var extras = new JsonObject { ["client::display"] = new JsonObject { ["contentType"] = "text/plain" } };
        if (notification.Link.Length > 0)
        {
            extras["client::notification"] = new JsonObject { ["click"] = new JsonObject { ["url"] = notification.Link } };
        }

        return new JsonObject
        {
            ["title"] = NotificationText.Subject(notification),
            ["message"] = ChatText.WithoutSubject(notification, Longest),
            ["priority"] = Priority(notification),
            ["extras"] = extras,
        };
    }

    /// <summary>From 8 on phones ring, from 4 on they make a sound, below they only show it.</summary>
    private static int Priority(Notification notification) => notification switch
    {
        { Kind: NotificationKind.Resolved or NotificationKind.Test } => 4,
        { Severity: Severity.Critical } => 8,
        { Severity: Severity.Warning } => 5,
        _ => 2,
    };
}
