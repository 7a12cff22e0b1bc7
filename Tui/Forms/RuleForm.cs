using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Creates a threshold alert rule for the selected metric.</summary>
internal sealed class RuleForm : BacktestedRuleForm
{
    private readonly FormField _metric;
    private readonly FormField _comparison = new(
        "Condition", "above", "Space selects above or below")
    { Options = ["above", "below"] };
    private readonly FormField _threshold;
    private readonly FormField _average = new("Average over", "", "A window such as 5m. Leave empty to test each sample");
    private readonly FormField _nodes = new("Nodes", "*", "Names or labels, such as web-* or role=web, or * for all");

    /// <param name="value">The current value of the metric, or NaN if it is unknown.</param>
    public RuleForm(MetricSelection metric, double value, string unit)
    {
        _metric = new FormField("Metric", metric.Text, "cpu, mem, disk, rx, tx, load or any metric name");
        _threshold = new FormField("Threshold", RuleDraft.SuggestThreshold(value, unit), "A value such as 90%, 50MB or 16");
        Fields = [_metric, _comparison, _threshold, _average, Duration, _nodes, Severity, RuleName];

        // The suggested duration would delay the alert beyond the window of the average.
        var suggestedDuration = Duration.Text;
        _average.OnEdited = () => Duration.Text = _average.Text.Trim().Length > 0 ? "" : suggestedDuration;
        Duration.OnEdited = () => _average.OnEdited = null;
    }

    public override string Title => "New alert rule";

    public override IReadOnlyList<FormField> Fields { get; }

    protected override bool IsAbove => _comparison.Text == "above";

    protected override (string Name, string Hocon)? CreateRule(out string error)
    {
        var metric = MetricSelection.Parse(_metric.Text.Trim(), out error);
        error = error.Length == 0 && _threshold.Text.Trim().Length == 0 ? "threshold is required" : error;
        if (error.Length > 0)
        {
            return null;
        }

        var draft = new RuleDraft
        {
            Metric = metric!,
            FiresAboveThreshold = IsAbove,
            Threshold = _threshold.Text.Trim(),
            Average = _average.Text.Trim(),
            Duration = Duration.Text.Trim(),
            NodePatterns = _nodes.Text,
            Severity = Severity.Text,
        };
        return (draft.Name, draft.ToHocon());
    }
}
