using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using ClusterMonitor.NodeAgent.Checks;
using MailKit;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// One visit to a mail server by MailKit. A recipient who is refused does not keep the mail from the others, which MailKit leaves to who
/// uses it. What MailKit throws becomes what it means for the notification.
/// </summary>
internal sealed partial class SmtpSession : SmtpClient
{
    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(5);

    private readonly TlsTrust _trust;
    private readonly List<(string Recipient, SmtpResponse Reply)> _refused = [];
    private readonly List<string> _accepted = [];
    private string? _distrust;
    private bool _connected;

    /// <param name="steps">Owned from here on.</param>
    public SmtpSession(TlsTrust trust, SmtpTimeouts steps)
        : base(steps)
    {
        _trust = trust;
        Timeout = System.Threading.Timeout.Infinite; // the steps have their own
        ServerCertificateValidationCallback = (_, _, chain, errors) =>
        {
            _distrust = errors == SslPolicyErrors.None ? null : Distrust(errors, chain);
            return _distrust is null;
        };
    }

    /// <summary>The recipients that have the mail; empty until it is delivered.</summary>
    public IReadOnlyList<string> Taken { get; private set; } = [];

    /// <summary>From the connection to the end of the mail.</summary>
    public async Task<Delivery> DeliverAsync(
        EmailChannel by, string? password, MimeMessage mail, IEnumerable<string> recipients, SecretRedactor vault, CancellationToken token)
    {
        var step = "does not want to talk";
        try
        {
            var socket = await ReachAsync(by.Server, by.Limit, token).ConfigureAwait(false);
            await ConnectAsync(socket, by.Server.Host, by.Server.Port, Security(by.Tls), token).ConfigureAwait(false);
            _connected = true;
            if (by.User is not null)
            {
                await AuthenticateAsync(Login(by.User, password!, vault), token).ConfigureAwait(false);
            }

            step = "refused the message";
            await SendAsync(mail, Mailbox(by.From), recipients.Select(Mailbox), token).ConfigureAwait(false);
            Taken = _accepted;
        }
        catch (SmtpCommandException e) when (_accepted.Count == 0 && _refused.Count > 0 && e.ErrorCode != SmtpErrorCode.SenderNotAccepted)
        {
            // Nobody is left to send it to: each was refused.
        }
        catch (SmtpCommandException e)
        {
            var why = $"{(int)e.StatusCode} {e.Message}";
            // settings, that somebody will mend
            return e.ErrorCode == SmtpErrorCode.SenderNotAccepted ? Delivery.Retry($"the server refused the sender {by.From}: {why}")
                : step == "refused the message" && IsForGood(e.StatusCode, e.Message) ? Delivery.Rejected($"the server {step}: {why}")
                : Delivery.Retry($"the server {step}: {why}");
        }
        catch (ProtocolException e)
        {
            return Delivery.Retry(_connected ? e.Message : $"this is no mail server: {e.Message}");
        }
        catch (AuthenticationException e)
        {
            return Delivery.Retry($"the server refused the login: {e.Message}");
        }
        catch (ServiceNotAuthenticatedException e)
        {
            return Delivery.Retry($"the server wants a login first: {e.Message}");
        }
        catch (SslHandshakeException) when (_distrust is not null && by is { Tls: MailTls.StartTls, User: null })
        {
            // tls = none is not an option with a login or on an implicit TLS port.
            return Delivery.Retry(
                $"{_distrust}; for a local relay with a self-signed certificate, set tls = none (Seed notify add: --tls none)");
        }
        catch (SslHandshakeException e)
        {
            return Delivery.Retry(_distrust
                ?? $"no TLS with the server ({e.InnerException?.Message ?? e.Message}); "
                    + "port 465 wants tls = implicit, the others tls = starttls");
        }
        catch (NotSupportedException) when (by.Tls == MailTls.StartTls && !IsSecure)
        {
            // Never without: somebody in between could have taken the offer out.
            return Delivery.Retry(
                "the server offers no STARTTLS; for a local relay without encryption, set tls = none (Seed notify add: --tls none)");
        }

        return Outcome();
    }

    /// <summary>Says goodbye. The mail is handed over already: how this ends does not matter.</summary>
    public async Task LeaveAsync(TimeProvider clock)
    {
        using var patience = new CancellationTokenSource(Farewell, clock);
        await DisconnectAsync(quit: true, patience.Token).ConfigureAwait(false);
    }

    protected override SslClientAuthenticationOptions GetSslClientAuthenticationOptions(
        string host, RemoteCertificateValidationCallback remoteCertificateValidationCallback)
    {
        var options = _trust.Client(host);
        options.RemoteCertificateValidationCallback = remoteCertificateValidationCallback;
        return options;
    }

