using ClusterMonitor.Tui.Views.CommandPalette;
using ClusterMonitor.Tui.Views.NodeDetails;

namespace ClusterMonitor.Tui.Views.DiskScans;

/// <summary>Shows what fills a directory of the open node. Each directory is scanned when it is opened.</summary>
internal sealed class DiskUsageView : IView
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan IdlePollInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    private static readonly (string Name, Func<DiskEntry, long> GetValue)[] Orders =
        [("size", entry => entry.Bytes), ("last hour", entry => entry.RecentBytes), ("items", entry => entry.Files)];

    private readonly RowList<DiskEntry> _list = new(static (a, b) => a.Path == b.Path) { PinsFirstRow = true };

    private readonly ViewTable<DiskEntry> _table = new()
    {
        { new("NAME", 14, 24, 400, 0), (cell, entry, _) => cell.DrawText(DiskUsageFormatter.FormatName(entry), cell.NameStyle) },
        { new("SIZE", 10, 10, 10, 1, RightAligned: true), (cell, entry, _) => cell.DrawNumber(GetValue(entry, 0), cell.DefaultStyle) },
        { new("LAST HOUR", 9, 9, 9, 2, RightAligned: true), (cell, entry, _) => cell.DrawNumber(GetValue(entry, 1), cell.DefaultStyle) },
        { new("ITEMS", 10, 10, 10, 3, RightAligned: true), (cell, entry, _) => cell.DrawNumber(GetValue(entry, 2), cell.DefaultStyle) },
    };

    private string? _nodeId;

    /// <summary>The path at which the view was opened, or null until the details of the node have determined it.</summary>
    private string? _firstPath;
    private string _path = "";
    private object? _response;
    private bool _needsStart;
    private int _scanNumber;
    private int _order;

    public DiskUsageView() => Keys = new KeyMap
    {
        {
            "scan the selected directory",
            new KeyboardShortcut(Key.Enter, "open", 1, OpenSelected) { RequiresOperator = true, IsVisible = _ => CanOpenSelected }
        },
        { "scan again", new KeyboardShortcut(KeyboardShortcut.PaletteOnly, "rescan", 3, _ => Scan(_path)) { RequiresOperator = true } },
        { "change the sort order", new KeyboardShortcut('s', "sort", 4, _ => SetOrder((_order + 1) % Orders.Length)) },
        {
            "go up a level, or go back",
            new KeyboardShortcut(Key.Esc, "back", 2, GoBack) { GetLabel = () => IsAtFirstPath ? "back" : "up" }
        },
        { "", KeyboardShortcut.ForRowSelection(_ => _list) },
    };

    public string Name => "disk";

    public string GetTitle(AppState state) => "disk usage";

    public string ArgumentName => "NODE";

    public KeyMap Keys { get; }

    private bool IsAtFirstPath => _firstPath is null || _path == _firstPath;

    private bool CanOpenSelected => _list.Selected is { } entry && DiskUsageFormatter.CanScan(entry);

    /// <summary>Creates the key that opens the file system of an alert. It is visible only if the alert is about a full one.</summary>
    public static KeyboardShortcut CreateAlertKey(Func<AppState, AlertInfo?> getAlert, int position) =>
        new('F', "what fills it", position, state => Open(state, getAlert(state)))
        {
            ShortLabel = "disk",
            RequiresOperator = true,
            IsVisible = state => FindMountpoint(getAlert(state)) is not null,
        };

    public static KeyboardShortcut CreateNodeKey(int position) => CreateKey(Changes.ChangesView.GetTargetNodeId, _ => null, position);

    /// <summary>Creates the key that opens the file system of the alert, or else the one that most needs attention on the node.</summary>
    public static KeyboardShortcut CreateKey(Func<AppState, string?> getNodeId, Func<AppState, AlertInfo?> getAlert, int position) =>
        new('F', "disk usage", position, state =>
        {
            var (nodeId, alert) = (getNodeId(state), getAlert(state));
            Open(state, nodeId, FindMountpoint(alert) is null ? FindNodeAlert(state, nodeId) : alert);
        })
        { ShortLabel = "disk", RequiresOperator = true };

    public IEnumerable<string> GetCompletions(AppState state, string[] completedArgs) =>
        completedArgs.Length == 0 ? PaletteCommands.GetNodeNames(state) : [];

    public string? ApplyArgument(AppState state, string argument) => NodeView.OpenByName(state, argument);

    public bool IsReady(AppState state) =>
        state.Node.Id is null || !state.IsOperator || _response is not (null or DiskUsage { State: DiskScanStates.Running });

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        if (state.Node.Id is not { } nodeId || !state.IsOperator)
        {
            yield break;
        }

        if (nodeId != _nodeId)
        {
            Reset(nodeId, FindNodeAlert(state, nodeId));
        }

        if (_firstPath is null)
        {
            var detailQuery = new NodeQuery { Node = nodeId, IncludeForecasts = true };
            yield return new SeedRequest($"{Name} {_scanNumber} details", detailQuery, response => OnDetailResponse(nodeId, response))
            {
                Interval = IdlePollInterval,
                Timeout = RequestTimeout,
            };
            yield break;
        }

        // A rejected start stays on the screen until the user scans again.
        var scanNumber = _scanNumber;
        var query = new DiskUsageQuery { Node = nodeId, Path = _path, Start = _needsStart };
        var interval = _response is null or DiskUsage { State: DiskScanStates.Running } ? PollInterval : IdlePollInterval;
        yield return new SeedRequest($"{Name} {scanNumber} {query.Start}", query, response => OnResponse(scanNumber, response))
        {
            Interval = query.Start ? null : interval,
            Timeout = RequestTimeout,
        };
    }

    public void OnMouse(AppState state, Mouse mouse)
    {
        if (_list.OnMouse(mouse))
        {
            OpenSelected(state);
        }
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var title = _firstPath is not null && state.Fleet.Find(state.Node.Id) is { } node ? $"{_path} on {node.Name}" : "disk usage";
        var inner = Panel.Draw(screen, area, theme, title, $"by {Orders[_order].Name}");
        if (_response is not DiskUsage usage)
        {
            var message = _response switch
            {
                QueryRefused error => error.Text,
                RequestFailed failure => failure.Reason,
                _ when !state.IsOperator => "disk scans require the operator role",
                _ => state.Node.Id is null ? "no node selected; select one in the nodes view (1)" : "loading",
            };
            Panel.DrawMessage(screen, inner, message, theme);
            return;
        }

        var width = Math.Max(1, inner.Width - 2);
        (string Text, uint Color)[] paragraphs =
        [
            (DiskUsageFormatter.DescribeState(usage), theme.Accent),
            .. DiskUsageFormatter.Summarize(usage).Select(line => (line, theme.Text)),
            .. DiskUsageFormatter.GetNotes(usage).Select(line => (line, theme.Muted)),
        ];
        var lines = paragraphs.SelectMany(p => TextWrapper.Wrap(p.Text, width), (p, line) => (Text: line, p.Color))
            .Take(inner.Height * 3 / 5)
            .ToList();
        foreach (var (i, line) in lines.Index())
        {
            screen.DrawText(inner.X + 1, inner.Y + i, line.Text, new Style(line.Color), width);
        }

        if (_list.Rows.Count > 0)
        {
            _table.Draw(screen, inner.SplitTop(Math.Min(lines.Count + 1, inner.Height)).Item2, _list, state, theme);
        }
    }

    private static string GetValue(DiskEntry entry, int column) => DiskUsageFormatter.FormatValues(entry)[column];

    private static string? FindMountpoint(AlertInfo? alert) =>
        alert is null ? null : AlertResources.FindFullMountpoint(alert.Metric, alert.Attributes);

    private static AlertInfo? FindNodeAlert(AppState state, string? nodeId) =>
        NodeAlertLines.GetAlerts(nodeId, state).Find(alert => FindMountpoint(alert) is not null);

    private static void Open(AppState state, AlertInfo? alert) => Open(state, FindMountpoint(alert) is null ? null : alert?.NodeId, alert);

    private static void Open(AppState state, string? nodeId, AlertInfo? alert)
    {
        if (nodeId is not null)
        {
            var view = state.Views.OfType<DiskUsageView>().First();
            view.Reset(nodeId, alert);
            state.Node.Open(nodeId);
            state.Show(view);
        }
    }

    private void Reset(string nodeId, AlertInfo? alert)
    {
        _nodeId = nodeId;
        _order = alert?.Metric.Contains(".inodes.", StringComparison.Ordinal) == true ? Orders.Length - 1 : 0;
        _firstPath = FindMountpoint(alert);
        Scan(_firstPath ?? "");
    }

    private void OnDetailResponse(string nodeId, object response)
    {
        if (nodeId != _nodeId || _firstPath is not null)
        {
            return;
        }

        if (response is NodeDetail detail)
        {
            _firstPath = new NodeDetailMetrics(detail).FindFilesystemToScan()?.Mount ?? "/";
            Scan(_firstPath);
        }
        else
        {
            _response = response;
        }
    }

    /// <summary>Shows the previous result of the parent directory, because another scan can take minutes.</summary>
    private void GoBack(AppState state)
    {
        if (IsAtFirstPath)
        {
            state.GoBack();
            return;
        }

        Scan(DiskUsageFormatter.GetParent(_path) ?? "/");
        _needsStart = false;
    }

    private void OpenSelected(AppState state)
    {
        if (CanOpenSelected)
        {
            Scan(_list.Selected!.Path);
        }
    }

    private void Scan(string path)
    {
        _path = path;
        _scanNumber++;
        _needsStart = true;
        _response = null;
        _list.SetRows([]);
        _list.Select(0);
    }

    private void OnResponse(int scanNumber, object response)
    {
        if (scanNumber == _scanNumber)
        {
            _needsStart &= response is not DiskUsage;
            _response = response;
            SetOrder(_order);
        }
    }

    private void SetOrder(int order)
    {
        _order = order;
        _list.SetRows(_response is DiskUsage usage ? [.. usage.Entries.OrderByDescending(Orders[order].GetValue)] : []);
    }
}
