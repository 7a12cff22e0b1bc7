using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Settings;

namespace ClusterMonitor.Tui.Views.Rules;

/// <summary>Lists the built-in, stored and file-based alert rules by topic, with firing rules first.</summary>
internal sealed class RulesView : EntryListView<RuleRow>
{
    private readonly ViewTable<RuleRow> _sentenceTable = new()
    {
        { new("TOPIC", 12, 12, 12, 3, MinTableWidth: 110), (cell, r, _) => cell.DrawText(r.IsFold ? "" : r.Topic, cell.MutedStyle) },
        { new("FIRES WHEN", 20, 52, 400, 0), DrawSentence },
        { new("STATE", 9, 9, 11, 1), DrawState },
        { new("SEVERITY", 8, 8, 8, 4, MinTableWidth: 130), (cell, r, _) => cell.DrawText(r.IsFold ? "" : r.Severity, cell.MutedStyle) },
        { new("RULE", 23, 23, 31, 2), (cell, rule, _) => cell.DrawText(rule.IsFold ? "" : rule.Name, cell.MutedStyle) },
        { new("SOURCE", 8, 8, 8, 5, MinTableWidth: 140), DrawSource },
    };

    private readonly ViewTable<RuleRow> _expressionTable = new()
    {
        { new("RULE", 23, 24, 40, 0), DrawName },
        { new("STATE", 9, 9, 11, 1), DrawState },
        { new("SERIES", 6, 6, 7, 4, RightAligned: true), (cell, rule, _) => cell.DrawNumber(rule.SeriesCount, cell.MutedStyle) },
        { new("SEVERITY", 8, 8, 8, 5, MinTableWidth: 96), (cell, r, _) => cell.DrawText(r.IsFold ? "" : r.Severity, cell.MutedStyle) },
        { new("CONDITION", 16, 40, 400, 3), (cell, rule, _) => cell.DrawText(FormatCondition(rule), cell.DefaultStyle) },
        { new("THRESHOLD", 9, 9, 12, 2), (cell, rule, _) => cell.DrawText(rule.Threshold, cell.DefaultStyle) },
        { new("FOR", 4, 4, 6, 6, MinTableWidth: 96), (cell, rule, _) => cell.DrawText(rule.Duration, cell.MutedStyle) },
        { new("SOURCE", 8, 8, 8, 2), DrawSource },
    };

    private HashSet<string> _firingRules = [];
    private bool _showsUnused;
    private bool _showsExpressions;

    public RulesView()
        : base(ConfigKind.Rules) => Keys = new KeyMap
    {
        {
            "create a rule",
            new KeyboardShortcut('N', "new rule", 1, static state => state.Form = CommonKeys.CreateRuleForm(state))
            { RequiresOperator = true, ShortLabel = "new" }
        },
        {
            "create a rule on a query",
            new KeyboardShortcut(KeyboardShortcut.PaletteOnly, "new query rule", 9, static state =>
                state.Form = RuleForm.CreateForType("query"))
            { RequiresOperator = true }
        },
        {
            "create a log rule",
            new KeyboardShortcut(KeyboardShortcut.PaletteOnly, "new log rule", 9, ConfigEditor.AddLogRule) { RequiresOperator = true }
        },
        { "edit the rule, or override it for some nodes", ConfigKeys.CreateEditKey(ConfigKind.Rules, () => SelectedName, 2) },
        { "pause or resume the rule", ConfigKeys.CreatePauseKey(ConfigKind.Rules, () => SelectedName, 4) },
        { "delete the rule, or reset a built-in rule", ConfigKeys.CreateDeleteKey(ConfigKind.Rules, () => SelectedName, 5) },
        {
            "show the rule's alerts, or the unused rules",
            new KeyboardShortcut(Key.Enter, "alerts", 6, ShowAlerts) { GetLabel = GetOpenLabel, IsVisible = _ => Selected is not null }
        },
        {
            "switch between sentences and expressions",
            new KeyboardShortcut('e', "expressions", 4, _ => _showsExpressions = !_showsExpressions)
            {
                GetLabel = () => _showsExpressions ? "sentences" : "expressions",
                IsVisible = _ => HasSentences,
            }
        },
        {
            "show the full error in the rules file",
            AlertTextView.CreateKey(2, static state => AlertTextView.Open(state, [], state.Alerts.RulesError)) with
            {
                IsVisible = static state => state.Alerts.RulesError.Length > 0,
            }
        },
        { "", [.. ListKeys, CommonKeys.NewRule] },
    };

