using System.Numerics;
using System.Runtime.CompilerServices;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.History.Selection;

/// <summary>The result of a scan on one node.</summary>
/// <param name="ValidToMs">The end of the last bucket that is complete and contains only stored samples.</param>
/// <param name="ScanToMs">The end of the scan if it contains only stored samples, or null otherwise.</param>
/// <param name="SequenceNr">The last journal sequence number at the time of the scan.</param>
internal sealed record CachedScan(long FromMs, long ValidToMs, long? ScanToMs, long SequenceNr, ScannedSeries[] Series);

/// <summary>Keeps recently used scans, so that a repeated query reads only the newest blocks. Instances are thread-safe.</summary>
internal sealed class SeriesCache(Func<long> getMaxBytes, TimeProvider time)
{
    public static readonly TimeSpan MaxIdleTime = TimeSpan.FromMinutes(6);

    /// <summary>The estimated size of the objects of an entry or series.</summary>
    private const int OverheadBytes = 400;

    private readonly Lock _lock = new();
    private readonly Dictionary<Key, LinkedListNode<Entry>> _entries = [];

    /// <summary>The entries, least recently used first.</summary>
    private readonly LinkedList<Entry> _order = [];
    private long _bytes;

    public long SizeBytes => Interlocked.Read(ref _bytes);

    /// <summary>Charts of different ranges get their own entries, and selectors that only differ in their nodes share them.</summary>
    public static Key CreateKey(SeriesScan scan, SeriesTarget target) => new(
        target.NodeId,
        target.Labels,
        string.Join(',', scan.Matchers.Where(matcher => !target.IsConstant(matcher.Name))),
        scan.Aggregation,
        scan.IsInstant,
        scan.BucketMs,
        BitOperations.Log2((ulong)(scan.ToMs - scan.FromMs)));

    public CachedScan? Find(Key key)
    {
        lock (_lock)
        {
            return _entries.GetValueOrDefault(key)?.Value.Scan;
        }
    }

    /// <summary>Adds or replaces an entry, and marks it as recently used.</summary>
    public void Set(Key key, CachedScan scan)
    {
        var bytes = OverheadBytes + (2L * key.Matchers.Length) + scan.Series.Sum(GetSizeBytes);
        lock (_lock)
        {
            if (_entries.TryGetValue(key, out var existing))
            {
                Remove(existing);
            }

            // One large scan must not evict all others.
            if (bytes <= getMaxBytes() / 8)
            {
                _entries[key] = _order.AddLast(new Entry(key, scan, bytes, time.GetTimestamp()));
                _bytes += bytes;
            }

            while (_bytes > getMaxBytes())
            {
                Remove(_order.First!);
            }
        }
    }

    public void RemoveIdle()
    {
        lock (_lock)
        {
            while (_order.First is { } oldest && time.GetElapsedTime(oldest.Value.LastUsed) >= MaxIdleTime)
            {
                Remove(oldest);
            }

            if (_entries.Count == 0)
            {
                _entries.TrimExcess();
            }
        }
    }

    /// <summary>Labels are counted because an entry keeps them alive after their schema is released.</summary>
    private static long GetSizeBytes(ScannedSeries series) =>
        OverheadBytes + series.Labels.SizeBytes + ((long)Unsafe.SizeOf<ScanPoint>() * series.Points.Length);

    private void Remove(LinkedListNode<Entry> node)
    {
        _entries.Remove(node.Value.Key);
        _order.Remove(node);
        _bytes -= node.Value.Bytes;
    }

    internal sealed record Key(
        string NodeId, LabelSet NodeLabels, string Matchers, SampleAggregation Aggregation, bool IsInstant, long BucketMs, int RangeLog2);

    private sealed record Entry(Key Key, CachedScan Scan, long Bytes, long LastUsed);
}
