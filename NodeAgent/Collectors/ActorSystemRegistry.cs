namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// Tracks the actor systems in this process for the sampler. An agent has one system per seed and replaces it on restart.
/// </summary>
internal sealed class ActorSystemRegistry
{
    private ImmutableArray<ActorSystem> _systems = [];

    /// <summary>Gets the most recently started system, or null if none has started. Setting this property registers a new system.</summary>
    public ActorSystem? Current
    {
        get => _systems is [.., var newest] ? newest : null;
        set => ImmutableInterlocked.Update(
            ref _systems, (systems, added) => [.. systems.Where(s => !s.WhenTerminated.IsCompleted), added!], value);
    }

    /// <summary>Gets the running systems. The list can include recently terminated ones.</summary>
    public ImmutableArray<ActorSystem> All => _systems;
}
