using Akka.Cluster.Sharding;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>
/// Spreads shards as Akka does, but gives fewer to the seed with the singleton. That is the seed on which this decides: both are on the
/// oldest one.
/// </summary>
/// <param name="evenly">Akka's strategy.</param>
/// <param name="singletonShards">What the singleton costs, counted in shards.</param>
internal sealed class ShardAllocation(IShardAllocationStrategy evenly, int singletonShards) : IActorSystemDependentAllocationStrategy
{
    private readonly string[] _singleton = [.. Enumerable.Range(0, singletonShards).Select(i => $"singleton-{i}")];

    public void Start(ActorSystem system) => (evenly as IActorSystemDependentAllocationStrategy)?.Start(system);

    public Task<IActorRef> AllocateShard(
        IActorRef requester, string shardId, IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations) =>
        evenly.AllocateShard(requester, shardId, WithSingleton(currentShardAllocations));

    public async Task<IImmutableSet<string>> Rebalance(
        IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations, IImmutableSet<string> rebalanceInProgress) =>
        (await evenly.Rebalance(WithSingleton(currentShardAllocations), rebalanceInProgress).ConfigureAwait(false)).Except(_singleton);

    private ImmutableDictionary<IActorRef, IImmutableList<string>> WithSingleton(
        IImmutableDictionary<IActorRef, IImmutableList<string>> shards) =>
        shards.ToImmutableDictionary(s => s.Key, s => s.Key.Path.Address.HasLocalScope ? s.Value.AddRange(_singleton) : s.Value);
}
