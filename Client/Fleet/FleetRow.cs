namespace ClusterMonitor.Client;

/// <summary>A node as the lists show it: the newest of each part that the seed has sent.</summary>
internal sealed class FleetRow(string id)
{
    private static readonly NodeIdentity NoIdentity = new();
    private static readonly NodeStanding NoStanding = new();

    public string Id { get; } = id;

    /// <summary>How many rows its fleet had made before it: an index for arrays.</summary>
    public int Number { get; init; }

    public NodeIdentity Identity { get; private set; } = NoIdentity;
    public NodeStanding Standing { get; private set; } = NoStanding;

    /// <summary>Changed in place: in a large fleet each new object would live for seconds, and the collector would move it.</summary>
    public NodeVitals Vitals { get; } = SummaryColumn.NothingKnown();

    /// <summary>More than a minute, as cells of a sparkline start at multiples of their seconds.</summary>
    public CpuTrail Trail { get; } = new(seconds: 64);

    public string Name => Identity.Name.Length > 0 ? Identity.Name : Id;
    public AvailabilityState State { get; private set; }

    public bool IsAway => State is AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityUnreachable;

    /// <summary>The numbers are of now; of a node that is neither up nor suspect nothing is known.</summary>
    public bool HasNumbers => State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect && Vitals.TimeMs > 0;

    /// <summary>Its number in a column of the summary; NaN when that is not known.</summary>
    public double ValueOf(SummaryColumn column) => HasNumbers ? column.Get(Vitals) : double.NaN;

    public static FleetRow Of(FleetNode node)
    {
        var row = new FleetRow(node.NodeId);
        row.Apply(node);
        return row;
    }

    public void Apply(FleetNode change)
    {
        Identity = change.Identity ?? Identity;
        if (change.Standing is { } standing)
        {
            Standing = standing;
            State = standing.State;
        }

        if (change.Vitals is not null)
        {
            Copy(change.Vitals);
        }

        if (change.CpuTrail.Length > 0)
        {
            Trail.Load(change.CpuTrail.Span, Vitals.TimeMs / 1000);
        }

        if (change.Vitals is { } vitals)
        {
            Trail.Add(vitals.TimeMs, vitals.Cpu);
        }
    }

    private void Copy(NodeVitals vitals)
    {
        Vitals.TimeMs = vitals.TimeMs;
        Vitals.Cpu = vitals.Cpu;
        Vitals.Memory = vitals.Memory;
        Vitals.Swap = vitals.Swap;
        Vitals.Disk = vitals.Disk;
        Vitals.RxBytesPerS = vitals.RxBytesPerS;
        Vitals.TxBytesPerS = vitals.TxBytesPerS;
        Vitals.ReadBytesPerS = vitals.ReadBytesPerS;
        Vitals.WriteBytesPerS = vitals.WriteBytesPerS;
        Vitals.Load1 = vitals.Load1;
        Vitals.TakenToSeedMs = vitals.TakenToSeedMs;
        Vitals.Containers = vitals.Containers;
        Vitals.ClearUpdates();
        if (vitals.HasUpdates)
        {
            Vitals.Updates = vitals.Updates;
        }
    }
}
