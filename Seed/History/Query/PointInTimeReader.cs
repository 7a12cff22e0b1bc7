using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.History.Query;

/// <param name="Summary">The node summary shown in lists.</param>
/// <param name="CpuHistory">The CPU utilization over the preceding minute, encoded by <see cref="CpuTrail"/>.</param>
internal sealed record HistoricalNodeSummary(NodeSummary Summary, byte[] CpuHistory);

/// <summary>Reads the state of a node at a point in time. This class is thread-safe.</summary>
/// <param name="logWarning">Invoked for each corrupt block.</param>
internal sealed class PointInTimeReader(Action<string> logWarning)
{
    /// <summary>Samples older than this are considered stale, and the node is treated as absent.</summary>
    public const long MaxSampleAgeMs = CounterRate.MaxGapMs;

    /// <summary>
    /// The length of the lookback window. One minute covers the CPU history and the preceding sample that is needed to calculate rates.
    /// </summary>
    public const long LookbackMs = CpuTrail.Minute * 1000;

    /// <summary>Returns the summary of the latest sample at or before the specified time, or null if there is no recent sample.</summary>
    public HistoricalNodeSummary? Read(IHistorySession session, HistoryContext context, long timeMs, CancellationToken cancellationToken)
    {
        (SampleRun Run, int At)? latest = null;
        (SampleRun Run, int At)? secondLatest = null;
        var trail = new CpuTrail();
        var sampleReader = new SampleReader(session, context, logWarning, schema => NodeSummaryReader.ForSchema(schema).GetColumns());
        foreach (var run in sampleReader.Read(timeMs - LookbackMs, timeMs + 1, cancellationToken))
        {
            if (run.Count > 1)
            {
                TrackSample(run, run.Count - 2);
            }

            TrackSample(run, run.Count - 1);
            NodeSummaryReader.ForSchema(run.Schema).ReadCpuUsage(run, trail.Add);
        }

        if (latest is not { } found || found.Run.Samples.Times[found.At] <= timeMs - MaxSampleAgeMs)
        {
            return null;
        }

        var schema = found.Run.Schema;
        var previous = secondLatest is { } candidate && candidate.Run.Incarnation == found.Run.Incarnation
            ? GetSample(candidate.Run, candidate.At, schema)
            : null;
        return new HistoricalNodeSummary(
            NodeSummaryReader.ForSchema(schema).Read(GetSample(found.Run, found.At, schema), previous), trail.ToArray());

        // Compare by timestamp because runs can overlap. This happens when a schema change is reverted within the same archived hour.
        void TrackSample(SampleRun run, int index)
        {
            var time = run.Samples.Times[index];
            if (latest is not { } last || time > last.Run.Samples.Times[last.At])
            {
                secondLatest = latest;
                latest = (run, index);
            }
            else if (secondLatest is not { } earlier || time > earlier.Run.Samples.Times[earlier.At])
            {
                secondLatest = (run, index);
            }
        }
    }

    /// <summary>Converts a sample to the specified schema. Columns that were not decoded are set to missing.</summary>
    private static Sample GetSample(SampleRun run, int index, MetricSchema schema)
    {
        var values = new long[schema.Count];
        Array.Fill(values, MetricValue.Missing);
        for (var c = 0; c < run.Columns!.Length; c++)
        {
            var column = run.Schema.Hash == schema.Hash ? run.Columns[c] : schema.IndexOf(run.Schema.Descriptors[run.Columns[c]]);
            if (column >= 0)
            {
                values[column] = run.Samples.Values[c][index];
            }
        }

        return new Sample(run.Samples.Times[index], values, []);
    }
}
