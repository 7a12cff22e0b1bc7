using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>Sends push notifications through a Gotify server (gotify.net/docs/pushmsg, gotify.net/docs/msgextras).</summary>
internal sealed record GotifyChannel(EndpointUrl Server, Secret Token, TlsTrustOptions Tls, ChannelDependencies Dependencies) : IChannel
{
    private const int MaxMessageLength = 4_000;

    /// <summary>
    /// The payload is always valid, so a 400 response indicates a configuration error, such as using a client token (see CreateMessage in
    /// api/message.go).
    /// </summary>
    private static readonly HttpServiceDescriptor Service = new("Gotify", (status, _) => status is HttpStatusCode.RequestEntityTooLarge)
    {
        ErrorMessagePath = "errorDescription",
    };

    public string Destination => $"Gotify at {Server.DisplayText}";

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies) =>
        new GotifyChannel(fields.GetUrl("url"), fields.GetSecret("token"), fields.ReadTlsTrust(), dependencies);

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Server.Resolve(redactor), Dependencies, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        using var content = HttpNotificationSender.CreateJsonContent(CreatePayload(notification));
        using var request = HttpNotificationSender.CreateRequest(Server.Resolve(redactor, "message"), notification, content);
        request.Headers.TryAddWithoutValidation("X-Gotify-Key", redactor.Resolve(Token));
        return await HttpNotificationSender.SendAsync(request, Service, Tls, Dependencies, redactor, cancellationToken)
            .ConfigureAwait(false);
    }

    private static JsonObject CreatePayload(Notification notification)
    {
        var extras = new JsonObject { ["client::display"] = new JsonObject { ["contentType"] = "text/plain" } };
        if (notification.Link.Length > 0)
        {
            extras["client::notification"] = new JsonObject { ["click"] = new JsonObject { ["url"] = notification.Link } };
        }

        return new JsonObject
        {
            ["title"] = NotificationTextFormatter.FormatSubject(notification),
            ["message"] = ChatMessageFormatter.FormatWithoutSubject(notification, MaxMessageLength),
            ["priority"] = GetPriority(notification),
            ["extras"] = extras,
        };
    }

    /// <summary>Gotify clients ring at priority 8 and above, play a sound at 4 and above, and are silent below 4.</summary>
    private static int GetPriority(Notification notification) => notification switch
    {
        { Kind: NotificationKind.Resolved or NotificationKind.Test } => 4,
        { Severity: Severity.Critical } => 8,
        { Severity: Severity.Warning } => 5,
        _ => 2,
    };
}
