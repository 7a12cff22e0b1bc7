using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting.Outbound;
using MailKit;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// A single SMTP session based on MailKit. Continues with the remaining recipients when one is rejected, and maps MailKit exceptions to
/// delivery results.
/// </summary>
internal sealed partial class SmtpSession : SmtpClient
{
    private static readonly TimeSpan QuitTimeout = TimeSpan.FromSeconds(5);

    private readonly TlsTrustOptions _trust;
    private readonly List<(string Recipient, SmtpResponse Reply)> _rejectedRecipients = [];
    private readonly List<string> _acceptedRecipients = [];
    private string? _certificateError;
    private bool _isConnected;

    /// <param name="timeouts">The per-step timeouts. The session takes ownership of this instance.</param>
    public SmtpSession(TlsTrustOptions trust, SmtpTimeoutTracker timeouts)
        : base(timeouts)
    {
        _trust = trust;
        Timeout = System.Threading.Timeout.Infinite; // Timeouts are enforced by SmtpTimeoutTracker instead.
        ServerCertificateValidationCallback = (_, _, chain, errors) =>
        {
            _certificateError = errors == SslPolicyErrors.None ? null : DescribeCertificateError(errors, chain);
            return _certificateError is null;
        };
    }

    /// <summary>The recipients that accepted the message. Empty until delivery completes.</summary>
    public IReadOnlyList<string> DeliveredRecipients { get; private set; } = [];

    /// <summary>Connects, authenticates and sends the message.</summary>
    public async Task<DeliveryResult> DeliverAsync(
        EmailChannel channel,
        string? password,
        MimeMessage mail,
        IEnumerable<string> recipients,
        SecretRedactor redactor,
        CancellationToken cancellationToken)
    {
        var failureDescription = "refused the SMTP session";
        try
        {
            var socket = await OpenSocketAsync(channel.Server, channel.EgressPolicy, cancellationToken).ConfigureAwait(false);
            await ConnectAsync(socket, channel.Server.Host, channel.Server.Port, ToSocketOptions(channel.Tls), cancellationToken)
                .ConfigureAwait(false);
            _isConnected = true;
            if (channel.User is not null)
            {
                await AuthenticateAsync(CreateSaslMechanism(channel.User, password!, redactor), cancellationToken).ConfigureAwait(false);
            }

            failureDescription = "refused the message";
            await SendAsync(mail, ToMailbox(channel.From), recipients.Select(ToMailbox), cancellationToken).ConfigureAwait(false);
            DeliveredRecipients = _acceptedRecipients;
            channel.OnDelivered?.Invoke(channel.Server.Host);
        }
        catch (SmtpCommandException e)
            when (_acceptedRecipients.Count == 0 && _rejectedRecipients.Count > 0 && e.ErrorCode != SmtpErrorCode.SenderNotAccepted)
        {
            // All recipients were rejected. The failure is reported below.
        }
        catch (SmtpCommandException e)
        {
            var reason = $"{(int)e.StatusCode} {e.Message}";
            // A rejected sender is a configuration error, so retry.
            return e.ErrorCode == SmtpErrorCode.SenderNotAccepted ? DeliveryResult.Retry($"server rejected sender {channel.From}: {reason}")
                : failureDescription == "refused the message" && IsPermanentFailure(e.StatusCode, e.Message)
                    ? DeliveryResult.Rejected($"server {failureDescription}: {reason}")
                : DeliveryResult.Retry($"server {failureDescription}: {reason}");
        }
        catch (ProtocolException e)
        {
            return DeliveryResult.Retry(_isConnected ? e.Message : $"invalid SMTP response: {e.Message}");
        }
        catch (AuthenticationException e)
        {
            return DeliveryResult.Retry($"authentication failed: {e.Message}");
        }
        catch (ServiceNotAuthenticatedException e)
        {
            return DeliveryResult.Retry($"server requires authentication: {e.Message}");
        }
        catch (SslHandshakeException) when (_certificateError is not null && channel is { Tls: SmtpTlsMode.StartTls, User: null })
        {
            // Suggest tls = none only in this case. The setting is not valid with authentication or on an implicit TLS port.
            return SuggestNoEncryption($"{_certificateError}; for a local relay with a self-signed certificate");
        }
        catch (SslHandshakeException e)
        {
            var hint = channel.Tls == SmtpTlsMode.Implicit ? "; for ports other than 465, set \"tls\" to \"starttls\"" : "";
            return DeliveryResult.Retry(_certificateError ?? $"TLS handshake failed ({e.InnerException?.Message ?? e.Message}){hint}");
        }
        catch (NotSupportedException) when (channel.Tls == SmtpTlsMode.StartTls && !IsSecure)
        {
            // Never fall back to plaintext, because a man-in-the-middle could have stripped the STARTTLS capability.
            return SuggestNoEncryption("server does not support STARTTLS; for a local relay without encryption");
        }

        return GetDeliveryResult();

        static DeliveryResult SuggestNoEncryption(string problem) => DeliveryResult.Retry(
            new SettingSuggestion(problem, "tls", "none"), " or pass --tls none to `clustermonitor receiver add`");
    }

    /// <summary>Sends QUIT and closes the connection. Called after the delivery result has been determined.</summary>
    public async Task QuitAsync(TimeProvider clock)
    {
        using var quitTimeout = new CancellationTokenSource(QuitTimeout, clock);
        await DisconnectAsync(quit: true, quitTimeout.Token).ConfigureAwait(false);
    }

    protected override SslClientAuthenticationOptions GetSslClientAuthenticationOptions(
        string host, RemoteCertificateValidationCallback remoteCertificateValidationCallback)
    {
        var options = _trust.CreateClientOptions(host);
        options.RemoteCertificateValidationCallback = remoteCertificateValidationCallback;
        return options;
    }

