using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Evaluation;

internal sealed class NodeConditions(string nodeId)
{
    public AlertSubject Face { get; set; } = new(nodeId, nodeId, ImmutableSortedDictionary<string, string>.Empty);

    /// <summary>Whether membership has sent the identity.</summary>
    public bool IsNamed { get; set; }

    public AvailabilityState State { get; set; }
    public string Reason { get; set; } = "";

    /// <summary>Start of the state on the steady clock; null: membership has not sent it.</summary>
    public long? StateSinceMs { get; set; }

    /// <summary>When this evaluator got the node's first state, on the steady clock.</summary>
    public long? WatchedSinceMs { get; set; }

    /// <summary>See <see cref="NodeStatusChanged.LeftBeforeUpgrade"/>.</summary>
    public bool LeftBeforeUpgrade { get; set; }

    /// <summary>Until when an operator expects it to be away; 0 = not announced.</summary>
    public long MaintenanceUntilMs { get; set; }

    /// <summary>See <see cref="ServiceStatusChanged.Warning"/>.</summary>
    public CheckWarning? Warning { get; set; }

    public IReadOnlyList<string> Collectors { get; set; } = [];
    public NodeSampleEvaluator Measured { get; } = new(isFacts: false);

    /// <summary>The seed's own facts about it.</summary>
    public NodeSampleEvaluator Facts { get; } = new(isFacts: true);

    public List<ConditionState> States { get; set; } = [];

    public IEnumerable<RuleInstance> Checks => Measured.Checks.Concat(Facts.Checks);
}
