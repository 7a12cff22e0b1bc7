using System.Text.RegularExpressions;
using ClusterMonitor.Seed.PromQL;
using static ClusterMonitor.Seed.Api.Boards.Explorer.ExplorerQueryBuilder;

namespace ClusterMonitor.Seed.Api.Boards.Explorer;

/// <summary>Turns the choices of the explorer into a temporary board and evaluates it. Instances are thread-safe.</summary>
/// <param name="send">Runs a query. A failure is returned as the error of the result.</param>
internal sealed partial class MetricExplorer(BoardEvaluator evaluator, Func<PromQLRequest, Task<PromQLResult>> send, TimeProvider time)
{
    public const string Overview = "overview";

    /// <summary>Charts the memory and CPU usage of all programs, or of the one whose name follows.</summary>
    public const string Program = "program";

    /// <summary>Charts the memory and CPU usage of all users, or of the one whose name follows.</summary>
    public const string User = "user";

    private const int MaxUnmatchedTerms = 3;
    private const int MinVisibleSteps = 10;
    private const long MaxOffsetMs = 3650 * TimeSpan.MillisecondsPerDay;

    /// <summary>Longer ranges have steps of at least 15 s.</summary>
    private const long MaxUnaveragedRangeMs = 25 * TimeSpan.MillisecondsPerMinute;

    /// <summary>The longest range that has a step of one second on any display.</summary>
    private const long LatestRangeMs = 10_000;

    private static readonly string[] OverviewMetrics = ["cpu", "mem", "rx", "tx", "read", "write"];
    private static readonly TimeSpan PanelLifetime = TimeSpan.FromMinutes(10);

    private readonly ResultCache _cache = new(time);

    /// <exception cref="UserError">A choice is invalid.</exception>
    public async Task<BoardFrame> EvaluateAsync(BoardQuery query)
    {
        var choices = query.Explorer;
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var catalogFromMs = Math.Clamp(query.FromMs, 0, nowMs - (12 * TimeSpan.MillisecondsPerHour));
        var catalog = new ExplorerCatalog(send, _cache, catalogFromMs, query.Scope);
        if (choices.Complete.Length > 0)
        {
            return new BoardFrame { Explorer = await new ExplorerCompleter(catalog).CompleteAsync(choices).ConfigureAwait(false) };
        }

        if (choices.OffsetMs is < 0 or > MaxOffsetMs)
        {
            throw new UsageError("the earlier period must be at most 10 years ago");
        }

        List<Chart> charts = choices.Expression.Length > 0
            ? [await CreateChartAsync(catalog, choices.Expression).ConfigureAwait(false)]
            : await CreateChartsAsync(catalog, choices, query.ToMs - query.FromMs > MaxUnaveragedRangeMs).ConfigureAwait(false);
        var request = new BoardQuery(query) { Explorer = null, ToMs = Math.Min(query.ToMs, nowMs) };
        if (request.FromMs < request.ToMs)
        {
            request.FromMs = Math.Max(0, request.ToMs - (query.ToMs - query.FromMs));
        }

        var frame = await EvaluateAsync(charts, request, allLines: choices.HasCsvZone).ConfigureAwait(false);
        var shortenedRangeMs = 0L;
        if (await FindRecentDataAsync(frame, charts, request, choices.HasCsvZone).ConfigureAwait(false) is var (recent, recentRequest))
        {
            frame = recent;
            request = recentRequest;
            shortenedRangeMs = request.ToMs - request.FromMs;
        }

        var earlierName = choices.OffsetMs > 0 ? $"{FormatOffset(choices.OffsetMs)} earlier" : null;
        if (earlierName is not null)
        {
            await AddEarlierAsync(frame, charts, request, choices.OffsetMs, earlierName).ConfigureAwait(false);
        }

        foreach (var (chart, panel) in charts.Zip(frame.Panels).Where(pair => pair.First.IsProgramMemory))
        {
            await AnnotateProgramMemoryAsync(panel.Data, chart, request).ConfigureAwait(false);
        }

        if (!choices.HasCsvZone && charts is [var single] && query.ToMs - query.FromMs > MaxUnaveragedRangeMs)
        {
            await SetLatestValuesAsync(frame.Panels[0].Data, single, request).ConfigureAwait(false);
        }

        foreach (var (chart, data) in charts.Zip(frame.Panels.Select(panel => panel.Data)))
        {
            foreach (var series in data.Series)
            {
                series.Id = "";
                if (series.Name.Length == 0)
                {
                    series.Name = chart.LineName;
                }
            }

            data.Warnings.Add(chart.Warnings);
            if (data is { Series.Count: 0, Error: "" })
            {
                data.Warnings.Add(chart.EmptyText);
            }
            else if (shortenedRangeMs > 0)
            {
                data.Warnings.Add($"showing only the last {Durations.Format(shortenedRangeMs)}, because there is no earlier data");
            }
        }

        if (choices.HasCsvZone)
        {
            return new BoardFrame { Explorer = new() { Csv = ExplorerTables.FormatCsv(frame, choices.CsvZone, earlierName) } };
        }

        frame.Board = new BoardInfo { Name = "explorer", Title = "Explorer", PanelCount = charts.Count };
        frame.Explorer = new ExplorerResult
        {
            FirstSampleMs = choices.Expression.Length > 0 ? 0 : Math.Max(FindFirstSample(frame), shortenedRangeMs > 0 ? request.FromMs : 0),
            ShortenedRangeMs = shortenedRangeMs,
        };
        foreach (var (chart, panel) in charts.Zip(frame.Panels))
        {
            ExplorerTables.AddSummary(panel.Data, chart.Unit, earlierName);
            frame.Explorer.Charts.Add(Describe(chart, panel.Data, query.ToMs - query.FromMs));
        }

        return frame;
    }

