using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Seed.Common;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Simulation.Checkers;
using ClusterMonitor.Simulation.Faults;

namespace ClusterMonitor.Simulation;

/// <summary>Starts a simulated fleet, injects random faults, waits for the fleet to recover, and runs all checkers.</summary>
internal sealed class SimulationRun(SimulationOptions options)
{
    /// <summary>An agent restarts its actor system after one minute without a seed, and the restart can be delayed by up to 10 s.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(90);

    public Fleet Fleet { get; } = new(options);

    /// <summary>Runs the simulation and returns the invariant violations, or an empty list if there are none.</summary>
    public IReadOnlyList<string> Execute()
    {
        Fleet.Run(TimeSpan.FromSeconds(Fleet.Rng.Next(1, 15)));
        for (var i = 0; i < options.Faults; i++)
        {
            FaultCatalog.All[Fleet.Rng.Next(FaultCatalog.All.Count)](Fleet);
            Fleet.Run(TimeSpan.FromMilliseconds(Fleet.Rng.Next(1, 6000)));
        }

        return Finish();
    }

    /// <summary>Waits for the fleet to recover, and returns the invariant violations.</summary>
    public IReadOnlyList<string> Finish()
    {
        while (Fleet.PendingFaults > 0)
        {
            Fleet.Run(TimeSpan.FromSeconds(1));
        }

        if (options.Sabotage == Sabotage.NeverHeals)
        {
            Fleet.Network.Partition(Fleet.AgentHosts[0], Fleet.SeedHost);
        }

        Fleet.Trace.Log("", "fault injection stopped");
        Fleet.Run(SettleTime);
        var record = CreateRecord();
        return [.. CheckerCatalog.All.SelectMany(c => c.Check(record).Select(violation => $"{c.GetType().Name}: {violation}"))];
    }

    private RunRecord CreateRecord() => new(Fleet.Trace.Entries)
    {
        Agents = [.. Fleet.Agents.Select(a => new AgentRecord(
            a.Host,
            a.State.Profile.Incarnation,
            !a.Process.IsDead,
            a.SampleCount,
            a.State.Outbox.GetOrCreateCursor(Fleet.SeedHost).AckedSequence,
            a.State.Outbox.Counters.LastSequence))],
        Blocks = [.. Fleet.AgentHosts.SelectMany(GetStoredBlocks)],
        NodeTransitions = GetNodeTransitions(),
        CheckTransitions = [.. Fleet.Disk.GetAllEvents(SeedPaths.Checks).Select(row => row.Deserialize()).OfType<StateChanged>()],
        FaultWindows = Fleet.FaultWindows,
        EndTime = Fleet.Time.Elapsed,
        StartTime = Fleet.GetWallClock(Fleet.SeedHost).Offset == TimeSpan.Zero ? Fleet.Time.GetUtcNow() - Fleet.Time.Elapsed : null,
    };

    private List<StateChanged> GetNodeTransitions()
    {
        Dictionary<string, AvailabilityHistory> histories = [];
        foreach (var e in Fleet.Disk.GetAllEvents(SeedPaths.Membership).Select(row => row.Deserialize()))
        {
            if (e is StateChanged change)
            {
                histories.TryAdd(change.NodeId, new AvailabilityHistory());
                histories[change.NodeId].Add(change);
            }
            else if (e is SeedLivenessMarker { Correction: { } correction })
            {
                foreach (var history in histories.Values)
                {
                    history.Correct(correction);
                }
            }
        }

        return [.. histories.Values.SelectMany(history => history.Transitions)];
    }

    private IEnumerable<BlockRecord> GetStoredBlocks(string host) =>
        from row in Fleet.Disk.GetAllEvents(HistoryContext.GetPersistenceId(Fleet.GetNodeId(host)))
        let stored = row.Deserialize() as BlockStored
        where stored is not null
        let sampleNumbers = SampleBlock.Open(stored.Offered.Block.Memory).ReadSamples().Select(s => s.Values[0])
        select new BlockRecord(host, stored.Offered.Incarnation, stored.Offered.Sequence, stored.SealedBySeed, [.. sampleNumbers]);
}
