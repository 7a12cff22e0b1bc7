using ClusterMonitor.Tui.Views.CommandPalette;
using ClusterMonitor.Tui.Views.NodeDetails;
using ClusterMonitor.Tui.Views.Processes;

namespace ClusterMonitor.Tui.Views.Actions;

/// <summary>Lists the actions that are allowed on the open node.</summary>
internal sealed class ActionsView : IView
{
    /// <summary>The interval is long because each poll starts the helper process on the node.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);

    private readonly RowList<AllowedAction> _rows = new(static (a, b) => (a.Verb, a.Target) == (b.Verb, b.Target)) { PinsFirstRow = true };
    private readonly ViewTable<AllowedAction> _table;
    private AllowedActions? _allowedActions;
    private AlertInfo? _alert;
    private string _loadedNodeId = "?";
    private string _filter = "";
    private string _error = "";
    private bool _showsOnlyLogs;

    public ActionsView()
    {
        Keys = new KeyMap
        {
            {
                "",
                KeyboardShortcut.ForRowSelection(_ => _rows),
                new KeyboardShortcut(Key.Enter, "run", 1, RunSelected) { RequiresOperator = true }
            },
            { "", new('/', "filter", 2, BeginFilter), CommonKeys.CreateBackKey(() => _filter.Length > 0, () => SetFilter("")) },
        };
        _table = new ViewTable<AllowedAction>
        {
            { new("ACTION", 8, 8, 12, 0), (cell, action, _) => cell.DrawText(ActionVerbs.ToName(action.Verb), cell.NameStyle) },
            {
                new("TARGET", 16, 44, 60, 0),
                (cell, action, _) => cell.DrawText(action.Target.Length > 0 ? action.Target : action.State, cell.DefaultStyle)
            },
            {
                new("STATE", 8, 24, 80, 1),
                (cell, action, _) => cell.DrawText(action.Target.Length > 0 ? action.State : "", cell.MutedStyle)
            },
        };
    }

    public string Name => "actions";

    public string GetTitle(AppState state) => _showsOnlyLogs ? "allowed logs" : Name;

    public string ArgumentName => "NODE";

    public bool ShowsAllByDefault => true;

    public KeyMap Keys { get; }

    public IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) =>
        completedArgs.Length == 0 ? PaletteCommands.GetNodeNames(state) : [];

    public string? ApplyArgument(AppState state, string argument)
    {
        _alert = null;
        _showsOnlyLogs = false;
        UpdateRows();
        return argument.Length == 0 ? null : NodeView.OpenByName(state, argument);
    }

    /// <summary>Shows the actions, or only the logs, that are allowed on the target's node.</summary>
    public void Open(AppState state, ActionTarget actionTarget, bool showOnlyLogs)
    {
        _showsOnlyLogs = showOnlyLogs;
        state.Node.Open(actionTarget.Node.Id);
        _alert = state.Alerts.Alerts.FirstOrDefault(a => a.Id.Length > 0 && a.Id == actionTarget.AlertId);
        _loadedNodeId = "?"; // Force a reload to re-sort the rows.
        state.Show(this);
    }

    public bool IsReady(AppState state) => _loadedNodeId == state.Node.Id;

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        if (state.Node.Id is { } id)
        {
            yield return new SeedRequest($"actions of {id}", new ActionsQuery { Node = id }, response => HandleResponse(id, response))
            {
                Interval = PollInterval,
                Timeout = ActionSession.RequestTimeout,
            };
        }
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_rows.OnMouse(mouse) && state.IsOperator)
        {
            RunSelected(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var nodeName = state.LiveFleet.Find(state.Node.Id)?.Name ?? "";
        var title = $"{GetTitle(state)} on {nodeName}{(_filter.Length > 0 ? $": {_filter}" : "")}";
        var inner = Panel.Draw(screen, area, theme, title, _rows.Rows.Count > 0 && IsReady(state) ? $"{_rows.Rows.Count}" : "");
        if (_alert is { } alert)
        {
            Panel.DrawFooter(screen, area, $"alert {alert.Id}: {alert.Text}", theme.Muted, theme);
        }

        if (IsReady(state) && _rows.Rows.Count > 0)
        {
            _table.Draw(screen, inner, _rows, state, theme);
            return;
        }

        var text = state.Node.Id is null ? "no node selected; select one in the nodes view (1)"
            : !IsReady(state) ? $"loading actions from {nodeName} {theme.Ellipsis}"
            : _error.Length > 0 ? _error
            : _filter.Length > 0 || !_showsOnlyLogs ? "no actions match the filter"
            : $"{nodeName} does not allow reading any log; add the unit to monitor.agent.actions.log in its agent.conf";
        Panel.DrawMessage(screen, inner, text, theme);
    }

    private void HandleResponse(string nodeId, object response)
    {
        if (response is RequestFailed && _loadedNodeId == nodeId && _allowedActions is not null)
        {
            return; // Keep showing the previous result if a refresh fails.
        }

        _loadedNodeId = nodeId;
        (_allowedActions, _error) = response switch
        {
            AllowedActions allowed => (allowed, allowed.Problem),
            QueryRefused refused => (null, refused.Text),
            _ => (null, "no response from the seed"),
        };
        UpdateRows();
    }

    /// <summary>Filters the actions and sorts those whose target is mentioned in the alert to the top.</summary>
    private void UpdateRows() => _rows.SetRows(
    [
        .. (_allowedActions?.Actions ?? [])
            .Where(a => !_showsOnlyLogs || a.Verb == OutputView.LogCommand)
            .Where(a => $"{ActionVerbs.ToName(a.Verb)} {a.Target} {a.State}".Contains(_filter, StringComparison.OrdinalIgnoreCase))
            .OrderBy(a => _alert is { } alert && MentionsTarget(alert, a.Target) ? 0 : 1),
    ]);

    private static bool MentionsTarget(AlertInfo alert, string target)
    {
        var name = target[(target.IndexOf(':', StringComparison.Ordinal) + 1)..].Split('.')[0];
        return name.Length > 0 && alert.Attributes.Values.Append(alert.Rule).Append(alert.Node).Append(alert.Text)
            .Any(text => text.Contains(name, StringComparison.OrdinalIgnoreCase));
    }

    private void RunSelected(AppState state)
    {
        if (_rows.Selected is not { } action || state.LiveFleet.Find(state.Node.Id) is not { } node)
        {
            return;
        }

        var actionTarget = new ActionTarget(node, action.Target) { AlertId = _alert?.Id ?? "" };
        if (action.Verb == OutputView.LogCommand)
        {
            OutputView.Start(state, actionTarget, action.Verb);
        }
        else if (action.Target.Length == 0)
        {
            state.ShowView<ProcessesView>();
        }
        else
        {
            state.Form = new ActionForm(actionTarget, action);
        }
    }

    private void SetFilter(string text)
    {
        _filter = text;
        UpdateRows();
    }

    private void BeginFilter(AppState state) =>
        state.ShowPrompt(new Prompt("filter", "search by action, unit or state") { OnTextChanged = SetFilter }, _filter);
}
