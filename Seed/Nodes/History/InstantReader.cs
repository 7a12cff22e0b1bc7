using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Nodes.History;

/// <param name="Vitals">What lists show of it.</param>
/// <param name="Trail">Its CPU in the minute before, as <see cref="CpuTrail"/> has it.</param>
internal sealed record NodeAtInstant(NodeVitals Vitals, byte[] Trail);

/// <summary>Nodes as they were at an instant. For any thread.</summary>
/// <param name="warn">Told of damaged blocks.</param>
internal sealed class InstantReader(Action<string> warn)
{
    /// <summary>An older sample is no evidence for the instant: the node was not seen then.</summary>
    public const long FreshMs = CounterRate.LongestGapMs;

    /// <summary>Time to read before the instant: the minute of the trail. The displayed sample has one before it for its rates.</summary>
    public const long BeforeMs = CpuTrail.Minute * 1000;

    /// <summary>The newest sample at or before the instant, or null.</summary>
    public NodeAtInstant? Read(IHistorySession session, HistoryContext context, long timeMs, CancellationToken cancel)
    {
        (SampleRun Run, int At)? newest = null;
        (SampleRun Run, int At)? before = null;
        var trail = new CpuTrail();
        var samples = new SampleReader(session, context, warn, schema => VitalsReader.Of(schema).Columns());
        foreach (var run in samples.Read(timeMs - BeforeMs, timeMs + 1, cancel))
        {
            if (run.Count > 1)
            {
                Take(run, run.Count - 2);
            }

            Take(run, run.Count - 1);
            VitalsReader.Of(run.Schema).ReadBusy(run, trail.Add);
        }

        if (newest is not { } found || found.Run.Samples.Times[found.At] <= timeMs - FreshMs)
        {
            return null;
        }

        var schema = found.Run.Schema;
        var previous = before is { } b && b.Run.Incarnation == found.Run.Incarnation ? Row(b.Run, b.At, schema) : null;
        return new NodeAtInstant(VitalsReader.Of(schema).Read(Row(found.Run, found.At, schema), previous), trail.ToArray());

        // By time: of columns that come and go, an archived hour has those of before and after in one run.
        void Take(SampleRun run, int at)
        {
            var time = run.Samples.Times[at];
            if (newest is not { } last || time > last.Run.Samples.Times[last.At])
            {
                before = newest;
                newest = (run, at);
            }
            else if (before is not { } earlier || time > earlier.Run.Samples.Times[earlier.At])
            {
                before = (run, at);
            }
        }
    }

    /// <summary>A sample in the columns of a schema; what was not read is missing.</summary>
    private static Sample Row(SampleRun run, int at, MetricSchema schema)
    {
        var values = new long[schema.Count];
        Array.Fill(values, MetricValue.Missing);
        for (var c = 0; c < run.Columns!.Length; c++)
        {
            var column = run.Schema.Hash == schema.Hash ? run.Columns[c] : schema.IndexOf(run.Schema.Descriptors[run.Columns[c]]);
            if (column >= 0)
            {
                values[column] = run.Samples.Values[c][at];
            }
        }

        return new Sample(run.Samples.Times[at], values, []);
    }
}
