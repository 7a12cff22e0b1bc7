namespace ClusterMonitor.Tui;

/// <summary>
/// "Notify me when this is above …": a rule for the selected metric. While it is filled in, it shows how often it would have fired during
/// the last day.
/// </summary>
internal sealed class RuleForm : Form
{
    private const long DayMs = 86_400_000;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly FormField _metric;
    private readonly FormField _way = new("is", "above", "Space chooses") { Options = ["above", "below"] };
    private readonly FormField _limit;
    private readonly FormField _for = new("for", "1m", "how long the condition must hold before anybody is notified: 30s, 5m, 1h");
    private readonly FormField _nodes = new("on nodes", "*", "* is all of them; or names, such as web-* db-1");
    private readonly FormField _severity = new("severity", "warning", "Space chooses") { Options = ["info", "warning", "critical"] };
    private readonly FormField _name = new("called", "", "empty: a name is made of the above");
    private string _replayed = "";
    private bool _kept;

    /// <param name="value">What it is now; NaN: not known.</param>
    public RuleForm(MetricChoice metric, double value, string unit)
    {
        _metric = new FormField("tell me when", metric.Text, "cpu mem disk rx tx load, or a metric such as system.disk.io{direction=read}");
        _limit = new FormField("limit", RuleDraft.Suggest(value, unit), "90%, 50MB, 16");
        Fields = [_metric, _way, _limit, _for, _nodes, _severity, _name];
        Acts = [new FormAction("keep this rule", Keep), new FormAction("add who is told", state => state.Form = new ReceiverForm(state))];
    }

    public override string Title => "a rule";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Acts { get; }
    private string Name => _name.Text.Trim() is { Length: > 0 } name ? name : Draft(out _)?.Name ?? "";

    public override IEnumerable<SeedRequest> Questions(AppState state)
    {
        if (_kept || Draft(out var complaint) is not { } draft)
        {
            yield break;
        }

        var rule = draft.ToHocon();
        var now = state.Clock.SeedNowMs;
        yield return new SeedRequest(
            $"replay {rule}",
            new ReplayQuery { Name = draft.Name, Rule = rule, FromMs = now - DayMs, ToMs = now },
            answer => Take(rule, answer))
        { Patience = Patience, Lane = "replay" };
    }

    private RuleDraft? Draft(out string complaint)
    {
        var metric = MetricChoice.Parse(_metric.Text.Trim(), out complaint);
        complaint = complaint.Length == 0 && _limit.Text.Trim().Length == 0 ? "say a limit" : complaint;
        return complaint.Length > 0 ? null : new RuleDraft
        {
            Metric = metric!,
            Above = _way.Text == "above",
            Limit = _limit.Text.Trim(),
            For = _for.Text.Trim(),
            Nodes = _nodes.Text,
            Severity = _severity.Text,
        };
    }

    private void Take(string rule, object answer)
    {
        if (_kept || Draft(out _)?.ToHocon() != rule)
        {
            return; // the draft has changed meanwhile, and another question is on its way
        }

        Word = answer switch
        {
            ReplayAnswer replay => new FormMessage(Say(replay)),
            QueryRefused refused => new FormMessage(refused.Text, false),
            _ => new FormMessage("the last day could not be tested in time", false),
        };
        _replayed = answer is QueryRefused ? "" : rule;
    }

    private static string Say(ReplayAnswer replay)
    {
        if (replay.Total == 0)
        {
            return "In the last 24 hours nobody would have been called. The rule is about "
                + $"{(replay.Nodes == 1 ? "1 node" : $"{replay.Nodes} nodes")}.";
        }

        var nodes = replay.Firings.GroupBy(f => f.Node).OrderByDescending(g => g.Count()).ToList();
        var names = string.Join(", ", nodes.Take(3).Select(g => $"{g.Key} {g.Count()}x")) + (nodes.Count > 3 ? " and others" : "");
        return $"In the last 24 hours it would have called {(replay.Total == 1 ? "once" : $"{replay.Total} times")}, about {nodes.Count} "
            + $"of {replay.Nodes} nodes: {names}."
            + (replay.Total > 20 ? " That is a lot: nobody reads so many." : "");
    }

    private void Keep(AppState state)
    {
        if (Draft(out var complaint) is not { } draft)
        {
            Word = new FormMessage(complaint, false);
        }
        else if (_replayed != draft.ToHocon())
        {
            Word = new FormMessage(Word.IsGood == false ? Word.Text : "one moment: testing the rule on the last day", Word.IsGood);
        }
        else
        {
            Order(state, new KeepRule { Name = Name, Rule = draft.ToHocon(), Remark = Word.Text }, () => _kept = true);
        }
    }
}
