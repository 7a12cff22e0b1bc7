using ClusterMonitor.Tui.Views.Boards;

namespace ClusterMonitor.Tui.Views.Workloads;

/// <summary>Lists applications, failures first, and shows the status, setup snippet and board of the selection.</summary>
internal sealed class ApplicationsView : WorkloadsView
{
    private const int MinHeightForDetails = 17;

    /// <summary>The number of rows used by the borders and the table header.</summary>
    private const int ListOverhead = 3;

    /// <summary>Fits the status, a row of values and a row of charts.</summary>
    private const int MinDetailHeight = 12;

    private const int FigureGap = 2;

    private static readonly WorkloadOrder?[] SortOrders = [WorkloadOrder.Name, WorkloadOrder.Node, WorkloadOrder.State, null, null, null];

    private readonly BoardView _board = new();
    private bool _showsBoard;

    public ApplicationsView()
        : base("applications", WorkloadKind.WorkloadApplications, CreateTable(), SortOrders)
    {
        Keys.Add("open the application's node", new KeyboardShortcut(KeyboardShortcut.PaletteOnly, "open node", 5, OpenNode)
        {
            IsVisible = _ => Rows.Selected is not null,
        });
        Keys.Add("copy the setup snippet", new KeyboardShortcut('c', "copy setup", 1, CopySetup)
        {
            IsVisible = _ => Rows.Selected?.Application is { Setup.Length: > 0 },
        });
    }

    protected override string OpenLabel => Rows.Selected is { Board.Length: > 0 } ? "board" : base.OpenLabel;

    protected override string EmptyHint => "agents detect databases, web servers and exporters, and you can add others in :targets";

    public override bool IsReady(AppState state) => base.IsReady(state) && (!_showsBoard || _board.IsReady(state));

    public override IEnumerable<SeedRequest> GetRequests(AppState state) =>
        _showsBoard ? base.GetRequests(state).Concat(_board.GetRequests(state)) : base.GetRequests(state);

    public override void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        _showsBoard = false;
        if (!base.IsReady(state) || Rows.Selected is not { } selected || area.Height < MinHeightForDetails)
        {
            base.Draw(screen, area, state, theme);
            return;
        }

        var maxListHeight = area.Height - Math.Max(MinDetailHeight, area.Height / 2);
        var (list, details) = area.SplitTop(Math.Min(Rows.Rows.Count + ListOverhead, maxListHeight));
        base.Draw(screen, list, state, theme);
        var board = DrawStatus(screen, details, selected, state, theme);
        if (selected.Board.Length > 0)
        {
            _showsBoard = true;
            _board.SelectInstance(selected.Board, selected.Node, selected.Name);
            _board.DrawPreview(screen, board, state, theme);
        }
    }

    protected override void Open(AppState state)
    {
        if (Rows.Selected is { Board.Length: > 0 } line)
        {
            BoardView.Open(state, line.Board, line.Node, line.Name);
        }
        else
        {
            OpenNode(state);
        }
    }

    private static ViewTable<WorkloadLine> CreateTable() => new()
    {
        { new("NAME", 10, 10, 24, 0), (cell, line, _) => cell.DrawName(line.Name, cell.NameStyle) },
        { new("NODE", 8, 10, 24, 1), (cell, line, _) => cell.DrawName(line.Node, cell.DefaultStyle), line => line.Node },
        { new("STATE", 13, 13, 16, 0), (cell, line, _) => cell.DrawText(line.State, cell.GetStyle(GetStateColor(line, cell.Theme))) },
        { new("TYPE", 10, 10, 10, 3, MinTableWidth: 110), (cell, line, _) => cell.DrawText(line.Application?.Type, cell.DefaultStyle) },
        {
            new("ADDRESS", 14, 20, 30, 4, MinTableWidth: 136),
            (cell, line, _) => cell.DrawText(line.Application?.Address, cell.MutedStyle)
        },
        { new("SUMMARY", 20, 56, 200, 2), (cell, line, _) => DrawSummary(cell, line) },
    };

    /// <summary>Draws the key figures that fit, followed by the message. A message that reports a problem replaces the figures.</summary>
    private static void DrawSummary(TableCell cell, WorkloadLine line)
    {
        var (x, right) = (cell.Position.X, cell.Position.Right);
        for (var i = 0; i < line.Figures.Count && line.Application?.State == ApplicationState.ApplicationOk; i++)
        {
            var figure = line.Figures[i];
            var (symbol, style) = figure.Level switch
            {
                "critical" => (" !", cell.GetStyle(cell.Theme.Error)),
                "warning" => (" *", cell.GetStyle(cell.Theme.Warning)),
                _ => ("", cell.DefaultStyle),
            };
            if (x + figure.Title.Length + 1 + figure.Text.Length + symbol.Length <= right)
            {
                x = cell.Screen.DrawText(x, cell.Y, figure.Title, cell.MutedStyle) + 1;
                x = cell.Screen.DrawText(cell.Screen.DrawText(x, cell.Y, figure.Text, style), cell.Y, symbol, style) + FigureGap;
            }
        }

        cell.Screen.DrawField(x, cell.Y, line.Application?.Message, Math.Max(0, right - x), cell.DefaultStyle);
    }

    private static uint GetStateColor(WorkloadLine line, Theme theme) => line.HasProblem ? theme.Error : line.Application?.State switch
    {
        ApplicationState.ApplicationOk => theme.Success,
        ApplicationState.ApplicationNeedsSetup => theme.Warning,
        _ => theme.Muted,
    };

    private static string FormatStatus(WorkloadLine line, Clock clock)
    {
        var application = line.Application ?? new ApplicationInfo();
        var since = application.SinceMs > 0
            ? $" since {clock.FormatShortTime(application.SinceMs, stackalloc char[Quantity.BufferSize])}"
            : "";
        return $"{line.State}{since}{(application.Message.Length > 0 ? $": {application.Message}" : "")}";
    }

    /// <summary>Returns the area below the status.</summary>
    private static Rect DrawStatus(Screen screen, Rect area, WorkloadLine line, AppState state, Theme theme)
    {
        var application = new ApplicationDto(line);
        var width = Math.Max(0, area.Width - 4);
        List<(string Text, uint Color)> lines =
        [
            .. TextWrapper.Wrap(FormatStatus(line, state.Clock), width).Select(text => (text, GetStateColor(line, theme))),
            .. application.Setup is { } setup ? TextWrapper.Wrap(setup, width).Select(text => (text, theme.Text)) : [],
        ];
        var (status, below) = area.SplitTop(lines.Count + 2);
        var note = string.Join(' ', new[] { application.Type, application.Version, application.Address }.Where(s => s is { Length: > 0 }));
        var inner = Panel.Draw(screen, status, theme, $"{line.Name} on {line.Node}", note);
        foreach (var (i, (text, color)) in lines.Take(inner.Height).Index())
        {
            screen.DrawField(inner.X + 1, inner.Y + i, text, width, new Style(color));
        }

        if (lines.Count > inner.Height)
        {
            Panel.DrawFooter(screen, status, $"more: clustermonitor application show {line.Name} --node {line.Node}", theme.Muted, theme);
        }

        return below;
    }

    private void CopySetup(AppState state)
    {
        if (Rows.Selected?.Application is { Setup.Length: > 0 } application)
        {
            state.PendingClipboardText = application.Setup;
            state.Notice = ("sent the setup snippet to the terminal clipboard", true);
        }
        else
        {
            state.Notice = ("the selected application has no setup snippet", false);
        }
    }
}
