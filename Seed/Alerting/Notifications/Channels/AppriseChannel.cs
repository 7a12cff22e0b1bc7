using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>Sends notifications through an Apprise API server (github.com/caronc/apprise-api), which relays them.</summary>
/// <param name="Key">The key of a configuration that is stored on the server, or null for a stateless request.</param>
/// <param name="Urls">The Apprise URLs of a stateless request, or null to use the server's default URLs.</param>
internal sealed record AppriseChannel(
    EndpointUrl Server,
    Secret? Key,
    Secret? Urls,
    string? Tag,
    Secret? Authorization,
    TlsTrustOptions Tls,
    ChannelDependencies Dependencies) : IChannel
{
    private const int MaxMessageLength = 2_000;

    /// <summary>The server returns 204 if it has no configuration for the key, or no valid URL (see apprise_api/api/views.py).</summary>
    private static readonly HttpServiceDescriptor Service = new("Apprise", (status, _) => status is HttpStatusCode.RequestEntityTooLarge)
    {
        ErrorMessagePath = "error",
        NoContentError = "Apprise has no service to notify (HTTP 204); check the key or urls setting",
    };

    public string Destination => $"Apprise at {Server.DisplayText}";

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies)
    {
        var channel = new AppriseChannel(
            fields.GetUrl("url"),
            fields.GetOptionalSecret("key"),
            fields.GetOptionalSecret("urls"),
            fields.GetOptionalString("tag"),
            fields.GetOptionalSecret("authorization"),
            fields.ReadTlsTrust(),
            dependencies);
        return channel is { Key: not null, Urls: not null }
            ? throw fields.CreateError("urls", "cannot be combined with \"key\"; remove one of them")
            : channel;
    }

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Server.Resolve(redactor), Dependencies, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var payload = new JsonObject
        {
            ["title"] = NotificationTextFormatter.FormatSubject(notification),
            ["body"] = ChatMessageFormatter.FormatWithoutSubject(notification, MaxMessageLength),
            ["type"] = GetMessageType(notification),
            ["format"] = "text",
        };
        if (Urls is not null)
        {
            payload["urls"] = redactor.Resolve(Urls);
        }

        if (Tag is not null)
        {
            payload["tag"] = Tag;
        }

        using var content = HttpNotificationSender.CreateJsonContent(payload);
        using var request = HttpNotificationSender.CreateRequest(ResolveUrl(redactor), notification, content);
        request.Headers.Accept.ParseAdd("application/json");
        HttpNotificationSender.SetHeader(request, "Authorization", Authorization, redactor);
        return await HttpNotificationSender.SendAsync(request, Service, Tls, Dependencies, redactor, cancellationToken)
            .ConfigureAwait(false);
    }

    private static string GetMessageType(Notification notification) => notification switch
    {
        { Kind: NotificationKind.Resolved } => "success",
        { Kind: NotificationKind.Test } => "info",
        { Severity: Severity.Critical } => "failure",
        { Severity: Severity.Warning } => "warning",
        _ => "info",
    };

    /// <summary>The server's web page shows the URL with <c>/notify/KEY</c>, so that form is accepted too.</summary>
    private Uri ResolveUrl(SecretRedactor redactor)
    {
        var url = Server.Resolve(redactor);
        var key = Key is null ? "" : Uri.EscapeDataString(redactor.Resolve(Key));
        return url.AbsolutePath.TrimEnd('/').Split('/') switch
        {
            [.., "notify"] => Server.Resolve(redactor, key),
            [.., "notify", _] when Key is null && Urls is null => url,
            _ => Server.Resolve(redactor, $"notify/{key}"),
        };
    }
}