    private static long FindFirstSample(BoardFrame frame)
    {
        var emptySteps = frame.Panels.SelectMany(panel => panel.Data.Series)
            .Select(series => series.Values.TakeWhile(double.IsNaN).Count())
            .DefaultIfEmpty()
            .Min();

        // Each value covers the step that ends at its time.
        return emptySteps == 0 ? 0 : frame.StartMs + ((emptySteps - 1) * frame.StepMs);
    }

    private static string FormatOffset(long offsetMs) =>
        offsetMs % (7 * TimeSpan.MillisecondsPerDay) == 0 ? Quantity.FormatCount(offsetMs / 7 / TimeSpan.MillisecondsPerDay, "week")
        : offsetMs % TimeSpan.MillisecondsPerDay == 0 ? Quantity.FormatCount(offsetMs / TimeSpan.MillisecondsPerDay, "day")
        : Durations.Format(offsetMs);

    private static ExplorerChart Describe(Chart chart, PanelData data, long rangeMs) => new()
    {
        Metric = chart.Metric,
        Description = chart.Description,
        Query = chart.Query,
        Unit = PanelUnits.GetName(chart.Unit),
        RuleQuery = new QueryTemplate(rangeMs, TimeSpan.MillisecondsPerMinute)
            .Expand(chart.RuleQuery.Replace(Window, "5m", StringComparison.Ordinal)),
        Threshold = RuleSuggestion.SuggestThreshold(
            data.Series.SelectMany(series => series.Values.Concat(series.Max)).Where(double.IsFinite).DefaultIfEmpty(double.NaN).Max(),
            chart.Unit),
        FileName = $"{NonAlphanumeric().Replace(chart.Title, "-").Trim('-')}.csv",
    };

    private static async Task<Chart> CreateChartAsync(ExplorerCatalog catalog, string expression)
    {
        var single = FindSingleMetric(expression);
        var metric = single is var (name, _) ? await catalog.FindMetricAsync(name).ConfigureAwait(false) : null;
        return new Chart("query", expression, metric is not null && metric.IsCounter == single?.IsRate ? metric.Unit : "");
    }

