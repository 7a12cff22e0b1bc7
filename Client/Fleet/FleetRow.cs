using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Fleet;

/// <summary>The latest identity, status and metrics that the seed has sent for a node.</summary>
internal sealed class FleetRow(string id)
{
    public const string RetiringState = "retiring";

    private static readonly NodeIdentity EmptyIdentity = new();
    private static readonly NodeStanding EmptyStatus = new();

    public string Id { get; } = id;

    /// <summary>Gets the zero-based creation order of the row within its fleet, for use as an array index.</summary>
    public int Index { get; init; }

    public NodeIdentity Identity { get; private set; } = EmptyIdentity;
    public NodeStanding Status { get; private set; } = EmptyStatus;

    /// <summary>
    /// Gets the latest metrics. The instance is updated in place. In a large fleet, allocating a new instance per update would cause GC
    /// promotions.
    /// </summary>
    public NodeVitals Metrics { get; } = SummaryColumn.NothingKnown();

    /// <summary>
    /// Gets the recent CPU usage. The buffer holds slightly more than one minute of samples because sparkline cells are aligned to fixed
    /// time boundaries.
    /// </summary>
    public CpuTrail CpuHistory { get; } = new(seconds: 64);

    public string Name => Identity.Name.Length > 0 ? Identity.Name : Id;
    public AvailabilityState State { get; private set; }

    public bool IsUnavailable => State is AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityUnreachable;

    /// <summary>Gets or sets whether the node was scaled in. False once it reconnects, even if the cluster status is stale.</summary>
    public bool IsRetiring
    {
        get => field && (IsUnavailable || State == AvailabilityState.AvailabilityLeft);
        set;
    }

    /// <summary>Gets the state that determines the color and the glyph.</summary>
    public AvailabilityState DisplayState => this switch
    {
        { IsRetiring: true } => AvailabilityState.AvailabilityLeft,
        { IsUpInMaintenance: true } => AvailabilityState.AvailabilityExpectedOff,
        _ => State,
    };

    public string DisplayStateName => IsRetiring ? RetiringState : StateNames.Format(DisplayState);

    /// <summary>Gets the state identifier used by filters and the web UI.</summary>
    public string StateKey => IsRetiring ? RetiringState : State.Word();

    public bool IsInMaintenance => Status.MaintenanceUntilMs > 0;

    private bool IsUpInMaintenance => State == AvailabilityState.AvailabilityUp && IsInMaintenance;

    /// <summary>Gets a value indicating whether the metrics are current.</summary>
    public bool HasCurrentMetrics => IsReporting && !Status.IsStale;

    /// <summary>Gets a value indicating whether the node is up or suspect, and has sent a sample.</summary>
    public bool IsReporting => State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect && Metrics.TimeMs > 0;

    /// <summary>Gets whether the agent runs with <c>host-metrics = off</c>, as the Kubernetes reader does.</summary>
    public bool AreHostMetricsDisabled => Identity is { Cores: 0, IsDevice: false };

    /// <summary>Returns the value that lists show for a column. The disk column shows the fullest resource.</summary>
    public static double GetValue(SummaryColumn column, NodeVitals vitals) =>
        ReferenceEquals(column, SummaryColumn.Disk) && DiskResource.FindFullest(vitals) is { } resource
            ? resource.GetUtilization(vitals)
            : column.Get(vitals);

    /// <summary>Returns the value that lists show for a summary column, or NaN if the value is unknown.</summary>
    public double GetValue(SummaryColumn column) => HasCurrentMetrics ? GetValue(column, Metrics) : double.NaN;

    /// <summary>Returns the resource that a column shows instead of disk space, or null if there is none.</summary>
    public DiskResource? GetDiskResource(SummaryColumn column) =>
        ReferenceEquals(column, SummaryColumn.Disk) && HasCurrentMetrics ? DiskResource.FindFullest(Metrics) : null;

    /// <summary>Returns the value of the column's own metric, or NaN if the value is unknown.</summary>
    public double GetMetricValue(SummaryColumn column) => HasCurrentMetrics ? column.Get(Metrics) : double.NaN;

    public static FleetRow From(FleetNode node)
    {
        var row = new FleetRow(node.NodeId);
        row.Apply(node);
        return row;
    }

    public void Apply(FleetNode change)
    {
        Identity = change.Identity ?? Identity;
        if (change.Standing is { } status)
        {
            Status = status;
            State = status.State;
        }

        if (change.Vitals is not null)
        {
            CopyMetrics(change.Vitals);
        }

        if (change.CpuTrail.Length > 0)
        {
            CpuHistory.Load(change.CpuTrail.Span, Metrics.TimeMs / 1000);
        }

        if (change.Vitals is { } vitals)
        {
            CpuHistory.Add(vitals.TimeMs, vitals.Cpu);
        }
    }

    private void CopyMetrics(NodeVitals vitals)
    {
        Metrics.TimeMs = vitals.TimeMs;
        Metrics.Cpu = vitals.Cpu;
        Metrics.Memory = vitals.Memory;
        Metrics.Swap = vitals.Swap;
        Metrics.Disk = vitals.Disk;
        Metrics.Inodes = vitals.Inodes;
        Metrics.DiskMetadata = vitals.DiskMetadata;
        Metrics.RxBytesPerS = vitals.RxBytesPerS;
        Metrics.TxBytesPerS = vitals.TxBytesPerS;
        Metrics.ReadBytesPerS = vitals.ReadBytesPerS;
        Metrics.WriteBytesPerS = vitals.WriteBytesPerS;
        Metrics.Load1 = vitals.Load1;
        Metrics.TakenToSeedMs = vitals.TakenToSeedMs;
        Metrics.Containers = vitals.Containers;
        Metrics.Applications = vitals.Applications;
        Metrics.ClearUpdates();
        if (vitals.HasUpdates)
        {
            Metrics.Updates = vitals.Updates;
        }
    }
}
