using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.History.LastHour;

/// <summary>Reads a node's samples from the cache where it has them, and adds to it what was read from storage.</summary>
/// <param name="context">A context with all journal runs.</param>
internal sealed class LastHourReader(LastHourCache cache, HistoryContext context, SampleReader storage)
{
    /// <summary>The number of columns of a node that are loaded in the background.</summary>
    public const int MaxColumns = 64;

    /// <summary>Encoding more columns would cost a query more than reading them.</summary>
    private const int MaxColumnsAddedByQuery = 8;

    private readonly ImmutableArray<SampleSlot> _slots = cache.GetSlots(context);
    private readonly long _startMs = LastHourCache.GetStartMs(context);

    /// <summary>Slots hold only stored samples, so none can be used from this time on.</summary>
    private readonly long _firstLiveMs = context.FirstLiveMs;

    /// <summary>Gets the end of the last complete slot. The last journal run can still grow, which invalidates all of it.</summary>
    private long EndMs => context.JournalRuns is [.., var last]
        ? ArchiveIntervals.Floor(
            Math.Min(Math.Min(last.FirstTimestampMs, _firstLiveMs), context.NowMs + ArchiveIntervals.HourMs), SampleSlot.LengthMs)
        : _startMs;

    /// <inheritdoc cref="SampleReader.Read"/>
    public IEnumerable<SampleRun> Read(long fromMs, long toMs, CancellationToken cancellationToken)
    {
        // A long range is read from the start of its first slot, so that this slot can be kept too.
        var firstMs = fromMs >= _startMs && toMs - fromMs > 2 * SampleSlot.LengthMs
            ? ArchiveIntervals.Floor(fromMs, SampleSlot.LengthMs)
            : fromMs;
        return Split(firstMs, toMs)
            .SelectMany(part => part.Slot is { } slot
                ? [slot.Decode(storage.GetColumns(slot.Schema))]
                : ReadStored(part.FromMs, part.ToMs, MaxColumnsAddedByQuery, cancellationToken))
            .Select(run => run.Slice(fromMs, toMs))
            .OfType<SampleRun>();
    }

    /// <summary>Adds the complete slots that the cache lacks.</summary>
    public void Load(CancellationToken cancellationToken)
    {
        foreach (var (fromMs, toMs, _) in Split(_startMs, EndMs).Where(part => part.Slot is null && !cache.IsFull))
        {
            _ = ReadStored(fromMs, toMs, MaxColumns, cancellationToken).Count();
        }
    }

    /// <summary>Splits a range into the slots that have all requested columns, and the times between them.</summary>
    private IEnumerable<(long FromMs, long ToMs, SampleSlot? Slot)> Split(long fromMs, long toMs)
    {
        foreach (var slot in _slots)
        {
            if (slot.EndMs > fromMs && slot.StartMs < toMs && slot.EndMs <= _firstLiveMs && slot.Contains(storage.GetColumns(slot.Schema)))
            {
                if (fromMs < slot.StartMs)
                {
                    yield return (fromMs, slot.StartMs, null);
                }

                yield return (slot.StartMs, slot.EndMs, slot);
                fromMs = slot.EndMs;
            }
        }

        if (fromMs < toMs)
        {
            yield return (fromMs, toMs, null);
        }
    }

    private IEnumerable<SampleRun> ReadStored(long fromMs, long toMs, int maxNewColumns, CancellationToken cancellationToken)
    {
        var keptFromMs = ArchiveIntervals.Floor(Math.Max(fromMs, _startMs) + SampleSlot.LengthMs - 1, SampleSlot.LengthMs);
        var keptToMs = ArchiveIntervals.Floor(Math.Min(toMs, EndMs), SampleSlot.LengthMs);
        var kept = keptFromMs < keptToMs && !cache.IsFull ? new List<SampleRun>() : null;
        foreach (var run in storage.ReadStored(fromMs, toMs, cancellationToken))
        {
            kept = run.Columns!.Length <= MaxColumns ? kept : null;
            if (run.LastTimestampMs >= keptFromMs)
            {
                kept?.Add(run);
            }

            yield return run;
        }

        if (kept is not null && !storage.HasSkippedData)
        {
            Keep(kept, keptFromMs, keptToMs, maxNewColumns);
        }
    }

    private void Keep(List<SampleRun> runs, long fromMs, long toMs, int maxNewColumns)
    {
        List<SampleSlot> added = [];
        for (var startMs = fromMs; startMs < toMs; startMs += SampleSlot.LengthMs)
        {
            var endMs = startMs + SampleSlot.LengthMs;
            List<SampleRun> pieces =
            [
                .. runs.Where(run => run.LastTimestampMs >= startMs && run.FirstTimestampMs < endMs)
                    .Select(run => run.Slice(startMs, endMs))
                    .OfType<SampleRun>(),
            ];
            var existing = _slots.FirstOrDefault(slot => slot.StartMs == startMs);
            if (pieces.Count > 0 && SampleSlot.Create(startMs, pieces, existing, maxNewColumns) is { } slot)
            {
                added.Add(slot);
            }
        }

        if (added.Count > 0)
        {
            cache.Add(context, added);
        }
    }
}
