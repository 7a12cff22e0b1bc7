using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.Views.Boards;

/// <summary>Requests the panels of one board for the chosen variables, and keeps the latest response.</summary>
internal sealed class BoardLoader
{
    private readonly List<BoardVariable> _selections = [];
    private string _frameKey = "";

    public BoardLoader(string name, string? node = null, string? application = null)
    {
        Source = (name, node, application);
        if (node is not null)
        {
            _selections.Add(new BoardVariable { Name = BoardFormat.NodeVariable, Selected = { node } });
        }

        if (application is not null)
        {
            _selections.Add(new BoardVariable { Name = BoardFormat.ApplicationVariable, Selected = { application } });
        }
    }

    /// <summary>Gets the name of the board, and the device or application for which it was opened.</summary>
    public (string Name, string? Node, string? Application) Source { get; }

    public BoardFrame? Frame { get; private set; }

    /// <summary>Gets the reason why the last request failed, or an empty string.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Also resets the later variables, because their options can depend on this one.</summary>
    public void SetVariable(List<BoardVariable> variables, int index, List<string> values)
    {
        _selections.RemoveAll(selection => !variables.Take(index).Any(earlier => earlier.Name == selection.Name));
        _selections.Add(new BoardVariable { Name = variables[index].Name, Selected = { values } });
    }

    /// <param name="onResponse">Receives the arguments for <see cref="Apply"/>.</param>
    public SeedRequest CreateRequest(AppState state, ChartRange range, IEnumerable<int> panels, Action<string, object> onResponse)
    {
        var toMs = state.Clock.ViewTimeMs;
        var query = new BoardQuery
        {
            Name = Source.Name,
            FromMs = toMs - (long)range.Span.TotalMilliseconds,
            ToMs = toMs,
            Points = BoardFormat.Points,
            Panels = { panels },
            SkipsSlowPanels = true,
            Variables = { _selections },
        };
        var key = $"board {Source.Name} {range.Name} {state.Clock.SelectedTimeMs} {state.CompletedCommandCount} {query.Variables}";
        return new SeedRequest($"{key} {query.Panels}", query, response => onResponse(key, response))
        {
            Interval = TimeSpan.FromMilliseconds(
                state.TimeTravel.IsActive && Frame is not { HasPendingPanels: true } ? 60_000 : Frame?.RefreshMs ?? 5_000),
            Timeout = Frame is null ? TimeSpan.FromSeconds(10) : PromQLResults.RequestTimeout,
            QueueName = "board",
        };
    }

    /// <param name="key">Identifies the range and variables. Panels that were not requested keep their data if it is unchanged.</param>
    public void Apply(string key, object response)
    {
        if (response is not BoardFrame frame)
        {
            Error = BoardsView.GetError(response);
            return;
        }

        if (key == _frameKey && frame.Board.Revision == Frame?.Board.Revision)
        {
            foreach (var (panel, old) in frame.Panels.Zip(Frame.Panels).Where(pair => pair.First.Title == pair.Second.Title))
            {
                panel.Data ??= old.Data;
            }
        }

        Error = "";
        Frame = frame;
        _frameKey = key;
    }
}
