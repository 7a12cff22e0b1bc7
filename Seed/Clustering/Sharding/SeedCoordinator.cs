using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Clustering.Sharding;

internal sealed record SeedCoordinatorDependencies(ICanTell Nodes, ICanTell Membership, ICanTell Fleet, ICanTell Router)
{
    public required SeedProblemRegistry Problems { get; init; }

    /// <summary>The status that applies until the first <see cref="JournalStatusChanged"/> arrives.</summary>
    public required bool WasJournalFailing { get; init; }

    public required MonitoringHealth Health { get; init; }
}

/// <summary>Passes the handshakes, agent events and reports of all seeds that share a database to the monitoring actors.</summary>
internal sealed class SeedCoordinator : ReceiveActor
{
    private readonly ClusterLinkTracker _linkEvidence;
    private readonly SeedCoordinatorDependencies _dependencies;
    private readonly string _name;
    private readonly SeedRosterStore _seeds;
    private KnownSeeds _knownSeeds = new();
    private HistorySizeReport _historySize = new(0, 0);
    private bool _isJournalFailing;

    /// <param name="identity">The group of seeds. When its incarnation changes, each seed resends the state of its agents.</param>
    public SeedCoordinator(SeedIdentity identity, SeedRosterStore seeds, ClusterLinkTracker links, SeedCoordinatorDependencies dependencies)
    {
        _name = identity.Name;
        _seeds = seeds;
        _linkEvidence = links;
        _dependencies = dependencies;
        _isJournalFailing = dependencies.WasJournalFailing;
        Receive<JournalStatusChanged>(status => _isJournalFailing = status.IsFailing);
        Receive<NodeHello>(hello =>
        {
            _linkEvidence.RecordLink(hello.NodeId, Address.Parse(hello.Address), Sender.Path.Address);
            _dependencies.Nodes.Tell(hello, Sender);
        });
        Receive<SeedReport>(report =>
        {
            _linkEvidence.RecordReport(Sender, report);
            Sender.Tell(
                new SingletonStatus
                {
                    Incarnation = identity.Incarnation,
                    Loading = _dependencies.Health.GetProblem() is not null,
                    JournalFailing = _isJournalFailing,
                },
                Self);
            PublishSeedList();
            PublishSeedReports();
        });
        Receive<AgentUpdate>(agentEvent =>
        {
            var membershipEvent = ToMembershipEvent(agentEvent);
            var isConclusive = membershipEvent switch
            {
                MemberEvent memberEvent => _linkEvidence.RecordMemberEvent(memberEvent, Sender.Path.Address),
                LinkStateChanged linkEvent => _linkEvidence.RecordLinkEvent(linkEvent, Sender.Path.Address),
                _ => true,
            };
            if (isConclusive)
            {
                _dependencies.Membership.Tell(membershipEvent, Self);
            }
        });
    }

    /// <summary>Advertises all seeds to agents as alternative addresses of a single logical seed.</summary>
    private void PublishSeedList()
    {
        var roster = _seeds.Current;
        var inUse = roster.Seeds.Select(s => s.Addresses[^1]);
        var revoked = roster.Removed
            .SelectMany(s => s.Addresses.Except(inUse).Select(a => new SeedEndpoint { Name = s.Name, Address = a.ToString() }))
            .ToList();
        var addresses = _linkEvidence.SeedAddresses.Except(revoked.Select(r => r.Address)).ToList();
        var knownSeeds = new KnownSeeds
        {
            Together = addresses.Count > 1,
            Others = { addresses.Select(p => new SeedEndpoint { Name = _name, Address = p }) },
            Revoked = { revoked },

            // Agents may still list a standby seed that was used before the database migration. The group name is excluded because it
            // remains in use even after the seed with that name is revoked.
            Gone = { roster.Removed.Select(s => s.Name).Where(name => name != _name) },
        };
        if (!knownSeeds.Equals(_knownSeeds))
        {
            _knownSeeds = knownSeeds;
            _dependencies.Nodes.Tell(knownSeeds, Self);
            _dependencies.Router.Tell(knownSeeds, Self);
        }
    }

    private void PublishSeedReports()
    {
        _dependencies.Problems.Replace("seeds", _linkEvidence.Problems);
        if (_linkEvidence.HistorySize is var history && history != _historySize)
        {
            _historySize = history;
            _dependencies.Fleet.Tell(history, Self);
        }
    }

    private static object ToMembershipEvent(AgentUpdate agentEvent)
    {
        var address = Address.Parse(agentEvent.Address);
        return agentEvent.UpdateCase switch
        {
            AgentUpdate.UpdateOneofCase.Status => new MemberStatusChanged(address, (MemberStatus)agentEvent.Status, IsSeed: false),
            AgentUpdate.UpdateOneofCase.Reachable => new ReachabilityChanged(address, agentEvent.Reachable),
            AgentUpdate.UpdateOneofCase.Linked => new LinkStateChanged(address, IsOpen: true, "") { IsAgent = true },
            _ => new LinkStateChanged(address, IsOpen: false, agentEvent.Unlinked, agentEvent.Left),
        };
    }
}
