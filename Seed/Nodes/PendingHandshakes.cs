namespace ClusterMonitor.Seed.Nodes;

/// <summary>aggregate -> registry: this agent's hello is answered.</summary>
internal sealed record AgentHandshakeCompleted(IActorRef Agent);

/// <summary>
/// The hellos that are not answered yet. An agent repeats its own each second, and each has the whole schema: a seed that is slow for a
/// moment, with a thousand agents waiting, must not queue repetitions, or it gets slower still.
/// </summary>
/// <param name="clock">Only its steady time is used, so a clock that is set has no effect.</param>
internal sealed class PendingHandshakes(TimeProvider clock)
{
    /// <summary>After this an answer got lost, and the next hello is taken.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>Agents that come and go unanswered are forgotten at some point.</summary>
    private const int Most = 20_000;

    private readonly Dictionary<IActorRef, (ulong Incarnation, long Since)> _open = [];

    /// <summary>False: the same hello is already being processed.</summary>
    public bool Begin(IActorRef agent, ulong incarnation)
    {
        if (_open.TryGetValue(agent, out var open) && open.Incarnation == incarnation && clock.GetElapsedTime(open.Since) < Patience)
        {
            return false;
        }

        if (_open.Count >= Most)
        {
            _open.Clear();
        }

        _open[agent] = (incarnation, clock.GetTimestamp());
        return true;
    }

    /// <summary>It is answered.</summary>
    public void End(IActorRef agent) => _open.Remove(agent);
}