    protected override void OnRecipientAccepted(MimeMessage message, MailboxAddress mailbox, SmtpResponse response) =>
        _acceptedRecipients.Add(mailbox.Address);

    protected override void OnRecipientNotAccepted(MimeMessage message, MailboxAddress mailbox, SmtpResponse response) =>
        _rejectedRecipients.Add((mailbox.Address, response));

    /// <summary>
    /// Opens the socket and uses its local IP address in the SMTP greeting. Servers often reject unresolvable host names but accept address
    /// literals (RFC 5321, section 4.1.3).
    /// </summary>
    private async Task<Socket> OpenSocketAsync(HostPort server, EgressPolicy? egressPolicy, CancellationToken cancellationToken)
    {
        var socket = egressPolicy is null
            ? new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
            : await RestrictedConnector.ConnectAsync(server.Host, server.Port, egressPolicy, cancellationToken).ConfigureAwait(false);
        try
        {
            if (!socket.Connected)
            {
                await socket.ConnectAsync(server.Host, server.Port, cancellationToken).ConfigureAwait(false);
            }

            var localAddress = ((IPEndPoint)socket.LocalEndPoint!).Address;
            LocalDomain = (localAddress.IsIPv4MappedToIPv6 ? localAddress.MapToIPv4() : localAddress).ToString().Split('%')[0];
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static string DescribeCertificateError(SslPolicyErrors errors, X509Chain? chain)
    {
        var reasons = (chain?.ChainStatus ?? [])
            .Select(s => s.StatusInformation.Trim().TrimEnd('.'))
            .Where(s => s.Length > 0)
            .Distinct()
            .ToList();
        return errors.HasFlag(SslPolicyErrors.RemoteCertificateNotAvailable) ? "server did not present a certificate"
            : errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
                ? "server certificate does not match the host name; set server to a name in the certificate"
            : $"server certificate is not trusted ({string.Join("; ", reasons)}); for a private CA, add it to the seed host's trust "
                + "store or set tls-ca in a config file";
    }

    private static MailboxAddress ToMailbox(string address) => new("", address);

    private static SecureSocketOptions ToSocketOptions(SmtpTlsMode tls) => tls switch
    {
        SmtpTlsMode.StartTls => SecureSocketOptions.StartTls,
        SmtpTlsMode.Implicit => SecureSocketOptions.SslOnConnect,
        _ => SecureSocketOptions.None,
    };

    /// <summary>
    /// Selects PLAIN or LOGIN, both of which are safe over TLS. Only one mechanism is tried because repeated failures may be treated as an
    /// attack.
    /// </summary>
    private SaslMechanism CreateSaslMechanism(string user, string password, SecretRedactor redactor)
    {
        redactor.Register(ToBase64(user));
        redactor.Register(ToBase64(password));
        redactor.Register(ToBase64($"\0{user}\0{password}"));
        if (AuthenticationMechanisms.Contains("PLAIN"))
        {
            return new SaslMechanismPlain(user, password);
        }

        if (AuthenticationMechanisms.Contains("LOGIN"))
        {
            return new SaslMechanismLogin(user, password);
        }

        throw new AuthenticationException("server supports neither PLAIN nor LOGIN authentication");
    }

    private static string ToBase64(string text) => Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(text));

    /// <summary>
    /// Returns true for a 5xx reply, unless its enhanced status code (RFC 3463, section 3) indicates a recoverable error. Recoverable
    /// errors are policy errors (X.7), a full mailbox (X.2.2), network errors (X.4), and mail system errors (X.3) other than "message too
    /// big" (X.3.4). For servers without enhanced codes, such as Exim, relay and authentication errors are detected from the response text.
    /// </summary>
    private static bool IsPermanentFailure(SmtpStatusCode status, string responseText) =>
        (int)status >= 500 && EnhancedStatusCodeRegex().Match(responseText) switch
        {
            { Success: false } => !RelayOrAuthErrorRegex().IsMatch(responseText),
            { Groups: var code } => (code[1].Value, code[2].Value) is not (("7" or "4", _) or ("2", "2") or ("3", not "4")),
        };

    /// <summary>
    /// Returns a retry result if delivery to any recipient failed temporarily. Permanent failures are reported, but the notification is
    /// rejected only if no recipient accepted it.
    /// </summary>
    private DeliveryResult GetDeliveryResult()
    {
        if (_rejectedRecipients.Count == 0)
        {
            return DeliveryResult.Delivered();
        }

        var reason = string.Join("; ", _rejectedRecipients.Select(r => $"{r.Recipient}: {(int)r.Reply.StatusCode} {r.Reply.Response}"));
        return _rejectedRecipients.Any(r => !IsPermanentFailure(r.Reply.StatusCode, r.Reply.Response))
            ? DeliveryResult.Retry(
                $"server {(_rejectedRecipients.Any(r => (int)r.Reply.StatusCode < 500) ? "deferred" : "rejected")} recipient {reason}")
            : _acceptedRecipients.Count > 0 ? DeliveryResult.Delivered($"not delivered to {reason}")
            : DeliveryResult.Rejected($"server rejected recipient {reason}");
    }

    [GeneratedRegex(@"(?<![.\d])5\.(\d{1,3})\.(\d{1,3})(?![.\d])")]
    private static partial Regex EnhancedStatusCodeRegex();

    [GeneratedRegex(@"\b(relay|authenticat|log ?in\b)", RegexOptions.IgnoreCase)]
    private static partial Regex RelayOrAuthErrorRegex();
}
