using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Messages;

namespace ClusterMonitor.Hosting.Tests.Links;

/// <summary>Verifies that malformed input from a peer with a valid certificate closes only that peer's link.</summary>
[LinuxOnly]
public sealed class MisbehavingPeerTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TemporaryFolder _folder = new();
    private readonly TestCertificates _certificates = new();
    private readonly List<ActorSystem> _systems = [];
    private X509Certificate2 _attackerCertificate = null!;
    private Address _seedAddress = null!;
    private Address _healthyPeerAddress = null!;
    private ActorSelection _nodes = null!;

    public async Task InitializeAsync()
    {
        _attackerCertificate = _certificates.Issue("stranger", PeerRoles.Agent);
        var settings = SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0" }, HoconObject.Empty);
        var data = new DataFolder(_folder.Path);
        _certificates.Install(data.SeedCertificate, "north", PeerRoles.Seed);
        var seed = StartSystem(AkkaConfig.ForSeed(settings, data));
        seed.ActorOf(Props.Create(() => new FakeNodeRegistry()), "nodes");
        PeerLinkManager.Get(seed).StartAccepting(AllowAllEnrollmentHandler.Authorizer);
        _seedAddress = Cluster.Get(seed).SelfAddress;

        var healthyPeer = StartSystem(
            AkkaConfig.ForDashboard(settings, _certificates.CreateFiles("friend", PeerRoles.Dashboard), "127.0.0.1"));
        _healthyPeerAddress = ((ExtendedActorSystem)healthyPeer).Provider.DefaultAddress;
        _nodes = healthyPeer.ActorSelection($"{_seedAddress}/user/nodes");
        await AssertHealthyPeerUnaffectedAsync();
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_systems.Select(s => s.Terminate()));
        _attackerCertificate.Dispose();
        _certificates.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(new byte[] { 0xFF, 0xFF, 0xFF, 0x7F, 12 }, "invalid frame size 2147483647")]
    [InlineData(new byte[] { 0, 0, 0, 0, 12 }, "invalid frame size 0")]
    [InlineData(new byte[] { 2, 0, 0, 0, 99, 0 }, "unexpected frame kind 99")]
    [InlineData(new byte[] { 3, 0, 0, 0, 12, 0, 0 }, "frame of kind 12 is too short to contain a channel ID: 2 bytes")]
    public async Task Closes_the_link_with_a_reason_for_a_malformed_frame(byte[] frame, string reason)
    {
        Assert.Contains(reason, await SendAndGetCloseReasonAsync([CreateHelloFrame("10.9.9.9:9"), frame]), StringComparison.Ordinal);
        await AssertHealthyPeerUnaffectedAsync();
    }

    [Fact]
    public void Only_the_connecting_side_reports_the_round_trip_time()
    {
        var healthyPeer = PeerLinkManager.Get(_systems[1]);
        Assert.True(SpinWait.SpinUntil(() => healthyPeer.RoundTripTimes.Any(), Timeout));
        var (peer, microseconds) = healthyPeer.RoundTripTimes.Single();
        Assert.Equal("north", peer);
        Assert.InRange(microseconds, 1, Timeout.TotalMicroseconds);
        Assert.Empty(PeerLinkManager.Get(_systems[0]).RoundTripTimes);
    }

    [Fact]
    public async Task Rejects_an_oversized_frame_before_the_hello() =>
        Assert.Contains(
            "invalid frame size 8192 (maximum 4096 bytes)",
            await SendAndGetCloseReasonAsync([[0x00, 0x20, 0, 0, 8]]),
            StringComparison.Ordinal);

    [Fact]
    public async Task Rejects_the_previous_protocol_version_with_an_upgrade_hint() =>
        Assert.Contains(
            "upgrade the connecting program", await SendAndGetCloseReasonAsync([[2, 0, 0, 0, 1, 0]]), StringComparison.Ordinal);

    [Fact]
    public async Task Rejects_a_hello_that_claims_the_address_of_the_seed_or_a_connected_peer()
    {
        Assert.Contains("is this seed's own address", await SendAndGetCloseReasonAsync(
            [CreateHelloFrame(FormatHostPort(_seedAddress))]), StringComparison.Ordinal);
        Assert.Contains("is already in use by friend", await SendAndGetCloseReasonAsync(
            [CreateHelloFrame(FormatHostPort(_healthyPeerAddress))]), StringComparison.Ordinal);
        await AssertHealthyPeerUnaffectedAsync();
    }

    [Fact]
    public async Task Rejects_a_hello_with_an_invalid_address() =>
        Assert.Contains("invalid address", await SendAndGetCloseReasonAsync([CreateHelloFrame("nowhere")]), StringComparison.Ordinal);

    [Fact]
    public async Task Closes_the_link_for_a_spoofed_handshake_or_a_malformed_payload()
    {
        var open = LinkFrame.CreateWithStrings(FrameKind.Open, BitConverter.GetBytes(1), FormatHostPort(_seedAddress), "10.9.9.9:9");
        Assert.Contains(
            "handshake origin does not match the peer address",
            await SendAndGetCloseReasonAsync(
                [CreateHelloFrame("10.9.9.9:9"), open, CreateDataFrame(1, AkkaPayloadBuilder.Associate(_healthyPeerAddress))]),
            StringComparison.Ordinal);
        Assert.Contains("truncated field", await SendAndGetCloseReasonAsync(
            [CreateHelloFrame("10.9.9.9:9"), open, CreateDataFrame(1, [0x0A, 0x7F, 1])]), StringComparison.Ordinal);
        await AssertHealthyPeerUnaffectedAsync();
    }

    [Slow]
    [Fact]
    public async Task Random_frames_after_a_valid_hello_do_not_affect_other_peers()
    {
        var random = new Random(4053);
        for (var round = 0; round < 100; round++)
        {
            var frames = new List<byte[]> { CreateHelloFrame($"10.9.9.9:{1000 + round}") };
            for (var i = 0; i < 20; i++)
            {
                var body = new byte[random.Next(1, 60)];
                random.NextBytes(body);
                body[0] = (byte)random.Next(8, 16);
                frames.Add([.. BitConverter.GetBytes(body.Length), .. body]);
            }

            Assert.NotEqual("", await SendAndGetCloseReasonAsync(frames));
        }

        await AssertHealthyPeerUnaffectedAsync();
    }

    private static string FormatHostPort(Address address) => $"{address.Host}:{address.Port}";

    private static byte[] CreateHelloFrame(string localAddress) => new LinkHello(localAddress, "seed:1").ToFrame();

    private static byte[] CreateDataFrame(int channel, byte[] payload) =>
        [.. BitConverter.GetBytes(5 + payload.Length), (byte)FrameKind.Data, .. BitConverter.GetBytes(channel), .. payload];

    private async Task AssertHealthyPeerUnaffectedAsync() =>
        Assert.Equal("north", (await _nodes.Ask<HelloAccepted>(new NodeHello { Name = "friend" }, Timeout)).SeedName);

    /// <summary>
    /// Sends the frames with the attacker's certificate and returns the reason that the seed gives when it closes the link.
    /// </summary>
    private async Task<string> SendAndGetCloseReasonAsync(IEnumerable<byte[]> frames)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, _seedAddress.Port!.Value);
        await using var tls = new SslStream(socket.GetStream(), false, (_, _, _, _) => true);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "seed",
            EnabledSslProtocols = SslProtocols.Tls13,
            ClientCertificates = [_attackerCertificate],
        });
        await tls.WriteAsync(frames.SelectMany(f => f).ToArray());
        using var reader = new FrameReader(tls, 1 << 20);
        var reason = "";
        do
        {
            while (reader.TryReadFrame(out var frame))
            {
                if (frame.Kind == FrameKind.Goodbye)
                {
                    reason = LinkFrame.ReadStrings(frame.Body[1..], 1)[0];
                }
            }
        }
        while (await reader.FillAsync().AsTask().WaitAsync(Timeout));

        return reason;
    }

    private ActorSystem StartSystem(Config config)
    {
        var system = ActorSystemFactory.Start(config, null);
        _systems.Add(system);
        return system;
    }

    private sealed class FakeNodeRegistry : ReceiveActor
    {
        public FakeNodeRegistry() => Receive<NodeHello>(_ => Sender.Tell(new HelloAccepted { SeedName = "north" }));
    }
}
