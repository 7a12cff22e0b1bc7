using System.Net;
using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Tests.Sampling;

namespace ClusterMonitor.NodeAgent.Tests.Host;

/// <summary>Tests how an agent handles a request to move to another seed.</summary>
public sealed class SeedConnectorTests : IDisposable
{
    private readonly Socket _seedSocket = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.UnixEpoch);
    private readonly AgentState _state = Samples.CreateAgentState();
    private readonly List<HostPort> _knownSeeds = [];
    private readonly SeedConnector _search;
    private readonly HostPort _address;

    public SeedConnectorTests()
    {
        _seedSocket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _address = new HostPort("127.0.0.1", ((IPEndPoint)_seedSocket.LocalEndPoint!).Port);
        _search = new SeedConnector(() => _knownSeeds, _state, new AgentEnvironment(_clock, new Random(1), null));
    }

    public void Dispose()
    {
        _seedSocket.Dispose();
        _state.Dispose();
    }

    [Fact]
    public async Task Moves_only_to_a_known_seed_address()
    {
        _seedSocket.Listen();
        Assert.False(await TryMoveAsync());
        _knownSeeds.Add(_address);
        Assert.True(await TryMoveAsync());
    }

    [Fact]
    public async Task Keeps_the_link_when_the_target_port_is_closed_and_retries_after_ten_minutes()
    {
        _knownSeeds.Add(_address);
        Assert.False(await TryMoveAsync());
        _seedSocket.Listen();
        Assert.False(await TryMoveAsync());
        _clock.Advance(TimeSpan.FromMinutes(10));
        Assert.True(await TryMoveAsync());
    }

    private async Task<bool> TryMoveAsync()
    {
        var disconnected = false;
        await _search.RedirectAsync(_address, () => disconnected = true);
        return disconnected;
    }
}