    private static async Task<List<Chart>> CreateChartsAsync(ExplorerCatalog catalog, ExplorerQuery choices, bool averageGauges)
    {
        var combination = Combination.Parse(choices.Combine);
        var nodeTerms = SplitQuotedTerms(choices.Nodes).Select(ParseTerm).ToList();
        var nodes = nodeTerms.Count > 0 ? await catalog.ListNodesAsync().ConfigureAwait(false) : [];
        var ignoreNodeCase = false;
        List<string> unmatched = [];
        foreach (var (label, text) in nodeTerms)
        {
            var pattern = text.TrimStart('!');
            var isName = label == ExplorerCatalog.NodeLabel;
            var matches = nodes.Select(node => node.GetValueOrDefault(label, ""))
                .Where(value => isName ? NamePattern.MatchesHost(pattern, value) : NamePattern.Matches(pattern, value)).ToList();
            ignoreNodeCase |= matches.Exists(value => !NamePattern.Matches(pattern, value));
            unmatched.AddRange(matches.Count > 0 ? [] : [isName ? pattern : $"{label}={pattern}"]);
        }

        List<Chart> charts = [];
        foreach (var (text, subject) in await GetMetricsAsync(catalog, choices.Metric.Trim(), nodeTerms).ConfigureAwait(false))
        {
            var (metric, attributes) = await ResolveAsync(catalog, text, combination).ConfigureAwait(false);
            var isEach = combination.Function == Combination.Each;
            var query = Build(metric, nodeTerms.Concat(attributes), combination, ignoreNodeCase, averageGauges);
            var labels = combination.By.IsEmpty ? [] : await catalog.ListLabelsAsync(metric.QueryName).ConfigureAwait(false);
            charts.Add(new Chart(isEach ? subject : $"{subject}, {combination}", query, metric.Unit)
            {
                Metric = text,
                RuleQuery = Build(metric, nodeTerms.Concat(attributes), combination, ignoreNodeCase, averageGauges: true),

                // Like avg_over_time, the addition drops the metric name, so that both results have the same labels.
                LatestQuery = $"{Build(metric, nodeTerms.Concat(attributes), combination, ignoreNodeCase)} + 0",
                EstimateQuery = metric.Name == ProgramMetrics.Memory
                    ? $"max(max_over_time({BuildSelector(ProgramMetrics.MemoryEstimated, nodeTerms.Concat(attributes))}[{Window}])) == 1"
                    : "",
                Description = metric.Summary,
                LineName = !combination.By.IsEmpty ? $"no {string.Join(", ", combination.By)}" : combination.Function,
                EmptyText = ProgramMetrics.IsProgramMetric(metric.Name) && attributes.Count > 0
                    ? "the program was not followed in this time range; a rule on it starts its history"
                    : $"no selected node has reported {text} in this time range",
                Warnings =
                [
                    .. unmatched.Take(MaxUnmatchedTerms).Select(term => $"no node matches {FreeTextTruncator.Truncate(term)}"),
                    .. combination.By.Except(labels).Select(l => $"{text} has no label {l}{SpellingSuggester.FormatHint(l, labels)}"),
                ],
            });
        }

        return charts;
    }

    private static async Task<(string Metric, string Title)[]> GetMetricsAsync(
        ExplorerCatalog catalog, string choice, List<(string Label, string Pattern)> nodeTerms)
    {
        var words = choice.Split(' ', 2, StringSplitOptions.TrimEntries);
        var argument = words.Length > 1 ? words[1] : "";
        return words switch
        {
            [""] or [Overview] => [.. OverviewMetrics.Select(metric => (metric, SummaryColumn.Find(metric)!.Title))],
            [Program, ..] => await ProgramCharts.ForProgramAsync(argument, IsPersonAsync).ConfigureAwait(false),
            [User, ..] => ProgramCharts.ForUser(argument),
            _ => [(choice, choice)],
        };

        Task<bool> IsPersonAsync(string user)
        {
            var terms = nodeTerms.Append((UserMetrics.Attribute, user));
            return catalog.HasSeriesAsync(BuildSelector(ProgramMetrics.Memory, terms), BuildSelector(UserMetrics.Memory, terms));
        }
    }

