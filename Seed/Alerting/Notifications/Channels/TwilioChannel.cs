using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Sends SMS messages through the Twilio REST API (www.twilio.com/docs/messaging/api/message-resource). Each recipient requires a separate
/// form POST to /2010-04-01/Accounts/SID/Messages.json with basic authentication.
/// </summary>
internal sealed partial record TwilioChannel(
    EndpointUrl Address,
    string Account,
    string User,
    Secret Token,
    string From,
    ImmutableArray<string> Recipients,
    int MaxLength,
    TlsTrustOptions Tls,
    ChannelDependencies Dependencies) : IChannel
{
    /// <summary>
    /// A 400 response can be caused by the text, the recipient or the sender. Twilio advises against relying on its error codes.
    /// </summary>
    private static readonly HttpServiceDescriptor Service = new("Twilio", (status, _) => status == HttpStatusCode.BadRequest)
    {
        ErrorMessagePath = "message",
    };

    public string Destination => $"SMS to {string.Join(", ", Recipients)} via {Address.DisplayText}";

    public bool OnlyQueues => true;

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies)
    {
        var account = fields.GetValidatedString(
            "account", a => AccountSidRegex().IsMatch(a) ? null : "must be an account SID (AC followed by 32 hexadecimal digits)");
        return new TwilioChannel(
            fields.GetUrl("url", "https://api.twilio.com"),
            account,
            fields.GetOptionalString("key") ?? account,
            fields.GetSecret("token"),
            fields.GetValidatedString(
                "from",
                f => SenderRegex().IsMatch(f)
                    ? null
                    : "must be a phone number such as +4930123456, an alphanumeric sender ID of up to 11 characters, "
                        + "or a messaging service SID"),
            fields.GetValidatedStrings(
                "to", n => PhoneNumberRegex().IsMatch(n) ? null : "must be a phone number in international format, such as +4930123456"),
            fields.GetInt32("max-length", 2 * SmsFormatter.GsmSegmentLength, 70, 1_600),
            fields.ReadTlsTrust(),
            dependencies);
    }

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Address.Resolve(redactor), Dependencies, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var authorization = HttpNotificationSender.CreateBasicAuthHeader(User, redactor.Resolve(Token), redactor);
        var messagesUrl = new Uri(Address.Resolve(redactor), $"/2010-04-01/Accounts/{Account}/Messages");
        using var content = new FormUrlEncodedContent(CreateFormFields(notification, notification.Recipient));
        using var request = HttpNotificationSender.CreateRequest(
            new Uri($"{messagesUrl}.json"), notification with { Key = $"{notification.Key}:{notification.Recipient}" }, content);
        var (delivery, body) = await ExchangeAsync(request).ConfigureAwait(false);
        if (notification.Kind != NotificationKind.Test || delivery.Outcome != DeliveryOutcome.Delivered
            || HttpServiceDescriptor.GetJsonValue(body, "sid") is not { } sid)
        {
            return delivery;
        }

        return await DeliveryStatusPoller.WaitAsync(Service.Name, GetStatusAsync, Dependencies.Clock, cancellationToken)
            .ConfigureAwait(false);

        async Task<DeliveryResult?> GetStatusAsync()
        {
            using var statusRequest = new HttpRequestMessage(HttpMethod.Get, $"{messagesUrl}/{Uri.EscapeDataString(sid)}.json");
            return ParseFinalStatus((await ExchangeAsync(statusRequest).ConfigureAwait(false)).Body);
        }

        Task<(DeliveryResult Delivery, string Body)> ExchangeAsync(HttpRequestMessage message)
        {
            message.Headers.TryAddWithoutValidation("Authorization", authorization);
            return HttpNotificationSender.ExchangeAsync(message, Service, Tls, Dependencies, redactor, cancellationToken);
        }
    }

    public IEnumerable<KeyValuePair<string, string>> CreateFormFields(Notification notification, string number) =>
    [
        new("To", number),
        new(MessagingServiceSidRegex().IsMatch(From) ? "MessagingServiceSid" : "From", From),
        new("Body", SmsFormatter.Format(notification, MaxLength)),
    ];

    /// <summary>A carrier can block a message that Twilio has queued, for example with error 30034 for an unregistered sender.</summary>
    private static DeliveryResult? ParseFinalStatus(string message)
    {
        var error = int.TryParse(HttpServiceDescriptor.GetJsonValue(message, "error_code"), CultureInfo.InvariantCulture, out var code)
            ? $"; see https://www.twilio.com/docs/api/errors/{code}"
            : "";
        return HttpServiceDescriptor.GetJsonValue(message, "status") switch
        {
            "delivered" => DeliveryResult.Delivered("Twilio has confirmed the delivery"),
            "failed" or "undelivered" => DeliveryResult.Rejected($"Twilio accepted the message but could not deliver it{error}"),
            _ => null,
        };
    }

    [GeneratedRegex("^AC[0-9a-fA-F]{32}$")]
    private static partial Regex AccountSidRegex();

    [GeneratedRegex("^MG[0-9a-fA-F]{32}$")]
    private static partial Regex MessagingServiceSidRegex();

    [GeneratedRegex(@"^(\+[1-9][0-9]{4,14}|MG[0-9a-fA-F]{32}|[A-Za-z0-9 ]{1,11})$")]
    private static partial Regex SenderRegex();

    [GeneratedRegex(@"^\+[1-9][0-9]{4,14}$")]
    private static partial Regex PhoneNumberRegex();
}
