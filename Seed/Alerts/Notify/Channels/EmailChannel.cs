using System.Text.RegularExpressions;
using ClusterMonitor.NodeAgent.Checks;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

internal enum MailTls
{
    /// <summary>In the clear, for a relay on this machine.</summary>
    None,

    /// <summary>Begins in the clear and then agrees on TLS, or ends (port 587, 25).</summary>
    StartTls,

    /// <summary>TLS from the first byte (port 465).</summary>
    Implicit,
}

/// <summary>
/// Mail by SMTP. The notification's key makes the Message-ID, by which mail servers and readers know a repeated mail.
/// A recipient who was refused for good does not keep the mail from the others.
/// </summary>
internal sealed partial record EmailChannel(
    HostPort Server,
    MailTls Tls,
    TlsTrust Trust,
    string? User,
    Secret? Password,
    string From,
    Recipients To,
    MailSubject Subject,
    TimeSpan Step,
    TimeProvider Clock) : IChannel
{
    /// <summary>
    /// The time limit of most steps in RFC 5321. MailKit is loaded with the first mail, so none of its types may be used here.
    /// </summary>
    public static readonly TimeSpan UsualStep = TimeSpan.FromMinutes(5);

    public bool KeepsTime => true;

    /// <summary>Limits the addresses of its server; null: no limit.</summary>
    public EgressPolicy? Limit { get; init; }

    public string Where => $"mail to {string.Join(", ", To.All)} by {Server}";

    public static IChannel Read(ReceiverFields fields, ChannelDependencies needs)
    {
        var tls = fields.Word("tls", "starttls", "starttls", "implicit", "none") switch
        {
            "starttls" => MailTls.StartTls,
            "implicit" => MailTls.Implicit,
            _ => MailTls.None,
        };
        var user = fields.OptionalText("user");
        var password = user is null ? fields.OptionalSecret("password") : fields.Secret("password");
        if (user is null && password is not null)
        {
            throw fields.Wrong("user", "set, as there is a password");
        }

        return user is not null && tls == MailTls.None
            ? throw fields.Wrong("tls", "starttls or implicit: a password does not go over an open line")
            : new EmailChannel(
                fields.Server("server", tls == MailTls.Implicit ? 465 : 587),
                tls,
                TlsTrust.Read(fields),
                user,
                password,
                fields.Text("from", CheckAddress),
                new Recipients(fields.Texts("to", CheckAddress)),
                fields.Word("subject", "title", "title", "incident") == "title" ? MailSubject.Title : MailSubject.Incident,
                fields.Duration("timeout", UsualStep, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10)),
                needs.Clock)
            {
                Limit = needs.Limit,
            };
    }

    public async Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        var password = Password is null ? null : vault.Reveal(Password);
        using var steps = new SmtpTimeouts(Step, Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(token, steps.Token);
        using var visit = new SmtpSession(Trust, steps);
        try
        {
            var mail = MailMessage.Of(notification, From, To.All, Subject);
            var delivery = await visit.DeliverAsync(this, password, mail, To.Missing(notification), vault, either.Token)
                .ConfigureAwait(false);
            To.Settle(notification, visit.Taken);
            await visit.LeaveAsync(Clock).ConfigureAwait(false);
            return delivery;
        }
        catch (OperationCanceledException) when (steps.Token.IsCancellationRequested)
        {
            return Delivery.Retry(steps.TooLate);
        }
    }

    private static string? CheckAddress(string address) =>
        MailAddress().IsMatch(address) && address.Length <= 254 ? null : "must be a plain mail address, such as ops@example.org";

    /// <summary>
    /// The addresses that are in use, without comments, quotes or other alphabets: nothing that could mean something in a command.
    /// </summary>
    [GeneratedRegex(
        @"^[A-Za-z0-9!#$%&'*+/=?^_`{|}~-]+(\.[A-Za-z0-9!#$%&'*+/=?^_`{|}~-]+)*@[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?(\.[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?)*$")]
    private static partial Regex MailAddress();
}
