using System.Net;
using System.Net.Sockets;

namespace ClusterMonitor.NodeAgent.Tests;

/// <summary>An agent that is asked to move to another seed.</summary>
public sealed class SeedSearchTests : IDisposable
{
    private readonly Socket _seed = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly TestClock _clock = new(DateTimeOffset.UnixEpoch);
    private readonly AgentState _state = Samples.Agent();
    private readonly List<HostPort> _known = [];
    private readonly SeedSearch _search;
    private readonly HostPort _address;

    public SeedSearchTests()
    {
        _seed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _address = new HostPort("127.0.0.1", ((IPEndPoint)_seed.LocalEndPoint!).Port);
        _search = new SeedSearch(() => _known, _state, new AgentEnvironment(_clock, new Random(1), null));
    }

    public void Dispose()
    {
        _seed.Dispose();
        _state.Dispose();
    }

    [Fact]
    public async Task It_moves_only_to_an_address_of_its_seeds()
    {
        _seed.Listen();
        Assert.False(await LeavesAsync());
        _known.Add(_address);
        Assert.True(await LeavesAsync());
    }

    [Fact]
    public async Task It_keeps_its_link_when_the_other_port_is_closed_and_tries_again_after_ten_minutes()
    {
        _known.Add(_address);
        Assert.False(await LeavesAsync());
        _seed.Listen();
        Assert.False(await LeavesAsync());
        _clock.Advance(TimeSpan.FromMinutes(10));
        Assert.True(await LeavesAsync());
    }

    private async Task<bool> LeavesAsync()
    {
        var left = false;
        await _search.MoveAsync(_address, () => left = true);
        return left;
    }
}