    public override KeyMap Keys { get; }

    protected override ViewTable<RuleRow> Table => ShowsSentences ? _sentenceTable : _expressionTable;

    protected override string EmptyText => "a rule decides when an alert fires";

    private bool HasSentences => Entries.Any(rule => rule.Item.Sentence.Length > 0);

    private bool ShowsSentences => HasSentences && !_showsExpressions;

    private string? SelectedName => Selected is { IsFold: false } rule ? rule.Name : null;

    public override void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var openAlerts = AlertListState.WithoutSymptoms(state.Alerts.Alerts).Where(a => AlertListState.IsOpen(a.State));
        var firingRules = openAlerts.Select(a => a.Rule).ToHashSet();
        firingRules.UnionWith(state.Alerts.Omitted.Where(g => !g.Inhibited && AlertListState.IsOpen(g.State)).Select(g => g.Rule));
        if (!firingRules.SetEquals(_firingRules))
        {
            _firingRules = firingRules;
            Refresh(state);
        }

        base.Draw(screen, area, state, theme);
    }

    protected override RuleRow CreateRow(ConfigItem item) => new(item);

    protected override IEnumerable<RuleRow> GetRows(AppState state)
    {
        var rules = Entries.OrderByDescending(rule => _firingRules.Contains(rule.Name))
            .ThenBy(rule => rule.Topic, StringComparer.OrdinalIgnoreCase)
            .ThenBy(rule => rule.Item.Source == ConfigItemSource.Default)
            .ToList();
        var unused = rules.FindAll(rule => rule.Item.RuleStatus is { Unused: true } && state.Alerts.Alerts.All(a => a.Rule != rule.Name));
        if (IsFiltered)
        {
            return rules.Except(unused).Concat(unused);
        }

        if (unused.Count < 2)
        {
            return rules;
        }

        var fold = new RuleRow(new ConfigItem { Name = $"{unused.Count} unused rules" })
        {
            FoldedNames = unused.ConvertAll(rule => rule.Name),
        };
        var folded = rules.Except(unused).Append(fold);
        return _showsUnused ? folded.Concat(unused) : folded;
    }

    protected override string GetWarning(AppState state) =>
        state.Alerts.RulesError.Length > 0 ? $"failed to load rules: {state.Alerts.RulesError}" : "";

    protected override IEnumerable<(string Label, string Text)> GetDetails(RuleRow row, AppState state) =>
        row.IsFold ? GetFoldDetails(row) : GetRuleDetails(row, state);

    private static string FormatCondition(RuleRow row) =>
        row.IsFold ? RuleRow.FormatSubjects(row.FoldedNames) : row.Condition;

    private static void DrawSentence(TableCell cell, RuleRow rule, AppState state) => cell.DrawText(
        rule.IsFold ? $"{rule.Name}: {FormatCondition(rule)}" : rule.Sentence, rule.IsEnabled ? cell.DefaultStyle : cell.MutedStyle);

    private static void DrawSource(TableCell cell, RuleRow rule, AppState state) =>
        cell.DrawText(rule.IsFold ? "default" : rule.SourceKind, cell.MutedStyle);

    private static (string Label, string Text)[] GetFoldDetails(RuleRow row) =>
    [
        ("Rules for", FormatCondition(row)),
        ("State", "These rules apply as soon as a node reports their metrics. Press Enter to show or hide them."),
    ];

    private (string Label, string Text)[] GetRuleDetails(RuleRow row, AppState state) =>
    [
        ("Warning", GetLogRuleFailures(row, state).FirstOrDefault()?.Text ?? row.Item.RuleStatus?.Warning ?? ""),
        ("Fires when", _showsExpressions ? row.Expression : row.Sentence),
        .. row.Overrides.Select(text => ("Override", text)),
        ("Severity", row.Severity),
        ("Series", FormatSeries(row, state)),
        ("Nodes", SettingText.FormatSelector(row.Settings.Find(["nodes"]))),
        ("Summary", row.Format("text")),
    ];

    private static string FormatSeries(RuleRow row, AppState state) => row.Item.RuleStatus is { EvaluatedMs: > 0 and var timeMs }
        ? $"{row.SeriesCount}, last evaluated {state.Clock.FormatTimestamp(timeMs, stackalloc char[Quantity.BufferSize])}"
        : row.SeriesCount;

    private static void DrawState(TableCell cell, RuleRow rule, AppState state)
    {
        var open = AlertListState.WithoutSymptoms(state.Alerts.Alerts)
            .Where(a => a.Rule == rule.Name && AlertListState.IsOpen(a.State))
            .ToList();
        var firing = open.FindAll(a => AlertListState.GetCategory(a) == AlertCategory.Firing && a.State == AlertState.Firing);
        var omitted = state.Alerts.Omitted.Where(g => g.Rule == rule.Name && !g.Inhibited).ToList();
        var omittedFiring = omitted.FindAll(g => g is { State: AlertState.Firing, Acknowledged: false, Muted: false });
        var openCount = open.Count + omitted.Where(g => AlertListState.IsOpen(g.State)).Sum(g => g.Count);
        var firingCount = firing.Count + omittedFiring.Sum(g => g.Count);
        var severities = firing.Select(a => a.Severity).Concat(omittedFiring.Select(g => g.Severity));
        var pendingCount = state.Alerts.Alerts.Count(a => a.Rule == rule.Name && a.State == AlertState.Pending)
            + omitted.Where(g => g.State == AlertState.Pending).Sum(g => g.Count);
        var failingCount = GetLogRuleFailures(rule, state).Count();
        var (text, color) = rule.Item.Problem.Length > 0 ? ("invalid", cell.Theme.Error)
            : !rule.IsEnabled ? ("paused", cell.Theme.Muted)
            : rule.Item.RuleStatus is { Error.Length: > 0 } ? (rule.IdleState, cell.Theme.Error)
            : firingCount > 0 ? ($"{firingCount} firing", AlertColors.GetColor(severities.Max(), cell.Theme))
            : openCount > 0 ? ($"{openCount} open", cell.Theme.Muted)
            : failingCount > 0 ? ($"{failingCount} unknown", cell.Theme.Warning)
            : pendingCount > 0 ? ($"{pendingCount} pending", cell.Theme.Warning)
            : rule.Item.RuleStatus is { Warning.Length: > 0 } ? (rule.IdleState, cell.Theme.Warning)
            : (rule.IdleState, rule.Item.RuleStatus?.State == "ok" ? cell.Theme.Success : cell.Theme.Muted);
        cell.DrawText(text, cell.GetStyle(color));
    }

    private static IEnumerable<AlertInfo> GetLogRuleFailures(RuleRow rule, AppState state) => state.Alerts.Alerts
        .Where(a => a.ResolvedMs == 0 && a.Attributes.GetValueOrDefault(LogRuleMetrics.FailingRuleAttribute) == rule.Name);

    private string GetOpenLabel() => Selected switch
    {
        { IsFold: true } => _showsUnused ? "collapse" : "expand",
        _ => "alerts",
    };

    private void ShowAlerts(AppState state)
    {
        if (Selected is { IsFold: true } fold)
        {
            _showsUnused = !_showsUnused;

            // The folded row is the last one, so the expanded rules may have to be scrolled into view.
            var name = _showsUnused ? fold.FoldedNames[0] : fold.Name;
            SelectWhenListed(state, row => row.Name == name);
        }
        else if (Selected is { } rule)
        {
            state.ShowView<AlertsView>();
            state.View.ApplyArgument(state, rule.Name);
        }
    }
}
