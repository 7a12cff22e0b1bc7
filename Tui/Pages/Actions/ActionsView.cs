namespace ClusterMonitor.Tui;

/// <summary>Lists the actions that are allowed on the open node.</summary>
internal sealed class ActionsView : IView
{
    /// <summary>Each look starts the machine's helper.</summary>
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(10);

    private readonly RowList<AllowedAction> _rows = new(static (a, b) => (a.Verb, a.Target) == (b.Verb, b.Target)) { StaysFirst = true };
    private readonly PageTable<AllowedAction> _table;
    private ActionsAllowed? _allowed;
    private AlertInfo? _alert;
    private string _answered = "?";
    private string _filter = "";
    private string _refusal = "";

    public ActionsView()
    {
        Keys = new KeyMap
        {
            { "", PageKey.Rows(_ => _rows), new PageKey(Key.Enter, "do it", 1, Choose) { NeedsOperator = true } },
            { "", new('/', "filter", 2, BeginFilter), new(Key.Esc, "back", 3, Leave) },
            { "", PageKeys.Help.At(4), PageKeys.Quit.At(5) },
        };
        _table = new PageTable<AllowedAction>
        {
            { new("ACTION", 8, 10, 12, 0), (cell, action, _) => cell.Text(action.Verb, cell.Name) },
            {
                new("ON", 16, 32, 60, 0),
                (cell, action, _) => cell.Text(action.Target.Length > 0 ? action.Target : action.State, cell.Plain)
            },
            { new("STATE", 8, 24, 80, 1), (cell, action, _) => cell.Text(action.Target.Length > 0 ? action.State : "", cell.Muted) },
        };
    }

    public string Name => "actions";

    public bool IsTab => false;

    public string Argument => "NODE";

    public KeyMap Keys { get; }

    public IEnumerable<string> Choices(AppState state, string[] done) => done.Length == 0 ? PaletteCommands.NodeNames(state) : [];

    public string? Ask(AppState state, string argument)
    {
        _alert = null;
        return NodeView.OpenNamed(state, argument);
    }

    /// <summary>Lists the actions of the subject's machine.</summary>
    public void Open(AppState state, ActionTarget subject)
    {
        state.Node.Open(subject.Node.Id);
        _alert = state.Alerts.Alerts.FirstOrDefault(a => a.Id.Length > 0 && a.Id == subject.Alert);
        _answered = "?"; // for an alert the order is another
        state.Show(this);
    }

    public bool IsReady(AppState state) => _answered == state.Node.Id;

    public IEnumerable<SeedRequest> Questions(AppState state)
    {
        if (state.Node.Id is { } id)
        {
            yield return new SeedRequest($"actions of {id}", new ActionsQuery { Node = id }, answer => Take(id, answer))
            {
                Every = Every,
                Patience = ActionSession.Patience,
            };
        }
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_rows.OnMouse(mouse) && state.MayOperate)
        {
            Choose(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var node = state.Live.Find(state.Node.Id)?.Name ?? "";
        var title = $"actions on {node}{(_filter.Length > 0 ? $": {_filter}" : "")}";
        var inner = Panel.Draw(screen, area, theme, title, _rows.Rows.Count > 0 && IsReady(state) ? $"{_rows.Rows.Count}" : "");
        if (_alert is { } alert)
        {
            Panel.Foot(screen, area, $"for {alert.Id}: {alert.Text}", theme.Muted, theme);
        }

        if (IsReady(state) && _rows.Rows.Count > 0)
        {
            _table.Draw(screen, inner, _rows, state, theme);
            return;
        }

        var text = state.Node.Id is null ? "no node is open: choose one in the nodes view (1)"
            : !IsReady(state) ? $"asking {node} {theme.Ellipsis}"
            : _refusal.Length > 0 ? _refusal
            : "no action matches the filter";
        Panel.Say(screen, inner, text, theme);
    }

    private void Take(string node, object answer)
    {
        if (answer is RequestFailed && _answered == node && _allowed is not null)
        {
            return; // what was seen last stays in sight
        }

        _answered = node;
        (_allowed, _refusal) = answer switch
        {
            ActionsAllowed allowed => (allowed, allowed.Problem),
            QueryRefused refused => (null, refused.Text),
            _ => (null, "the seed did not answer"),
        };
        Arrange();
    }

    /// <summary>The target that the alert names comes first.</summary>
    private void Arrange() => _rows.Show(
    [
        .. (_allowed?.Actions ?? [])
            .Where(a => $"{a.Verb} {a.Target} {a.State}".Contains(_filter, StringComparison.OrdinalIgnoreCase))
            .OrderBy(a => _alert is { } alert && Names(alert, a.Target) ? 0 : 1),
    ]);

    private static bool Names(AlertInfo alert, string target)
    {
        var name = target[(target.IndexOf(':', StringComparison.Ordinal) + 1)..].Split('.')[0];
        return name.Length > 0 && alert.Attributes.Values.Append(alert.Rule).Append(alert.Node).Append(alert.Text)
            .Any(text => text.Contains(name, StringComparison.OrdinalIgnoreCase));
    }

    private void Choose(AppState state)
    {
        if (_rows.Selected is not { } action || state.Live.Find(state.Node.Id) is not { } node)
        {
            return;
        }

        var subject = new ActionTarget(node, action.Target) { Alert = _alert?.Id ?? "" };
        if (action.Verb == OutputView.Log)
        {
            OutputView.Begin(state, subject, action.Verb);
        }
        else if (action.Target.Length == 0)
        {
            state.ShowView<ProcessesView>();
        }
        else
        {
            state.Form = new ActionForm(subject, action);
        }
    }

    private void Leave(AppState state)
    {
        if (_filter.Length > 0)
        {
            FilterBy("");
        }
        else if (_alert is null)
        {
            state.ShowView<NodeView>();
        }
        else
        {
            state.ShowView<AlertsView>();
        }
    }

    private void FilterBy(string text)
    {
        _filter = text;
        Arrange();
    }

    private void BeginFilter(AppState state) =>
        state.Type(new Prompt("filter", "part of an action, a unit or a state") { Typed = FilterBy }, _filter);
}
