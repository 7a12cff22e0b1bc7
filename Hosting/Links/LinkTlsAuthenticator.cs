using System.Net.Security;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Hosting.Links;

/// <summary>Performs the mutual TLS 1.3 handshake for links. Both sides must present a certificate issued by the cluster CA.</summary>
internal sealed class LinkTlsAuthenticator
{
    private readonly X509Certificate2Collection _caCertificates;
    private readonly TlsEndpoint _endpoint;

    private LinkTlsAuthenticator(TlsEndpoint endpoint, X509Certificate2Collection caCertificates, FileStamp fileStamp)
    {
        _caCertificates = caCertificates;
        _endpoint = endpoint;
        FileStamp = fileStamp;
    }

    /// <summary>Gets the state of the certificate file at the time it was loaded.</summary>
    public FileStamp FileStamp { get; }

    /// <exception cref="UserError">A certificate file is missing or invalid.</exception>
    public static LinkTlsAuthenticator Load(CertificateFiles files, LinkCryptoProvider? security = null)
    {
        var fileStamp = FileStamp.FromPath(files.Certificate);
        var pkcs12 = ReadFile(files.Certificate, File.ReadAllBytes);
        var caCertificates = ReadFile(files.CaCertificate, path =>
        {
            var certificates = new X509Certificate2Collection();
            certificates.ImportFromPemFile(path);
            return certificates.Count > 0 ? certificates : throw new CryptographicException("no PEM certificate found");
        });
        return new LinkTlsAuthenticator(
            ReadFile(files.Certificate, _ => (security ?? LinkCryptoProvider.Default).CreateEndpoint(pkcs12, caCertificates)),
            caCertificates,
            fileStamp);
    }

    /// <summary>
    /// Performs the server handshake. The handshake completes even for a rejected peer, so that the reason can be sent to the peer.
    /// </summary>
    public async Task<AcceptedTlsConnection> AcceptAsync(Stream socket, DateTimeOffset now, CancellationToken cancellationToken)
    {
        (X509Certificate2? Certificate, string? RejectionReason) peer = (null, "no certificate was presented");
        var (stream, isHttp) = await _endpoint.AcceptAsync(
            socket,
            CreateChainPolicy(now),
            (certificate, chain, errors) => peer = ValidateCertificate(certificate, chain, errors, now),
            cancellationToken).ConfigureAwait(false);
        return new AcceptedTlsConnection(stream, isHttp, peer.Certificate, peer.RejectionReason);
    }

    /// <summary>Performs the client handshake and verifies that the peer is a seed.</summary>
    /// <param name="host">
    /// The dialed host. It is not matched against the certificate, because certificates identify roles rather than hosts.
    /// </param>
    /// <exception cref="InvalidDataException">The peer is not a seed of this cluster.</exception>
    public async Task<(Stream Stream, X509Certificate2 Certificate)> ConnectAsync(
        Stream socket, string host, DateTimeOffset now, CancellationToken cancellationToken)
    {
        (X509Certificate2? Certificate, string? RejectionReason) peer = (null, "no certificate was presented");
        try
        {
            var tls = await _endpoint.ConnectAsync(
                socket,
                host,
                CreateChainPolicy(now),
                (_, certificate, chain, errors) =>
                {
                    peer = ValidateCertificate(certificate as X509Certificate2, chain, errors, now);
                    if (peer.RejectionReason is null && CertificateNames.GetRole(peer.Certificate!) is var role
                        && role != AkkaConfig.SeedRole)
                    {
                        peer.RejectionReason = $"peer certificate has role '{role}', expected '{AkkaConfig.SeedRole}'";
                    }

                    return peer.RejectionReason is null;
                },
                cancellationToken).ConfigureAwait(false);
            return (tls, peer.Certificate!);
        }
        catch (AuthenticationException) when (peer.RejectionReason is not null)
        {
            throw new InvalidDataException($"TLS certificate verification failed: {peer.RejectionReason}");
        }
    }

