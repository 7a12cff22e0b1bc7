namespace ClusterMonitor.Client.Dtos;

/// <summary>The data of a wall screen. It omits the options of variables and the folded panels, which the screen does not show.</summary>
/// <param name="Variables">The selected values of each variable, as text.</param>
/// <param name="ToMs">The current time of the seed.</param>
/// <param name="Omitted">The number of panels that exceed the limit of a wall screen.</param>
internal sealed record WallDto(
    string Title, IEnumerable<string> Variables, long FromMs, long ToMs, long StartMs, long StepMs, long RefreshMs,
    IEnumerable<PanelDto> Panels, int Omitted, StatusLineDto Status)
{
    public static WallDto From(
        BoardFrame frame, IEnumerable<BoardPanel> panels, int omitted, BoardQuery query, StatusLineDto status) => new(
        frame.Board.Title,
        frame.Variables.Where(v => v.Selected.Count > 0).Select(v => $"{v.Name}: {string.Join(", ", v.Selected)}"),
        frame.ShortenedRangeMs > 0 ? query.ToMs - frame.ShortenedRangeMs : query.FromMs,
        query.ToMs,
        frame.StartMs,
        frame.StepMs,
        frame.RefreshMs,
        BoardDto.From(new BoardFrame { Board = frame.Board, Panels = { panels } }).Panels
            .Select(panel => panel with { Data = panel.Data is { } data ? Redact(data) : null }),
        omitted,
        status);

    /// <summary>Errors and warnings can quote the query, and name series and nodes that the panel does not show.</summary>
    private static PanelDataDto Redact(PanelDataDto data) => data with
    {
        Series = data.Series.Select(series => series with { Node = null }),
        Error = data.Error is null ? null : "The query failed. Open the board for details.",
        Warnings = data.Warnings.Count == 0 ? [] : ["The result may be incomplete or approximate. Open the board for details."],
    };
}
