using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Links.Managed;

namespace ClusterMonitor.Hosting.Tests.Links;

public sealed class SystemToSystemLinkTrustTests() : LinkTrustTests(new SystemCryptoProvider(), new SystemCryptoProvider());

public sealed class SystemToManagedLinkTrustTests() : LinkTrustTests(new SystemCryptoProvider(), new ManagedCryptoProvider());

public sealed class ManagedToSystemLinkTrustTests() : LinkTrustTests(new ManagedCryptoProvider(), new SystemCryptoProvider());

public sealed class ManagedToManagedLinkTrustTests() : LinkTrustTests(new ManagedCryptoProvider(), new ManagedCryptoProvider());

/// <summary>The contract of a link between two TLS implementations, tested over real sockets.</summary>
[LinuxOnly]
public abstract class LinkTrustTests(LinkCryptoProvider clientSecurity, LinkCryptoProvider seedSecurity) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TestCertificates _clusterCa = new();
    private readonly TestCertificates _foreignCa = new();
    private readonly TaskCompletionSource<string> _rejected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<PeerIdentity> _accepted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<LinkListener> _listeners = [];
    private string? _revokedSerial;

    public void Dispose()
    {
        foreach (var l in _listeners)
        {
            l.Dispose();
        }

        _clusterCa.Dispose();
        _foreignCa.Dispose();
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("::1")]
    public async Task Both_peers_are_identified_by_their_certificates(string host)
    {
        var seed = Listen(_clusterCa.CreateFiles("north", PeerRoles.Seed), host);
        var (stream, peer, address, reader) = await DialAsync(seed, _clusterCa.CreateFiles("web-1", PeerRoles.Agent));
        Assert.Equal(("north", PeerRoles.Seed, IPAddress.Parse(host)), (peer.Name, peer.Role, peer.Address));
        Assert.Equal(new LinkAddress("north", 1), address);
        var agent = await _accepted.Task.WaitAsync(Timeout);
        Assert.Equal(("web-1", PeerRoles.Agent, IPAddress.Parse(host)), (agent.Name, agent.Role, agent.Address));
        stream.Close();
        reader.Dispose();
    }

    [Fact]
    public async Task Client_rejects_a_seed_signed_by_another_CA_and_reports_the_reason()
    {
        var seed = Listen(_clusterCa.CreateFiles("north", PeerRoles.Seed));
        Assert.Equal(
            $"cannot connect to {seed}: TLS certificate verification failed: certificate not signed by this cluster's CA",
            await GetConnectErrorAsync(seed, _foreignCa.CreateFiles("web-1", PeerRoles.Agent)));
    }

    [Fact]
    public async Task Client_rejects_a_server_without_the_seed_role()
    {
        var agent = Listen(_clusterCa.CreateFiles("web-2", PeerRoles.Agent));
        Assert.Equal(
            $"cannot connect to {agent}: TLS certificate verification failed: peer certificate has role 'agent', expected 'seed'",
            await GetConnectErrorAsync(agent, _clusterCa.CreateFiles("web-1", PeerRoles.Agent)));
    }

    [Fact]
    public async Task Seed_rejects_an_untrusted_client_and_returns_the_reason()
    {
        // The client trusts this cluster's CA, but its own certificate is signed by a different CA.
        var seed = Listen(_clusterCa.CreateFiles("north", PeerRoles.Seed));
        var error = await GetConnectErrorAsync(seed, _foreignCa.CreateFiles("web-x", PeerRoles.Agent, trustedCa: _clusterCa));
        Assert.Equal($"cannot connect to {seed}: rejected by the seed: certificate not signed by this cluster's CA", error);
        Assert.Equal(
            "Connection from web-x (agent at 127.0.0.1) rejected: certificate not signed by this cluster's CA",
            await _rejected.Task.WaitAsync(Timeout));
        Assert.False(_accepted.Task.IsCompleted);
    }

    [Fact]
    public async Task Seed_rejects_an_expired_certificate_and_returns_its_validity_period()
    {
        var seed = Listen(_clusterCa.CreateFiles("north", PeerRoles.Seed));
        var error = await GetConnectErrorAsync(seed, _clusterCa.CreateFiles("web-1", PeerRoles.Agent, fromDays: -20, toDays: -10));
        Assert.StartsWith(
            $"cannot connect to {seed}: rejected by the seed: certificate expired: valid from ", error, StringComparison.Ordinal);
        Assert.False(_accepted.Task.IsCompleted);
    }

    [Fact]
    public async Task Seed_rejects_a_revoked_serial_number()
    {
        var seed = Listen(_clusterCa.CreateFiles("north", PeerRoles.Seed));
        var files = _clusterCa.CreateFiles("web-1", PeerRoles.Agent);
        using var certificate = X509CertificateLoader.LoadPkcs12FromFile(files.Certificate, null);
        _revokedSerial = certificate.SerialNumber;
        Assert.Equal($"cannot connect to {seed}: rejected by the seed: revoked", await GetConnectErrorAsync(seed, files));
        Assert.False(_accepted.Task.IsCompleted);
    }

    [Fact]
    public async Task Seed_rejects_a_client_that_has_a_valid_certificate_but_not_its_key()
    {
        var seed = Listen(_clusterCa.CreateFiles("north", PeerRoles.Seed));
        var files = _clusterCa.CreateFiles("web-1", PeerRoles.Agent);
        using var certificate = X509CertificateLoader.LoadPkcs12FromFile(files.Certificate, null);

        // Only the managed implementation accepts a key that does not match.
        var managed = new ManagedCryptoProvider();
        using var otherKey = managed.CreateKey();
        await File.WriteAllBytesAsync(files.Certificate, otherKey.ExportPkcs12(certificate));
        await Assert.ThrowsAsync<LinkException>(() => new LinkDialer(CreateSettings(files), () => DateTimeOffset.UtcNow)
            .DialAsync(LinkTlsAuthenticator.Load(files, managed), new LinkAddress("web-1", 2), seed, CancellationToken.None));
        Assert.StartsWith("Connection from 127.0.0.1 rejected: ", await _rejected.Task.WaitAsync(Timeout), StringComparison.Ordinal);
        Assert.False(_accepted.Task.IsCompleted);
    }

    [Fact]
    public async Task Client_rejects_an_expired_seed()
    {
        var seed = Listen(_clusterCa.CreateFiles("north", PeerRoles.Seed, fromDays: -20, toDays: -10));
        Assert.StartsWith(
            $"cannot connect to {seed}: TLS certificate verification failed: certificate expired: ",
            await GetConnectErrorAsync(seed, _clusterCa.CreateFiles("web-1", PeerRoles.Agent)),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Seed_closes_a_handshake_that_stalls()
    {
        var seed = Listen(_clusterCa.CreateFiles("north", PeerRoles.Seed), timeout: TimeSpan.FromSeconds(1));
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, seed.Port);

        // The header of a handshake record whose 512 bytes never arrive.
        await socket.GetStream().WriteAsync(new byte[] { 22, 3, 1, 2, 0 });
        Assert.Equal("Connection from 127.0.0.1 rejected: no TLS handshake within 1s", await _rejected.Task.WaitAsync(Timeout));
    }

    [Fact]
    public async Task Seed_rejects_an_oversized_handshake_message_without_waiting_for_it()
    {
        var seed = Listen(_clusterCa.CreateFiles("north", PeerRoles.Seed));
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, seed.Port);

        // A record with the start of a ClientHello of 16 MiB.
        await socket.GetStream().WriteAsync((byte[])[22, 3, 1, 0, 64, 1, 255, 255, 255, 3, 3, .. new byte[58]]);
        Assert.DoesNotContain("within", await _rejected.Task.WaitAsync(Timeout), StringComparison.Ordinal);
    }

    [FactRequires("curl")]
    public async Task Curl_downloads_only_with_the_pin_of_the_seed()
    {
        var files = _clusterCa.CreateFiles("north", PeerRoles.Seed);
        using var certificate = X509CertificateLoader.LoadPkcs12FromFile(files.Certificate, null);
        var pin = Convert.ToBase64String(SHA256.HashData(certificate.PublicKey.ExportSubjectPublicKeyInfo()));
        var curl = $"curl --silent --insecure --noproxy '*' https://{Listen(files)}/file --pinnedpubkey";
        Assert.Equal((0, TextDownloadHandler.Text), await RunAsync($"{curl} sha256//{pin}"));

        // 90 is a wrong pin, and 35 is a failed handshake.
        Assert.Equal((90, ""), await RunAsync($"{curl} sha256//{Convert.ToBase64String(new byte[32])}"));
        Assert.Equal((35, ""), await RunAsync($"{curl} sha256//{pin} --tls-max 1.2"));
    }

    [FactRequires("openssl")]
    public async Task OpenSSL_verifies_the_seed_and_is_identified_by_its_certificate()
    {
        var files = _clusterCa.CreateFiles("web-1", PeerRoles.Agent);
        using var certificate = X509CertificateLoader.LoadPkcs12FromFile(files.Certificate, null);
        using var key = certificate.GetECDsaPrivateKey()!;
        var pem = files.Certificate + ".pem";
        await File.WriteAllTextAsync(pem, $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n");
        _revokedSerial = certificate.SerialNumber;
        var seed = Listen(_clusterCa.CreateFiles("north", PeerRoles.Seed));
        var client = $"openssl s_client -connect {seed} -CAfile {files.CaCertificate} -verify_return_error -ign_eof -cert {pem} 2>&1";

        // The first key share is for a group that the managed implementation lacks, which requires a HelloRetryRequest.
        var (_, output) = await RunAsync($"{client} -groups P-521:P-256");
        Assert.Contains("New, TLSv1.3", output, StringComparison.Ordinal);
        Assert.Contains("Verification: OK", output, StringComparison.Ordinal);
        Assert.Equal("Connection from web-1 (agent at 127.0.0.1) rejected: revoked", await _rejected.Task.WaitAsync(Timeout));
        Assert.Contains("alert protocol version", (await RunAsync($"{client} -tls1_2")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Handshake_fails_when_the_client_offers_only_TLS_1_2()
    {
        var seed = Listen(_clusterCa.CreateFiles("north", PeerRoles.Seed));
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, seed.Port);
        await using var tls = new SslStream(socket.GetStream(), false, (_, _, _, _) => true);
        using var certificate = _clusterCa.Issue("web-1", PeerRoles.Agent);
        await Assert.ThrowsAnyAsync<Exception>(() => tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "seed",
            EnabledSslProtocols = SslProtocols.Tls12,
            ClientCertificates = [certificate],
        }));
        await _rejected.Task.WaitAsync(Timeout);
        Assert.False(_accepted.Task.IsCompleted);
    }

    [Fact]
    public async Task Timeout_error_includes_the_connection_stage_when_the_server_does_not_respond()
    {
        using var unresponsiveServer = new TcpListener(IPAddress.Loopback, 0);
        unresponsiveServer.Start();
        var endpoint = new HostPort("127.0.0.1", ((IPEndPoint)unresponsiveServer.LocalEndpoint).Port);
        Assert.Equal(
            $"connection to {endpoint} timed out after 2s: TCP connected, no TLS response",
            await GetConnectErrorAsync(endpoint, _clusterCa.CreateFiles("web-1", PeerRoles.Agent), TimeSpan.FromSeconds(2)));
    }

    [Fact]
    public async Task Connection_refused_error_includes_the_address()
    {
        var closedEndpoint = Listen(_clusterCa.CreateFiles("north", PeerRoles.Seed));
        foreach (var l in _listeners)
        {
            l.Dispose();
        }

        Assert.Equal(
            $"cannot connect to {closedEndpoint}: connection refused",
            await GetConnectErrorAsync(closedEndpoint, _clusterCa.CreateFiles("web-1", PeerRoles.Agent)));
    }

    [Fact]
    public void Load_error_includes_the_path_of_a_missing_certificate_file()
    {
        var error = Assert.Throws<UserError>(
            () => LinkTlsAuthenticator.Load(new CertificateFiles("no-such.pfx", "no-such.crt"), clientSecurity));
        Assert.StartsWith("cannot read certificate no-such.pfx: ", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Load_error_for_an_empty_certificate_file_includes_the_remedy()
    {
        var files = _clusterCa.CreateFiles("web-1", PeerRoles.Agent);
        File.WriteAllBytes(files.Certificate, []);
        var error = Assert.Throws<UserError>(() => LinkTlsAuthenticator.Load(files, clientSecurity));
        Assert.EndsWith("join again with a new token", error.Message, StringComparison.Ordinal);
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(string command)
    {
        using var process = Process.Start(new ProcessStartInfo("sh", ["-c", $"{command} </dev/null"]) { RedirectStandardOutput = true })!;
        var output = await process.StandardOutput.ReadToEndAsync().WaitAsync(Timeout);
        await process.WaitForExitAsync();
        return (process.ExitCode, output);
    }

    private static LinkSettings CreateSettings(CertificateFiles files, string host = "127.0.0.1", TimeSpan? timeout = null) =>
        new(host, 0, "", true, files, 1 << 20, TimeSpan.FromSeconds(1), timeout ?? Timeout);

    private async Task<(LinkStream Stream, PeerIdentity Peer, LinkAddress Address, FrameReader Reader)> DialAsync(
        HostPort seed, CertificateFiles files, TimeSpan? timeout = null) =>
        await new LinkDialer(CreateSettings(files, timeout: timeout), () => DateTimeOffset.UtcNow).DialAsync(
            LinkTlsAuthenticator.Load(files, clientSecurity), new LinkAddress("web-1", 2), seed, CancellationToken.None);

    private async Task<string> GetConnectErrorAsync(HostPort seed, CertificateFiles files, TimeSpan? timeout = null) =>
        (await Assert.ThrowsAsync<LinkException>(() => DialAsync(seed, files, timeout))).Message;

    /// <summary>Starts a listener that responds to hello frames.</summary>
    private HostPort Listen(CertificateFiles files, string host = "127.0.0.1", TimeSpan? timeout = null)
    {
        var authorizer = AllowAllEnrollmentHandler.Authorizer with
        {
            AuthorizePeer = peer => peer.Serial == _revokedSerial ? "revoked" : null,
            DownloadHandler = new TextDownloadHandler(),
        };
        var handshakes = new HandshakeQueue(new SeedBacklog(new Hosting.AkkaInternals.WorkQueue(TimeProvider.System)));
        var listener = new LinkListener(
            CreateSettings(files, host, timeout), handshakes, () => DateTimeOffset.UtcNow, reason => _rejected.TrySetResult(reason));
        _listeners.Add(listener);
        var tls = LinkTlsAuthenticator.Load(files, seedSecurity);
        _ = listener.AcceptAsync(() => tls, authorizer, async (stream, peer, hello, reader) =>
        {
            _accepted.TrySetResult(peer);
            await stream.WriteAsync(new LinkHello("north:1", hello.SenderAddress).ToFrame());
            reader.Dispose();
        });
        return new HostPort(host, listener.Port);
    }

    private sealed class TextDownloadHandler : IDownloadHandler
    {
        /// <summary>Fills several TLS records.</summary>
        public static readonly string Text = new('x', 100_000);

        public Task<DownloadResponse> HandleRequestAsync(HostPort host, string path) => HandleProxiedRequestAsync(path);

        public Task<DownloadResponse> HandleProxiedRequestAsync(string path) =>
            Task.FromResult(new DownloadResponse(HttpStatusCode.OK, Text));
    }
}
