namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>
/// The latest result of every file and program. Results are trimmed on arrival, so the store never holds more than
/// <see cref="SeriesBudget.Max"/>. Thread-safe.
/// </summary>
internal sealed class SourceStore
{
    private readonly Dictionary<(string Folder, string Name), Entry> _entries = [];
    private SeriesSize _share;
    private int _version;

    /// <summary>Changes whenever a result does.</summary>
    public int Version => Volatile.Read(ref _version);

    public void Put(string folder, string name, CustomMetricSource source)
    {
        var size = SeriesSize.Of(source);
        lock (_entries)
        {
            _entries[(folder, name)] = new Entry(source, size);
            Rebalance();
        }
    }

    /// <summary>Removes the folder's results other than these.</summary>
    public void Retain(string folder, IReadOnlySet<string> names)
    {
        lock (_entries)
        {
            var gone = _entries.Keys.Where(key => key.Folder == folder && !names.Contains(key.Name)).ToList();
            if (gone.Count > 0)
            {
                gone.ForEach(key => _entries.Remove(key));
                Rebalance();
            }
        }
    }

    /// <summary>Whether the result was trimmed, and the share has grown since.</summary>
    public bool HasMoreRoomFor(string folder, string name)
    {
        lock (_entries)
        {
            return _entries.GetValueOrDefault((folder, name))?.TrimmedTo is { } share && !_share.FitsIn(share);
        }
    }

    public IReadOnlyList<CustomMetricSource> Get(string folder)
    {
        lock (_entries)
        {
            var entries = _entries.Where(e => e.Key.Folder == folder);
            return [.. entries.OrderBy(e => e.Key.Name, StringComparer.Ordinal).Select(e => e.Value.Source)];
        }
    }

    private void Rebalance()
    {
        _share = SeriesBudget.FairShare([.. _entries.Values.Select(e => e.Demand)], SeriesBudget.Max);
        foreach (var entry in _entries.Values.Where(e => !e.Size.FitsIn(_share)))
        {
            entry.Source = SeriesBudget.Trim(entry.Source, _share);
            entry.Size = SeriesSize.Of(entry.Source);
            entry.TrimmedTo = _share;
        }

        Interlocked.Increment(ref _version);
    }

    private sealed class Entry(CustomMetricSource source, SeriesSize demand)
    {
        /// <summary>The size before trimming.</summary>
        public SeriesSize Demand { get; } = demand;

        public CustomMetricSource Source { get; set; } = source;

        public SeriesSize Size { get; set; } = demand;

        public SeriesSize? TrimmedTo { get; set; }
    }
}
