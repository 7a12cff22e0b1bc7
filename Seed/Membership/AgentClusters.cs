namespace ClusterMonitor.Seed.Membership;

/// <summary>
/// The Akka clusters that a seed leads. Each member is told of every other one, which costs N² messages: so a cluster has few agents. The
/// first cluster is that of the seed's own actor system; each further one has an actor system that shares its links.
/// </summary>
internal sealed class AgentClusters : IExtension
{
    private readonly ActorSystem _own;
    private ImmutableArray<AgentCluster> _all;
    private Config _config;

    private AgentClusters(ActorSystem own)
    {
        _own = own;
        _config = own.Settings.Config;
        _all = [new AgentCluster(Cluster.Get(own), [])];
    }

    /// <summary>Agents of a cluster at most.</summary>
    public int Size { get; set; } = 100;

    /// <summary>Keeps agents out of the cluster of the seed's own actor system, in which only seeds are then.</summary>
    /// <param name="agents">The configuration from which those of agents are made.</param>
    public void KeepOwnForSeeds(Config agents)
    {
        _all = [];
        _config = agents;
    }

    /// <summary>All, the seed's own first.</summary>
    public IEnumerable<Cluster> All => _all.Select(c => c.Cluster);

    /// <summary>The clusters of a seed's actor system.</summary>
    public static AgentClusters Of(ActorSystem seed) => new Id().Apply(seed);

    /// <summary>The cluster that an agent joins; null: all are full. One actor calls this and <see cref="Add"/>.</summary>
    public Cluster? Place(Address agent)
    {
        var place = _all.FirstOrDefault(c => c.Agents.Contains(agent)) ?? WithRoom();
        if (place is null)
        {
            var links = PeerLinks.Of(_own);
            foreach (var (cluster, agents) in _all)
            {
                var members = cluster.State.Members.Select(m => m.Address).ToHashSet();
                agents.RemoveWhere(a => !members.Contains(a) && links.Who(a) is null);
            }

            place = WithRoom();
        }

        place?.Agents.Add(agent);
        return place?.Cluster;
    }

    /// <summary>Founds another cluster, for <see cref="Add"/>.</summary>
    public async Task<Cluster> OpenAsync()
    {
        // Akka waits for actors of its own while it starts: on a thread of the pool it would take from them what they need.
        var system = await DedicatedThread.Run(() => MonitorSystem.Start(AkkaConfig.ForAgentCluster(_config), null, PeerLinks.Of(_own)))
            .ConfigureAwait(false);
        _own.RegisterOnTermination(() => _ = system.Terminate());
        var cluster = Cluster.Get(system);
        cluster.Join(cluster.SelfAddress);
        return cluster;
    }

    /// <summary>Has agents join a cluster from now on.</summary>
    public void Add(Cluster cluster) => _all = _all.Add(new AgentCluster(cluster, []));

    /// <summary>Removes a member from its cluster. False: it is in none.</summary>
    public bool Down(Address member)
    {
        var clusters = All.Where(c => c.State.Members.Any(m => m.Address.Equals(member))).ToList();
        clusters.ForEach(c => c.Down(member));
        return clusters.Count > 0;
    }

    private AgentCluster? WithRoom() => _all.FirstOrDefault(c => c.Agents.Count < Size);

    /// <param name="Agents">Who was sent there, and has not gone.</param>
    private sealed record AgentCluster(Cluster Cluster, HashSet<Address> Agents);

    private sealed class Id : ExtensionIdProvider<AgentClusters>
    {
        public override AgentClusters CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
