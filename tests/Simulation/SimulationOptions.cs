using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Simulation.Partitions;

namespace ClusterMonitor.Simulation;

/// <summary>The parameters of one simulation run.</summary>
/// <param name="RandomSeed">The seed from which all random values are derived.</param>
/// <param name="Sabotage">The defect to inject.</param>
internal sealed record SimulationOptions(int RandomSeed, int Agents = 3, int Faults = 12, Sabotage Sabotage = Sabotage.None)
{
    /// <summary>Gets a function that returns the receiver's channel, or null to use <see cref="Fleet.NotificationChannel"/>.</summary>
    public Func<Fleet, IChannel>? CreateChannel { get; init; }

    /// <summary>Gets the name, rules and peer of the seed if it is one of two, or null for a single seed.</summary>
    public SeedSite? Site { get; init; }

    public string ReplayCommand =>
        $"dotnet run --project tests/Simulation -- --seed {RandomSeed} --agents {Agents} --faults "
            + $"{Faults}{(Sabotage == Sabotage.None ? "" : $" --sabotage {Sabotage}")}";
}

/// <summary>A defect that is injected deliberately to verify that a checker detects it.</summary>
internal enum Sabotage
{
    None,

    /// <summary>The seed's disk acknowledges some writes without persisting them.</summary>
    DiskForgets,

    /// <summary>The failure detector treats a brief pause as an outage.</summary>
    Hasty,

    /// <summary>A silent node is reported 2 s late.</summary>
    SlowDetection,

    /// <summary>Live samples are dropped while the seed's disk is failing.</summary>
    LiveNeedsDisk,

    /// <summary>Some notifications are reported as delivered but are dropped.</summary>
    PagesGetLost,

    /// <summary>One agent remains partitioned after all other faults have ended.</summary>
    NeverHeals,
}
