namespace ClusterMonitor.Seed.Alerting.Alerts.Conditions;

/// <summary>
/// The base type for rule conditions. To add a condition, derive from this type, register it in <see cref="ConditionCatalog"/>, and
/// document it in docs/reference/rules.md.
/// </summary>
internal closed record Condition
{
    /// <summary>The template for firing alerts if the rule does not define one.</summary>
    public abstract string DefaultText { get; }

    /// <summary>The template for resolved alerts if the rule does not define one.</summary>
    public abstract string DefaultResolvedText { get; }

    /// <summary>The value of the <c>{limit}</c> placeholder, or null if the condition has no threshold.</summary>
    public virtual double? ThresholdValue => null;

    /// <summary>The target value for the <c>{trend}</c> placeholder, which shows the estimated time until this value is reached.</summary>
    public virtual double TrendTarget => 1;

    /// <summary>Returns a copy with a different threshold, or this instance if the condition has no threshold.</summary>
    /// <param name="clear">The value at which the alert resolves, or null to derive it from the threshold.</param>
    public virtual Condition WithThreshold(double threshold, double? clear) => this;
}
