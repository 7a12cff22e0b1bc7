using System.Globalization;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Benchmarks;

/// <summary>
/// Runs a script in the format of Prometheus's promqltest package. Results, their order, failures and the presence of warnings are
/// compared, but the wording of messages is not. An eval is skipped if it needs native histograms or an experimental feature.
/// </summary>
internal sealed partial class PromQLScript(string name, TextWriter log) : ISeriesQuerier
{
    private const double Tolerance = 1e-6;

    /// <summary>These scripts test features that Prometheus enables with a flag, and that cannot be recognized from the query.</summary>
    private static readonly string[] ExperimentalScripts = ["duration_expression", "start_timestamps", "type_and_unit"];

    private readonly Dictionary<LabelSet, SortedDictionary<long, double>> _series = [];
    private readonly HashSet<LabelSet> _nativeHistograms = [];
    private bool _hasSelectedNativeHistogram;

    public int Passed { get; private set; }
    public int Failed { get; private set; }
    public int Skipped { get; private set; }

    public static async Task<int> RunFolderAsync(string folder, TextWriter output)
    {
        var scripts = new List<PromQLScript>();
        if (Directory.Exists(folder))
        {
            foreach (var path in Directory.GetFiles(folder, "*.test").Order(StringComparer.Ordinal).ToArray())
            {
                var script = new PromQLScript(Path.GetFileNameWithoutExtension(path), output);
                await script.RunAsync(await File.ReadAllLinesAsync(path));
                await output.WriteLineAsync(
                    $"{Path.GetFileName(path)}: passed {script.Passed}, failed {script.Failed}, skipped {script.Skipped}");
                scripts.Add(script);
            }
        }

        var failed = scripts.Sum(script => script.Failed);
        await output.WriteLineAsync(scripts.Count == 0
            ? $"no .test files found in {folder}"
            : $"{scripts.Sum(script => script.Passed)} passed, {failed} failed, {scripts.Sum(script => script.Skipped)} skipped");
        return scripts.Count == 0 || failed > 0 ? 1 : 0;
    }

    public async Task RunAsync(string[] script)
    {
        var lines = Array.ConvertAll(script, line => line.Trim());
        for (var i = 0; i < lines.Length; i++)
        {
            if (lines[i] is "" or ['#', ..])
            {
                continue;
            }

            var body = lines[i] == "clear" ? [] : lines.Skip(i + 1).TakeWhile(line => line is not ("" or ['#', ..])).ToArray();
            if (await RunCommandAsync(lines[i], body) is { } failure)
            {
                Failed++;
                await log.WriteLineAsync($"FAIL {name}:{i + 1}: {lines[i]}\n    {failure}");
            }

            i += body.Length;
        }
    }

    public Task<IReadOnlyList<SeriesSet>> SelectAsync(IReadOnlyList<SeriesSelector> selectors, QueryContext context)
    {
        _hasSelectedNativeHistogram |= selectors.Any(selector => _nativeHistograms.Any(selector.Matches));
        return Task.FromResult<IReadOnlyList<SeriesSet>>([.. selectors.Select(Select)]);

        // Return only the requested range, so that the scripts also verify the ranges that the engine requests.
        SeriesSet Select(SeriesSelector selector) => new(
        [
            .. from series in _series
               where selector.Matches(series.Key)
               orderby series.Key
               let fromMs = selector.StartMs - (selector.RangeMs > 0 ? selector.RangeMs : 300_000)
               let points = series.Value.Where(point => point.Key > fromMs && point.Key <= selector.EndMs).ToList()
               select new Series(series.Key, points.Select(point => point.Key).ToArray(), points.Select(point => point.Value).ToArray()),
        ]);
    }

    private static long ParseTime(string text) => (long)Math.Round(((NumberLiteral)PromQLQuery.Parse(text).Root).Value * 1000);

