using System.Data.Common;
using System.Runtime.CompilerServices;
using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Nodes.History;

/// <summary>Answers history queries off the aggregates' mailboxes, a few at a time, so that they never delay what comes in.</summary>
/// <param name="journal">Where blocks and archive are.</param>
/// <param name="warn">Told of damaged blocks, from any thread.</param>
internal sealed class HistoryReader(INodeJournal journal, Action<string> warn)
{
    private const int SideBySide = 2;

    /// <summary>The most points of a part: some 600 KB.</summary>
    private const int PointsOfPart = 20_000;

    private readonly SemaphoreSlim _gate = new(SideBySide);

    /// <summary>The answer in one piece: <see cref="HistoryAnswer"/> or <see cref="QueryRefused"/>.</summary>
    public async Task<IMessage> Answer(HistoryQuery query, HistoryContext context, CancellationToken cancel = default)
    {
        try
        {
            HistoryAnswer? answer = null;
            await foreach (var part in Parts(query, context, HistoryRange.MostPoints, cancel).ConfigureAwait(false))
            {
                if (answer is null)
                {
                    answer = part;
                    continue;
                }

                answer.ToMs = part.ToMs;
                for (var i = 0; i < answer.Series.Count; i++)
                {
                    answer.Series[i].Add(part.Series[i]);
                }
            }

            return answer!;
        }
        catch (QueryRefusedException e)
        {
            return e.Refusal;
        }
    }

    /// <summary>The answer in parts that follow each other in time; at least one.</summary>
    /// <exception cref="QueryRefusedException">It has no answer as it was asked, or the history can't be read.</exception>
    public IAsyncEnumerable<HistoryAnswer> Read(HistoryQuery query, HistoryContext context, CancellationToken cancel = default) =>
        Parts(query, context, long.MaxValue, cancel);

    private async IAsyncEnumerable<HistoryAnswer> Parts(
        HistoryQuery query, HistoryContext context, long mostPoints, [EnumeratorCancellation] CancellationToken cancel)
    {
        HistoryPlan? plan = null;
        HistoryAnswer? part = null;
        do
        {
            part = await Beside(context, () => Next(part?.ToMs), cancel).ConfigureAwait(false);
            yield return part;
        }
        while (part.ToMs < plan!.Range.ToMs);

        HistoryAnswer Next(long? from)
        {
            using var session = journal.Open();
            plan ??= Plan(session, query, context, mostPoints);
            var range = plan.Range with { FromMs = from ?? plan.Range.FromMs };
            var steps = Math.Min(Math.Max(1, PointsOfPart / query.Selectors.Count), (range.ToMs - range.FromMs) / range.StepMs);
            return Part(session, query, context, plan with { Range = range with { ToMs = range.FromMs + (steps * range.StepMs) } }, cancel);
        }
    }

    private async Task<T> Beside<T>(HistoryContext context, Func<T> read, CancellationToken cancel)
    {
        // Not held from part to part: the consumer may be slow.
        await _gate.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            return await Task.Run(read, cancel).ConfigureAwait(false);
        }
        catch (Exception e) when (e is DbException or InvalidProtocolBufferException or InvalidDataException)
        {
            throw new QueryRefusedException(new QueryRefused { Text = $"the history of {context.Name} can't be read: {e.Message}" });
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Finds the data, and chooses tier and steps of the answer.</summary>
    private HistoryPlan Plan(IHistorySession session, HistoryQuery query, HistoryContext context, long mostPoints)
    {
        var raw = session.Span(context.NodeId, ArchiveTier.Rest);
        var minutes = session.Span(context.NodeId, ArchiveTier.Minutes);
        var hours = session.Span(context.NodeId, ArchiveTier.Hours);
        var rawFrom = Math.Min(context.OldestMs, raw?.First ?? long.MaxValue);
        var choice = TierChoice.Of(query, rawFrom, minutes?.First ?? long.MaxValue, hours?.First ?? long.MaxValue);
        var oldest = choice.Tier switch
        {
            ArchiveTier.Hours => Math.Min(rawFrom, hours?.First ?? long.MaxValue),
            ArchiveTier.Minutes => Math.Min(rawFrom, minutes?.First ?? long.MaxValue),
            _ => rawFrom,
        };
        var newest = Math.Max(context.NewestMs, raw is { } r ? r.Last + ArchiveTimes.HourMs : long.MinValue);
        var asked = query.Clone();
        asked.StepMs = choice.StepMs;
        var range = HistoryRange.Of(asked, oldest, Math.Min(newest, Math.Max(context.NewestMs, context.NowMs)), context.NowMs, mostPoints);

        var schemas = new NodeHistoryReader(session, context, warn).Schemas;
        var metrics = query.Selectors.Select(s => SeriesPlan.FirstFitting(schemas, s)).ToList();
        return new HistoryPlan(choice.Tier, range, metrics);
    }

    private HistoryAnswer Part(
        IHistorySession session, HistoryQuery query, HistoryContext context, HistoryPlan plan, CancellationToken cancel)
    {
        var range = plan.Range;
        var series = query.Selectors.Zip(plan.Metrics, (s, m) => new SeriesBuilder(s, m, range)).ToList();
        if (context.Newest is { } newest)
        {
            // An ambiguous question is refused even while there is no sample to answer it with.
            series.ForEach(s => s.Columns(newest));
        }

        new SeriesReader(session, context, warn).Read(plan.Tier, series, range.FromMs, range.ToMs, cancel);
        var answer = new HistoryAnswer { Node = context.Name, FromMs = range.FromMs, ToMs = range.ToMs, StepMs = range.StepMs };
        answer.Series.Add(series.Select(s => s.Build()));
        series.ForEach(s => s.Dispose());
        return answer;
    }

    private sealed record HistoryPlan(ArchiveTier Tier, HistoryRange Range, IReadOnlyList<MetricDescriptor> Metrics);
}
