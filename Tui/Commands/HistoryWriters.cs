namespace ClusterMonitor.Tui;

/// <summary>Takes a history part by part; only one part is in memory.</summary>
internal interface IHistoryWriter
{
    /// <summary>The next part of a node's series. Parts of a node follow each other in time; then comes the next node.</summary>
    void Write(HistoryAnswer part);

    void End()
    {
    }
}

/// <summary>One series: one JSON object, whose points are written as they come.</summary>
internal sealed class HistoryJsonWriter(TextWriter output, MetricSelector asked) : IHistoryWriter
{
    /// <summary>Text before the next points; null: nothing is written yet.</summary>
    private string? _separator;

    public void Write(HistoryAnswer part)
    {
        var series = part.Series.Count > 0 ? part.Series[0] : new HistorySeries();
        series.Selector ??= asked;
        if (_separator is null)
        {
            var empty = Json.Text(new SeriesDto(part, new HistorySeries { Selector = series.Selector, Unit = series.Unit }));
            output.Write(empty[..^"]}".Length]);
            _separator = "";
        }

        if (series.TimeMs.Count > 0)
        {
            output.Write(_separator + Json.Text(new SeriesDto(part, series).Points)[1..^1]);
            _separator = ",";
        }
    }

    public void End()
    {
        if (_separator is not null)
        {
            output.WriteLine("]}");
        }
    }
}

/// <summary>Many series: a line of JSON for each part of each, of the same members as one series has.</summary>
internal sealed class HistoryJsonLinesWriter(TextWriter output) : IHistoryWriter
{
    public void Write(HistoryAnswer part)
    {
        foreach (var series in part.Series)
        {
            if (series.TimeMs.Count > 0)
            {
                output.WriteLine(Json.Text(new SeriesDto(part, series)));
            }
        }
    }
}

/// <summary>RFC 4180, numbers so that they read back the same. With many series there are columns that identify them.</summary>
internal sealed class HistoryCsvWriter(TextWriter output, bool many) : IHistoryWriter
{
    private readonly StringBuilder _text = new();
    private bool _begun;

    public void Write(HistoryAnswer part)
    {
        Begin();
        var culture = CultureInfo.InvariantCulture;
        foreach (var series in part.Series)
        {
            var attributes = MetricSelectors.Attributes(series.Selector);
            var which = many ? $"{Field(part.Node)},{Field(series.Selector?.Metric ?? "")},{Field(attributes)}," : "";
            for (var i = 0; i < series.TimeMs.Count; i++)
            {
                _text.Append(culture, $"{series.TimeMs[i]},{which}{series.MinOf(i):R},{series.Avg[i]:R},{series.MaxOf(i):R}\r\n");
            }
        }

        output.Write(_text);
        _text.Clear();
    }

    public void End()
    {
        Begin();
        output.Write(_text);
        output.Flush();
    }

    private static string Field(string text) =>
        text.AsSpan().IndexOfAny(",\"\r\n") < 0 ? text : $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private void Begin()
    {
        if (!_begun)
        {
            _begun = true;
            _text.Append(many ? "time_ms,node,metric,attributes,min,avg,max\r\n" : "time_ms,min,avg,max\r\n");
        }
    }
}

/// <summary>A table for people, of each series; what nobody would read is refused.</summary>
internal sealed class HistoryTableWriter(ProgramContext context) : IHistoryWriter
{
    private const int MostRows = 20_000;

    private readonly List<(HistoryAnswer Part, HistorySeries Series)> _series = [];
    private int _rows;

    public void Write(HistoryAnswer part)
    {
        foreach (var series in part.Series)
        {
            _rows += series.TimeMs.Count;
            if (_rows > MostRows)
            {
                throw new UsageError(
                    $"that is a table of more than {MostRows} lines: ask for a longer --step or a shorter time, or for --csv or --json");
            }

            var known = _series.FindIndex(s => s.Part.Node == part.Node && Equals(s.Series.Selector, series.Selector));
            if (known >= 0)
            {
                _series[known].Series.MergeFrom(series);
            }
            else
            {
                _series.Add((part, series));
            }
        }
    }

    public void End()
    {
        foreach (var (part, series) in _series)
        {
            ReportTables.WriteHistory(context, part, series, new Clock(context.Time));
        }
    }
}
