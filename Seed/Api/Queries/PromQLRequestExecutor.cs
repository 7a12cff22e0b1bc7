using System.Runtime.InteropServices;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.History.Selection;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Api.Queries;

/// <summary>Executes a <see cref="PromQLRequest"/> on the calling thread.</summary>
internal sealed class PromQLRequestExecutor(PromQLRequest request, HistoryQuerier querier, QueryContext context)
{
    /// <summary>Limits the evaluation time of each query in a batch, so that one query cannot delay the others.</summary>
    private static readonly TimeSpan BatchedQueryTimeout = TimeSpan.FromSeconds(1);

    private readonly PromQLResult _result = new();

    public static PromQLResult CreateError(string type, string text) => new() { Error = new PromQLError { Type = type, Text = text } };

    public PromQLResult Execute()
    {
        try
        {
            if (request.Operation == PromQLOperation.Evaluate)
            {
                AddResult(QueryRunner.Evaluate(PromQLQuery.Parse(request.Expression), GetRange(request), querier, context));
                _result.SelectedSeries = context.SeriesCount;
            }
            else if (request.Operation == PromQLOperation.Batch)
            {
                EvaluateBatch();
            }
            else
            {
                List();
            }

            _result.Warnings.Add(context.Warnings);
            return _result;
        }
        catch (PromQLException e)
        {
            var failure = CreateError(e.Kind == QueryErrorKind.BadData ? PromQLResults.BadData : PromQLResults.Execution, e.Message);
            if (e.Position >= 0)
            {
                failure.Error.Position = e.Position;
            }

            return failure;
        }
        catch (QueryRefusedException e)
        {
            return CreateError(PromQLResults.Unavailable, e.Refusal.Text);
        }
    }

    private static PromQLSeries CreateSeries(LabelSet labels)
    {
        var series = new PromQLSeries();
        foreach (var (name, value) in labels.Pairs)
        {
            series.Labels.Add(name);
            series.Labels.Add(value);
        }

        return series;
    }

    private static QueryRange GetRange(PromQLRequest request)
    {
        if (!ArchiveIntervals.IsValidTimestamp(Math.Abs(Math.Max(request.StartMs, -long.MaxValue)))
            || !ArchiveIntervals.IsValidTimestamp(Math.Abs(Math.Max(request.EndMs, -long.MaxValue)))
            || !ArchiveIntervals.IsValidTimestamp(request.StepMs))
        {
            throw new PromQLException(QueryErrorKind.BadData, "the start, end or step is out of range");
        }

        return new QueryRange(request.StartMs, request.EndMs, request.StepMs);
    }

