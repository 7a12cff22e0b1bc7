using System.Net.Security;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// This system's certificate, and whether a peer's is let in. TLS 1.3 on every link, both sides show a certificate of the cluster's own
/// authority.
/// </summary>
internal sealed class LinkTls
{
    private readonly X509Certificate2Collection _authorities;
    private readonly TlsClient _own;

    private LinkTls(TlsClient own, X509Certificate2Collection authorities)
    {
        _authorities = authorities;
        _own = own;
    }

    /// <exception cref="UserError">One is missing or not what it should be.</exception>
    public static LinkTls Load(CertificateFiles files, LinkSecurity? security = null)
    {
        var own = Read(files.Certificate, File.ReadAllBytes);
        var authorities = Read(files.Authority, path =>
        {
            var found = new X509Certificate2Collection();
            found.ImportFromPemFile(path);
            return found.Count > 0 ? found : throw new CryptographicException("it holds no PEM certificate");
        });
        return new LinkTls(
            Read(files.Certificate, _ => (security ?? LinkSecurity.OfThisSystem).Client(own, authorities)), authorities);
    }

    /// <summary>The seed's side of a handshake. It completes for every peer, so that a refused one can get the reason.</summary>
    /// <returns>The peer's certificate, if any, and the reason why it is refused; null: it is accepted.</returns>
    public async Task<(X509Certificate2? Shown, string? Refusal)> AcceptAsync(SslStream tls, DateTimeOffset now, CancellationToken stop)
    {
        (X509Certificate2? Shown, string? Refusal) peer = (null, "no certificate was shown");
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = _own.Server,

            // Every link proves its key: sessions kept for resumption cost memory for each stranger, and more time than they save.
            AllowTlsResume = false,
            ClientCertificateRequired = true,
            EnabledSslProtocols = SslProtocols.Tls13,
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            CertificateChainPolicy = Policy(now),
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            {
                peer = Judge(certificate as X509Certificate2, chain, errors, now);
                return true;
            },
        };
        await tls.AuthenticateAsServerAsync(options, stop).ConfigureAwait(false);
        return peer;
    }

    /// <summary>The dialler's side. Only seeds are spoken with.</summary>
    /// <param name="host">What was dialled; certificates name roles, not hosts, so it is not compared.</param>
    /// <exception cref="InvalidDataException">The peer is no seed of this cluster: why.</exception>
    public async Task<(Stream Stream, X509Certificate2 Shown)> ConnectAsync(
        Stream socket, string host, DateTimeOffset now, CancellationToken stop)
    {
        (X509Certificate2? Shown, string? Refusal) peer = (null, "no certificate was shown");
        try
        {
            var tls = await _own.ConnectAsync(
                socket,
                host,
                Policy(now),
                (_, certificate, chain, errors) =>
                {
                    peer = Judge(certificate as X509Certificate2, chain, errors, now);
                    if (peer.Refusal is null && CertificateNames.Role(peer.Shown!) is var role && role != AkkaConfig.SeedRole)
                    {
                        peer.Refusal = $"its certificate is for the role '{role}', not '{AkkaConfig.SeedRole}'";
                    }

                    return peer.Refusal is null;
                },
                stop).ConfigureAwait(false);
            return (tls, peer.Shown!);
        }
        catch (AuthenticationException) when (peer.Refusal is not null)
        {
            throw new InvalidDataException($"TCP connected, TLS refused: {peer.Refusal}");
        }
    }

    private static (X509Certificate2? Shown, string? Refusal) Judge(
        X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors, DateTimeOffset now)
    {
        if (certificate is null)
        {
            return (null, "no certificate was shown");
        }

        // The handshake disposes of the one it hands in.
        var shown = X509CertificateLoader.LoadCertificate(certificate.RawData);
        return (shown, (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None
            ? null
            : ChainProblem(shown, chain, now));
    }

    private static string ChainProblem(X509Certificate2 certificate, X509Chain? chain, DateTimeOffset now)
    {
        var from = certificate.NotBefore.ToUniversalTime();
        var to = certificate.NotAfter.ToUniversalTime();
        var when = now.UtcDateTime;
        if (when < from || when > to)
        {
            var state = when < from ? "not yet valid" : "expired";
            return $"certificate {state}: valid from {from:yyyy-MM-dd HH:mm} to {to:yyyy-MM-dd HH:mm} UTC, and it is "
                + $"{when:yyyy-MM-dd HH:mm} UTC here; is a clock wrong?";
        }

        const X509ChainStatusFlags Foreign = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot
            | X509ChainStatusFlags.NotSignatureValid;
        var statuses = chain?.ChainStatus ?? [];
        return statuses.Length == 0 || Array.Exists(statuses, s => (s.Status & Foreign) != 0)
            ? "certificate not signed by this cluster's CA"
            : "certificate refused: " + string.Join(", ", statuses.Select(s => s.Status));
    }

    private static T Read<T>(string path, Func<string, T> read)
    {
        try
        {
            return read(path);
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            throw new UserError($"can't read the certificate {path}: {e.Message}", e);
        }
    }

    /// <summary>The cluster's authority is the only root; a certificate's key usage does not matter.</summary>
    private X509ChainPolicy Policy(DateTimeOffset now)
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
        policy.CustomTrustStore.AddRange(_authorities);
        return policy;
    }
}

internal static class LinkSockets
{
    private const int TcpUserTimeout = 18; // TCP_USER_TIMEOUT, tcp(7)
    private const int TcpMaxRt = 5; // TCP_MAXRT of Windows, in seconds
    private static readonly int s_patienceMs = 10_000;

    /// <summary>
    /// Sends at once, and notices a peer whose machine or line is gone after 10 s when there is something to send, after 35 s when not.
    /// </summary>
    public static void Tune(Socket socket)
    {
        socket.NoDelay = true;
        if (OperatingSystem.IsWindows())
        {
            TuneOnWindows(socket);
            return;
        }

        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 20);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        if (OperatingSystem.IsLinux())
        {
            // Instead of a quarter of an hour. A process that is merely paused keeps its link: its kernel goes on acknowledging.
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpUserTimeout, MemoryMarshal.AsBytes([s_patienceMs]));
        }
    }

    /// <summary>Server 2016 lacks the options for keep-alive. This control is on every version, and always asks ten times.</summary>
    [SupportedOSPlatform("windows")]
    private static void TuneOnWindows(Socket socket)
    {
        const int On = 1, AfterMs = 20_000, EveryMs = 1500;
        socket.IOControl(IOControlCode.KeepAliveValues, [.. MemoryMarshal.AsBytes<int>([On, AfterMs, EveryMs])], null);
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, (SocketOptionName)TcpMaxRt, s_patienceMs / 1000);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.ProtocolOption or SocketError.InvalidArgument)
        {
            // Then a dead line is noticed later, when Windows gives up.
        }
    }
}
