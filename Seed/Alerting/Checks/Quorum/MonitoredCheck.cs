using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Checks.Placement;
using ClusterMonitor.Seed.Alerting.Checks.Push;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Alerting.Checks.Quorum;

/// <summary>Holds the runtime state of a check, including its assigned locations and latest evaluation result.</summary>
internal sealed class MonitoredCheck(Check check, AvailabilityHistory history)
{
    private const int MaxHistoryEntries = 100;

    private readonly HashSet<string> _failedPollerIds = new(StringComparer.Ordinal);

    // The metrics of custom OIDs and profiles that an edit has removed. Their absence is not a failure of the device.
    private IReadOnlyList<string> _removedMetricPrefixes = [];

    public Check Check
    {
        get;
        set
        {
            _removedMetricPrefixes = [.. _removedMetricPrefixes.Union(field.CustomMetricPrefixes).Except(value.CustomMetricPrefixes)];
            field = value;
        }
    } = check;

    public AvailabilityHistory History => history;

    /// <summary>The state of each assigned location, in assignment order.</summary>
    public List<LocationState> LocationStates { get; set; } = [];

    /// <summary>The latest evaluation of a push check, or null if there is none yet.</summary>
    public PushEvaluation? Push { get; set; }

    /// <summary>The total duration of the seed's short pauses since the last push. It does not count toward the deadline.</summary>
    public long PushPausedMs { get; set; }

    /// <summary>The reason why the latest result or push could not be processed, or null.</summary>
    public string? Error { get; set; }

    /// <summary>The node that hosts the check's target, or null if unknown.</summary>
    public ProbeLocation? HostNode { get; set; }

    /// <summary>The reason for the current state. The reason can change without a state transition.</summary>
    public CheckReason ReasonParts { get; set; } = "";

    public string Reason => ReasonParts.Text;

    /// <summary>The current warning. The value is empty if the check has no warning, and null if the warning status is unknown.</summary>
    public CheckWarning? Warning { get; set; }

    /// <inheritdoc cref="CheckStatusChanged.FlappingWarning"/>
    public string? FlappingWarning { get; set; }

    /// <inheritdoc cref="CheckStatusChanged.SlowWarning"/>
    public string? SlowWarning { get; set; }

    /// <summary>Whether any warning applies, including a slow response that retries have not confirmed yet.</summary>
    public bool HasWarning { get; set; }

    /// <summary>The values whose changes are published even without a state transition.</summary>
    public (string Reason, CheckWarning? Warning, string? Flapping, string? Slow) Details =>
        (Reason, Warning, FlappingWarning, SlowWarning);

    /// <inheritdoc cref="CheckStatusChanged.IsUnassigned"/>
    public bool IsUnassigned { get; set; }

    /// <summary>Whether the check is down while the seed appears to be cut off.</summary>
    public bool IsDownDuringIsolation { get; set; }

    /// <summary>The version of the latest change visible to dashboards.</summary>
    public long Version { get; set; }

    /// <summary>The ID of the node whose agent reads the device's metrics, or null if there is none.</summary>
    public string? PollerId { get; private set; }

    /// <summary>The reading that has not been published yet, or null if there is none.</summary>
    public DeviceValues? PendingValues { get; set; }

    /// <summary>The correction that has not been passed to the device's node yet, or null if there is none.</summary>
    public StateInterval? PendingCorrection { get; set; }

    /// <summary>The missed outages that have not been passed to the device's node yet.</summary>
    public ImmutableList<StateInterval> PendingOutages { get; set; } = [];

    /// <summary>Null for a push check, and before the first evaluation.</summary>
    public OutageReviewer? Reviewer { get; set; }

    /// <summary>
    /// Whether the device responds to another location but not to its poller. A device outage must not cause a failover, because the
    /// counter totals of different pollers are not comparable.
    /// </summary>
    public bool NeedsPollerFailover => LocationStates.Find(v => v.Location.NodeId == PollerId) is { Status: LocationResult.Failed } poller
        && LocationStates.Exists(v => v.WasHealthyDuringLastProbeOf(poller));

    /// <summary>
    /// Selects the highest-ranked location that can reach the device. The poller changes only on failover or when the locations change,
    /// because a new poller needs two readings to compute rates.
    /// </summary>
    public void SelectPoller(bool haveLocationsChanged)
    {
        if (NeedsPollerFailover)
        {
            _failedPollerIds.Add(PollerId!);
        }

        if (!Check.IsDevice)
        {
            PollerId = null;
        }
        else if (NeedsPollerFailover)
        {
            PollerId = LocationStates.Find(v => v.Status == LocationResult.Passed)!.Location.NodeId;
        }
        else if (haveLocationsChanged)
        {
            PollerId = (LocationStates.Find(v => !v.IsFailing) ?? LocationStates.FirstOrDefault())?.Location.NodeId;
        }
    }

    /// <summary>
    /// Returns whether a location must run full polls. Failed pollers keep polling until a reading arrives. Otherwise, a device that
    /// responds only to sysUpTime requests would fail over indefinitely and never be reported as down.
    /// </summary>
    public bool ShouldPoll(string nodeId) => nodeId == PollerId || _failedPollerIds.Contains(nodeId);

    public bool IsInMaintenance(long nowMs) =>
        history.GetMaintenanceAt(nowMs) is not null || HostNode is { Status.MaintenanceUntilMs: > 0 };

