using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ClusterMonitor.Hosting.Links.Managed;

namespace ClusterMonitor.Hosting.Tests.Links;

/// <summary>Runs the trust tests with the managed TLS implementation that agents use on Windows.</summary>
public sealed class ManagedLinkTrustTests() : LinkTrustTests(new ManagedCryptoProvider());

/// <summary>Runs the trust tests with the .NET TLS implementation.</summary>
public sealed class SystemLinkTrustTests() : LinkTrustTests(LinkCryptoProvider.Default);

/// <summary>Tests mutual certificate validation between a seed and its clients over real sockets.</summary>
/// <param name="clientSecurity">The client's TLS implementation. The seed always uses the system implementation.</param>
public abstract class LinkTrustTests(LinkCryptoProvider clientSecurity) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TestCertificates _clusterCa = new();
    private readonly TestCertificates _foreignCa = new();
    private readonly TaskCompletionSource<string> _rejected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<PeerIdentity> _accepted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<LinkListener> _listeners = [];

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

    private static LinkSettings CreateSettings(CertificateFiles files, string host = "127.0.0.1", TimeSpan? timeout = null) =>
        new(host, 0, "", true, files, 1 << 20, TimeSpan.FromSeconds(1), timeout ?? Timeout);

    private async Task<(LinkStream Stream, PeerIdentity Peer, LinkAddress Address, FrameReader Reader)> DialAsync(
        HostPort seed, CertificateFiles files, TimeSpan? timeout = null) =>
        await new LinkDialer(CreateSettings(files, timeout: timeout), () => DateTimeOffset.UtcNow).DialAsync(
            LinkTlsAuthenticator.Load(files, clientSecurity), new LinkAddress("web-1", 2), seed, CancellationToken.None);

    private async Task<string> GetConnectErrorAsync(HostPort seed, CertificateFiles files, TimeSpan? timeout = null) =>
        (await Assert.ThrowsAsync<LinkException>(() => DialAsync(seed, files, timeout))).Message;

    /// <summary>Starts a listener that responds to hello frames.</summary>
    private HostPort Listen(CertificateFiles files, string host = "127.0.0.1")
    {
        var handshakes = new HandshakeQueue(new SeedBacklog(new Hosting.AkkaInternals.WorkQueue(TimeProvider.System)));
        var listener = new LinkListener(
            CreateSettings(files, host), handshakes, () => DateTimeOffset.UtcNow, reason => _rejected.TrySetResult(reason));
        _listeners.Add(listener);
        var tls = LinkTlsAuthenticator.Load(files);
        _ = listener.AcceptAsync(() => tls, AllowAllEnrollmentHandler.Authorizer, async (stream, peer, hello, reader) =>
        {
            _accepted.TrySetResult(peer);
            await stream.WriteAsync(new LinkHello("north:1", hello.SenderAddress).ToFrame());
            reader.Dispose();
        });
        return new HostPort(host, listener.Port);
    }
}
