using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.History.Query;

/// <param name="IsTruncated">Whether the node has more than <see cref="ExtremaReader.MaxSeries"/> matching series.</param>
internal sealed record NodeExtrema(HistoryRange Range, IReadOnlyList<SeriesExtrema> Series, bool IsTruncated)
{
    /// <summary>The start of the first step with data, or the end of the range if there is none.</summary>
    public long FirstMs { get; } = Range.FromMs + (Range.StepMs * (Series.Min(s => (int?)s.FirstStep) ?? Range.StepCount));

    /// <summary>The end of the last step with data, or the start of the range if there is none.</summary>
    public long EndMs { get; } = Range.FromMs + (Range.StepMs * (Series.Max(s => (int?)s.LastStep + 1) ?? 0));

    public long GetTimeMs(int step) => Range.FromMs + (step * Range.StepMs);

    public int GetStep(long timeMs) => (int)Math.Clamp((timeMs - Range.FromMs) / Range.StepMs, 0, Range.StepCount);
}

/// <summary>
/// Reads the extrema of all series of a node in one pass. Duplicate samples do not affect a minimum or maximum, so journal blocks are
/// streamed through one buffer instead of being decoded and deduplicated an hour at a time, as in <see cref="SeriesReader"/>.
/// </summary>
/// <param name="range">A step-aligned range. The step must not exceed one minute.</param>
internal sealed class ExtremaReader(
    IHistorySession session, HistoryContext context, Action<string> logWarning, HistoryRange range, Func<MetricDescriptor, bool> include)
{
    public const int MaxSeries = 10_000;

    private readonly Dictionary<MetricDescriptor, SeriesExtrema> _series = [];
    private readonly Dictionary<ulong, (int Column, SeriesExtrema Series)[]> _columnsBySchema = [];
    private readonly List<(int Step, int Start, int Length)> _slices = [];
    private bool _isTruncated;

    private delegate ReadOnlySpan<long> ColumnReader(int column);

    public NodeExtrema Read(CancellationToken cancellationToken)
    {
        if (range.StepMs == ArchiveIntervals.MinuteMs)
        {
            ReadRollups(cancellationToken);
            ReadJournal(cancellationToken);
            foreach (var (incarnation, schema, entries) in LiveSampleTail.SplitIntoRuns(context.Tail))
            {
                var samples = entries.ConvertAll(entry => entry.ToSample());
                AddSamples(incarnation, schema, [.. samples.Select(s => s.TimeMs)], c => samples.Select(s => s.Values[c]).ToArray());
            }
        }
        else
        {
            var reader = new SampleReader(session, context, logWarning, schema => [.. GetColumns(schema).Select(c => c.Column)]);
            foreach (var run in reader.Read(range.FromMs, range.ToMs, cancellationToken))
            {
                AddSamples(run.Incarnation, run.Schema, run.Samples.Times, column => run.GetValues(column));
            }
        }

        return new NodeExtrema(range, [.. _series.Values.Where(s => s.FirstStep >= 0)], _isTruncated);
    }

    private void ReadRollups(CancellationToken cancellationToken)
    {
        var firstRowMs = ArchiveIntervals.Floor(range.FromMs, ArchiveIntervals.GetRowDurationMs(ArchiveTier.Minutes));
        foreach (var row in session.ReadRows(context.NodeId, ArchiveTier.Minutes, firstRowMs, range.ToMs))
        {
            try
            {
                foreach (var run in RollupRow.Parser.ParseFrom(row.Data.Span).Runs)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    AddRollups(new RollupRunReader(run, GetSchema(run.SchemaHash)));
                }
            }
            catch (Exception e) when (e is InvalidDataException or InvalidProtocolBufferException)
            {
                logWarning($"Skipping unreadable rollups for node {context.NodeId} at {TimestampFormat.Format(row.StartMs)}: {e.Message}");
            }
        }
    }

    private void AddRollups(RollupRunReader reader)
    {
        if (!TrySliceByStep(reader.Times))
        {
            return;
        }

        foreach (var (column, series) in GetColumns(reader.Layout.Schema))
        {
            var source = reader.Layout.GetMetric(column);
            var isCounter = source.Kind == MetricKind.Counter;
            var divisor = isCounter ? 1000 : 1; // Rollups store rates in thousandths.
            var rollups = reader.ReadExtrema(column);
            foreach (var (step, index, _) in _slices)
            {
                ref readonly var rollup = ref rollups[index];
                if (rollup.Count > 0)
                {
                    series.Add(step, source.ToDouble(rollup.Min) / divisor, source.ToDouble(rollup.Max) / divisor);
                }

                if (isCounter)
                {
                    // Runs with different schemas can share a minute and appear in any order.
                    series.Totals[step] = double.MaxNumber(series.Totals[step], source.ToDouble(rollup.Last));
                }
            }
        }
    }

    private void ReadJournal(CancellationToken cancellationToken)
    {
        var decoder = new JournalBlockDecoder(context.Schemas, session);
        long[] buffer = [];
        foreach (var (_, stored) in session.ReadBlocks(context.NodeId, context.GetSequenceRanges(range.FromMs, range.ToMs)))
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                var schema = decoder.GetUnion(stored.SchemaHash);
                if (schema.Hash != stored.SchemaHash)
                {
                    var run = decoder.Decode(stored, schema, null, withProcesses: false);
                    AddSamples(run.Incarnation, schema, run.Samples.Times, column => run.GetValues(column));
                    continue;
                }

                var block = decoder.Open(stored, schema.Count);
                Array.Resize(ref buffer, block.Count);
                AddSamples(stored.Incarnation, schema, block.Times, column =>
                {
                    block.ReadColumn(column, buffer);
                    return buffer;
                });
            }
            catch (InvalidDataException e)
            {
                logWarning($"Skipping unreadable block {stored.Sequence} in {context.PersistenceId}: {e.Message}");
            }
        }
    }

    private void AddSamples(ulong incarnation, MetricSchema schema, ReadOnlySpan<long> times, ColumnReader readColumn)
    {
        if (!TrySliceByStep(times))
        {
            return;
        }

        foreach (var (column, series) in GetColumns(schema))
        {
            var source = schema.Descriptors[column];
            var values = readColumn(column);
            foreach (var (step, start, length) in _slices)
            {
                if (source.Kind == MetricKind.Counter)
                {
                    series.AddCounter(step, incarnation, times.Slice(start, length), values.Slice(start, length));
                }
                else
                {
                    series.AddGauge(step, source, values.Slice(start, length));
                }
            }
        }
    }

    /// <summary>Groups ascending timestamps by step. Returns false if none is in the range.</summary>
    private bool TrySliceByStep(ReadOnlySpan<long> times)
    {
        _slices.Clear();
        for (var i = 0; i < times.Length; i++)
        {
            if (times[i] < range.FromMs || times[i] >= range.ToMs)
            {
                continue;
            }

            var step = (int)((times[i] - range.FromMs) / range.StepMs);
            if (_slices is [.., var last] && last.Step == step)
            {
                _slices[^1] = (step, last.Start, last.Length + 1);
            }
            else
            {
                _slices.Add((step, i, 1));
            }
        }

        return _slices.Count > 0;
    }

    /// <summary>Returns the columns to decode in ascending order. A slow counter is read from its rate column.</summary>
    private (int Column, SeriesExtrema Series)[] GetColumns(MetricSchema schema)
    {
        if (_columnsBySchema.TryGetValue(schema.Hash, out var cached))
        {
            return cached;
        }

        var columns = new List<(int Column, SeriesExtrema Series)>();
        foreach (var (column, metric) in schema.Descriptors.Index().Where(c => !schema.IsHidden(c.Index) && include(c.Item)))
        {
            if (!_series.TryGetValue(metric, out var series))
            {
                if (_series.Count == MaxSeries)
                {
                    _isTruncated = true;
                    continue;
                }

                _series.Add(metric, series = new SeriesExtrema(metric, range));
            }

            columns.Add((schema.Rates.Of(column) is >= 0 and var rateColumn ? rateColumn : column, series));
        }

        return _columnsBySchema[schema.Hash] = [.. columns.OrderBy(c => c.Column)];
    }

    private MetricSchema GetSchema(ulong hash) =>
        context.Schemas.FindUnion(hash) ?? session.FindSchema(hash)
            ?? throw new InvalidDataException($"schema {hash:x16} not found");
}