    protected override void OnRecipientAccepted(MimeMessage message, MailboxAddress mailbox, SmtpResponse response) =>
        _accepted.Add(mailbox.Address);

    protected override void OnRecipientNotAccepted(MimeMessage message, MailboxAddress mailbox, SmtpResponse response) =>
        _refused.Add((mailbox.Address, response));

    /// <summary>
    /// Connects. Servers often refuse a greeting by a name that DNS does not know, but not one by an address (RFC 5321, 4.1.3).
    /// </summary>
    private async Task<Socket> ReachAsync(HostPort server, EgressPolicy? limit, CancellationToken token)
    {
        var socket = limit is null
            ? new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
            : await LimitedConnection.ConnectAsync(server.Host, server.Port, limit, token).ConfigureAwait(false);
        try
        {
            if (!socket.Connected)
            {
                await socket.ConnectAsync(server.Host, server.Port, token).ConfigureAwait(false);
            }

            var own = ((IPEndPoint)socket.LocalEndPoint!).Address;
            LocalDomain = (own.IsIPv4MappedToIPv6 ? own.MapToIPv4() : own).ToString().Split('%')[0];
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static string Distrust(SslPolicyErrors errors, X509Chain? chain)
    {
        var why = (chain?.ChainStatus ?? [])
            .Select(s => s.StatusInformation.Trim().TrimEnd('.'))
            .Where(s => s.Length > 0)
            .Distinct()
            .ToList();
        return errors.HasFlag(SslPolicyErrors.RemoteCertificateNotAvailable) ? "the server shows no certificate"
            : errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
                ? "the certificate of the server is for another name; write the name that it is for in server"
            : $"the certificate of the server is not trusted ({string.Join("; ", why)}); for a server of your own, tls-ca names its "
                + "authority";
    }

    private static MailboxAddress Mailbox(string address) => new("", address);

    private static SecureSocketOptions Security(MailTls tls) => tls switch
    {
        MailTls.StartTls => SecureSocketOptions.StartTls,
        MailTls.Implicit => SecureSocketOptions.SslOnConnect,
        _ => SecureSocketOptions.None,
    };

    /// <summary>
    /// PLAIN or LOGIN, whichever is offered: both are safe below TLS, and a second try after a refusal would count as an attack.
    /// </summary>
    private SaslMechanism Login(string user, string password, SecretRedactor vault)
    {
        vault.Hide(Encoded(user));
        vault.Hide(Encoded(password));
        vault.Hide(Encoded($"\0{user}\0{password}"));
        return AuthenticationMechanisms.Contains("PLAIN") ? new SaslMechanismPlain(user, password)
            : AuthenticationMechanisms.Contains("LOGIN") ? new SaslMechanismLogin(user, password)
            : throw new AuthenticationException("it offers none that is known here (PLAIN, LOGIN)");
    }

    private static string Encoded(string text) => Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(text));

    /// <summary>
    /// Whether the same mail to the same recipient can't pass later. That is so for a 5xx answer, unless its status code (RFC 3463, 3) is
    /// about something that people correct: the right to send by this server (X.7), a full mailbox (X.2.2), the mail system (X.3, except
    /// X.3.4: the mail is too big), its network (X.4). Servers without such codes, as Exim, refuse to relay, or ask for a login, in words.
    /// </summary>
    private static bool IsForGood(SmtpStatusCode status, string said) => (int)status >= 500 && Status().Match(said) switch
    {
        { Success: false } => !WantsAnotherSender().IsMatch(said),
        { Groups: var code } => (code[1].Value, code[2].Value) is not (("7" or "4", _) or ("2", "2") or ("3", not "4")),
    };

    /// <summary>
    /// A deferred recipient gets another attempt; a rejected one is named, and rejects the notification only when nobody took it.
    /// </summary>
    private Delivery Outcome()
    {
        if (_refused.Count == 0)
        {
            return Delivery.Delivered();
        }

        var why = string.Join("; ", _refused.Select(r => $"{r.Recipient}: {(int)r.Reply.StatusCode} {r.Reply.Response}"));
        return _refused.Any(r => !IsForGood(r.Reply.StatusCode, r.Reply.Response))
            ? Delivery.Retry($"the server {(_refused.Any(r => (int)r.Reply.StatusCode < 500) ? "put off" : "refused")} {why}")
            : _accepted.Count > 0 ? Delivery.Delivered($"but not to {why}")
            : Delivery.Rejected($"the server refused {why}");
    }

    [GeneratedRegex(@"(?<![.\d])5\.(\d{1,3})\.(\d{1,3})(?![.\d])")]
    private static partial Regex Status();

    [GeneratedRegex(@"\b(relay|authenticat|log ?in\b)", RegexOptions.IgnoreCase)]
    private static partial Regex WantsAnotherSender();
}
