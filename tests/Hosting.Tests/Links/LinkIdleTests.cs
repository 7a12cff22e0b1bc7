using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;

namespace ClusterMonitor.Hosting.Tests.Links;

public sealed class LinkIdleTests
{
    [Fact]
    public async Task A_link_is_not_idle_while_its_data_waits_to_be_read()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var peer = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await peer.ConnectAsync(listener.LocalEndpoint);
        using var connection = new TcpConnection(await listener.AcceptSocketAsync());
        var owner = new ManualOwner();
        var identity = new PeerIdentity("web-1", PeerRoles.Agent, "n1", "1", IPAddress.Loopback);
        var link = new Link(owner, new LinkStream(connection, connection.Stream), identity, Address.AllSystems, isOutbound: false);

        owner.NowMs = 5_000;
        Assert.Equal(5_000, link.GetIdleMs());

        await peer.SendAsync(new byte[1]);
        Assert.True(await connection.AcceptAsync(CancellationToken.None));
        Assert.Equal(0, link.GetIdleMs());

        await connection.Stream.ReadExactlyAsync(new byte[1]);
        owner.NowMs = 8_000;
        Assert.Equal(3_000, link.GetIdleMs());
    }

    [Fact]
    [LinuxOnly]
    public async Task A_deferred_heartbeat_counts_from_its_arrival_and_is_read_with_the_next_frame()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var peer = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await peer.ConnectAsync(listener.LocalEndpoint);
        using var connection = new TcpConnection(await listener.AcceptSocketAsync());
        var owner = new ManualOwner();
        var identity = new PeerIdentity("web-1", PeerRoles.Agent, "n1", "1", IPAddress.Loopback);
        var link = new Link(owner, new LinkStream(connection, connection.Stream), identity, Address.AllSystems, isOutbound: false);
        connection.DeferHeartbeats();
        var read = connection.Stream.ReadAsync(new byte[100]).AsTask();
        owner.NowMs = 3_600_000;

        await peer.SendAsync(new byte[TcpConnection.HeartbeatRecordSize]);
        Assert.True(SpinWait.SpinUntil(() => link.GetIdleMs() is > 100 and < 60_000, TimeSpan.FromSeconds(30)));
        Assert.False(read.IsCompleted);

        await peer.SendAsync(new byte[1]);
        Assert.Equal(TcpConnection.HeartbeatRecordSize + 1, await read.WaitAsync(TimeSpan.FromSeconds(30)));
    }

    [Theory]
    [InlineData(false, 10_001)]
    [InlineData(true, 120_001)]
    public async Task An_unanswered_tunnel_is_kept_longer_if_the_seed_is_behind(bool isSeedBehind, long timeoutMs)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var connection = new TunnelConnection(WebSocket.CreateFromStream(client.GetStream(), new()), remoteAddress: null);
        var owner = new ManualOwner();
        var identity = new PeerIdentity("seed", PeerRoles.Seed, "", "1", IPAddress.Loopback);
        var link = new Link(owner, new LinkStream(connection, connection.Stream), identity, Address.AllSystems, isOutbound: true);
        link.Heartbeat.Send();
        link.Heartbeat.Handle(isSeedBehind ? [1] : []);

        owner.NowMs = timeoutMs - 1;
        link.CheckTunnel();
        Assert.Null(owner.End);

        owner.NowMs = timeoutMs;
        link.CheckTunnel();
        Assert.Equal(LinkCloseInfo.TunnelLostReason, owner.End?.Reason);
    }

    private sealed class ManualOwner : ILinkOwner
    {
        public long NowMs { get; set; }

        public long NowUs => NowMs * 1000;

        public LinkCloseInfo? End { get; private set; }

        public string? OnChannelOpened(Link link, int channel, string to, string from) => null;

        public void OnLinkEnded(Link link, LinkCloseInfo end) => End = end;
    }
}
