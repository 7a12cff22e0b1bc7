namespace ClusterMonitor.Seed.Fleet.Forecasts;

/// <param name="LastSampleMs">The time of the node's latest sample, according to its own clock.</param>
internal sealed record ForecastRequest(string NodeId, IReadOnlyCollection<string> Mountpoints, long LastSampleMs);

/// <summary>
/// Keeps the earliest forecast of each node for the node list. A forecast is read from the history, so only one node is read at a time: the
/// one whose usage has changed the most since its last read. Nodes whose usage is constant are never read.
/// </summary>
internal sealed class FleetForecasts
{
    /// <summary>Limits the cost of forecasts regardless of the size of the fleet.</summary>
    public const long ReadIntervalMs = 2_000;

    public const long MinAgeMs = 30_000;

    private const int MaxFilesystems = 64;

    /// <summary>The share of the free space that causes a read. A file system that is full in a day uses it in three minutes.</summary>
    private const double MinChange = 0.002;

    // These limits keep a nearly full file system from taking precedence over all others in every read.
    private const double MinFreeRatio = 0.01;
    private const double MinRemainingMs = TimeSpan.MillisecondsPerHour;

    private readonly Dictionary<string, Node> _nodes = new(StringComparer.Ordinal);
    private long _nextReadMs = long.MinValue;
    private bool _isReading;

    /// <summary>Records a sample, and returns its summary with the node's forecast.</summary>
    public NodeSummary Add(NodeSampleReceived sampled)
    {
        if (!_nodes.TryGetValue(sampled.NodeId, out var node))
        {
            _nodes.Add(sampled.NodeId, node = new Node(sampled));
        }

        node.Add(sampled);
        if (node.Earliest is not { } trend)
        {
            return sampled.SummaryMetrics;
        }

        // Other actors share the summary.
        return new NodeSummary(sampled.SummaryMetrics)
        {
            DiskFullInS = Math.Max(0, trend.FullMs - sampled.Sample.TimeMs) / 1000f,
            FillingMountpoint = trend.Mountpoint,
        };
    }

    public void Remove(string nodeId) => _nodes.Remove(nodeId);

    /// <summary>Returns the next read, which must be followed by <see cref="Complete"/>, or null if none is due.</summary>
    /// <param name="nowMs">The monotonic time.</param>
    public ForecastRequest? TryStartRead(long nowMs)
    {
        if (_isReading || nowMs < _nextReadMs)
        {
            return null;
        }

        _nextReadMs = nowMs + ReadIntervalMs;
        if (_nodes.Values.MaxBy(node => node.GetChange()) is not { } next || next.GetChange() < MinChange)
        {
            return null;
        }

        _isReading = true;
        return next.StartRead();
    }

    /// <param name="trends">The result, or null if the read failed, which keeps the previous forecast and is retried.</param>
    public void Complete(string nodeId, IReadOnlyList<FilesystemTrend>? trends)
    {
        _isReading = false;
        _nodes.GetValueOrDefault(nodeId)?.Complete(trends);
    }

    private sealed class Node(NodeSampleReceived first)
    {
        private NodeSampleReceived _latest = first;
        private Filesystem[] _filesystems = GetFilesystems(first, []);
        private long _readMs = first.Sample.TimeMs;
        private bool _hasBeenRead;
        private bool _hasFailed;

        public FilesystemTrend? Earliest { get; private set; }

        public void Add(NodeSampleReceived sampled)
        {
            if (sampled.Schema.Hash != _latest.Schema.Hash)
            {
                _filesystems = GetFilesystems(sampled, _filesystems);
            }

            _latest = sampled;
        }

        /// <summary>Returns the largest share of free space that was used, released or expected to be used since the last read.</summary>
        public double GetChange()
        {
            var ageMs = Math.Abs(_latest.Sample.TimeMs - _readMs);
            if (ageMs < MinAgeMs)
            {
                return 0;
            }

            var change = Earliest is null ? 0 : ageMs / Math.Max(MinRemainingMs, Earliest.FullMs - _readMs);
            foreach (var (_, column, before) in _filesystems)
            {
                var now = GetUtilization(_latest, column);
                var share = double.IsNaN(before) && !double.IsNaN(now)
                    ? MinChange
                    : Math.Abs(now - before) / Math.Max(MinFreeRatio, 1 - before);
                change = double.MaxNumber(change, share);
            }

            // After a restart of the seed, any change can be part of a growth that began earlier.
            return _hasFailed || (change > 0 && !_hasBeenRead) ? Math.Max(change, MinChange) : change;
        }

        public ForecastRequest StartRead()
        {
            _filesystems = GetFilesystems(_latest, []);
            _readMs = _latest.Sample.TimeMs;
            _hasBeenRead = true;
            return new ForecastRequest(_latest.NodeId, [.. _filesystems.Select(filesystem => filesystem.Mountpoint)], _readMs);
        }

        public void Complete(IReadOnlyList<FilesystemTrend>? trends)
        {
            _hasFailed = trends is null;
            if (trends is not null)
            {
                // A file system that is always full, such as an image, would hide the others.
                Earliest = trends.Where(trend => trend.Growth is not null).MinBy(trend => trend.FullMs);
            }
        }

        private static double GetUtilization(NodeSampleReceived sampled, int column) =>
            sampled.Schema.Descriptors[column].ToDouble(sampled.Sample.Values[column]);

        /// <param name="known">The file systems that keep their earlier utilization.</param>
        private static Filesystem[] GetFilesystems(NodeSampleReceived sampled, Filesystem[] known) =>
        [
            .. from column in SummaryColumn.Disk.ColumnsOf(sampled.Schema).Take(MaxFilesystems)
               let mountpoint = FilesystemForecaster.GetMountpoint(sampled.Schema.Descriptors[column])
               let previous = Array.Find(known, filesystem => filesystem.Mountpoint == mountpoint)
               select new Filesystem(mountpoint, column, previous?.Utilization ?? GetUtilization(sampled, column)),
        ];
    }

    /// <param name="Column">The column in the schema of the latest sample.</param>
    /// <param name="Utilization">The utilization at the last read, or NaN if it was unknown.</param>
    private sealed record Filesystem(string Mountpoint, int Column, double Utilization);
}
