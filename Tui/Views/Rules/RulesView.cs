using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Views.Alerts;

namespace ClusterMonitor.Tui.Views.Rules;

/// <summary>Lists the built-in, stored and file-based alert rules, with the settings of the selected rule below.</summary>
internal sealed class RulesView : IView
{
    private const int DetailHeight = 7;
    private const int MinHeightForDetail = 16;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    private readonly RowList<RuleRow> _list = new(static (a, b) => a.Name == b.Name) { PinsFirstRow = true };

    private readonly ViewTable<RuleRow> _table = new()
    {
        { new("RULE", 23, 24, 40, 0), (cell, rule, _) => cell.DrawText(rule.Name, rule.IsEnabled ? cell.NameStyle : cell.MutedStyle) },
        { new("STATE", 9, 9, 11, 1), DrawState },
        { new("SERIES", 6, 6, 7, 2, RightAligned: true), (cell, rule, _) => cell.DrawNumber(rule.SeriesCount, cell.MutedStyle) },
        { new("SEVERITY", 8, 8, 8, 5, MinTableWidth: 96), (cell, rule, _) => cell.DrawText(rule.Severity, cell.MutedStyle) },
        { new("CONDITION", 16, 40, 400, 3), (cell, rule, _) => cell.DrawText(rule.Condition, cell.DefaultStyle) },
        { new("THRESHOLD", 9, 9, 12, 4), (cell, rule, _) => cell.DrawText(rule.Threshold, cell.DefaultStyle) },
        { new("FOR", 4, 4, 6, 6, MinTableWidth: 96), (cell, rule, _) => cell.DrawText(rule.Duration, cell.MutedStyle) },
        { new("SOURCE", 8, 8, 8, 2), (cell, rule, _) => cell.DrawText(rule.Source, cell.MutedStyle) },
    };

    private List<RuleRow>? _rules;
    private HashSet<string> _firingRules = [];
    private string _filter = "";
    private string _error = "";

    public RulesView() => Keys = new KeyMap
    {
        {
            "create a threshold rule",
            new KeyboardShortcut(
                'N', "new rule", 1, static state => state.Form = CommonKeys.CreateRuleForm(state)) { RequiresOperator = true }
        },
        {
            "create a rule on a query",
            new KeyboardShortcut('Q', "new query rule", 1, static state => state.Form = RuleForm.CreateForType("query"))
            { RequiresOperator = true, ShortLabel = "new query" }
        },
        { "create a log rule", new KeyboardShortcut('T', "new log rule", 8, ConfigEditor.AddLogRule) { RequiresOperator = true } },
        { "edit or disable the rule", ConfigKeys.CreateEditKey(ConfigKind.Rules, () => _list.Selected?.Name, 2) },
        { "delete the rule, or reset a built-in rule", ConfigKeys.CreateDeleteKey(ConfigKind.Rules, () => _list.Selected?.Name, 3) },
        { "show the rule's alerts", new KeyboardShortcut(Key.Enter, "alerts", 5, ShowAlerts) },
        { "", new('/', "filter", 4, BeginFilter), CommonKeys.NewAlert },
        { "", CommonKeys.CreateBackKey(() => _filter.Length > 0, () => SetFilter("")) },
        { "", KeyboardShortcut.ForRowSelection(_ => _list, 6) },
    };

    public string Name => "rules";

    public string ArgumentName => "FILTER";

    public KeyMap Keys { get; }

    public string? ApplyArgument(AppState state, string argument)
    {
        SetFilter(argument);
        return null;
    }

