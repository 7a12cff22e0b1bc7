using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History.Mapping;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

internal sealed class NodeEvaluationState(string nodeId)
{
    private SeriesTarget? _target;

    public AlertSubject Subject
    {
        get;
        set
        {
            field = value;
            _target = null;
        }
    } = new(nodeId, nodeId, ImmutableSortedDictionary<string, string>.Empty);

    /// <summary>The labels that the node has in query rules.</summary>
    public SeriesTarget Target => _target ??= new SeriesTarget(Subject.Id, Subject.Name, Subject.Labels);

    public bool IsEphemeral { get; set; }

    /// <summary>Whether this is a node or device, as opposed to a check or the seed itself.</summary>
    public bool IsQueryTarget => HasIdentity && !Subject.IsCheck && Subject.Id != AlertKey.SeedNode;

    /// <summary>Whether the node's identity has been received from the membership actor.</summary>
    public bool HasIdentity { get; set; }

    public AvailabilityState State { get; set; }
    public string Reason { get; set; } = "";

    /// <summary>The start of the current state in monotonic milliseconds, or null if no state has been received.</summary>
    public long? StateSinceMs { get; set; }

    /// <summary>The time since which the node has been joining, up or suspect, in monotonic milliseconds. Null in other states.</summary>
    public long? ConnectedSinceMs { get; set; }

    /// <summary>The time at which the evaluator received the node's first status, in monotonic milliseconds.</summary>
    public long? FirstStatusAtMs { get; set; }

    /// <summary>The value of <see cref="NodeStatusChanged.LeftBeforeUpgrade"/> from the latest status update.</summary>
    public bool LeftBeforeUpgrade { get; set; }

    /// <inheritdoc cref="NodeStatusChanged.SeedImpairment"/>
    public string SeedImpairment { get; set; } = "";

    /// <summary>The effect of the seed's backlog. Set only for the seed itself.</summary>
    public string Backlog { get; set; } = "";

    /// <inheritdoc cref="NodeStatusChanged.UncleanReboot"/>
    public AvailabilityCorrection? UncleanReboot { get; set; }

    /// <summary>The end of the maintenance window in Unix milliseconds, or 0 if there is none.</summary>
    public long MaintenanceUntilMs { get; set; }

    /// <inheritdoc cref="NodeStatus.MaintenanceOverriddenMs"/>
    public long MaintenanceOverriddenMs { get; set; }

    /// <summary>The latest status of the check, or of the check that polls the device. Null for a node with an agent.</summary>
    public CheckStatusChanged? Check { get; set; }

    /// <summary>The health of the node's log rules, or null if it has none.</summary>
    public LogRuleHealth? LogRules { get; set; }

    /// <summary>The health of the query rules. Set only for the seed itself.</summary>
    public QueryRuleStates? QueryRules { get; set; }

    /// <summary>The invalid config files and entries. Set only for the seed itself.</summary>
    public SeedProblemSeries? SeedProblems { get; set; }

    /// <summary>The time at which the latest sample was evaluated in monotonic milliseconds, or null if there has been none.</summary>
    public long? LatestSampleAtMs { get; set; }

    public NodeSampleReceived? LatestSample { get; set; }
    public IReadOnlyList<CollectorError> FailedCollectors { get; set; } = [];
    public CollectorErrorSeries CollectorErrorSeries { get; } = new();
    public NodeSampleEvaluator AgentMetricsEvaluator { get; } = new(isDerived: false);

    /// <summary>Evaluates the metrics that the seed computes for this node, such as clock skew.</summary>
    public NodeSampleEvaluator DerivedMetricsEvaluator { get; } = new(isDerived: true);

    public List<ConditionState> StateConditions { get; set; } = [];

    public bool HasFailedStateRule { get; set; }

    public IEnumerable<RuleInstance> RuleInstances => AgentMetricsEvaluator.Instances.Concat(DerivedMetricsEvaluator.Instances);

    /// <summary>Whether samples are arriving. The seed's own metrics have no node state.</summary>
    public bool IsReporting => State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect
        || Subject.Id == AlertKey.SeedNode;

    /// <summary>Returns true if the node is expected to be off or is in a maintenance window.</summary>
    public bool IsInMaintenance(ClockReading now) => State is AvailabilityState.AvailabilityExpectedOff || MaintenanceUntilMs > now.WallMs;

    /// <summary>
    /// Returns true if this is a device that reports no series of a metric. A new poller cannot distinguish an unreadable MIB from an
    /// unsupported one, so missing series must not resolve an alert unless the MIB is excluded.
    /// </summary>
    public bool IsDeviceMetricUnavailable(string? metric)
    {
        // Disabled ports have no link state, but they still have traffic counters. Custom OIDs have no '.' and can be removed at any time.
        return metric is not null && metric.Contains('.', StringComparison.Ordinal) && DeviceNode.IsDeviceId(Subject.Id)
            && !metric.StartsWith("monitor.", StringComparison.Ordinal)
            && !(Check?.ExcludedMetricPrefixes ?? []).Any(prefix => metric.StartsWith(prefix, StringComparison.Ordinal))
            && !HasSeries(metric) && !(metric == "hw.network.up" && HasSeries("system.network.io"));

        bool HasSeries(string name) => AgentMetricsEvaluator.CompiledSchema?.Schema.Descriptors.Any(d => d.Name == name) ?? false;
    }
}
