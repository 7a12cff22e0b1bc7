using System.Data.Common;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>An operator wants this seed to hand over everything.</summary>
internal sealed class SeedDrained : CoordinatedShutdown.Reason
{
    public static SeedDrained Instance { get; } = new();

    public override int ExitCode => 0;
}

/// <summary>
/// Finds the other seeds of the database and joins their cluster; the first seed founds it. Reports each second that this seed is alive.
/// </summary>
/// <param name="seeds">Is completed by those that it finds.</param>
internal sealed class SeedFinder(ActorSystem system, SeedTable table, StoredSeed self, SeedList seeds, TimeProvider time)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    private readonly Cluster _cluster = Cluster.Get(system);
    private readonly SeedsWithoutDatabase _without = new();
    private string _asked = "";

    /// <summary>Runs until the actor system ends.</summary>
    public async Task RunAsync()
    {
        var trouble = false;
        while (!system.WhenTerminated.IsCompleted)
        {
            try
            {
                var live = await Task.Run(() => table.Live(self)).ConfigureAwait(false);
                if (ProgramShutdown.Get(system).Reason is null && (live is null || live.IsDrained))
                {
                    system.Log.Warning(live is null
                        ? "The other seeds did not reach this one, and go on without it: it starts again"
                        : "An operator asked this seed to hand over to the others");
                    _ = CoordinatedShutdown.Get(system).Run(live is null
                        ? CoordinatedShutdown.ClusterDowningReason.Instance
                        : SeedDrained.Instance);
                }

                Meet(live?.Seeds ?? []);
                if (live is not null)
                {
                    Dismiss(live.Seeds);
                }

                trouble = false;
            }
            catch (DbException e)
            {
                if (!trouble)
                {
                    system.Log.Warning("The table of seeds can't be read, will try again: {Why}", DatabaseTrouble.Explain(e));
                }

                trouble = true;
            }

            await Task.WhenAny(Task.Delay(Every, time), system.WhenTerminated).ConfigureAwait(false);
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
                seeds.Learn(known => known.Told([(seed.Name, place)], []));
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