    private static async Task<(CatalogMetric Metric, List<(string Label, string Pattern)> Attributes)> ResolveAsync(
        ExplorerCatalog catalog, string text, Combination combination)
    {
        var parts = text.Split('{', 2, StringSplitOptions.TrimEntries);
        if (parts[0].AsSpan().ContainsAny('(', '['))
        {
            throw new UsageError("the metric must be a name; enter PromQL as the query");
        }

        var terms = parts is [_, var rest] ? rest.TrimEnd('}').Split(',', StringSplitOptions.RemoveEmptyEntries) : [];
        if (Array.Find(terms, term => !term.Contains('=', StringComparison.Ordinal)) is { } invalid)
        {
            throw new UsageError($"invalid attribute \"{FreeTextTruncator.Truncate(invalid)}\"; use KEY=VALUE, such as device=sda");
        }

        var name = parts[0];
        List<(string Label, string Pattern)> attributes = [.. terms.Select(ParseTerm)
            .Select(term => term.Label == "job" && name.StartsWith("job.", StringComparison.Ordinal) ? ("job_name", term.Pattern) : term)];

        // Without a state, the sum of the CPU series includes idle time and is always 100%.
        if (name == SummaryColumn.Cpu.Metric)
        {
            var labels = attributes.Select(attribute => attribute.Label).Concat(combination.By).ToList();
            name = labels.Contains("cpu") ? "system_cpu_core_utilization" : labels.Contains("state") ? name : SummaryColumn.Cpu.FilterWord;
        }

        if (await catalog.FindMetricAsync(name).ConfigureAwait(false) is { } metric)
        {
            return (metric, attributes);
        }

        if (UserMetrics.IsUserMetric(name))
        {
            throw new UserError("no node reports the usage of users; it is recorded only where people run processes");
        }

        var names = (await catalog.ListMetricsAsync().ConfigureAwait(false)).Select(known => known.Name);
        throw new UserError(
            $"no node reports the metric \"{FreeTextTruncator.Truncate(name)}\"{SpellingSuggester.FormatHint(name, names)}");
    }

    [GeneratedRegex("[^A-Za-z0-9]+")]
    private static partial Regex NonAlphanumeric();

    /// <summary>Returns a copy of the results, because the evaluator shares them between viewers.</summary>
    private async Task<BoardFrame> EvaluateAsync(List<Chart> charts, BoardQuery request, bool allLines)
    {
        List<PanelDefinition> panels = [];
        foreach (var (title, expression, unit) in charts)
        {
            var panel = new PanelDefinition(
                BoardFormat.Line, title, BoardFormat.GridColumns / 2, unit, [new PanelQuery(expression, "", unit)])
            {
                HasAllLines = allLines,
                HasSeriesIds = true,
            };
            var bytes = ResultCache.ItemBytes + (sizeof(char) * (title.Length + expression.Length));

            // The identity of a panel is part of the key of its cached results.
            panels.Add(await _cache.GetAsync((title, expression, unit, allLines), PanelLifetime, () => Task.FromResult((panel, bytes)))
                .ConfigureAwait(false));
        }

        var query = new BoardQuery
        {
            FromMs = request.FromMs,
            ToMs = request.ToMs,
            Points = request.Points,
            Scope = request.Scope,
            Panels = { Enumerable.Range(0, panels.Count) },
        };
        return (await evaluator.EvaluateAsync(new Board("", "", [], [.. panels]), query).ConfigureAwait(false)).Clone();
    }

    /// <summary>
    /// Shortens the range to the lines if they cover only its last few steps. A chart ends at its last complete step, which can be hours
    /// ago, so an empty chart can also have recent data.
    /// </summary>
    /// <returns>The result for a shorter range, or null if the original result applies.</returns>
    private async Task<(BoardFrame Frame, BoardQuery Request)?> FindRecentDataAsync(
        BoardFrame frame, List<Chart> charts, BoardQuery request, bool allLines)
    {
        (BoardFrame, BoardQuery)? result = null;
        while (frame.Panels.All(panel => panel.Data.Error.Length == 0))
        {
            var ageMs = HasLines(frame) ? request.ToMs - FindFirstSample(frame) : request.ToMs % frame.StepMs;
            var rangeMs = Math.Max(1, (long)Math.Ceiling((double)ageMs / TimeSpan.MillisecondsPerMinute)) * TimeSpan.MillisecondsPerMinute;
            if (ageMs > MinVisibleSteps * frame.StepMs || 2 * rangeMs > request.ToMs - request.FromMs)
            {
                break;
            }

            request = new BoardQuery(request) { FromMs = request.ToMs - rangeMs };
            frame = await EvaluateAsync(charts, request, allLines).ConfigureAwait(false);
            if (HasLines(frame))
            {
                result = (frame, request);
            }
        }

        return result;

        static bool HasLines(BoardFrame candidate) => candidate.Panels.Any(panel => panel.Data.Series.Count > 0);
    }

