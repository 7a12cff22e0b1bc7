using ClusterMonitor.Seed.History.LastHour;

namespace ClusterMonitor.Seed.History.Query;

/// <summary>A range of consecutive blocks in a node's journal, and the time range of their samples.</summary>
internal readonly record struct JournalRun(SequenceRange Range, long FirstTimestampMs, long LastTimestampMs);

/// <summary>A point-in-time copy of the aggregate state that is required to read a node's history.</summary>
/// <param name="Name">The display name of the node.</param>
/// <param name="Schemas">The schemas of the node's blocks.</param>
/// <param name="LatestSchema">The schema of the latest sample, or null if there is none.</param>
/// <param name="JournalRuns">The journal runs that may overlap the requested time range, in ascending order.</param>
/// <param name="Tail">The live samples that are not yet stored in a block.</param>
internal sealed record HistoryContext(
    string NodeId,
    string Name,
    SchemaLog Schemas,
    MetricSchema? LatestSchema,
    IReadOnlyList<JournalRun> JournalRuns,
    IReadOnlyList<LiveSampleEntry> Tail)
{
    /// <summary>The timestamp of the oldest sample known to the aggregate, or <see cref="long.MaxValue"/> if there is none.</summary>
    public required long OldestTimestampMs { get; init; }

    /// <summary>The timestamp of the newest sample known to the aggregate, or <see cref="long.MinValue"/> if there is none.</summary>
    public required long NewestTimestampMs { get; init; }

    /// <summary>The current time on the seed, as Unix time in milliseconds.</summary>
    public required long NowMs { get; init; }

    /// <summary>The samples that are neither stored nor in the tail, or null if there are none.</summary>
    public HistoryGap? Gap { get; init; }

    /// <summary>The cache for recent samples. It is set only if the context has all journal runs.</summary>
    public LastHourCache? LastHour { get; init; }

    /// <summary>The sequence number of the last event of the journal runs, or 0 if there are none.</summary>
    public long SequenceNr => JournalRuns is [.., var last] ? last.Range.To : 0;

    /// <summary>The time of the earliest sample that is not stored yet, or <see cref="long.MaxValue"/> if there is none.</summary>
    public long FirstLiveMs => Tail.Select(e => e.TimeMs).Append(Gap?.FirstMs ?? long.MaxValue).Min();

    public string PersistenceId => GetPersistenceId(NodeId);

    public static string GetPersistenceId(string nodeId) => "node-" + nodeId;

    /// <summary>Returns the schema in which readers see a live sample.</summary>
    public MetricSchema GetUnion(MetricSchema schema) => Schemas.Locate(schema.Hash)?.Chain.Union ?? schema;

    /// <summary>
    /// Returns the time of the earliest sample that may have been stored after a journal event. All samples pass through the journal, so
    /// this also detects late blocks, whichever seed stored them. The context must have all journal runs.
    /// </summary>
    public long GetFirstChangeMs(long sequenceNr)
    {
        if (SequenceNr < sequenceNr || (JournalRuns.Count > 0 && JournalRuns[0].Range.From > sequenceNr + 1))
        {
            // The node was removed, or newer blocks are already archived.
            return 0;
        }

        var firstMs = long.MaxValue;
        for (var i = JournalRuns.Count - 1; i >= 0 && JournalRuns[i].Range.To > sequenceNr; i--)
        {
            firstMs = Math.Min(firstMs, JournalRuns[i].FirstTimestampMs);
        }

        return firstMs;
    }

    /// <summary>Returns the journal sequence ranges that may contain blocks for the specified time range.</summary>
    public IReadOnlyList<SequenceRange> GetSequenceRanges(long fromMs, long toMs)
    {
        var ranges = new List<SequenceRange>();
        foreach (var run in JournalRuns)
        {
            if (run.LastTimestampMs < fromMs || run.FirstTimestampMs >= toMs)
            {
                continue;
            }

            if (ranges.Count > 0 && ranges[^1].To + 1 == run.Range.From)
            {
                ranges[^1] = ranges[^1] with { To = run.Range.To };
            }
            else
            {
                ranges.Add(run.Range);
            }
        }

        return ranges;
    }
}
