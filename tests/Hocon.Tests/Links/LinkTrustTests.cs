using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ClusterMonitor.Hosting.Links.Managed;
using ClusterMonitor.Tests;

namespace Hocon.Tests.Links;

/// <summary>An agent's links by the TLS that it has on Windows.</summary>
public sealed class ManagedLinkTrustTests() : LinkTrustTests(new ManagedSecurity());

/// <summary>Links by .NET's TLS.</summary>
public sealed class SystemLinkTrustTests() : LinkTrustTests(LinkSecurity.OfThisSystem);

/// <summary>Whom a seed's port and those who dial it trust, over real sockets.</summary>
/// <param name="dialler">The dialler's TLS. The seed's is always the system's.</param>
public abstract class LinkTrustTests(LinkSecurity dialler) : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    private readonly TestCertificates _ours = new();
    private readonly TestCertificates _theirs = new();
    private readonly TaskCompletionSource<string> _refused = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<PeerIdentity> _welcomed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<LinkListener> _listeners = [];

    public void Dispose()
    {
        _listeners.ForEach(l => l.Dispose());
        _ours.Dispose();
        _theirs.Dispose();
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("::1")]
    public async Task Each_end_knows_whose_certificate_the_other_showed(string host)
    {
        var seed = Listen(_ours.Files("north", PeerRoles.Seed), host);
        var (stream, peer, address, reader) = await DialAsync(seed, _ours.Files("web-1", PeerRoles.Agent));
        Assert.Equal(("north", PeerRoles.Seed, IPAddress.Parse(host)), (peer.Name, peer.Role, peer.Address));
        Assert.Equal(new LinkAddress("north", 1), address);
        var agent = await _welcomed.Task.WaitAsync(s_patience);
        Assert.Equal(("web-1", PeerRoles.Agent, IPAddress.Parse(host)), (agent.Name, agent.Role, agent.Address));
        stream.Close();
        reader.Dispose();
    }

    [Fact]
    public async Task A_dialler_refuses_a_seed_of_another_cluster_and_says_so()
    {
        var seed = Listen(_ours.Files("north", PeerRoles.Seed));
        Assert.Equal(
            $"no answer from {seed}: TCP connected, TLS refused: certificate not signed by this cluster's CA",
            await ProblemAsync(seed, _theirs.Files("web-1", PeerRoles.Agent)));
    }

    [Fact]
    public async Task A_dialler_speaks_with_seeds_only()
    {
        var agent = Listen(_ours.Files("web-2", PeerRoles.Agent));
        Assert.Equal(
            $"no answer from {agent}: TCP connected, TLS refused: its certificate is for the role 'agent', not 'seed'",
            await ProblemAsync(agent, _ours.Files("web-1", PeerRoles.Agent)));
    }

    [Fact]
    public async Task A_seed_tells_a_stranger_why_it_is_turned_away()
    {
        // It trusts this cluster, but another one signed its certificate.
        var seed = Listen(_ours.Files("north", PeerRoles.Seed));
        var problem = await ProblemAsync(seed, _theirs.Files("web-x", PeerRoles.Agent, trusts: _ours));
        Assert.Equal($"no answer from {seed}: it refuses: certificate not signed by this cluster's CA", problem);
        Assert.Equal(
            "connection from web-x (agent at 127.0.0.1) refused: certificate not signed by this cluster's CA",
            await _refused.Task.WaitAsync(s_patience));
        Assert.False(_welcomed.Task.IsCompleted);
    }

    [Fact]
    public async Task An_expired_certificate_is_told_its_dates()
    {
        var seed = Listen(_ours.Files("north", PeerRoles.Seed));
        var problem = await ProblemAsync(seed, _ours.Files("web-1", PeerRoles.Agent, fromDays: -20, toDays: -10));
        Assert.StartsWith($"no answer from {seed}: it refuses: certificate expired: valid from ", problem, StringComparison.Ordinal);
        Assert.False(_welcomed.Task.IsCompleted);
    }

    [Fact]
    public async Task Who_offers_only_older_tls_gets_no_handshake()
    {
        var seed = Listen(_ours.Files("north", PeerRoles.Seed));
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, seed.Port);
        await using var tls = new SslStream(socket.GetStream(), false, (_, _, _, _) => true);
        using var certificate = _ours.Issue("web-1", PeerRoles.Agent);
        await Assert.ThrowsAnyAsync<Exception>(() => tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "seed",
            EnabledSslProtocols = SslProtocols.Tls12,
            ClientCertificates = [certificate],
        }));
        await _refused.Task.WaitAsync(s_patience);
        Assert.False(_welcomed.Task.IsCompleted);
    }

    [Fact]
    public async Task A_dial_to_something_silent_says_how_far_it_got()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var there = new HostPort("127.0.0.1", ((IPEndPoint)silent.LocalEndpoint).Port);
        Assert.Equal(
            $"no answer from {there} in 2 s: TCP connected, TLS not answered",
            await ProblemAsync(there, _ours.Files("web-1", PeerRoles.Agent), TimeSpan.FromSeconds(2)));
    }

    [Fact]
    public async Task Where_nothing_listens_the_diagnosis_names_the_address()
    {
        var gone = Listen(_ours.Files("north", PeerRoles.Seed));
        _listeners.ForEach(l => l.Dispose());
        Assert.Equal(
            $"no answer from {gone}: connection refused, nothing listens there",
            await ProblemAsync(gone, _ours.Files("web-1", PeerRoles.Agent)));
    }

    [Fact]
    public void A_missing_certificate_file_is_named()
    {
        var error = Assert.Throws<UserError>(() => LinkTls.Load(new CertificateFiles("no-such.pfx", "no-such.crt"), dialler));
        Assert.StartsWith("can't read the certificate no-such.pfx: ", error.Message, StringComparison.Ordinal);
    }

    private static LinkSettings Settings(CertificateFiles files, string host = "127.0.0.1", TimeSpan? patience = null) =>
        new(host, 0, "", true, files, 1 << 20, TimeSpan.FromSeconds(1), patience ?? s_patience);

    private async Task<(LinkStream Stream, PeerIdentity Peer, LinkAddress Address, FrameReader Reader)> DialAsync(
        HostPort seed, CertificateFiles files, TimeSpan? patience = null) =>
        await new LinkDialler(Settings(files, patience: patience), () => DateTimeOffset.UtcNow).DialAsync(
            LinkTls.Load(files, dialler), new LinkAddress("web-1", 2), seed, CancellationToken.None);

    private async Task<string> ProblemAsync(HostPort seed, CertificateFiles files, TimeSpan? patience = null) =>
        (await Assert.ThrowsAsync<LinkException>(() => DialAsync(seed, files, patience))).Message;

    /// <summary>A port that answers hellos.</summary>
    private HostPort Listen(CertificateFiles files, string host = "127.0.0.1")
    {
        var listener = new LinkListener(Settings(files, host), () => DateTimeOffset.UtcNow, why => _refused.TrySetResult(why));
        _listeners.Add(listener);
        var tls = LinkTls.Load(files);
        _ = listener.AcceptAsync(() => tls, OpenDoor.Guard, async (stream, peer, hello, reader) =>
        {
            _welcomed.TrySetResult(peer);
            await stream.WriteAsync(new LinkHello("north:1", hello.Own).ToFrame());
            reader.Dispose();
        });
        return new HostPort(host, listener.Port);
    }
}
