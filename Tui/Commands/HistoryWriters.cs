namespace ClusterMonitor.Tui.Commands;

/// <summary>Writes history in chunks so that the whole result does not have to fit in memory.</summary>
internal interface IHistoryWriter
{
    /// <summary>Writes the next chunk. Chunks are grouped by node and arrive in chronological order.</summary>
    void Write(HistoryResponse chunk);

    void Complete()
    {
    }
}

/// <summary>Writes a single series as one JSON object, streaming its points as they arrive.</summary>
internal sealed class HistoryJsonWriter(TextWriter output, MetricSelector requestedSelector) : IHistoryWriter
{
    /// <summary>The separator to write before the next points, or null if nothing has been written yet.</summary>
    private string? _separator;

    /// <summary>Any chunk can have warnings, so they are written after the points.</summary>
    private readonly HashSet<string> _warnings = [];

    public void Write(HistoryResponse chunk)
    {
        var series = chunk.Series.Count > 0 ? chunk.Series[0] : new HistorySeries();
        series.Selector ??= requestedSelector;
        _warnings.UnionWith(chunk.Warnings);
        if (_separator is null)
        {
            var header = new HistoryResponse { Node = chunk.Node, StepMs = chunk.StepMs };
            var emptySeriesJson = Json.Serialize(
                new SeriesDto(header, new HistorySeries { Selector = series.Selector, Unit = series.Unit }));
            output.Write(emptySeriesJson[..^"]}".Length]);
            _separator = "";
        }

        if (series.TimeMs.Count > 0)
        {
            output.Write(_separator + Json.Serialize(new SeriesDto(chunk, series).Points)[1..^1]);
            _separator = ",";
        }
    }

    public void Complete()
    {
        if (_separator is not null)
        {
            output.WriteLine(_warnings.Count == 0 ? "]}" : $"],\"warnings\":{Json.Serialize<IEnumerable<string>>(_warnings)}}}");
        }
    }
}

/// <summary>
/// Writes multiple series as JSON Lines, with one line per series and chunk. Each line has the same shape as the single-series output.
/// </summary>
internal sealed class HistoryJsonLinesWriter(TextWriter output) : IHistoryWriter
{
    public void Write(HistoryResponse chunk)
    {
        foreach (var series in chunk.Series)
        {
            if (series.TimeMs.Count > 0 || chunk.Warnings.Count > 0)
            {
                output.WriteLine(Json.Serialize(new SeriesDto(chunk, series)));
            }
        }
    }
}

/// <summary>
/// Writes CSV (RFC 4180) with round-trip number formatting. Output with multiple series has additional columns that identify each series.
/// </summary>
internal sealed class HistoryCsvWriter(TextWriter output, bool isMultiSeries) : IHistoryWriter
{
    private readonly CsvWriter _csv = new();
    private bool _isHeaderWritten;

    public void Write(HistoryResponse chunk)
    {
        EnsureHeader();
        foreach (var series in chunk.Series)
        {
            string[] seriesColumns = isMultiSeries
                ? [chunk.Node, series.Selector?.Metric ?? "", MetricSelectors.FormatAttributes(series.Selector)]
                : [];
            for (var i = 0; i < series.TimeMs.Count; i++)
            {
                _csv.WriteNumber(series.TimeMs[i]);
                _csv.WriteText(seriesColumns);
                _csv.WriteNumber(series.MinOf(i));
                _csv.WriteNumber(series.Avg[i]);
                _csv.WriteNumber(series.MaxOf(i));
                _csv.EndRow();
            }
        }

        _csv.FlushTo(output);
    }

    public void Complete()
    {
        EnsureHeader();
        _csv.FlushTo(output);
        output.Flush();
    }

    private void EnsureHeader()
    {
        if (!_isHeaderWritten)
        {
            _isHeaderWritten = true;
            string[] seriesColumns = isMultiSeries ? ["node", "metric", "attributes"] : [];
            _csv.WriteText(["time_ms", .. seriesColumns, "min", "avg", "max"]);
            _csv.EndRow();
        }
    }
}

/// <summary>Writes a human-readable table for each series, and rejects results that exceed the row limit.</summary>
internal sealed class HistoryTableWriter(CommandOutput output) : IHistoryWriter
{
    private const int MaxRows = 20_000;

    private readonly List<(HistoryResponse Part, HistorySeries Series)> _series = [];
    private int _rowCount;

    public void Write(HistoryResponse chunk)
    {
        foreach (var series in chunk.Series)
        {
            _rowCount += series.TimeMs.Count;
            if (_rowCount > MaxRows)
            {
                throw new UsageError(
                    $"the result exceeds {MaxRows} rows; use a larger --step, a shorter time range, --csv or --json");
            }

            var existingIndex = _series.FindIndex(s => s.Part.Node == chunk.Node && Equals(s.Series.Selector, series.Selector));
            if (existingIndex >= 0)
            {
                _series[existingIndex].Series.MergeFrom(series);
            }
            else
            {
                _series.Add((chunk, series));
            }
        }
    }

    public void Complete()
    {
        foreach (var (chunk, series) in _series)
        {
            MetricTableWriter.WriteHistory(output, chunk, series, new Clock(output.Context.Time));
        }
    }
}