    public bool IsReady(AppState state) => _rules is not null || GetError(state).Length > 0;

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        // Pause polling while a form is open, so that the list refreshes immediately after a change is saved.
        if (state.LiveFleet.Seed.SupportsConfig && state.Form is null)
        {
            yield return new SeedRequest(
                "rules", new ListConfig { Kind = ConfigKind.Rules.Name }, HandleResponse)
            { Interval = PollInterval };
        }
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_list.OnMouse(mouse))
        {
            ShowAlerts(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var firingRules = state.Alerts.Alerts.Where(a => a.State == AlertState.Firing).Select(a => a.Rule).ToHashSet();
        if (!firingRules.SetEquals(_firingRules))
        {
            _firingRules = firingRules;
            SetFilter(_filter);
        }

        var (upper, lower) = area.Height >= MinHeightForDetail && _list.Selected is not null
            ? area.SplitTop(area.Height - DetailHeight)
            : (area, default);
        var position = _list.Rows.Count > 0 ? $"{_list.SelectedIndex + 1}/{_list.Rows.Count}" : "";
        var inner = Panel.Draw(screen, upper, theme, _filter.Length > 0 ? $"rules: {_filter}" : "rules", position);
        var error = GetError(state);
        if (_list.Selected is not { } selected)
        {
            var text = error.Length > 0 ? error : _rules is null ? $"loading {theme.Ellipsis}" : "no rules match the filter";
            Panel.DrawMessage(screen, inner, text, theme);
            return;
        }

        _table.Draw(screen, inner, _list, state, theme);
        var warning = state.Alerts.RulesError.Length > 0 ? $"failed to load rules: {state.Alerts.RulesError}" : error;
        Panel.DrawFooter(screen, upper, warning, theme.Warning, theme);
        if (lower.Height > 0)
        {
            DrawDetail(screen, lower, selected, state, theme);
        }
    }

    private static void DrawState(TableCell cell, RuleRow rule, AppState state)
    {
        var firing = state.Alerts.Alerts.Where(a => a.Rule == rule.Name && a.State == AlertState.Firing).ToList();
        var pendingCount = state.Alerts.Alerts.Count(a => a.Rule == rule.Name && a.State == AlertState.Pending);
        var failingCount = GetLogRuleFailures(rule, state).Count();
        var (text, color) = rule.Item.Problem.Length > 0 ? ("invalid", cell.Theme.Error)
            : !rule.IsEnabled ? ("disabled", cell.Theme.Muted)
            : firing.Count > 0 ? ($"{firing.Count} firing", AlertColors.GetColor(firing.Max(a => a.Severity), cell.Theme))
            : failingCount > 0 ? ($"{failingCount} unknown", cell.Theme.Warning)
            : pendingCount > 0 ? ($"{pendingCount} pending", cell.Theme.Warning)
            : rule.Item.RuleStatus is { Warning.Length: > 0 } ? (rule.IdleState, cell.Theme.Warning)
            : (rule.IdleState, rule.Item.RuleStatus?.State == "ok" ? cell.Theme.Success : cell.Theme.Muted);
        cell.DrawText(text, cell.GetStyle(color));
    }

    private static IEnumerable<AlertInfo> GetLogRuleFailures(RuleRow rule, AppState state) => state.Alerts.Alerts
        .Where(a => a.ResolvedMs == 0 && a.Attributes.GetValueOrDefault(LogRuleMetrics.FailingRuleAttribute) == rule.Name);

    private static void DrawDetail(Screen screen, Rect area, RuleRow rule, AppState state, Theme theme)
    {
        var inner = Panel.Draw(screen, area, theme, rule.Name);
        var width = inner.Width - 2;
        var error = GetLogRuleFailures(rule, state).FirstOrDefault()?.Text ?? rule.Item.Problem + rule.Item.RuleStatus?.Warning;
        var lines = TextWrapper.Wrap($"{error}\n{rule.Definition}", width);
        for (var i = 0; i < Math.Min(lines.Count, inner.Height); i++)
        {
            // Put the remaining text on the last line so that it is truncated with an ellipsis.
            var text = i == inner.Height - 1 ? string.Join(' ', lines.Skip(i)) : lines[i];
            screen.DrawField(inner.X + 1, inner.Y + i, text, width, new Style(theme.Text));
        }

        var origin = rule.Item.Source switch
        {
            ConfigItemSource.File => $"read-only: {ConfigEditor.FormatLocation(rule.Item)}",
            ConfigItemSource.Store =>
                $"changed by {rule.Item.Author}, {state.Clock.FormatLongTime(rule.Item.UpdatedMs, stackalloc char[Quantity.BufferSize])}",
            _ => "",
        };
        Panel.DrawFooter(screen, area, origin, theme.Muted, theme);
    }

    private string GetError(AppState state) =>
        state.LiveFleet is { IsLoaded: true, Seed.SupportsConfig: false } ? ConfigEditor.UnsupportedMessage : _error;

    private void HandleResponse(object response)
    {
        if (response is ConfigList list)
        {
            _rules = [.. list.Items.Select(item => new RuleRow(item))];
            _error = "";
            SetFilter(_filter);
        }
        else
        {
            _error = (response as QueryRefused)?.Text ?? "no response from the seed";
        }
    }

    private void SetFilter(string text)
    {
        _filter = text;
        var rules = (_rules ?? []).Where(rule => text.Length == 0 || rule.Matches(text));
        _list.SetRows([.. rules.OrderByDescending(rule => _firingRules.Contains(rule.Name))]);
    }

    private void BeginFilter(AppState state) =>
        state.ShowPrompt(new Prompt("filter", "search by name, source or setting") { OnTextChanged = SetFilter }, _filter);

    private void ShowAlerts(AppState state)
    {
        if (_list.Selected is { } rule)
        {
            state.ShowView<AlertsView>();
            state.View.ApplyArgument(state, rule.Name);
        }
    }
}
