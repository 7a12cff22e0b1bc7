namespace ClusterMonitor.Tui.Forms;

/// <summary>Creates an alert rule. During editing, the form shows how often the rule would have fired in the last 24 hours.</summary>
internal abstract class BacktestedRuleForm : Form
{
    private const long DayMs = 86_400_000;
    private static readonly TimeSpan ReplayTimeout = TimeSpan.FromSeconds(60);

    private string _replayedRule = "";
    private ReplayAnswer? _replay;
    private bool _isSaved;

    protected BacktestedRuleForm() =>
        Actions = [new FormAction("Save", Save), new FormAction("Add receiver", state => state.Form = ReceiverForm.Create(state))];

    public override IReadOnlyList<FormAction> Actions { get; }

    public override int PreviewHeight => _replay?.Series is [{ Values.TimeMs.Count: > 0 }, ..] ? BacktestChart.Height : 0;

    protected FormField Duration { get; } = new("Duration", "1m", "How long the condition must hold before firing: 30s, 5m, 1h");

    protected FormField Severity { get; } = new("Severity", "warning", "Space selects info, warning or critical")
    { Options = ["info", "warning", "critical"] };

    protected FormField RuleName { get; } = new("Name", "", "Leave empty to generate a name");

    /// <summary>Gets whether the rule fires above its threshold.</summary>
    protected abstract bool IsAbove { get; }

    public override IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        if (_isSaved || CreateRule(out _) is not var (name, rule))
        {
            yield break;
        }

        var nowMs = state.Clock.SeedNowMs;
        yield return new SeedRequest(
            $"replay {rule}",
            new ReplayQuery { Name = name, Rule = rule, FromMs = nowMs - DayMs, ToMs = nowMs, MaxSeries = 1 },
            response => HandleReplayResponse(rule, response))
        { Timeout = ReplayTimeout, QueueName = "replay" };
    }

    public override void DrawPreview(Screen screen, Rect area, Theme theme)
    {
        if (_replay?.Series is [var series, ..])
        {
            BacktestChart.Draw(screen, area, theme, series, _replay.ToMs, IsAbove);
        }
    }

    /// <summary>Returns the generated name and the settings of the rule, or null if a field is invalid.</summary>
    protected abstract (string Name, string Hocon)? CreateRule(out string error);

    private void HandleReplayResponse(string rule, object response)
    {
        if (_isSaved || CreateRule(out _)?.Hocon != rule)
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
        var targets = replay.Firings.All(f => f.NodeId == "seed")
            ? "for the fleet"
            : $"on {firingsByNode.Count} of {Quantity.FormatCount(replay.Nodes, "node")}: {topNodes}";
        return $"Would have fired {FormatTimes(replay.Total)} in the last 24 hours {targets}."
            + (replay.Total > 20 ? " This rule may be too noisy." : "");
    }

    private static string FormatTimes(long count) => count == 1 ? "once" : $"{count} times";

    private void Save(AppState state)
    {
        if (CreateRule(out var error) is not var (generatedName, rule))
        {
            Message = new FormMessage(error, false);
        }
        else if (_replayedRule != rule)
        {
            Message = new FormMessage(
                Message.IsSuccess == false ? Message.Text : "testing the rule against the last 24 hours; please wait", Message.IsSuccess);
        }
        else
        {
            var name = RuleName.Text.Trim() is { Length: > 0 } typed ? typed : generatedName;
            var request = CreateAddRequest(state, "rules", name, rule) ?? new KeepRule { Name = name, Rule = rule, Remark = Message.Text };
            SendCommand(state, request, () => _isSaved = true);
        }
    }
}