    private async Task AnnotateProgramMemoryAsync(PanelData data, Chart chart, BoardQuery request)
    {
        if (data.Series.Count == 0)
        {
            return;
        }

        foreach (var series in data.Series)
        {
            ProgramCharts.RemoveExitReadings(series, chart.Unit);
        }

        var estimates = await EvaluateAsync([chart with { Query = chart.EstimateQuery }], request, allLines: false).ConfigureAwait(false);
        if (estimates.Panels[0].Data.Series.Count > 0)
        {
            data.Warnings.Add("includes an estimate: the memory that a program's processes share could not be measured");
        }
    }

    /// <summary>Reads the values at the end of the range, because the last step of a line is a mean and can be hours old.</summary>
    private async Task SetLatestValuesAsync(PanelData data, Chart chart, BoardQuery request)
    {
        if (data.Series.Count == 0)
        {
            return;
        }

        var recent = new BoardQuery(request) { FromMs = request.ToMs - LatestRangeMs, Points = MinVisibleSteps };
        var latest = await EvaluateAsync([chart with { Query = chart.LatestQuery }], recent, allLines: true).ConfigureAwait(false);
        var latestById = latest.Panels[0].Data.Series.ToLookup(series => series.Id, StringComparer.Ordinal);
        foreach (var series in data.Series)
        {
            series.Text = latestById[series.Id].FirstOrDefault()?.Text ?? PanelUnits.Format(double.NaN, chart.Unit);
        }
    }

    /// <summary>Shifts the range instead of adding <c>offset</c> to the selectors, which works for any expression.</summary>
    private async Task AddEarlierAsync(BoardFrame frame, List<Chart> charts, BoardQuery request, long offsetMs, string earlierName)
    {
        // Raw samples expire after a day, so the earlier period is read from minute rollups.
        var rangeMs = request.ToMs - request.FromMs;
        var paddingMs = Math.Max(TimeSpan.MillisecondsPerMinute, frame.StepMs);
        var toMs = request.ToMs - offsetMs + Math.Min(offsetMs, paddingMs);
        var spanMs = Math.Max(rangeMs + (2 * paddingMs), 10 * TimeSpan.MillisecondsPerMinute);
        var shifted = new BoardQuery(request) { FromMs = toMs - spanMs, ToMs = toMs, Points = (int)((spanMs + paddingMs - 1) / paddingMs) };
        var earlier = await EvaluateAsync(charts, shifted, allLines: true).ConfigureAwait(false);
        foreach (var (data, old) in frame.Panels.Zip(earlier.Panels, (a, b) => (a.Data, b.Data)))
        {
            var oldById = old.Series.ToLookup(series => series.Id, StringComparer.Ordinal);
            foreach (var series in data.Series.Where(series => series.Min.Count == 0))
            {
                if (oldById[series.Id].FirstOrDefault() is { Values: var values })
                {
                    // Each value covers the step that ends at its time.
                    var startMs = frame.StartMs - offsetMs - earlier.StartMs;
                    series.Earlier.Add(Enumerable.Range(0, series.Values.Count)
                        .Select(i => (int)Math.Ceiling((double)(startMs + (i * frame.StepMs)) / earlier.StepMs))
                        .Select(i => i >= 0 && i < values.Count ? values[i] : double.NaN));
                }
            }

            string[] notes = old.Error.Length > 0 ? [old.Error]
                : data.Series.Any(series => series.Earlier.Count > 0) ? [.. old.Warnings]
                : ["no data"];
            data.Warnings.Add(data.Series.Count > 0 ? notes.Select(note => $"{earlierName}: {note}") : []);
        }
    }

    private sealed record Chart(string Title, string Query, string Unit)
    {
        public string Metric { get; init; } = "";

        public string Description { get; init; } = "";

        /// <summary>Gets the query for a rule, which averages gauges regardless of the range.</summary>
        public string RuleQuery { get; init; } = Query;

        /// <summary>Gets the query for the latest values, which does not average gauges.</summary>
        public string LatestQuery { get; init; } = Query;

        /// <summary>Gets the query that has a result while the memory of a charted program is an estimate.</summary>
        public string EstimateQuery { get; init; } = "";

        public bool IsProgramMemory => EstimateQuery.Length > 0;

        /// <summary>Gets the name of a line without labels.</summary>
        public string LineName { get; init; } = "value";

        public string EmptyText { get; init; } = "the query has no result in this time range";

        public ImmutableArray<string> Warnings { get; init; } = [];
    }
}
