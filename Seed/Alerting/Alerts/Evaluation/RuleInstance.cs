namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>The condition state, trend and moving average of one rule for one instance on a node.</summary>
internal sealed class RuleInstance(RuleTarget target, ConditionState state)
{
    public RuleTarget Target { get; set; } = target;
    public ConditionState State { get; } = state;

    /// <summary>The trend of the value, or null if neither the condition nor the rule's text uses it.</summary>
    public TrendEstimator? Trend { get; set; }

    /// <summary>The moving average, or null if the rule tests single samples.</summary>
    public MovingAverage? Average { get; set; }

    /// <summary>The time at which the series left the schema, in monotonic milliseconds, or null if it is in the schema.</summary>
    public long? MissingSinceMs { get; set; }

    /// <summary>The time since which the series has had no value, in monotonic milliseconds, or null if it has one.</summary>
    public long? NoValueSinceMs { get; set; }

    /// <summary>The list of nodes that are missing from the result of a query rule, or an empty string.</summary>
    public string MissingNodes { get; set; } = "";

    /// <summary>The container, unit or program that the series describes, such as <c>container web</c>, or null.</summary>
    public string? Workload => Program?.ToString()
        ?? Target.Attributes.Where(a => a.Key is "container" or "unit").Select(a => $"{a.Key} {a.Value}").FirstOrDefault();

    /// <summary>The program or user that the series or query result describes, or null.</summary>
    public ProgramSubject? Program => ProgramSubject.Find(State.Rule.Condition, Target.Attributes);
}
