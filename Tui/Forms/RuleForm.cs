using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.Forms;

/// <summary>
/// Creates a threshold alert rule for the selected metric. During editing, the form shows how often the rule would have fired in the last
/// 24 hours.
/// </summary>
internal sealed class RuleForm : Form
{
    private const long DayMs = 86_400_000;
    private static readonly TimeSpan ReplayTimeout = TimeSpan.FromSeconds(60);

    private readonly FormField _metric;
    private readonly FormField _comparison = new(
        "Condition", "above", "Space selects above or below")
    { Options = ["above", "below"] };
    private readonly FormField _threshold;
    private readonly FormField _average = new("Average over", "", "Test the moving average, such as 5m. Leave empty to test each sample");
    private readonly FormField _duration = new("Duration", "1m", "How long the condition must hold before firing: 30s, 5m, 1h");
    private readonly FormField _nodes = new("Nodes", "*", "Name patterns such as web-* db-1, or * for all nodes");
    private readonly FormField _severity = new(
        "Severity", "warning", "Space selects info, warning or critical")
    { Options = ["info", "warning", "critical"] };
    private readonly FormField _name = new("Name", "", "Leave empty to generate a name");
    private string _replayedRule = "";
    private ReplayAnswer? _replay;
    private bool _isSaved;

    /// <param name="value">The current value of the metric, or NaN if it is unknown.</param>
    public RuleForm(MetricSelection metric, double value, string unit)
    {
        _metric = new FormField("Metric", metric.Text, "cpu, mem, disk, rx, tx, load or any metric name");
        _threshold = new FormField("Threshold", RuleDraft.SuggestThreshold(value, unit), "A value such as 90%, 50MB or 16");
        Fields = [_metric, _comparison, _threshold, _average, _duration, _nodes, _severity, _name];
        Actions = [new FormAction("Save", Save), new FormAction("Add receiver", state => state.Form = ReceiverForm.Create(state))];
    }

    public override string Title => "New alert rule";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }
    public override int PreviewHeight => _replay?.Series is [{ Values.TimeMs.Count: > 0 }, ..] ? BacktestChart.Height : 0;

    private string Name => _name.Text.Trim() is { Length: > 0 } name ? name : CreateDraft(out _)?.Name ?? "";

    public override IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        if (_isSaved || CreateDraft(out var error) is not { } draft)
        {
            yield break;
        }

        var rule = draft.ToHocon();
        var nowMs = state.Clock.SeedNowMs;
        yield return new SeedRequest(
            $"replay {rule}",
            new ReplayQuery { Name = draft.Name, Rule = rule, FromMs = nowMs - DayMs, ToMs = nowMs, MaxSeries = 1 },
            response => HandleReplayResponse(rule, response))
        { Timeout = ReplayTimeout, QueueName = "replay" };
    }

    public override void DrawPreview(Screen screen, Rect area, Theme theme)
    {
        if (_replay?.Series is [var series, ..])
        {
            BacktestChart.Draw(screen, area, theme, series, _replay.ToMs, _comparison.Text == "above");
        }
    }

    private RuleDraft? CreateDraft(out string error)
    {
        var metric = MetricSelection.Parse(_metric.Text.Trim(), out error);
        error = error.Length == 0 && _threshold.Text.Trim().Length == 0 ? "threshold is required" : error;
        return error.Length > 0 ? null : new RuleDraft
        {
            Metric = metric!,
            FiresAboveThreshold = _comparison.Text == "above",
            Threshold = _threshold.Text.Trim(),
            Average = _average.Text.Trim(),
            Duration = _duration.Text.Trim(),
            NodePatterns = _nodes.Text,
            Severity = _severity.Text,
        };
    }

    private void HandleReplayResponse(string rule, object response)
    {
        if (_isSaved || CreateDraft(out _)?.ToHocon() != rule)
        {
            return; // Ignore a stale response.
        }

        _replay = response as ReplayAnswer;
        Message = response switch
        {
            ReplayAnswer replay => new FormMessage(FormatReplaySummary(replay)),
            QueryRefused refused => new FormMessage(refused.Text, false),
            _ => new FormMessage("timed out testing the rule against the last 24 hours", false),
        };
        _replayedRule = response is QueryRefused ? "" : rule;
    }

    private static string FormatReplaySummary(ReplayAnswer replay)
    {
        if (replay is { Total: 0, SeriesTotal: 0, Nodes: > 0 })
        {
            return "No stored data matches this rule. Check the name of the metric.";
        }

        if (replay.Total == 0)
        {
            return "Would not have fired in the last 24 hours. The rule applies to "
                + $"{(replay.Nodes == 1 ? "1 node" : $"{replay.Nodes} nodes")}.";
        }

        var firingsByNode = replay.Firings.GroupBy(f => f.Node).OrderByDescending(g => g.Count()).ToList();
        var topNodes = string.Join(", ", firingsByNode.Take(3).Select(g => $"{g.Key} ({FormatTimes(g.Count())})"))
            + (firingsByNode.Count > 3 ? " and more" : "");
        return $"Would have fired {FormatTimes(replay.Total)} in the last 24 hours on {firingsByNode.Count} "
            + $"of {replay.Nodes} {(replay.Nodes == 1 ? "node" : "nodes")}: {topNodes}."
            + (replay.Total > 20 ? " This rule may be too noisy." : "");
    }

    private static string FormatTimes(long count) => count == 1 ? "once" : $"{count} times";

    private void Save(AppState state)
    {
        if (CreateDraft(out var error) is not { } draft)
        {
            Message = new FormMessage(error, false);
        }
        else if (_replayedRule != draft.ToHocon())
        {
            Message = new FormMessage(
                Message.IsSuccess == false ? Message.Text : "testing the rule against the last 24 hours; please wait", Message.IsSuccess);
        }
        else
        {
            var request = CreateAddRequest(state, "rules", Name, draft.ToHocon())
                ?? new KeepRule { Name = Name, Rule = draft.ToHocon(), Remark = Message.Text };
            SendCommand(state, request, () => _isSaved = true);
        }
    }
}
