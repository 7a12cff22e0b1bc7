namespace ClusterMonitor.Client.Dtos;

/// <param name="Board">The charts as the panels of a board. The rows of each panel summarize its lines.</param>
/// <param name="Charts">One for each panel.</param>
/// <param name="FirstSample">The time at which the first line starts, if that is after the start of the range.</param>
/// <param name="ShortenedRangeMs">The duration that the charts cover, if it is shorter than the requested range.</param>
internal sealed record ExplorerDto(
    BoardDto Board, IEnumerable<ExplorerChartDto> Charts, DateTimeOffset? FirstSample, long? ShortenedRangeMs)
{
    public static ExplorerDto From(BoardFrame frame) => new(
        BoardDto.From(frame),
        frame.Explorer.Charts.Select(c => new ExplorerChartDto(
            c.Metric, c.Description, c.Query, c.Unit, c.RuleQuery, c.Threshold, c.FileName)),
        Json.ToTimestamp(frame.Explorer.FirstSampleMs),
        frame.Explorer.ShortenedRangeMs > 0 ? frame.Explorer.ShortenedRangeMs : null);
}

/// <param name="Unit">The unit as it is written in the definition of a panel.</param>
/// <param name="RuleQuery">The query without variables.</param>
/// <param name="Threshold">A suggested threshold for a rule.</param>
internal sealed record ExplorerChartDto(
    string Metric, string Description, string Query, string Unit, string RuleQuery, string Threshold, string FileName);

/// <param name="Start">The offset in the prefix from which a completion replaces it.</param>
internal sealed record CompletionsDto(int Start, IEnumerable<CompletionDto> Completions);

internal sealed record CompletionDto(string Text, string Description);

internal sealed record CsvDto(string Csv);
