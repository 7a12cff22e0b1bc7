namespace ClusterMonitor.NodeAgent.Collectors.Custom;

/// <summary>
/// Stores the latest result of each file and program. Results are trimmed on insertion, so the total never exceeds
/// <see cref="SeriesBudget.Max"/>. This class is thread-safe.
/// </summary>
internal sealed class MetricSourceStore
{
    private readonly Dictionary<(string Folder, string Name), Entry> _entries = [];
    private SeriesSize _fairShare;
    private int _version;

    /// <summary>Gets a counter that is incremented whenever a result changes.</summary>
    public int Version => Volatile.Read(ref _version);

    public void Set(string folder, string name, CustomMetricSource source)
    {
        var size = SeriesSize.Measure(source);
        lock (_entries)
        {
            var previous = _entries.GetValueOrDefault((folder, name))?.Source;
            _entries[(folder, name)] = new Entry(previous is null ? source : source.WithCounterStartTimes(previous), size);
            Rebalance();
        }
    }

    /// <summary>Removes all results for the directory except those with the given names.</summary>
    public void Retain(string folder, IReadOnlySet<string> names)
    {
        lock (_entries)
        {
            var staleKeys = _entries.Keys.Where(key => key.Folder == folder && !names.Contains(key.Name)).ToList();
            if (staleKeys.Count > 0)
            {
                foreach (var key in staleKeys)
                {
                    _entries.Remove(key);
                }

                Rebalance();
            }
        }
    }

    /// <summary>Returns true if the result was trimmed and the fair share has increased since then.</summary>
    public bool HasShareIncreased(string folder, string name)
    {
        lock (_entries)
        {
            return _entries.GetValueOrDefault((folder, name))?.AppliedLimit is { } share && !_fairShare.FitsIn(share);
        }
    }

    public IReadOnlyList<CustomMetricSource> GetSources(string folder)
    {
        lock (_entries)
        {
            var entries = _entries.Where(e => e.Key.Folder == folder);
            return [.. entries.OrderBy(e => e.Key.Name, StringComparer.Ordinal).Select(e => e.Value.Source)];
        }
    }

    private void Rebalance()
    {
        _fairShare = SeriesBudget.ComputeFairShare([.. _entries.Values.Select(e => e.RequestedSize)], SeriesBudget.Max);
        foreach (var entry in _entries.Values.Where(e => !e.Size.FitsIn(_fairShare)))
        {
            entry.Source = SeriesBudget.Trim(entry.Source, _fairShare);
            entry.Size = SeriesSize.Measure(entry.Source);
            entry.AppliedLimit = _fairShare;
        }

        Interlocked.Increment(ref _version);
    }

    private sealed class Entry(CustomMetricSource source, SeriesSize requestedSize)
    {
        /// <summary>Gets the size before trimming.</summary>
        public SeriesSize RequestedSize { get; } = requestedSize;

        public CustomMetricSource Source { get; set; } = source;

        public SeriesSize Size { get; set; } = requestedSize;

        public SeriesSize? AppliedLimit { get; set; }
    }
}
