namespace ClusterMonitor.Seed.Alerts.Conditions;

/// <summary>
/// The condition of a rule. A new kind of condition is a file in this folder, which reads the condition from its rule, tests it
/// and has texts for its alerts, a line in <see cref="ConditionCatalog"/>, and a row in docs/ALERTS.md.
/// </summary>
internal abstract record Condition
{
    /// <summary>The text of the rule's alerts when the rule has none of its own.</summary>
    public abstract string DefaultText { get; }

    /// <summary>The text of an alert that is over, when the rule has none of its own.</summary>
    public abstract string ClearText { get; }

    /// <summary>The text for <c>{limit}</c>; null: the condition has no limit.</summary>
    public virtual double? Limit => null;

    /// <summary>The level whose time <c>{trend}</c> predicts.</summary>
    public virtual double Goal => 1;

    /// <summary>The same condition with another threshold, if it has one.</summary>
    /// <param name="clear">The value at which an alert ends; null: it follows the threshold.</param>
    public virtual Condition WithThreshold(double threshold, double? clear) => this;
}