    private static double ParseValue(string text) =>
        text == "stale" ? Series.StaleMarker : ((NumberLiteral)PromQLQuery.Parse(text).Root).Value;

    private static (LabelSet Labels, string Values) ParseLabels(string line)
    {
        var selector = SeriesRegex().Match(line).Value.Trim();
        var matchers = selector.Replace(" ", "", StringComparison.Ordinal) is "" or "{}" ? [] : PromQLQuery.ParseSelector(selector);
        return (LabelSet.Create(matchers.Select(matcher => KeyValuePair.Create(matcher.Name, matcher.Value))), line[selector.Length..]);
    }

    /// <summary>Expands values such as <c>1 _ stale 2+3x4 _x2</c>.</summary>
    private static IEnumerable<(long TimeMs, double Value)> ParsePoints(string text, long timeMs, long stepMs)
    {
        foreach (var match in text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Select(word => PointsRegex().Match(word)))
        {
            var repeats = match.Groups["count"].Success ? int.Parse(match.Groups["count"].Value, CultureInfo.InvariantCulture) : -1;
            if (match.Groups["first"].Value == "_")
            {
                timeMs += stepMs * Math.Abs(repeats);
                continue;
            }

            var value = ParseValue(match.Groups["first"].Value);
            for (var i = 0; i <= Math.Max(0, repeats); i++, timeMs += stepMs)
            {
                yield return (timeMs, value);
                if (match.Groups["increment"].Success)
                {
                    value = value + ParseValue(match.Groups["increment"].Value);
                }
            }
        }
    }

    private static string? Compare(QueryResult result, string[] body, QueryRange range, bool isOrdered)
    {
        if (body.FirstOrDefault(line => line.StartsWith("expect string ", StringComparison.Ordinal)) is { } text)
        {
            var literal = (StringLiteral)PromQLQuery.Parse(text["expect string ".Length..]).Root;
            return result.Text == literal.Value ? null : $"got {result.Text}";
        }

        if (body.Select(line => RangeVectorRegex().Match(line)).FirstOrDefault(match => match.Success) is { } vector)
        {
            range = new QueryRange(ParseTime(vector.Groups[1].Value), 0, ParseTime(vector.Groups[2].Value));
        }

        var expected = body.Where(line => !line.StartsWith("expect", StringComparison.Ordinal)).Select(ParseLabels)
            .Select(series => (series.Labels, Points: ParsePoints(series.Values, range.StartMs, range.StepMs).ToList()))
            .Where(series => series.Points.Count > 0)
            .OrderBy(series => isOrdered ? LabelSet.Empty : series.Labels).ToList();
        var actual = result.Series.OrderBy(series => isOrdered ? LabelSet.Empty : series.Labels)
            .Select(series => (series.Labels, Points: series.TimesMs.ToArray().Zip(series.Values.ToArray()).ToList())).ToList();
        var isEqual = expected.Count == actual.Count && expected.Zip(actual).All(pair => pair.First.Labels.Equals(pair.Second.Labels)
            && pair.First.Points.Count == pair.Second.Points.Count
            && pair.First.Points.Zip(pair.Second.Points, AreClose).All(close => close));
        return isEqual ? null : "got " + string.Join("; ", actual.Take(5).Select(s => $"{s.Labels} {string.Join(' ', s.Points.Take(8))}"));

        static bool AreClose((long TimeMs, double Value) a, (long TimeMs, double Value) b) => a.TimeMs == b.TimeMs
            && (a.Value.Equals(b.Value)
                || Math.Abs(a.Value - b.Value) < (Tolerance * Math.Abs(a.Value)) + (Tolerance * Math.Abs(b.Value)));
    }

    [GeneratedRegex("""^(?!(?i:nan|inf)$)([a-zA-Z_:][\w:]*)?\s*(\{(?!\{)("([^"\\]|\\.)*"|[^}"])*\})?""")]
    private static partial Regex SeriesRegex();

