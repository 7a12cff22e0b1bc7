namespace ClusterMonitor.Client.Dtos;

/// <param name="Problem">The reason why a stored board cannot be shown.</param>
internal sealed record BoardInfoDto(string Name, string Title, bool BuiltIn, int Panels, string Revision, string? Problem)
{
    public static BoardInfoDto From(BoardInfo board) =>
        new(board.Name, board.Title, board.IsBuiltIn, board.PanelCount, board.Revision, Json.NullIfEmpty(board.Problem));
}

/// <param name="StartMs">The Unix time of the first value of each line.</param>
/// <param name="RefreshMs">The interval at which live results change.</param>
internal sealed record BoardDto(
    BoardInfoDto Board, long StartMs, long StepMs, long RefreshMs, IEnumerable<BoardVariableDto> Variables, IEnumerable<PanelDto> Panels)
{
    /// <summary>Gets the duration that the lines cover, if it is shorter than the requested range.</summary>
    public long? ShortenedRangeMs { get; init; }

    public static BoardDto From(BoardFrame frame) =>
        Create(frame) with { ShortenedRangeMs = frame.ShortenedRangeMs > 0 ? frame.ShortenedRangeMs : null };

    private static BoardDto Create(BoardFrame frame) => new(
        BoardInfoDto.From(frame.Board),
        frame.StartMs,
        frame.StepMs,
        frame.RefreshMs,
        frame.Variables.Select(variable => new BoardVariableDto(variable.Name, variable.Multiple, variable.Selected, variable.Options)),
        frame.Panels.Select(panel => new PanelDto(
            panel.Type,
            panel.Title,
            panel.Width,
            panel.Folded,
            panel.Unit,
            panel.Stacked,
            panel.HasMax ? panel.Max : null,
            panel.HasWarning ? panel.Warning : null,
            panel.HasCritical ? panel.Critical : null,
            panel.Data is { } data ? PanelDataDto.From(data) : null)));
}

/// <param name="Selected">The selected values, which are empty if all are selected.</param>
internal sealed record BoardVariableDto(string Name, bool Multiple, IReadOnlyList<string> Selected, IReadOnlyList<string> Options);

/// <param name="Data">The result, or null if the panel was not requested.</param>
internal sealed record PanelDto(
    string Type, string Title, int Width, bool Folded, string Unit, bool Stacked, double? Max, double? Warning, double? Critical,
    PanelDataDto? Data);

/// <param name="Omitted">The number of values, bars or rows that exceed the limit of the panel.</param>
internal sealed record PanelDataDto(
    IEnumerable<PanelSeriesDto> Series, IReadOnlyList<string> Columns, IEnumerable<IReadOnlyList<string>> Rows, int Omitted, string? Error,
    IReadOnlyList<string> Warnings)
{
    public static PanelDataDto From(PanelData data) => new(
        data.Series.Select((series, index) => new PanelSeriesDto(
            series.Name,
            index < data.Colors.Count ? data.Colors[index] : index,
            series.Text,
            Json.NullIfEmpty(series.Level),
            Json.NullIfEmpty(series.Node),
            ToNullable(series.Values),
            series.Min.Count > 0 ? ToNullable(series.Min) : null,
            series.Max.Count > 0 ? ToNullable(series.Max) : null,
            series.Earlier.Count > 0 ? ToNullable(series.Earlier) : null)),
        data.Columns,
        data.Rows.Select(row => row.Cells),
        data.Omitted,
        Json.NullIfEmpty(data.Error),
        data.Warnings);

    private static double?[] ToNullable(IEnumerable<double> values) => [.. values.Select(v => double.IsFinite(v) ? v : (double?)null)];
}

/// <param name="Text">The last value with its unit.</param>
/// <param name="Min">The lower edge of the band that summarizes the series beyond the limit.</param>
/// <param name="Earlier">The values from the period that the explorer compares with.</param>
/// <param name="Color">The index of the line's color in the palette.</param>
internal sealed record PanelSeriesDto(
    string Name, int Color, string Text, string? Level, string? Node, double?[] Values, double?[]? Min, double?[]? Max, double?[]? Earlier);
