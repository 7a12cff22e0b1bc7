using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// Short messages by Twilio's HTTP API: POST /2010-04-01/Accounts/SID/Messages.json, a form with To, Body and From or MessagingServiceSid,
/// basic authentication (www.twilio.com/docs/messaging/api/message-resource). One request for each number.
/// </summary>
internal sealed partial record TwilioChannel(
    WebAddress Address,
    string Account,
    string User,
    Secret Token,
    string From,
    Recipients To,
    int Longest,
    TlsTrust Tls,
    ChannelDependencies Needs) : IChannel
{
    /// <summary>
    /// Twilio answers 400 to wrong settings too: a sender that is not the account's, a country that is not switched on. These codes are
    /// about the text (none, too long) or the recipient (no valid number, unsubscribed, no mobile phone); see twilio.com/docs/api/errors.
    /// </summary>
    private static readonly HttpService Service = new("Twilio", (status, said) =>
        status == HttpStatusCode.BadRequest
        && HttpService.Says(said, "code", code => code is "21602" or "21617" or "21211" or "21610" or "21614"))
    {
        Reason = "message",
    };

    public string Where => $"SMS to {string.Join(", ", To.All)} by {Address.Shown}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs)
    {
        var account = fields.Text("account", a => AccountSid().IsMatch(a) ? null : "must be an account SID: AC and 32 hexadecimal digits");
        return new TwilioChannel(
            fields.Address("url", "https://api.twilio.com"),
            account,
            fields.OptionalText("key") ?? account,
            fields.Secret("token"),
            fields.Text(
                "from",
                f => Sender().IsMatch(f)
                    ? null
                    : "must be a number such as +4930123456, a sender's name of up to 11 letters, or a messaging service SID"),
            new Recipients(fields.Texts(
                "to", n => Number().IsMatch(n) ? null : "must be a number in international form, such as +4930123456")),
            fields.Integer("max-length", 2 * SmsFormatter.Part, 70, 1_600),
            TlsTrust.Read(fields),
            needs);
    }

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        var authorization = HttpPost.Basic(User, vault.Reveal(Token), vault);
        var uri = new Uri(Address.Reveal(vault), $"/2010-04-01/Accounts/{Account}/Messages.json");
        var delivery = Delivery.Delivered();
        var again = (Delivery?)null;
        foreach (var number in To.Missing(notification))
        {
            using var content = new FormUrlEncodedContent(Form(notification, number));
            using var request = HttpPost.Request(uri, notification with { Key = $"{notification.Key}:{number}" }, content);
            request.Headers.TryAddWithoutValidation("Authorization", authorization);
            var one = await HttpPost.SendAsync(request, Service, Tls, Needs, vault, token).ConfigureAwait(false);
            one = one.Outcome == DeliveryOutcome.Delivered ? one : one with { Why = $"{number}: {one.Why}" };
            if (one.Outcome != DeliveryOutcome.Retry)
            {
                To.Settle(notification, [number]);
                delivery = one.Outcome == DeliveryOutcome.Rejected ? one : delivery;
                continue;
            }

            // The error may be about this number alone, unless Twilio asks to wait.
            again ??= one;
            if (one.NotBefore is not null)
            {
                return one;
            }
        }

        return again ?? delivery;
    }

    public IEnumerable<KeyValuePair<string, string>> Form(Notification notification, string number) =>
    [
        new("To", number),
        new(MessagingService().IsMatch(From) ? "MessagingServiceSid" : "From", From),
        new("Body", SmsFormatter.Of(notification, Longest)),
    ];

    [GeneratedRegex("^AC[0-9a-fA-F]{32}$")]
    private static partial Regex AccountSid();

    [GeneratedRegex("^MG[0-9a-fA-F]{32}$")]
    private static partial Regex MessagingService();

    [GeneratedRegex(@"^(\+[1-9][0-9]{4,14}|MG[0-9a-fA-F]{32}|[A-Za-z0-9 ]{1,11})$")]
    private static partial Regex Sender();

    [GeneratedRegex(@"^\+[1-9][0-9]{4,14}$")]
    private static partial Regex Number();
}
