using ClusterMonitor.Hosting.Net;
using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Tests.Sampling;

namespace ClusterMonitor.NodeAgent.Tests.Cli;

public sealed class AgentStatusCommandTests : IDisposable
{
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly AgentState _state = Samples.CreateAgentState();

    public AgentStatusCommandTests()
    {
        _state.LastSampleTimestamp = _time.GetTimestamp();
        _state.Connections.SetConnected("a:1", new HostPort("a", 1), "seed-a", _time.GetUtcNow());
    }

    private AgentStatusReport Status => AgentStatusReport.Create(_state, _time);

    public void Dispose() => _state.Dispose();

    [Fact]
    public void A_missing_seed_degrades_the_agent_until_it_leaves_the_cluster()
    {
        _state.Connections.SetDisconnected("b:1", "connection refused", _time.GetUtcNow());
        Assert.Equal(AgentStatusCommand.DegradedExitCode, AgentStatusCommand.GetExitCode(Status with { CollectorErrors = [] }));

        _state.Connections.Retain(["a:1"]);
        Assert.Equal(ExitCodes.Success, AgentStatusCommand.GetExitCode(Status with { CollectorErrors = [] }));
    }

    [Fact]
    public void A_collector_error_degrades_the_agent()
    {
        Assert.Equal(["temperature"], Status.CollectorErrors);
        Assert.Equal(AgentStatusCommand.DegradedExitCode, AgentStatusCommand.GetExitCode(Status));
    }

    [Fact]
    public void A_connected_agent_without_samples_is_stalled()
    {
        _time.Advance(AgentStatusReport.SamplerStallTimeout);

        Assert.Equal(("stalled", AgentStatusCommand.DisconnectedExitCode), (Status.State, AgentStatusCommand.GetExitCode(Status)));
    }

    [Fact]
    public void Retries_keep_the_time_of_the_disconnection_and_show_the_latest_error()
    {
        var lostAt = _time.GetUtcNow().AddSeconds(5);
        _state.Connections.SetDisconnected("a:1", "link closed", lostAt);
        _state.Connections.SetDisconnected("a:1", "http://ann:secret@proxy refused", lostAt.AddSeconds(1));
        _state.Connections.SetDisconnected("a:1", error: null, lostAt.AddSeconds(2));

        var seed = Assert.Single(Status.Seeds);
        Assert.Equal(("disconnected", "seed-a", lostAt.UtcDateTime), (Status.State, seed.Name, seed.Since));
        Assert.EndsWith("proxy refused", seed.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", seed.Error, StringComparison.Ordinal);
    }
}
