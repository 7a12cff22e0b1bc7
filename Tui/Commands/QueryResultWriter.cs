using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Writes a PromQL result as a table, a chart or CSV.</summary>
internal static class QueryResultWriter
{
    private const int MaxChartLines = 8;
    private const int ChartHeight = 16;
    private const int DefaultWidth = 100;

    public static async Task WriteTextAsync(CommandInvocation run, PromQLRequest request, PromQLResult result, bool hasEnd)
    {
        if (result.Type == PromQLResultType.Matrix)
        {
            // Keeps the letter of each line the same between runs. The order of a vector is preserved for sort and topk.
            var sorted = result.Series.OrderBy(series => string.Join('\0', series.Labels), StringComparer.Ordinal).ToList();
            result = new PromQLResult { Type = result.Type, Series = { sorted } };
        }

        var labels = result.Series.Select(series => series.GetLabels()).ToList();
        var names = GetColumnNames(labels);
        OutputColumn[] labelColumns = [.. names.Select(name => CreateLabelColumn(name, names, labels))];
        var clock = new Clock(run.Context.Time);
        if (result.Type == PromQLResultType.String)
        {
            await run.PrintAsync(result.Strings[0]).ConfigureAwait(false);
        }
        else if (result.Series.Count == 0)
        {
            run.Context.WriteError("no series match the query");
        }
        else if (request.StepMs > 0)
        {
            var endLabel = hasEnd ? FormatTime(request.EndMs) : "now";
            run.Context.Out.Write(DrawChart(run.Context, request, result, endLabel));
            var rows = result.Series.Select((series, i) => (string[])[GetLineLabel(i), .. GetCells(i), .. Summarize(series.GetValues())]);
            run.Output.WriteTable(
                [Value("LINE"), .. labelColumns, Value("MIN", 2), Value("MEAN", 1), Value("MAX", 1), Value("LAST")], rows);
        }
        else if (result.Type == PromQLResultType.Matrix)
        {
            var rows = result.Series.SelectMany((series, i) => GetPoints(series)
                .Select(point => (string[])[.. GetCells(i), FormatTime(point.TimeMs), PrometheusJsonWriter.FormatValue(point.Value)]));
            run.Output.WriteTable([.. labelColumns, Value("TIME"), Value("VALUE")], rows);
        }
        else if (result.Type == PromQLResultType.Vector)
        {
            var rows = result.Series.Select((series, i) => (string[])[.. GetCells(i), FormatRounded(series.GetValues()[0])]);
            run.Output.WriteTable([.. labelColumns, Value("VALUE")], rows);
        }
        else
        {
            await run.PrintAsync(PrometheusJsonWriter.FormatValue(result.Series[0].GetValues()[0])).ConfigureAwait(false);
        }

        IEnumerable<string> GetCells(int series) => names.Select(name => labels[series].GetValueOrDefault(name, "-"));

        string GetLineLabel(int series) => series < MaxChartLines ? LineChart.GetLineLabel(series).ToString() : "-";

        string FormatTime(long timeMs) => timeMs is >= 0 and < 253_402_214_400_000
            ? clock.FormatTimestamp(timeMs, new char[Quantity.BufferSize]).ToString()
            : timeMs.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>Writes CSV (RFC 4180) with one column per label.</summary>
    public static void WriteCsv(TextWriter output, PromQLRequest request, PromQLResult result)
    {
        var labels = result.Series.Select(series => series.GetLabels()).ToList();
        List<string> names = [.. labels.SelectMany(set => set.Keys).Distinct().Order(StringComparer.Ordinal)];
        var csv = new CsvWriter();
        csv.WriteText(["time_ms", .. names, "value"]);
        csv.EndRow();
        foreach (var text in result.Strings)
        {
            csv.WriteNumber(request.StartMs);
            csv.WriteText(text);
            csv.EndRow();
        }

        csv.FlushTo(output);
        foreach (var (series, set) in result.Series.Zip(labels))
        {
            string[] cells = [.. names.Select(name => set.GetValueOrDefault(name, ""))];
            foreach (var (timeMs, value) in GetPoints(series))
            {
                csv.WriteNumber(timeMs);
                csv.WriteText(cells);
                csv.WriteText(PrometheusJsonWriter.FormatValue(value));
                csv.EndRow();
            }

            csv.FlushTo(output);
        }
    }

    /// <summary>Returns the number of columns that charts use.</summary>
    public static int GetWidth(ProgramContext context)
    {
        var width = int.TryParse(context.Environment.GetValueOrDefault("COLUMNS"), CultureInfo.InvariantCulture, out var columns) ? columns
            : context.Terminals.IsOutputTerminal ? context.GetTerminalSize().Columns
            : DefaultWidth;
        return Math.Clamp(width, 40, 200);
    }

    /// <summary>A narrow terminal can drop a label that tells no more series apart than the labels before it.</summary>
    private static OutputColumn CreateLabelColumn(string name, List<string> names, List<Dictionary<string, string>> labels)
    {
        var earlierNames = names.TakeWhile(other => other != name).ToList();
        var isRedundant = CountDistinct([.. earlierNames, name]) == CountDistinct(earlierNames);

        // Labels with one value for all series are dropped first.
        var priority = 3 + earlierNames.Count + (CountDistinct([name]) == 1 ? names.Count : 0);
        return Value(name == "__name__" ? "METRIC" : name, isRedundant && name != "node" ? priority : Required);

        int CountDistinct(List<string> keys) => labels.DistinctBy(set => string.Join('\0', keys.Select(set.GetValueOrDefault))).Count();
    }

    /// <summary>Puts the name and the node first, and omits <c>instance</c> if it only repeats the node.</summary>
    private static List<string> GetColumnNames(List<Dictionary<string, string>> labels) =>
    [
        .. labels.SelectMany(set => set.Keys).Distinct()
            .Where(name => name != "instance" || labels.Exists(set => set.GetValueOrDefault(name) != set.GetValueOrDefault("node")))
            .OrderBy(name => name switch { "__name__" => 0, "node" => 1, _ => 2 })
            .ThenBy(name => name, StringComparer.Ordinal),
    ];

    private static IEnumerable<(long TimeMs, double Value)> GetPoints(PromQLSeries series) =>
        series.GetTimesMs().ToArray().Zip(series.GetValues().ToArray());

    private static string[] Summarize(ReadOnlySpan<double> values)
    {
        var known = values.ToArray().Where(value => !double.IsNaN(value)).DefaultIfEmpty(double.NaN).ToList();
        return [FormatRounded(known.Min()), FormatRounded(known.Average()), FormatRounded(known.Max()), FormatRounded(values[^1])];
    }

    /// <summary>Rounds to six significant digits, but keeps all digits before the decimal point.</summary>
    private static string FormatRounded(double value) => PrometheusJsonWriter.FormatValue(
        !double.IsFinite(value) ? value
        : Math.Abs(value) >= 1e5 ? Math.Round(value)
        : double.Parse(value.ToString("G6", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture));

    private static string DrawChart(ProgramContext context, PromQLRequest request, PromQLResult result, string endLabel)
    {
        var width = GetWidth(context);
        var lines = result.Series.Take(MaxChartLines).Select(series => Resample(series, request, AreaChart.GetColumnCount(width))).ToList();
        if (!lines.Exists(values => values.Any(double.IsFinite)))
        {
            return "";
        }

        var min = lines.SelectMany(values => values).Where(value => value < 0).DefaultIfEmpty().Min();
        var offset = min < 0 ? -AreaChart.RoundUpAxisMax(-min) : 0;

        // The output has no colors, so several lines are drawn with their letters, as on a monochrome terminal.
        var tier = TerminalStatus.IsUtf8(name => context.Environment.GetValueOrDefault(name)) ? GlyphTier.Full : GlyphTier.Ascii;
        var theme = new Theme(lines.Count == 1 ? ColorDepth.TrueColor : ColorDepth.None, tier);
        var screen = new Screen(width, ChartHeight);
        var title = result.Series.Count > MaxChartLines ? $"first {MaxChartLines} of {result.Series.Count} series" : request.Expression;
        LineChart.Draw(
            screen,
            new Rect(0, 0, width, ChartHeight),
            theme,
            new ChartStyle(title.ReplaceLineEndings(" "), ChartUnit.Number) { AxisOffset = offset },
            [.. lines.Select((values, i) =>
                new ChartLine(Rgb.Default, LineChart.GetLineLabel(i), Array.ConvertAll(values, v => v - offset)))],
            TimeSpan.FromMilliseconds(request.EndMs - request.StartMs),
            endLabel);
        return screen.Dump(trimRight: true);
    }

    /// <summary>Spreads each point over the columns of its step. If points share a column, the largest magnitude is kept.</summary>
    private static double[] Resample(PromQLSeries series, PromQLRequest request, int columnCount)
    {
        var columns = new double[columnCount];
        Array.Fill(columns, double.NaN);
        var stepCount = ((request.EndMs - request.StartMs) / request.StepMs) + 1;
        foreach (var (timeMs, value) in GetPoints(series).Where(point => double.IsFinite(point.Value)))
        {
            var step = (timeMs - request.StartMs) / request.StepMs;
            var first = step * columnCount / stepCount;
            for (var column = first; column == first || column < (step + 1) * columnCount / stepCount; column++)
            {
                columns[column] = double.MaxMagnitudeNumber(columns[column], value);
            }
        }

        return columns;
    }
}
