using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Views.Settings;

/// <summary>Lists the configuration entries of one kind, with the details of the selected entry below.</summary>
internal abstract class EntryListView<TRow>(ConfigKind kind) : IView, IEntryList
    where TRow : LoadedEntry
{
    private const int DetailHeight = 8;
    private const int MinHeightForDetail = 14;
    private const int LabelWidth = 12;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    private readonly RowList<TRow> _list = new(static (a, b) => a.Name == b.Name) { PinsFirstRow = kind == ConfigKind.Rules };
    private List<TRow>? _entries;
    private string _filter = "";
    private string _error = "";
    private Func<TRow, bool>? _pendingSelection;

    public virtual string Name => kind.Name;

    public string ArgumentName => "FILTER";

    public abstract KeyMap Keys { get; }

    /// <summary>Gets the marked rows, except those that the view has added and that therefore have no source.</summary>
    public IEnumerable<(string Name, bool IsEnabled)> MarkedEntries =>
        _list.Marked.Where(row => row.Item.Source != ConfigItemSource.Unspecified).Select(row => (row.Name, row.IsEnabled));

    protected IEnumerable<TRow> MarkedOrSelected => _list.MarkedOrSelected;

    protected abstract ViewTable<TRow> Table { get; }

    /// <summary>Gets the text that explains the purpose of an entry, which is shown if there are none.</summary>
    protected abstract string EmptyText { get; }

    /// <summary>Gets the entries in the order in which the seed lists them.</summary>
    protected IReadOnlyList<TRow> Entries => _entries ?? [];

    protected bool IsFiltered => _filter.Length > 0;

    protected ConfigList? List { get; private set; }

    protected TRow? Selected => _list.Selected;

    /// <summary>Gets the keys that select and filter rows and that leave the view.</summary>
    protected KeyboardShortcut[] ListKeys =>
    [
        new('/', "filter", 3, state => state.ShowPrompt(
            new Prompt("filter", "search by name or setting") { OnTextChanged = text => SetFilter(state, text) }, _filter)),
        new(Key.Esc, "back", 20, state =>
        {
            if (_filter.Length == 0)
            {
                state.GoBack();
            }

            SetFilter(state, "");
        }),
        CommonKeys.Mark.WithPosition(10),
        KeyboardShortcut.ForRowSelection(_ => _list),
    ];

    public string? ApplyArgument(AppState state, string argument)
    {
        SetFilter(state, argument);
        return null;
    }

    public void ShowItem(AppState state, string name)
    {
        SetFilter(state, name);
        _list.Select(0);
    }

    public virtual void OnEntryAdded(AppState state, string kindName, string name)
    {
        if (kindName == kind.Name)
        {
            SelectWhenListed(state, row => row.Name == name);
        }
    }

    public bool IsReady(AppState state) => _entries is not null || _error.Length > 0;

    public IEnumerable<SeedRequest> GetRequests(AppState state) =>
    [
        Poll(state, kind.Name, new ListConfig { Kind = kind.Name }, response =>
        {
            List = response as ConfigList ?? List;
            if (response is ConfigList list)
            {
                _entries = [.. list.Items.Select(CreateRow)];
            }

            _error = response is ConfigList ? "" : (response as QueryRefused)?.Text ?? "no response from the seed";
        }),
        .. GetOtherRequests(state),
    ];

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_list.OnMouse(mouse))
        {
            InputDispatcher.OnKey(state, Key.Enter);
        }
    }

    public virtual void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var details = Selected is { } current && area.Height >= MinHeightForDetail ? WrapDetails(current, state, area.Width) : [];
        var (upper, lower) = area.SplitTop(area.Height - (details.Count > 0 ? DetailHeight : 0));
        var position = _list.Rows.Count > 0 ? $"{_list.SelectedIndex + 1}/{_list.Rows.Count}" : "";
        var inner = Panel.Draw(screen, upper, theme, _filter.Length > 0 ? $"{Name}: {_filter}" : Name, position);
        if (Selected is not { } selected)
        {
            var text = _error.Length > 0 ? _error
                : _entries is null ? $"loading {theme.Ellipsis}"
                : _filter.Length > 0 ? "nothing matches the filter"
                : state.IsOperator ? $"{EmptyText}; press N to add one" : EmptyText;
            Panel.DrawMessage(screen, inner, text, theme);
            return;
        }

        Table.Draw(screen, inner, _list, state, theme);
        Panel.DrawFooter(screen, upper, _error.Length > 0 ? _error : GetWarning(state), theme.Warning, theme);
        if (details.Count > 0)
        {
            DrawDetails(screen, lower, selected, details, state, theme);
        }
    }

    protected static void DrawName(TableCell cell, TRow row, AppState state) =>
        cell.DrawName(row.Name, row.IsEnabled ? cell.NameStyle : cell.MutedStyle);

    protected abstract TRow CreateRow(ConfigItem item);

    /// <summary>Returns the lines of the detail panel. Lines without text are omitted.</summary>
    protected abstract IEnumerable<(string Label, string Text)> GetDetails(TRow row, AppState state);

    protected virtual IEnumerable<TRow> GetRows(AppState state) => Entries;

    protected virtual IEnumerable<SeedRequest> GetOtherRequests(AppState state) => [];

    protected virtual string GetWarning(AppState state) => "";

    /// <summary>Creates a periodic request that is also repeated after each command, so that changes appear immediately.</summary>
    protected SeedRequest Poll(AppState state, string key, object request, Action<object> onResponse) =>
        new($"{key} {state.CompletedCommandCount}", request, response =>
        {
            onResponse(response);
            Refresh(state);
        })
        { Interval = PollInterval };

    /// <summary>Clears the filter and selects the first matching row as soon as there is one.</summary>
    protected void SelectWhenListed(AppState state, Func<TRow, bool> predicate)
    {
        _pendingSelection = predicate;
        SetFilter(state, "");
    }

    protected void Refresh(AppState state)
    {
        _list.SetRows(
            [.. GetRows(state).Where(row => _filter.Length == 0 || row.Matches(_filter)).OrderByDescending(row => row.Name == _filter)]);
        if (_pendingSelection is { } predicate && _list.Rows.FirstOrDefault(predicate) is { } added)
        {
            _list.TrySelect(added);
            _pendingSelection = null;
        }
    }

    /// <summary>Creates a key that requires the operator role and acts on the selected row.</summary>
    protected KeyboardShortcut CreateKey(Key key, string label, int position, Action<AppState, TRow> run) =>
        new(key, label, position, state =>
        {
            if (Selected is { } row)
            {
                run(state, row);
            }
        })
        { RequiresOperator = true, IsVisible = _ => Selected is not null };

    private static void DrawDetails(
        Screen screen, Rect area, TRow row, List<(string Label, string Text)> lines, AppState state, Theme theme)
    {
        var inner = Panel.Draw(screen, area, theme, row.Name);
        for (var i = 0; i < Math.Min(lines.Count, inner.Height); i++)
        {
            var text = i == inner.Height - 1 && i < lines.Count - 1 ? $"{lines[i].Text} {theme.Ellipsis}" : lines[i].Text;
            screen.DrawField(inner.X + 1, inner.Y + i, lines[i].Label, LabelWidth - 1, new Style(theme.Muted));
            screen.DrawField(inner.X + 1 + LabelWidth, inner.Y + i, text, inner.Width - 2 - LabelWidth, new Style(theme.Text));
        }

        var origin = row.Item.Source switch
        {
            ConfigItemSource.File => $"read-only: {ConfigEditor.FormatLocation(row.Item)}",
            ConfigItemSource.Store =>
                $"changed by {row.Item.Author}, {state.Clock.FormatLongTime(row.Item.UpdatedMs, stackalloc char[Quantity.BufferSize])}",
            _ => "",
        };
        Panel.DrawFooter(screen, area, origin, theme.Muted, theme);
    }

    private List<(string Label, string Text)> WrapDetails(TRow row, AppState state, int width) =>
    [
        .. GetDetails(row, state).Prepend((Label: "Problem", Text: row.Item.Problem)).SelectMany(detail =>
            TextWrapper.Wrap(detail.Text, width - 4 - LabelWidth).Select((line, i) => (i == 0 ? detail.Label : "", line))),
    ];

    private void SetFilter(AppState state, string text)
    {
        var isNewFilter = text.Length > 0 && text != _filter;
        _filter = text;
        Refresh(state);
        if (isNewFilter)
        {
            _list.Select(0);
        }
    }
}