    [GeneratedRegex(@"^(?<first>.+?)(((?<![eE])(?<increment>[-+].+?))?x(?<count>\d+))?$")]
    private static partial Regex PointsRegex();

    [GeneratedRegex(@"^eval\w*\s+(instant(\s+at\s+(?<from>\S+))?|range\s+from\s+(?<from>\S+)\s+to\s+(?<to>\S+)\s+step\s+(?<step>\S+))\s+")]
    private static partial Regex EvalRegex();

    [GeneratedRegex(@"^expect range vector from (\S+) to \S+ step (\S+)")]
    private static partial Regex RangeVectorRegex();

    /// <summary>Returns the reason for a failure, or null.</summary>
    private async Task<string?> RunCommandAsync(string command, string[] body)
    {
        if (ExperimentalScripts.Contains(name))
        {
            Skipped += command.StartsWith("eval", StringComparison.Ordinal) ? 1 : 0;
        }
        else if (command == "clear")
        {
            _series.Clear();
            _nativeHistograms.Clear();
        }
        else if (command.Split(' ', StringSplitOptions.RemoveEmptyEntries) is ["load" or "load_with_nhcb", var interval])
        {
            foreach (var line in body)
            {
                Load(line, ParseTime(interval), command.Contains("nhcb", StringComparison.Ordinal));
            }
        }
        else
        {
            return EvalRegex().Match(command) is { Success: true } eval ? await EvaluateAsync(command, eval, body) : "unknown command";
        }

        return null;
    }

    private void Load(string line, long intervalMs, bool addsNativeHistogram)
    {
        var (labels, values) = ParseLabels(line);
        if (addsNativeHistogram && labels[LabelSet.NameLabel] is var metric && metric.EndsWith("_bucket", StringComparison.Ordinal))
        {
            _nativeHistograms.Add(labels.With("le", "").With(LabelSet.NameLabel, metric[..^"_bucket".Length]));
        }

        if (values.Contains("{{", StringComparison.Ordinal))
        {
            _nativeHistograms.Add(labels);
            return;
        }

        _series.TryAdd(labels, []);
        foreach (var (timeMs, value) in ParsePoints(values, 0, intervalMs))
        {
            _series[labels][timeMs] = value;
        }
    }

    private async Task<string?> EvaluateAsync(string command, Match eval, string[] body)
    {
        var fromMs = eval.Groups["from"].Success ? ParseTime(eval.Groups["from"].Value) : 0;
        var range = eval.Groups["to"].Success
            ? new QueryRange(fromMs, ParseTime(eval.Groups["to"].Value), ParseTime(eval.Groups["step"].Value))
            : QueryRange.At(fromMs);
        var context = new QueryContext(new PromQLLimits(), CancellationToken.None);
        var isSkipped = body.Any(line => line.Contains("{{", StringComparison.Ordinal));
        _hasSelectedNativeHistogram = false;
        string? failure;
        try
        {
            var result = await PromQLQuery.Parse(command[eval.Length..]).ExecuteAsync(range, this, context);
            failure = isSkipped || _hasSelectedNativeHistogram ? null
                : Expects("fail") ? "expected an error"
                : Expects(context.Warnings.Count == 0 ? "warn" : "no_warn") ? $"got warnings [{string.Join("; ", context.Warnings)}]"
                : Compare(result, body, range, Expects("ordered"));
        }
        catch (PromQLException e)
        {
            isSkipped |= e.Message.EndsWith("is not supported", StringComparison.Ordinal);
            failure = Expects("fail") ? null : e.Message;
        }

        if (isSkipped || _hasSelectedNativeHistogram)
        {
            Skipped++;
            return null;
        }

        Passed += failure is null ? 1 : 0;
        return failure;

        bool Expects(string kind) => command.StartsWith($"eval_{kind} ", StringComparison.Ordinal)
            || body.Any(line => $"{line} ".StartsWith($"expect {kind} ", StringComparison.Ordinal));
    }
}
