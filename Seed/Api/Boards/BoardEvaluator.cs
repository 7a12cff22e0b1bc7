using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Api.Boards;

/// <summary>Resolves the variables of a board and runs the queries of its panels. Instances are thread-safe.</summary>
/// <param name="send">Runs a query. A failure is returned as the error of the result.</param>
internal sealed class BoardEvaluator(
    Func<PromQLRequest, Task<PromQLResult>> send, LateSampleSignal lateSamples, TimeProvider time, FailureLog failureLog)
{
    private const int MaxPoints = 500;
    private const int MaxOptions = 10_000;
    private const long PendingRefreshMs = 2_000;

    /// <summary>Current values are shown beside the status line, so they must not lag behind it when a long range is selected.</summary>
    private const long ValueRefreshMs = 5_000;

    private const long MaxRangeMs = 3650 * 86_400_000L;

    private static readonly TimeSpan OptionsLifetime = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan NodeCountLifetime = TimeSpan.FromMinutes(5);

    /// <summary>Steps from 15 s on are multiples of the stored resolutions.</summary>
    private static readonly int[] StepSeconds = [1, 2, 5, 15, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21_600, 43_200, 86_400];

    private readonly ResultCache _cache = new(time);
    private readonly PanelQueryRunner _runner = new(send, lateSamples, time);

    /// <summary>Gets a function that returns the current name of the node that formerly had a name, or null if there is none.</summary>
    public Func<string, string?> FindRenamedNode { get; init; } = _ => null;

    /// <param name="adaptsToFleet">Whether <see cref="FleetCharts"/> applies if the board covers many nodes.</param>
    /// <exception cref="UserError">The query is invalid.</exception>
    public async Task<BoardFrame> EvaluateAsync(Board board, BoardQuery query, bool adaptsToFleet = false)
    {
        var (range, refreshMs) = GetRange(query, minStepMs: 0);
        Validate(board, query);
        var template = new QueryTemplate(query.ToMs - query.FromMs, range.StepMs);
        var frame = new BoardFrame { RefreshMs = refreshMs };
        List<string> warnings = [];
        foreach (var variable in board.Variables)
        {
            var options = variable.Label.Length == 0
                ? variable.Values
                : await ListValuesAsync(variable.Label, ExpandSelector(variable), range.StartMs, query.Scope).ConfigureAwait(false);
            List<string> selected = [.. query.Variables.LastOrDefault(v => v.Name == variable.Name)?.Selected ?? [.. variable.Default]];
            if (variable.Label == "node")
            {
                selected = selected.ConvertAll(name => FollowRename(name, options));
            }

            if (!variable.IsMultiple)
            {
                selected = [.. selected.Concat(options).Take(1)];
            }

            template.Add(variable.WithOptions(options), selected);
            if (variable.All == "listed" && selected.Count == 0 && options.Length == MaxOptions)
            {
                warnings.Add($"the result may be incomplete because ${variable.Name} includes only its first {MaxOptions:N0} values");
            }

            frame.Variables.Add(
                new BoardVariable { Name = variable.Name, Multiple = variable.IsMultiple, Options = { options }, Selected = { selected } });
        }

        // Only charts change their step, so that a value that is reduced over the range does not depend on the size of the fleet.
        var chart = range;
        var chartTemplate = template;
        if (adaptsToFleet && await CoversFleetAsync(board, query, template, range).ConfigureAwait(false))
        {
            chart = GetRange(query, FleetCharts.MinStepMs).Range;
            chartTemplate = template.WithStep(chart.StepMs);
            board = FleetCharts.KeepPeaks(board);
        }

        frame.StartMs = chart.StartMs;
        frame.StepMs = chart.StepMs;
        frame.Panels.Add(board.Panels.Select(panel => Describe(panel, panel.Type == BoardFormat.Line ? chartTemplate : template)));
        var instant = QueryRange.At(Math.Min(query.ToMs, time.GetUtcNow().ToUnixTimeMilliseconds() / 1000 * 1000));
        var indexes = query.Panels.Distinct().Where(i => i >= 0 && i < board.Panels.Length && !board.Panels[i].Queries.IsEmpty);
        var batch = new QueryBatch(query.Scope, query.SkipsSlowPanels, instant);
        var loads = indexes.ToDictionary(index => index, index => board.Panels[index] is { Type: BoardFormat.Line } panel
            ? EvaluatePanelAsync(panel, chartTemplate, chart, batch, refreshMs)
            : EvaluatePanelAsync(board.Panels[index], template, GetValueRange(board.Panels[index], range, instant), batch, refreshMs));
        batch.Results.SetResult(_runner.RunAsync(batch.Queries, query.Scope, query.SkipsSlowPanels));
        if (board.Panels.Any(panel => panel is { Type: BoardFormat.Value, Reducer: BoardFormat.Last }))
        {
            frame.RefreshMs = Math.Min(refreshMs, ValueRefreshMs);
        }

        var colors = new LineColors();
        foreach (var (index, load) in loads.OrderBy(load => load.Key))
        {
            if (await load.ConfigureAwait(false) is not { } data)
            {
                frame.RefreshMs = Math.Min(refreshMs, PendingRefreshMs);
                frame.HasPendingPanels = true;
                continue;
            }

            if (board.Panels[index].Type == BoardFormat.Line)
            {
                data = colors.Apply(data);
            }

            frame.Panels[index].Data = warnings.Count == 0 ? data : new PanelData(data) { Warnings = { warnings } };
        }

        return frame;

        string ExpandSelector(VariableDefinition variable)
        {
            try
            {
                return template.Expand(variable.From);
            }
            catch (PromQLException e)
            {
                throw new UserError($"cannot list the values of the label {variable.Label}: {e.Message}", e);
            }
        }
    }

    /// <summary>Returns the values that a label has had since a time, in natural order.</summary>
    /// <exception cref="UserError">The values cannot be read.</exception>
    public Task<ImmutableArray<string>> ListValuesAsync(string label, string selector, long sinceMs, ResolvedScope? scope) =>
        ListValuesAsync(CreateLabelRequest(label, selector.Length > 0 ? [selector] : [], sinceMs, scope), OptionsLifetime);

    /// <summary>Keeps a shared link working, unless another node has taken the name.</summary>
    private string FollowRename(string name, ImmutableArray<string> options) =>
        !options.Contains(name) && FindRenamedNode(name) is { } current && options.Contains(current) ? current : name;

    private static PromQLRequest CreateLabelRequest(string label, List<string> selectors, long sinceMs, ResolvedScope? scope) => new()
    {
        Operation = PromQLOperation.LabelValues,
        Label = label,
        Selectors = { selectors },
        StartMs = sinceMs / TimeSpan.MillisecondsPerHour * TimeSpan.MillisecondsPerHour,
        Limit = label == LabelSet.NameLabel ? 0 : MaxOptions,
        Scope = scope,
    };

    private Task<ImmutableArray<string>> ListValuesAsync(PromQLRequest request, TimeSpan lifetime) =>
        _cache.GetAsync(request, lifetime, async () => await send(request).ConfigureAwait(false) is var result
            && result.Error is { } error
            ? throw new UserError($"cannot list the values of the label {request.Label}: {error.Text}")
            : (result.Strings.Order(NaturalOrder.Comparer).ToImmutableArray(), ResultCache.EstimateBytes(result)));

    private static long GetStepMs(long minStepMs)
    {
        var dayMs = StepSeconds[^1] * 1000L;
        return StepSeconds.Select(s => s * 1000L).FirstOrDefault(step => step >= minStepMs, (minStepMs + dayMs - 1) / dayMs * dayMs);
    }

    private static void Validate(Board board, BoardQuery query)
    {
        if (query.Panels.Count > BoardFormat.MaxPanelsPerRequest)
        {
            throw new UserError($"too many panels in one request (max {BoardFormat.MaxPanelsPerRequest})");
        }

        foreach (var selection in query.Variables)
        {
            var variable = board.Variables.FirstOrDefault(v => v.Name == selection.Name) ?? throw new UserError(
                $"the board has no variable \"{FreeTextTruncator.Truncate(selection.Name)}\""
                    + SpellingSuggester.FormatHint(selection.Name, board.Variables.Select(v => v.Name)));
            if (!variable.IsMultiple && selection.Selected.Count > 1)
            {
                throw new UserError($"the variable {variable.Name} takes a single value");
            }
        }
    }

    private static QueryRange GetValueRange(PanelDefinition panel, QueryRange range, QueryRange instant) =>
        panel.Reducer == BoardFormat.Last ? instant : PanelReducer.GetRange(panel.Reducer, range);

    /// <summary>
    /// Returns whether the charts select many nodes over a range for which a wide display would read raw samples. The result does not
    /// depend on the display, so that all clients show the same quantity.
    /// </summary>
    private async Task<bool> CoversFleetAsync(Board board, BoardQuery query, QueryTemplate template, QueryRange range)
    {
        var durationMs = query.ToMs - query.FromMs;
        if (durationMs < FleetCharts.MinRangeMs || GetStepMs(durationMs / MaxPoints) >= FleetCharts.MinStepMs
            || FleetCharts.GetSelectors(board, template.WithStep(range.StepMs), range) is not [_, ..] selectors)
        {
            return false;
        }

        var request = CreateLabelRequest("node", selectors, range.StartMs, query.Scope);
        request.Limit = FleetCharts.MaxNodesForRawSamples + 1;
        try
        {
            return (await ListValuesAsync(request, NodeCountLifetime).ConfigureAwait(false)).Length > FleetCharts.MaxNodesForRawSamples;
        }
        catch (UserError)
        {
            // The panels read the same nodes, and report the error.
            return false;
        }
    }

    private static BoardPanel Describe(PanelDefinition panel, QueryTemplate template)
    {
        var description = new BoardPanel
        {
            Type = panel.Type,
            Title = template.ExpandText(panel.Title),
            Width = panel.Width,
            Folded = panel.IsFolded,
            Unit = panel.Unit,
            Stacked = panel.IsStacked,
        };
        Set(panel.Max, value => description.Max = value);
        Set(panel.Warning, value => description.Warning = value);
        Set(panel.Critical, value => description.Critical = value);
        return description;

        static void Set(double? value, Action<double> set)
        {
            if (value is { } known)
            {
                set(known);
            }
        }
    }

    /// <summary>Aligns the range to its step, so that all viewers send the same queries.</summary>
    private (QueryRange Range, long RefreshMs) GetRange(BoardQuery query, long minStepMs)
    {
        var toMs = Math.Min(query.ToMs, time.GetUtcNow().ToUnixTimeMilliseconds());
        if (query.FromMs < 0 || query.FromMs >= toMs || query.ToMs - query.FromMs > MaxRangeMs)
        {
            throw new UserError("invalid time range: the start must be in the past and before the end, by at most 10 years");
        }

        var durationMs = query.ToMs - query.FromMs;
        var stepMs = GetStepMs(Math.Max(minStepMs, durationMs / Math.Clamp(query.Points > 0 ? query.Points : MaxPoints, 10, MaxPoints)));
        var endMs = toMs / stepMs * stepMs;
        var startMs = Math.Max(0, endMs - (durationMs / stepMs * stepMs));
        return (new QueryRange(startMs, endMs, stepMs), Math.Clamp(stepMs / 3000, 1, 30) * 1000);
    }

    private async Task<PanelData?> EvaluatePanelAsync(
        PanelDefinition panel, QueryTemplate template, QueryRange range, QueryBatch batch, long refreshMs)
    {
        try
        {
            return await LoadPanelAsync(panel, template, range, batch, refreshMs).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not (UserError or AskTimeoutException))
        {
            return new PanelData { Error = failureLog.Report($"panel {panel.Title}", e) };
        }
    }

    /// <summary>Adds the queries of a panel to the batch, unless another viewer has already requested them.</summary>
    /// <returns>The data, or null if a slow query has no result yet.</returns>
    private Task<PanelData?> LoadPanelAsync(
        PanelDefinition panel, QueryTemplate template, QueryRange range, QueryBatch batch, long refreshMs)
    {
        List<string> expressions;
        try
        {
            expressions = [.. panel.Queries.Select(query => template.Expand(query.Expression, range.StepMs))];
        }
        catch (PromQLException e)
        {
            return Task.FromResult<PanelData?>(new PanelData { Error = e.Message });
        }

        // The range ends at a step, which can be hours ago, so a series that has not ended needs its current value.
        var current = QueryRange.At(Math.Max(range.EndMs, batch.Instant.EndMs / refreshMs * refreshMs));
        QueryRange[] ranges = panel is { Type: not BoardFormat.Line, Reducer: BoardFormat.LastKnown } ? [range, current] : [range];
        var lifetime = TimeSpan.FromMilliseconds(Math.Min(Math.Max(refreshMs, range.StepMs), 30_000));
        var key = (panel, string.Join('\0', expressions), range, ranges[^1], batch.Scope, batch.SkipsSlowQueries);
        return _cache.GetAsync<PanelData?>(key, lifetime, async () =>
        {
            var own = batch.Queries.Count..(batch.Queries.Count + (ranges.Length * expressions.Count));
            batch.Queries.AddRange(ranges.SelectMany(queryRange => expressions.Select(expression => (expression, queryRange))));
            var results = (await batch.Results.Task.Unwrap().ConfigureAwait(false))[own];
            if (Array.Exists(results, result => ReferenceEquals(result, SlowQueryTracker.Pending)))
            {
                _cache.Remove(key);
                return (null, 0);
            }

            var data = PanelBuilder.Build(panel, results, ranges);
            var keyBytes = expressions.Sum(expression => (long)sizeof(char) * expression.Length);
            return (data, keyBytes + data.CalculateSize() + (ResultCache.ItemBytes * (data.Series.Count + data.Rows.Count)));
        });
    }

    /// <param name="Instant">The time at which current values are evaluated.</param>
    private sealed record QueryBatch(ResolvedScope? Scope, bool SkipsSlowQueries, QueryRange Instant)
    {
        public List<(string Expression, QueryRange Range)> Queries { get; } = [];

        public TaskCompletionSource<Task<PromQLResult[]>> Results { get; } = new();
    }
}
