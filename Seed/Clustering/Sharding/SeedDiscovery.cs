using System.Data.Common;
using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>The shutdown reason used when an operator drains this seed.</summary>
internal sealed class SeedDrainedShutdownReason : CoordinatedShutdown.Reason
{
    public static SeedDrainedShutdownReason Instance { get; } = new();

    public override int ExitCode => 0;
}

/// <param name="Seeds">The seed list to which discovered seeds are added.</param>
/// <param name="GetRevokedCertificates">Returns the name and serial number of each revoked seed certificate.</param>
internal sealed record SeedDiscoveryDependencies(
    SeedRosterStore Seeds,
    DatabaseMetadataStore Metadata,
    SeedHealthTracker Health,
    Func<IEnumerable<(string Name, string Serial)>> GetRevokedCertificates,
    SeedProblemRegistry Problems);

/// <summary>
/// Discovers the other seeds that share the database and joins their cluster. The first seed forms the cluster. Writes a heartbeat to the
/// database every second.
/// </summary>
/// <param name="certificateSerial">The serial number of this seed's certificate.</param>
internal sealed class SeedDiscovery(
    ActorSystem system,
    SeedTable table,
    StoredSeed self,
    string certificateSerial,
    SeedDiscoveryDependencies dependencies,
    TimeProvider time)
{
    /// <summary>
    /// The number of consecutive polls after which a duplicate name is reported. After a crash, the row of this seed's previous process
    /// still counts as alive for 4 seconds.
    /// </summary>
    private const int DuplicateNamePollThreshold = 6;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly Cluster _cluster = Cluster.Get(system);
    private readonly DatabaseConnectivityMonitor _connectivityMonitor = new();
    private readonly RollbackDetector _rollbackDetector = new(dependencies.Metadata, self.Name, system, dependencies.Problems);
    private readonly HashSet<string> _revokedSerials = [];
    private int _duplicateNamePollCount;
    private string _lastJoinTargets = "";
    private bool _isRegistrationLost;

    /// <summary>Polls the seed table until the actor system terminates.</summary>
    public async Task RunAsync()
    {
        // This loop is not an actor, because busy actors must not delay the heartbeat.
        var loop = dependencies.Problems.CreateLoop("seed discovery");
        while (!system.WhenTerminated.IsCompleted)
        {
            await loop.RunOnceAsync(UpdateClusterAsync, CancellationToken.None).ConfigureAwait(false);
            await Task.WhenAny(Task.Delay(PollInterval, time), system.WhenTerminated).ConfigureAwait(false);
        }
    }

    private async Task UpdateClusterAsync()
    {
        try
        {
            var liveSeeds = await Task.Run(Poll).ConfigureAwait(false);
            if (system.WhenTerminated.IsCompleted)
            {
                return;
            }

            if (ProgramShutdown.Get(system).Reason is null && (liveSeeds is null || liveSeeds.IsDrained))
            {
                system.Log.Warning(liveSeeds is null
                    ? "This seed was removed from the cluster because it was unreachable or its certificate was revoked"
                    : "Draining this seed at the request of an operator");
                _ = CoordinatedShutdown.Get(system).Run(liveSeeds is null
                    ? CoordinatedShutdown.ClusterDowningReason.Instance
                    : SeedDrainedShutdownReason.Instance);
            }

            if (liveSeeds is not null)
            {
                JoinCluster(liveSeeds.Seeds, liveSeeds.SilentSeeds);
                EvictDisconnectedSeeds(liveSeeds.Seeds);
                CheckForDuplicateName(liveSeeds.Seeds);
            }

            dependencies.Health.IsDatabaseDown = false;
        }
        catch (DbException e)
        {
            if (!dependencies.Health.IsDatabaseDown)
            {
                system.Log.Warning("Failed to read the seed table; retrying: {Error}", DatabaseErrors.Describe(e));
            }

            dependencies.Health.IsDatabaseDown = true;
        }
        catch (UserError e)
        {
            _ = CoordinatedShutdown.Get(system).Run(new SeedRejectedShutdownReason(e.Message));
        }
    }

    private LiveSeeds? Poll()
    {
        // Apply revocations first so that revoked seeds are excluded from the live set.
        foreach (var (name, serial) in dependencies.GetRevokedCertificates().Where(c => !_revokedSerials.Contains(c.Serial)))
        {
            table.Revoke(name, serial);
            _revokedSerials.Add(serial);
        }

        var liveSeeds = table.RecordHeartbeat(self);

        // This follows the heartbeat, so that a row that was lost in a rollback is never mistaken for a removal.
        _isRegistrationLost |= _rollbackDetector.Poll();
        if (_isRegistrationLost && ProgramShutdown.Get(system).Reason is null)
        {
            table.Register(self, certificateSerial);
            _revokedSerials.Clear();
            liveSeeds = table.RecordHeartbeat(self);
            _isRegistrationLost = false;
        }

        if (dependencies.Metadata.Get(DatabaseMetadataStore.IssuerKey) is { } firstSeed)
        {
            dependencies.Seeds.Update(known => known.WithSeedFirst(firstSeed));
        }

        return liveSeeds;
    }

    private void CheckForDuplicateName(IReadOnlyList<StoredSeed> liveSeeds)
    {
        var duplicate = liveSeeds.FirstOrDefault(seed => seed.Name == self.Name && seed.Address != self.Address);
        var wasReported = _duplicateNamePollCount >= DuplicateNamePollThreshold;
        _duplicateNamePollCount = duplicate is null ? 0 : _duplicateNamePollCount + 1;
        if (_duplicateNamePollCount == DuplicateNamePollThreshold)
        {
            var text = $"duplicate seed name {self.Name} at {duplicate!.Address}; if its data directory is a copy, stop that seed and "
                + "run `clustermonitor seed join` with an empty data directory";
            system.Log.Warning("Settings conflict: {Detail}", text);
            dependencies.Problems.Set(SeedProblemKind.General, "seed name", text);
        }
        else if (wasReported && duplicate is null)
        {
            dependencies.Problems.Set(SeedProblemKind.General, "seed name", "");
        }
    }

    /// <summary>
    /// Evicts seeds from the cluster if they cannot reach the database. An evicted seed hands over its nodes and exits. Its service manager
    /// then keeps restarting it until the database is reachable.
    /// </summary>
    private void EvictDisconnectedSeeds(IReadOnlyList<StoredSeed> liveSeeds)
    {
        var members = _cluster.State.Members
            .Where(m => m.Status == MemberStatus.Up && !PeerLinkManager.Get(system).IsDelayedByBacklog(m.Address))
            .ToDictionary(m => StoredSeed.FromMember("", m.UniqueAddress), m => m.Address);
        foreach (var seed in _connectivityMonitor.FindDisconnectedSeeds(members.Keys, liveSeeds, time.GetElapsedTime(0)))
        {
            system.Log.Warning("Seed {Address} cannot reach the database; reassigning its nodes to the other seeds", seed.Address);
            _cluster.Leave(members[seed]);
        }
    }

    private void JoinCluster(IReadOnlyList<StoredSeed> liveSeeds, IReadOnlyList<StoredSeed> silentSeeds)
    {
        var addresses = new List<Address>();
        var revoked = dependencies.GetRevokedCertificates().Select(c => c.Name).ToHashSet();
        foreach (var seed in liveSeeds)
        {
            if (seed == self)
            {
                addresses.Add(_cluster.SelfAddress);
            }
            else if (HostPort.TryParse(seed.Address, null, out var endpoint, out _))
            {
                addresses.Add(ResolveAddress(endpoint));
                if (seed.Name != self.Name && !revoked.Contains(seed.Name) && seed == liveSeeds.Last(s => s.Name == seed.Name))
                {
                    dependencies.Seeds.Update(known => known.WithAddress(seed.Name, endpoint));
                }
            }
        }

        if (_cluster.SelfMember.Status != MemberStatus.Removed)
        {
            return;
        }

        // Seeds that cannot reach the database still have a cluster and agents. A second cluster would report those agents as down.
        foreach (var seed in silentSeeds)
        {
            if (HostPort.TryParse(seed.Address, null, out var endpoint, out _))
            {
                addresses.Add(ResolveAddress(endpoint));
            }
        }

        // Akka only lets the first node in the list form a cluster, and only if no other node responds.
        var isFirst = addresses.Count > 0 && addresses[0].Equals(_cluster.SelfAddress);
        var joinTargets = isFirst ? addresses : [.. addresses.Where(a => !a.Equals(_cluster.SelfAddress))];
        var text = string.Join(' ', joinTargets);
        if (joinTargets.Count > 0 && text != _lastJoinTargets)
        {
            _lastJoinTargets = text;
            _cluster.JoinSeedNodes(joinTargets);
        }
    }

    /// <summary>Resolves and registers the address of a seed, so that messages sent to it open a connection.</summary>
    private Address ResolveAddress(HostPort endpoint) => ActorPath.Parse(SeedActorPaths.GetPath(system, endpoint, SeedPaths.Peers)).Address;
}