    /// <summary>Stops polling from failed pollers. Returns true if any were cleared.</summary>
    public bool ClearFailedPollers()
    {
        var hadAny = _failedPollerIds.Count > 0;
        _failedPollerIds.Clear();
        return hadAny;
    }

    /// <summary>Returns the device status with any pending reading and corrections, and clears them.</summary>
    public DeviceStatusChanged TakeDeviceStatus()
    {
        var status = new DeviceStatusChanged(Check.Name, Check.Task.Target, Check.Labels, history.State, Reason)
        {
            Values = PendingValues,
            Correction = PendingCorrection,
            MissedOutages = PendingOutages,
        };
        PendingOutages = [];
        PendingCorrection = null;
        PendingValues = null;
        return status;
    }

    /// <summary>
    /// Returns the check's state and availability as a node status, so that alerts and dashboards can handle checks and nodes uniformly.
    /// </summary>
    public NodeStatus ToStatus(long nowMs) => new(history.GetAvailability(firstSeenMs: 0, nowMs))
    {
        State = history.State,
        SinceMs = history.Transitions is [.., var last] ? last.TimeMs : 0,
        Reason = Reason,
        MaintenanceUntilMs = history.GetMaintenanceAt(nowMs)?.ToMs ?? 0,
        MaintenanceReason = history.GetMaintenanceAt(nowMs)?.Reason ?? "",
        MaintenanceOverriddenMs = history.GetMaintenanceOverriddenMs(nowMs),
    };

    public CheckStatusChanged ToStatusChange(long nowMs) => new(Check.Name, Check.Labels, HostNode?.NodeId ?? "", ToStatus(nowMs))
    {
        Warning = Warning,
        FlappingWarning = FlappingWarning,
        SlowWarning = SlowWarning,
        FailingSinceMs = Reviewer?.FailingSinceMs,
        IsDevice = Check.IsDevice,
        ExcludedMetricPrefixes = [.. SnmpMibs.GetExcludedPrefixes(Check), .. _removedMetricPrefixes],
        IsUnassigned = IsUnassigned,
        IsFailureReported = Check.Push is not null && Push is { IsFailureReported: true },
        IsRunUnconfirmed = Check.Push is not null && Push is { State: AvailabilityState.AvailabilityUnknown },
        SeedImpairment = IsDownDuringIsolation ? SeedCondition.IsolationReason : "",
        Title = Check.Title.Length > 0 ? Check.Title : Check.Name,
        Target = Check.Push is null ? Check.DisplayTarget : "",
    };

    public CheckState ToState() => new(
        Check.Name,
        history.State,
        StateStartFinder.Find(history) ?? 0,
        Reason,
        HostNode?.NodeId ?? "",
        Check.IsDevice)
    {
        ReasonParts = ReasonParts.Parts,
        Title = Check.Title,
        Target = Check.Push is null ? Check.DisplayTarget : "",
    };

    public CheckState ToStateAt(long timeMs) => history.GetTransitionAt(timeMs) is { } change
        ? ToState() with
        {
            State = change.To,
            SinceMs = StateStartFinder.Find(history, timeMs) ?? change.TimeMs,
            Reason = change.Reason,
            ReasonParts = [],
        }
        : ToState() with { State = AvailabilityState.AvailabilityUnknown, SinceMs = 0, Reason = "", ReasonParts = [] };

    /// <summary>Returns the check's state at the given time as a fleet node.</summary>
    public FleetNode ToNode(long timeMs) => new()
    {
        NodeId = Check.Name,
        Identity = new NodeIdentity { Name = Check.Name, Labels = { Check.Labels } },
        Status = new NodeStatus { State = history.GetTransitionAt(timeMs)?.To ?? AvailabilityState.AvailabilityUnknown },
    };

    /// <param name="excludedLocations">The locations that were assigned the check but cannot run it.</param>
    /// <param name="includeHistory">True to include transitions and outages.</param>
    public CheckInfo ToInfo(long nowMs, IEnumerable<LocationStatus> excludedLocations, bool includeHistory)
    {
        var outages = includeHistory ? history.GetOutages(AvailabilityHistory.WindowsMs[^1], nowMs) : [];
        var status = ToStatus(nowMs);
        status.StartMs = StateStartFinder.Find(history) ?? 0;
        return new CheckInfo
        {
            Name = Check.Name,
            Kind = Check.Task.Kind,
            Target = Check.DisplayTarget,
            Status = status,
            ReasonParts = { ReasonParts.DependsOnScope ? ReasonParts.Parts : [] },
            IntervalMs = Check.Task.IntervalMs,
            Quorum = Check.Quorum == int.MaxValue ? LocationStates.Count : Check.Quorum,
            SlowerThanMs = Check.MaxResponseTimeMs,
            SlowWarningMs = Check.SlowWarningMs,
            TlsInsecure = Check.Task.Tls is { Insecure: true },
            HostNode = HostNode?.Name ?? "",
            Title = Check.Title,
            Description = Check.Description,
            Group = Check.Group,
            Push = Check.Push is null ? null : Push?.Status,
            HasWarning = HasWarning && history.State == AvailabilityState.AvailabilityUp,
            Labels = { Check.Labels },
            Locations = { LocationStates.Select(v => v.ToProto()).Concat(excludedLocations).OrderBy(p => p.Node, StringComparer.Ordinal) },
            Transitions = { includeHistory ? history.Transitions.Reverse().Take(MaxHistoryEntries) : [] },
            Outages = { outages.Reverse().Take(MaxHistoryEntries).Select(o => o.ToProto()) },
        };
    }
}
