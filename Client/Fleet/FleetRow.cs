using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Fleet;

/// <summary>The latest identity, status and metrics that the seed has sent for a node.</summary>
internal sealed class FleetRow(string id)
{
    public const string RetiringState = "retiring";

    private static readonly NodeIdentity EmptyIdentity = new();
    private static readonly NodeStatus EmptyStatus = new();

    public string Id { get; } = id;

    /// <summary>Gets the zero-based creation order of the row within its fleet, for use as an array index.</summary>
    public int Index { get; init; }

    public NodeIdentity Identity { get; private set; } = EmptyIdentity;
    public NodeStatus Status { get; private set; } = EmptyStatus;

    /// <summary>
    /// Gets the latest metrics. The instance is updated in place. In a large fleet, allocating a new instance per update would cause GC
    /// promotions.
    /// </summary>
    public NodeSummary Metrics { get; } = SummaryColumn.NothingKnown();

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
    public string StateKey => IsRetiring ? RetiringState : State.ToName();

    public bool IsInMaintenance => Status.MaintenanceUntilMs > 0;

    private bool IsUpInMaintenance => State == AvailabilityState.AvailabilityUp && IsInMaintenance;

    /// <summary>Gets a value indicating whether the metrics are current.</summary>
    public bool HasCurrentMetrics => IsReporting && !Status.IsStale;

    /// <summary>Gets a value indicating whether the node is up or suspect, and has sent a sample.</summary>
    public bool IsReporting => State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect && Metrics.TimeMs > 0;

    /// <summary>Gets whether the agent runs with <c>host-metrics = off</c>, as the Kubernetes reader does.</summary>
    public bool AreHostMetricsDisabled => Identity is { Cores: 0, IsDevice: false };

    /// <summary>Gets whether the node requires a reboot, or null if that is unknown.</summary>
    public bool? IsRebootRequired => HasCurrentMetrics && Metrics.HasRebootRequired ? Metrics.RebootRequired : null;

    /// <summary>Gets the time until the first file system is forecast to be full, or NaN if there is no forecast.</summary>
    public double SecondsToDiskFull => HasCurrentMetrics && Metrics.HasDiskFullInS ? Metrics.DiskFullInS : double.NaN;

    /// <summary>Gets whether a file system is forecast to be full within a day, which lists show without being asked.</summary>
    public bool IsDiskFullSoon => SecondsToDiskFull < TimeSpan.SecondsPerDay;

    /// <summary>Returns the value that lists show for a column. The disk column shows the fullest resource.</summary>
    public static double GetValue(SummaryColumn column, NodeSummary summary) =>
        ReferenceEquals(column, SummaryColumn.Disk) && DiskResource.FindFullest(summary) is { } resource
            ? resource.GetUtilization(summary)
            : column.Get(summary);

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
        if (change.Status is { } status)
        {
            Status = status;
            State = status.State;
        }

        if (change.Summary is not null)
        {
            CopyMetrics(change.Summary);
        }

        if (change.CpuTrail.Length > 0)
        {
            CpuHistory.Load(change.CpuTrail.Span, Metrics.TimeMs / 1000);
        }

        if (change.Summary is { } summary)
        {
            CpuHistory.Add(summary.TimeMs, summary.Cpu);
        }
    }

    private void CopyMetrics(NodeSummary summary)
    {
        Metrics.TimeMs = summary.TimeMs;
        Metrics.Cpu = summary.Cpu;
        Metrics.Memory = summary.Memory;
        Metrics.Swap = summary.Swap;
        Metrics.Disk = summary.Disk;
        Metrics.Inodes = summary.Inodes;
        Metrics.DiskMetadata = summary.DiskMetadata;
        Metrics.RxBytesPerS = summary.RxBytesPerS;
        Metrics.TxBytesPerS = summary.TxBytesPerS;
        Metrics.ReadBytesPerS = summary.ReadBytesPerS;
        Metrics.WriteBytesPerS = summary.WriteBytesPerS;
        Metrics.Load1 = summary.Load1;
        Metrics.LatencyMs = summary.LatencyMs;
        Metrics.Containers = summary.Containers;
        Metrics.Applications = summary.Applications;
        Metrics.ClearUpdates();
        if (summary.HasUpdates)
        {
            Metrics.Updates = summary.Updates;
        }

        Metrics.FillingMountpoint = summary.FillingMountpoint;
        Metrics.ClearDiskFullInS();
        if (summary.HasDiskFullInS)
        {
            Metrics.DiskFullInS = summary.DiskFullInS;
        }

        Metrics.ClearRebootRequired();
        if (summary.HasRebootRequired)
        {
            Metrics.RebootRequired = summary.RebootRequired;
        }
    }
}