    private static (X509Certificate2? Certificate, string? RejectionReason) ValidateCertificate(
        X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors, DateTimeOffset now)
    {
        if (certificate is null)
        {
            return (null, "no certificate was presented");
        }

        // Copy the certificate, because the handshake disposes of the original.
        var peerCertificate = X509CertificateLoader.LoadCertificate(certificate.RawData);
        return (peerCertificate, (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None
            ? null
            : DescribeChainError(peerCertificate, chain, now));
    }

    private static string DescribeChainError(X509Certificate2 certificate, X509Chain? chain, DateTimeOffset now)
    {
        var notBefore = certificate.NotBefore.ToUniversalTime();
        var notAfter = certificate.NotAfter.ToUniversalTime();
        var utcNow = now.UtcDateTime;
        if (utcNow < notBefore || utcNow > notAfter)
        {
            var state = utcNow < notBefore ? "not yet valid" : "expired";
            return $"certificate {state}: valid from {notBefore:yyyy-MM-dd HH:mm} to {notAfter:yyyy-MM-dd HH:mm} UTC, current time is "
                + $"{utcNow:yyyy-MM-dd HH:mm} UTC; check the system clocks";
        }

        const X509ChainStatusFlags UntrustedFlags = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot
            | X509ChainStatusFlags.NotSignatureValid;
        var statuses = chain?.ChainStatus ?? [];
        return statuses.Length == 0 || Array.Exists(statuses, s => (s.Status & UntrustedFlags) != 0)
            ? "certificate not signed by this cluster's CA"
            : "certificate rejected: " + string.Join(", ", statuses.Select(s => s.Status));
    }

    private static T ReadFile<T>(string path, Func<string, T> read)
    {
        try
        {
            return read(path);
        }
        catch (CryptographicException e)
        {
            throw new UserError(
                $"cannot read certificate {path}: {e.Message.TrimEnd('.')}; restore the file from a backup, "
                    + "or run `clustermonitor cert revoke NAME` on the seed and join again with a new token",
                e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError($"cannot read certificate {path}: {e.Message}", e);
        }
    }

    /// <summary>Creates a policy that trusts only the cluster CA and ignores key usage.</summary>
    private X509ChainPolicy CreateChainPolicy(DateTimeOffset now)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            VerificationTime = now.UtcDateTime,
            VerificationTimeIgnored = false,
            VerificationFlags = X509VerificationFlags.IgnoreWrongUsage,
        };
        policy.CustomTrustStore.AddRange(_caCertificates);
        return policy;
    }
}

/// <param name="IsHttp">Whether the client negotiated HTTP. Links and enrollment do not use ALPN, so this identifies a download.</param>
/// <param name="Certificate">The peer's certificate, or null if it presented none.</param>
/// <param name="RejectionReason">The reason why the certificate is not accepted, or null if it is.</param>
internal sealed record AcceptedTlsConnection(Stream Stream, bool IsHttp, X509Certificate2? Certificate, string? RejectionReason);

internal static class LinkSocketOptions
{
    private const int TcpUserTimeout = 18; // TCP_USER_TIMEOUT, see tcp(7)
    private const int TcpMaxRt = 5; // Windows TCP_MAXRT, in seconds

    // Linux retransmits after 6.2 s and then not before 12.6 s, so a new connection recovers sooner than a longer wait.
    private static readonly int UserTimeoutMs = 7_000;

    /// <summary>
    /// Disables Nagle's algorithm and configures dead peer detection. A dead peer is detected after 7 seconds if there is unacknowledged
    /// data, or after 35 seconds if the connection is idle.
    /// </summary>
    public static void Configure(Socket socket)
    {
        socket.NoDelay = true;
        if (OperatingSystem.IsWindows())
        {
            SetWindowsSocketOptions(socket);
            return;
        }

        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 20);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        if (OperatingSystem.IsLinux())
        {
            // The default timeout is about 15 minutes. A paused process keeps its link because its kernel continues to acknowledge data.
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpUserTimeout, MemoryMarshal.AsBytes([UserTimeoutMs]));
        }
    }

    /// <summary>
    /// Enables keep-alives with an IOCTL, because Windows Server 2016 lacks the keep-alive socket options. Windows always sends 10 probes.
    /// </summary>
    [SupportedOSPlatform("windows")]
    private static void SetWindowsSocketOptions(Socket socket)
    {
        const int Enabled = 1, KeepAliveTimeMs = 20_000, KeepAliveIntervalMs = 1500;
        socket.IOControl(
            IOControlCode.KeepAliveValues, [.. MemoryMarshal.AsBytes<int>([Enabled, KeepAliveTimeMs, KeepAliveIntervalMs])], null);
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, (SocketOptionName)TcpMaxRt, UserTimeoutMs / 1000);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.ProtocolOption or SocketError.InvalidArgument)
        {
            // The option is not supported, so the default Windows retransmission timeout applies.
        }
    }
}
