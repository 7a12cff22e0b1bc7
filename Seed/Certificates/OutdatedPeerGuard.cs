using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>Refuses the handshakes of agents and clients that are too old, and reports them. This type is thread-safe.</summary>
internal sealed class OutdatedPeerGuard(SeedProblemRegistry problems, TimeProvider time)
{
    private static readonly TimeSpan ClientNoticeLifetime = TimeSpan.FromMinutes(10);

    private readonly RepeatedRejections _agents = new();

    private long NowMs => ClockReading.GetMonotonicMs(time);

    /// <summary>Returns the problem that raises an alert, because the nodes of refused agents are not monitored.</summary>
    public IReadOnlyList<SeedProblem> GetAgentProblems() => _agents.GetProblems(NowMs);

    /// <summary>Returns null unless the message is the handshake of an unsupported version.</summary>
    public AccessDenied? Authorize(PeerIdentity peer, object message)
    {
        switch (message)
        {
            case NodeHello hello when MinimumVersion.Agent.GetRefusal(peer.Name, hello.AgentVersion) is { } refusal:
                _agents.Add("outdated agents", peer.Serial, refusal, NowMs);
                return new AccessDenied(refusal, new HelloRefused { Reason = HelloRefusal.UnsupportedVersion, Text = refusal });
            case DashboardHello hello when MinimumVersion.Client.GetRefusal(peer.Name, hello.Version) is { } refusal:
                problems.Set(SeedProblemKind.Notice, $"outdated client {peer.Name}", refusal, ClientNoticeLifetime);
                return new AccessDenied(refusal, new QueryRefused { Text = refusal });
            default:
                return null;
        }
    }
}
