using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Sends push notifications through Pushover (pushover.net/api). Emergency notifications repeat every minute, up to 50 times, until the
/// alerts are acknowledged or resolve.
/// </summary>
internal sealed record PushoverChannel(
    EndpointUrl Server,
    Secret Token,
    Secret User,
    string? Device,
    bool UseEmergencyPriority,
    TlsTrustOptions Tls,
    ChannelDependencies Dependencies)
        : IChannel
{
    private const int MaxMessageLength = 1_024;
    private const int MaxTitleLength = 250;
    private const int MaxUrlLength = 512;

    /// <summary>
    /// A 400 response lists the invalid fields as keys. An error in any field other than the message is a configuration error, which
    /// affects all messages.
    /// </summary>
    private static readonly HttpServiceDescriptor Service = new("Pushover", (status, responseBody) =>
        status == HttpStatusCode.RequestEntityTooLarge
        || (status == HttpStatusCode.BadRequest && HttpServiceDescriptor.GetJsonValue(responseBody, "message") is not null));

    public string Destination => $"Pushover at {Server.DisplayText}";

    public bool AcceptsAcknowledgments => UseEmergencyPriority;

    public bool OnlyQueues => true;

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies) => new PushoverChannel(
        fields.GetUrl("url", "https://api.pushover.net"),
        fields.GetSecret("token"),
        fields.GetSecret("user"),
        fields.GetOptionalString("device"),
        fields.GetBoolean("emergency", defaultValue: false),
        fields.ReadTlsTrust(),
        dependencies);

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Server.Resolve(redactor), Dependencies, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var apiToken = redactor.Resolve(Token);
        if (notification.Kind == NotificationKind.Acknowledged)
        {
            return await CancelRetriesAsync().ConfigureAwait(false);
        }

        if (UseEmergencyPriority && notification is { Kind: NotificationKind.Resolved, IsPartial: false })
        {
            var cancelResult = await CancelRetriesAsync().ConfigureAwait(false);
            if (cancelResult.Outcome == DeliveryOutcome.Retry)
            {
                return cancelResult;
            }
        }

        return await PostAsync("messages.json", CreateForm(notification, redactor.Resolve(User))).ConfigureAwait(false);

        Task<DeliveryResult> CancelRetriesAsync() => PostAsync($"receipts/cancel_by_tag/{notification.ThreadId}.json", []);

        async Task<DeliveryResult> PostAsync(string path, IEnumerable<KeyValuePair<string, string>> form)
        {
            using var content = new FormUrlEncodedContent(form.Prepend(new("token", apiToken)));
            using var request = HttpNotificationSender.CreateRequest(Server.Resolve(redactor, $"1/{path}"), notification, content);
            return await HttpNotificationSender.SendAsync(request, Service, Tls, Dependencies, redactor, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    private Dictionary<string, string> CreateForm(Notification notification, string user)
    {
        var form = new Dictionary<string, string>
        {
            ["user"] = user,
            ["title"] = TextSanitizer.Truncate(NotificationTextFormatter.FormatSubject(notification), MaxTitleLength),
            ["message"] = ChatMessageFormatter.FormatWithoutSubject(notification with { Link = "" }, MaxMessageLength),
            ["timestamp"] = notification.Timestamp.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture),
            ["priority"] = "0",
        };
        if (Device is not null)
        {
            form["device"] = Device;
        }

        if (notification.Link.Length is > 0 and <= MaxUrlLength)
        {
            form["url"] = notification.Link;
            form["url_title"] = NotificationTextFormatter.GetLinkLabel(notification);
        }

        if (notification is { Severity: Severity.Critical, Kind: not (NotificationKind.Resolved or NotificationKind.Test) })
        {
            form["priority"] = UseEmergencyPriority ? "2" : "1";
            form["retry"] = "60"; // The retry interval, in seconds.
            form["expire"] = "10800"; // The expiration time, in seconds. This is the maximum that the API allows.
            form["tags"] = notification.ThreadId;
        }

        return form;
    }
}