    /// <summary>The batch as a whole has the limits of one query. A warning ends it, because it may apply to only one query.</summary>
    private void EvaluateBatch()
    {
        var queries = request.Batch.Select(part => (Part: part, Query: PromQLQuery.Parse(part.Expression), Range: GetRange(part))).ToList();
        var selectors = queries.ConvertAll(item => item.Query.GetSelectors(item.Range));
        List<SeriesSelector> all = [.. selectors.SelectMany(list => list)];
        if (all.Count > PromQLLimits.MaxSelectors)
        {
            return;
        }

        var data = querier.SelectAsync(all, context).GetAwaiter().GetResult();
        var (offset, points) = (0, 0L);
        for (var i = 0; i < queries.Count && context.Warnings.Count == 0 && points < context.Limits.MaxResultPoints; i++)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
            timeout.CancelAfter(BatchedQueryTimeout);
            var own = new QueryContext(context.Limits, timeout.Token);
            var executor = new PromQLRequestExecutor(queries[i].Part, querier, own);
            List<SeriesSet> sets = [.. data.Skip(offset).Take(selectors[i].Count)];
            offset += selectors[i].Count;
            try
            {
                own.AddSamples(context.SampleCount);
                executor.AddResult(queries[i].Query.Evaluate(queries[i].Range, sets, own));
            }
            catch (Exception e) when (e is PromQLException or OperationCanceledException)
            {
                // The error can be due to the limits of the batch, so the caller sends this query again on its own.
                context.CancellationToken.ThrowIfCancellationRequested();
                var type = timeout.IsCancellationRequested ? PromQLResults.Timeout : PromQLResults.Execution;
                _result.Batch.Add(CreateError(type, e.Message));
                continue;
            }

            executor._result.Warnings.Add(own.Warnings);
            executor._result.SelectedSeries = sets.Sum(set => set.Series.Count);
            _result.Batch.Add(executor._result);
            points += executor._result.Series.Sum(series => (long)series.GetValues().Length);
        }
    }

    private void AddResult(QueryResult result)
    {
        _result.Type = result.Type switch
        {
            QueryResultType.Scalar => PromQLResultType.Scalar,
            QueryResultType.Vector => PromQLResultType.Vector,
            QueryResultType.Matrix => PromQLResultType.Matrix,
            _ => PromQLResultType.String,
        };
        if (result.Type == QueryResultType.String)
        {
            _result.Strings.Add(result.Text);
        }

        var times = ByteString.Empty;
        foreach (var points in Truncate(result.Series))
        {
            // Most series have the same times.
            var timeBytes = MemoryMarshal.AsBytes(points.TimesMs.Span);
            var series = CreateSeries(points.Labels);
            if (!timeBytes.SequenceEqual(times.Span))
            {
                times = ByteString.CopyFrom(timeBytes);
            }

            series.TimesMs = times;
            series.Values = ByteString.CopyFrom(MemoryMarshal.AsBytes(points.Values.Span));
            _result.Series.Add(series);
        }
    }

    private void List()
    {
        if (request.Selectors.Count > PromQLLimits.MaxSelectors)
        {
            throw new PromQLException(QueryErrorKind.BadData, $"too many selectors (max {PromQLLimits.MaxSelectors})");
        }

        var labelSets = new HashSet<LabelSet>();
        var strings = new HashSet<string>(StringComparer.Ordinal);
        SeriesTarget? lastTarget = null;
        Action<SeriesTarget, MappedSeries> visit = request.Operation switch
        {
            PromQLOperation.Series => (target, series) => context.AddSeries(labelSets.Add(target.GetLabels(series)) ? 1 : 0),
            PromQLOperation.LabelNames => AddLabelNames,
            PromQLOperation.LabelValues => (target, series) => strings.Add(target.GetLabel(series, request.Label)),
            PromQLOperation.Metadata => AddMetadata,
            PromQLOperation.Catalog => AddCatalogEntry,
            _ => throw new PromQLException(QueryErrorKind.BadData, "unsupported operation; check that the seed and client versions match"),
        };

        // Editors complete metric names from these lists, so they include the aliases.
        var includeAliases = request.Operation is not (PromQLOperation.Series or PromQLOperation.Catalog);
        var namesOnly = request.Selectors.Count == 0 && request is { Operation: PromQLOperation.LabelNames or PromQLOperation.Metadata }
            or { Operation: PromQLOperation.LabelValues, Label: LabelSet.NameLabel };
        var oncePerName = request is { Operation: PromQLOperation.Metadata or PromQLOperation.Catalog }
            or { Operation: PromQLOperation.LabelValues, Label: LabelSet.NameLabel };
        var selectors = request.Selectors.Select(PromQLQuery.ParseSelector).ToList();
        if (selectors.Count == 0
            && request is { Operation: PromQLOperation.LabelValues, Label: SeriesNames.NodeLabel or SeriesNames.InstanceLabel })
        {
            // Each node and each replica of an application has this series.
            selectors.Add(PromQLQuery.ParseSelector(SeriesNames.Up));
        }

        querier.ListAsync(selectors, request.StartMs, includeAliases, visit, context, namesOnly, oncePerName).GetAwaiter().GetResult();
        _result.Series.Add(Truncate([.. labelSets.Order()]).Select(CreateSeries));
        if (request.Operation is not (PromQLOperation.Metadata or PromQLOperation.Catalog))
        {
            _result.Strings.Add(Truncate([.. strings.Where(text => text.Length > 0).Order(StringComparer.Ordinal)]));
        }

        void AddLabelNames(SeriesTarget target, MappedSeries series)
        {
            // Most series add nothing, and merging their labels with those of the node would take most of the time.
            var mayAddNames = target != lastTarget || series.NodeNameLabel is not null;
            foreach (var (name, _) in series.Labels.Pairs)
            {
                mayAddNames |= !strings.Contains(name) || target.Labels[name].Length > 0;
            }

            if (mayAddNames)
            {
                strings.UnionWith(target.EnumerateLabels(series).Select(pair => pair.Key));
                lastTarget = target;
            }
        }

        void AddCatalogEntry(SeriesTarget target, MappedSeries series)
        {
            if (strings.Add(series.Name))
            {
                var isCounter = series.Rate is not null;
                var isStored = series.Source is { } source && SeriesNames.GetMetricName(source.Name, isCounter) == series.Name;
                labelSets.Add(LabelSet.Create(
                [
                    new(LabelSet.NameLabel, series.Name),
                    new(SeriesNames.JobLabel, series.Labels[SeriesNames.JobLabel]),
                    new("source", isStored ? series.Source!.Name : ""),
                    new("type", isCounter ? "counter" : "gauge"),
                    new("unit", series.Source?.Unit ?? ""),
                ]));
            }
        }

        void AddMetadata(SeriesTarget target, MappedSeries series)
        {
            if (strings.Add(series.Name))
            {
                var unit = series.Source?.Unit switch { "By" => "bytes", "s" => "seconds", "Cel" => "celsius", "W" => "watts", _ => "" };
                labelSets.Add(LabelSet.Create(
                    [new(LabelSet.NameLabel, series.Name), new("type", series.Rate is null ? "gauge" : "counter"), new("unit", unit)]));
            }
        }
    }

    private IEnumerable<T> Truncate<T>(IReadOnlyList<T> items)
    {
        if (request.Limit <= 0 || items.Count <= request.Limit)
        {
            return items;
        }

        context.Warn("results truncated due to limit");
        return items.Take(request.Limit);
    }
}
