using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Alerting.Outbound;
using MailKit;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>An SMTP session for one recipient, based on MailKit. Maps MailKit exceptions to delivery results.</summary>
internal sealed class SmtpSession : SmtpClient
{
    private static readonly TimeSpan QuitTimeout = TimeSpan.FromSeconds(5);

    private readonly TlsTrustOptions _trust;
    private readonly SmtpTimeoutTracker _timeouts;
    private string? _certificateError;
    private bool _isConnected;

    /// <param name="timeouts">The per-step timeouts. The session takes ownership of this instance.</param>
    public SmtpSession(TlsTrustOptions trust, SmtpTimeoutTracker timeouts)
        : base(timeouts)
    {
        _trust = trust;
        _timeouts = timeouts;
        Timeout = System.Threading.Timeout.Infinite; // Timeouts are enforced by SmtpTimeoutTracker instead.
        ServerCertificateValidationCallback = (_, _, chain, errors) =>
        {
            _certificateError = errors == SslPolicyErrors.None ? null : DescribeCertificateError(errors, chain);
            return _certificateError is null;
        };
    }

    /// <summary>Connects, authenticates and sends the message.</summary>
    /// <param name="credential">The password or access token.</param>
    public async Task<DeliveryResult> DeliverAsync(
        EmailChannel channel,
        string? credential,
        MimeMessage mail,
        string recipient,
        SecretRedactor redactor,
        CancellationToken cancellationToken)
    {
        try
        {
            var socket = await OpenSocketAsync(channel.Server, channel.EgressPolicy, cancellationToken).ConfigureAwait(false);
            await ConnectAsync(socket, channel.Server.Host, channel.Server.Port, ToSocketOptions(channel.Tls), cancellationToken)
                .ConfigureAwait(false);
            _isConnected = true;
            if (channel.User is not null)
            {
                var mechanism = channel.OAuth is null
                    ? CreatePasswordMechanism(channel.User, credential!, redactor)
                    : CreateOAuthMechanism(channel.User, credential!, redactor);
                await AuthenticateAsync(mechanism, cancellationToken).ConfigureAwait(false);
            }

            var request = new SmtpSendRequest(mail, ToMailbox(channel.From), [ToMailbox(recipient)]);
            await SendAsync(request, cancellationToken).ConfigureAwait(false);
            channel.OnDelivered?.Invoke(channel.Server.Host);
        }
        catch (SmtpCommandException e)
        {
            return ClassifyError(e, channel.From);
        }
        catch (Exception e) when (e is ProtocolException or IOException && _timeouts.IsSendingData)
        {
            return DeliveryResult.Retry(e is IOException ? Receiver.GetErrorMessage(e) : e.Message) with { MayHaveArrived = true };
        }
        catch (ProtocolException e)
        {
            return DeliveryResult.Retry(_isConnected ? e.Message : $"invalid SMTP response: {e.Message}");
        }
        catch (AuthenticationException e)
        {
            channel.OAuth?.Invalidate(credential!);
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

        return DeliveryResult.Delivered();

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
    private SaslMechanism CreatePasswordMechanism(string user, string password, SecretRedactor redactor)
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

    private SaslMechanism CreateOAuthMechanism(string user, string token, SecretRedactor redactor)
    {
        redactor.Register(token);

        // The token is part of a longer Base64 string, in which it can start at any position of a three-byte group.
        for (var offset = 0; offset < Math.Min(3, token.Length); offset++)
        {
            redactor.Register(ToBase64(token.Substring(offset, (token.Length - offset) / 3 * 3)));
        }

        if (AuthenticationMechanisms.Contains("XOAUTH2"))
        {
            return new SaslMechanismOAuth2(user, token);
        }

        if (AuthenticationMechanisms.Contains("OAUTHBEARER"))
        {
            return new SaslMechanismOAuthBearer(user, token);
        }

        throw new AuthenticationException("server supports neither XOAUTH2 nor OAUTHBEARER authentication");
    }

    private static string ToBase64(string text) => Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(text));

    /// <summary>
    /// Classifies a reply by the SMTP command that caused it, because servers do not use enhanced status codes consistently. Only a reply
    /// to the message data, or to the size declared in MAIL (RFC 1870, section 6.1), can be specific to this message.
    /// </summary>
    private static DeliveryResult ClassifyError(SmtpCommandException error, string sender)
    {
        var reply = $"{(int)error.StatusCode} {error.ResponseText ?? error.Message}";
        var isPermanent = (int)error.StatusCode >= 500;
        return error.ErrorCode switch
        {
            SmtpErrorCode.MessageNotAccepted when isPermanent => DeliveryResult.Rejected($"server refused the message: {reply}"),
            SmtpErrorCode.SenderNotAccepted when error.StatusCode == SmtpStatusCode.ExceededStorageAllocation =>
                DeliveryResult.Rejected($"server refused the message: {reply}"),
            SmtpErrorCode.SenderNotAccepted => DeliveryResult.Retry($"server rejected sender {sender}: {reply}"),

            // The reason does not name the recipient as the cause, because Postfix also rejects a sender in its reply to RCPT.
            SmtpErrorCode.RecipientNotAccepted when isPermanent =>
                DeliveryResult.Retry($"server refused delivery: {reply}") with { IsConfigError = true },
            SmtpErrorCode.RecipientNotAccepted or SmtpErrorCode.MessageNotAccepted =>
                DeliveryResult.Retry($"server deferred delivery: {reply}"),
            _ => DeliveryResult.Retry($"server refused the SMTP session: {reply}"),
        };
    }
}
