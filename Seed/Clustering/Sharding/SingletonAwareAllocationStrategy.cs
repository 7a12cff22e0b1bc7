using Akka.Cluster.Sharding;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// Wraps Akka's shard allocation strategy to assign fewer shards to the seed that hosts the singleton. The singleton is always on the local
/// seed, because it runs on the oldest member, as does the shard coordinator.
/// </summary>
/// <param name="singletonWeight">The load of the singleton, expressed as a number of shards.</param>
internal sealed class SingletonAwareAllocationStrategy(IShardAllocationStrategy innerStrategy, int singletonWeight)
    : IActorSystemDependentAllocationStrategy
{
    private readonly string[] _placeholderShards = [.. Enumerable.Range(0, singletonWeight).Select(i => $"singleton-{i}")];

    public void Start(ActorSystem system) => (innerStrategy as IActorSystemDependentAllocationStrategy)?.Start(system);

    public Task<IActorRef> AllocateShard(
        IActorRef requester, string shardId, IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations) =>
        innerStrategy.AllocateShard(requester, shardId, AddPlaceholderShards(currentShardAllocations));

    public async Task<IImmutableSet<string>> Rebalance(
        IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations, IImmutableSet<string> rebalanceInProgress) =>
        (await innerStrategy.Rebalance(AddPlaceholderShards(currentShardAllocations), rebalanceInProgress).ConfigureAwait(false)).Except(
            _placeholderShards);

    private ImmutableDictionary<IActorRef, IImmutableList<string>> AddPlaceholderShards(
        IImmutableDictionary<IActorRef, IImmutableList<string>> shards) =>
        shards.ToImmutableDictionary(s => s.Key, s => s.Key.Path.Address.HasLocalScope ? s.Value.AddRange(_placeholderShards) : s.Value);
}
