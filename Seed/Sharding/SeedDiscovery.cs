using System.Data.Common;
using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>An operator wants this seed to hand over everything.</summary>
internal sealed class SeedDrained : CoordinatedShutdown.Reason
{
    public static SeedDrained Instance { get; } = new();

    public override int ExitCode => 0;
}

/// <param name="Seeds">Is completed by the seeds that are found.</param>
/// <param name="Revoked">Name and serial number of each certificate of a revoked seed.</param>
/// <param name="Warnings">Takes <see cref="WarningRaised"/>.</param>
internal sealed record SeedFinderDependencies(
    SeedList Seeds,
    SharedRetention Retention,
    SeedHealth Health,
    Func<IEnumerable<(string Name, string Serial)>> Revoked,
    ICanTell Warnings);

/// <summary>
/// Finds the other seeds of the database and joins their cluster; the first seed founds it. Reports each second that this seed is alive.
/// </summary>
internal sealed class SeedDiscovery(ActorSystem system, SeedTable table, StoredSeed self, SeedFinderDependencies needs, TimeProvider time)
{
    /// <summary>After a crash, the row of this seed's previous process counts as alive for 4 s.</summary>
    private const int DuplicatePolls = 6;

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    private readonly Cluster _cluster = Cluster.Get(system);
    private readonly DatabaseConnectivityMonitor _without = new();
    private readonly HashSet<string> _revokedSerials = [];
    private ArchiveRetention? _retention;
    private int _duplicatePolls;
    private string _asked = "";

    /// <summary>Runs until the actor system ends.</summary>
    public async Task RunAsync()
    {
        while (!system.WhenTerminated.IsCompleted)
        {
            try
            {
                var live = await Task.Run(Poll).ConfigureAwait(false);
                if (ProgramShutdown.Get(system).Reason is null && (live is null || live.IsDrained))
                {
                    system.Log.Warning(live is null
                        ? "The other seeds have removed this one: they could not reach it, or its certificate is revoked"
                        : "An operator asked this seed to hand over to the others");
                    _ = CoordinatedShutdown.Get(system).Run(live is null
                        ? CoordinatedShutdown.ClusterDowningReason.Instance
                        : SeedDrained.Instance);
                }

                Meet(live?.Seeds ?? []);
                if (live is not null)
                {
                    Dismiss(live.Seeds);
                    CheckName(live.Seeds);
                }

                needs.Health.IsDatabaseDown = false;
            }
            catch (DbException e)
            {
                if (!needs.Health.IsDatabaseDown)
                {
                    system.Log.Warning("The table of seeds can't be read, will try again: {Why}", DatabaseErrors.Explain(e));
                }

                needs.Health.IsDatabaseDown = true;
            }

            await Task.WhenAny(Task.Delay(Every, time), system.WhenTerminated).ConfigureAwait(false);
        }
    }

    private LiveSeeds? Poll()
    {
        // First, so that a revoked seed is not among the live ones.
        foreach (var (name, serial) in needs.Revoked().Where(c => !_revokedSerials.Contains(c.Serial)))
        {
            table.Revoke(name, serial);
            _revokedSerials.Add(serial);
        }

        var live = table.Live(self);
        var first = needs.Retention.Refresh();
        if (first is not null)
        {
            needs.Seeds.Learn(known => known.WithFirst(first));
        }

        if (needs.Retention.Current is var retention && retention != _retention)
        {
            _retention = retention;
            system.Log.Info("{Text}", first is null
                ? "The first seed has not stored its retention: no history is deleted by default until it is upgraded and started"
                : $"Retention for all seeds: keep-raw {Format(retention.Raw)}, keep-minutes {Format(retention.Minutes)}, "
                    + $"keep-hours {Format(retention.Hours)}");
        }

        return live;

        static string Format(TimeSpan period) => Durations.Say((long)period.TotalMilliseconds);
    }

    private void CheckName(IReadOnlyList<StoredSeed> live)
    {
        var duplicate = live.FirstOrDefault(seed => seed.Name == self.Name && seed.Address != self.Address);
        var wasReported = _duplicatePolls >= DuplicatePolls;
        _duplicatePolls = duplicate is null ? 0 : _duplicatePolls + 1;
        if (_duplicatePolls == DuplicatePolls)
        {
            var text = $"the seed at {duplicate!.Address} is also named {self.Name}: if its data folder is a copy, stop it and add it with "
                + "Seed join and an empty folder";
            system.Log.Warning("{Text}", text);
            needs.Warnings.Tell(new WarningRaised("seed name", text), ActorRefs.NoSender);
        }
        else if (wasReported && duplicate is null)
        {
            needs.Warnings.Tell(new WarningRaised("seed name", ""), ActorRefs.NoSender);
        }
    }

    /// <summary>A seed that leaves hands over its nodes and ends. Its service starts it again, until it reaches the database.</summary>
    private void Dismiss(IReadOnlyList<StoredSeed> live)
    {
        var members = _cluster.State.Members
            .Where(m => m.Status == MemberStatus.Up)
            .ToDictionary(m => StoredSeed.Of("", m.UniqueAddress), m => m.Address);
        foreach (var seed in _without.Look(members.Keys, live, time.GetElapsedTime(0)))
        {
            system.Log.Warning("The seed at {Address} does not reach the database, so the others take over its nodes", seed.Address);
            _cluster.Leave(members[seed]);
        }
    }

    private void Meet(IReadOnlyList<StoredSeed> live)
    {
        var addresses = new List<Address>();
        var revoked = needs.Revoked().Select(c => c.Name).ToHashSet();
        foreach (var seed in live)
        {
            if (seed == self)
            {
                addresses.Add(_cluster.SelfAddress);
            }
            else if (HostPort.TryParse(seed.Address, null, out var place, out _))
            {
                // From now on a message to this address dials it.
                addresses.Add(ActorPath.Parse(SeedActorPaths.Of(system, place, SeedPaths.Peers)).Address);
                if (seed.Name != self.Name && !revoked.Contains(seed.Name) && seed == live.Last(s => s.Name == seed.Name))
                {
                    needs.Seeds.Learn(known => known.WithAddress(seed.Name, place));
                }
            }
        }

        // Akka lets only the first of the list found a cluster, and only if none of the others answers.
        var isFirst = addresses.Count > 0 && addresses[0].Equals(_cluster.SelfAddress);
        var asked = isFirst ? addresses : [.. addresses.Where(a => !a.Equals(_cluster.SelfAddress))];
        if (asked.Count > 0 && _cluster.SelfMember.Status == MemberStatus.Removed && string.Join(' ', asked) is var text && text != _asked)
        {
            _asked = text;
            _cluster.JoinSeedNodes(asked);
        }
    }
}
