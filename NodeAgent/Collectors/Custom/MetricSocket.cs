namespace ClusterMonitor.NodeAgent.Collectors.Custom;

/// <summary>
/// Receives text-format metrics from local programs over a datagram socket that is open to all users. A value is retained for up to one day
/// unless it is replaced. Each user is a separate source with its own error status and its own share of the series limit.
/// </summary>
internal sealed class MetricSocket : IDisposable
{
    public const string SourceName = "socket";

    private const int MaxMessageBytes = 64 * 1024;
    private const int MaxSenders = 32;

    private static readonly TimeSpan ValueRetention = TimeSpan.FromDays(1);
    private static readonly TimeSpan ErrorRetention = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(1);

    // Trimming sorts all series, so between ticks it runs only when the size reaches twice the limit.
    private static readonly SeriesSize TrimThreshold = SeriesBudget.Max + SeriesBudget.Max;

    private readonly TimeProvider _time;
    private readonly Dictionary<MetricDescriptor, Series> _series = new(SeriesIdentityComparer.Instance);
    private readonly Dictionary<string, Sender> _senders = new(StringComparer.Ordinal);
    private SeriesSize _size;
    private long _sequence;
    private long _lastSweepTimestamp;
    private IDisposable? _listener;
    private bool _hasChanged;

    private MetricSocket(TimeProvider time)
    {
        _time = time;
        _lastSweepTimestamp = time.GetTimestamp();
    }

    /// <summary>Opens the socket. Returns null if the socket directory does not exist.</summary>
    /// <exception cref="IOException">The socket is in use by another agent.</exception>
    /// <exception cref="SocketException">The directory is not writable or the path is too long.</exception>
    public static MetricSocket? Open(string path, IProgramRunner programs, TimeProvider time)
    {
        var socket = new MetricSocket(time);
        var loop = new BackgroundLoop("metrics socket", logError: socket.RecordInternalError, reportError: _ => { });
        socket._listener = programs.Listen(
            path, MaxMessageBytes, (message, uid) => loop.RunOnce(() => socket.HandleMessage(message, uid)));
        return socket._listener is null ? null : socket;
    }

    /// <summary>Returns one source per sender, or null if nothing has changed since the last call.</summary>
    public IReadOnlyList<CustomMetricSource>? GetSourcesIfChanged()
    {
        lock (_series)
        {
            if (_senders.Count > 0 && _time.GetElapsedTime(_lastSweepTimestamp) >= SweepInterval)
            {
                Sweep();
            }

            if (!_hasChanged)
            {
                return null;
            }

            _hasChanged = false;
            return Trim();
        }
    }

    public void Dispose() => _listener?.Dispose();

    /// <summary>Shows the error as that of a sender, because the errors of a collector are logged and reach the seed.</summary>
    private void RecordInternalError(string text)
    {
        lock (_series)
        {
            GetOrAddSender(uid: null).Error = (text.Split('\n')[0], _time.GetTimestamp());
            _hasChanged = true;
        }
    }

    private void HandleMessage(ReadOnlyMemory<byte> message, uint? uid)
    {
        var now = _time.GetTimestamp();
        var readAt = new ReadingTime((long)_time.GetElapsedTime(0, now).TotalMilliseconds, IsPushed: true);
        var parsed = message.Length > MaxMessageBytes
            ? new CustomMetricSource(
                SourceName, [], string.Create(CultureInfo.InvariantCulture, $"message exceeds the maximum size of {MaxMessageBytes} bytes"))
            : OpenMetricsParser.Parse(SourceName, message.Span, readAt);
        lock (_series)
        {
            var sender = GetOrAddSender(uid);
            sender.RecordDropped(parsed.DroppedCount, now);
            if (parsed.Error is { } error)
            {
                sender.Error = (error, now);
            }

            var previousMs = parsed.Values.Max(v => _series.TryGetValue(v.Metric, out var s) ? s.Value.ReadAt.TimestampMs : (long?)null);
            foreach (var value in parsed.Values)
            {
                if (_series.TryGetValue(value.Metric, out var existing))
                {
                    // Reuse the existing descriptor to avoid retaining duplicate strings.
                    var metric = existing.Value.Metric == value.Metric ? existing.Value.Metric : value.Metric;
                    var updated = value.WithStartTime(existing.Value.ReadAt.StartTimestampMs) with { Metric = metric };
                    _series[metric] = new Series(updated, sender, now, existing.Sequence);
                }
                else
                {
                    _series.Add(value.Metric, new Series(
                        value.WithStartTime(sender.GetStartTime(value, previousMs)), sender, now, _sequence++));
                    _size += SeriesSize.Measure(value.Metric);
                }
            }

            sender.RecordMessage(readAt.TimestampMs);
            _hasChanged = true;
            if (!_size.FitsIn(TrimThreshold))
            {
                Trim();
            }
        }
    }

    private Sender GetOrAddSender(uint? uid)
    {
        var name = uid is null ? SourceName : string.Create(CultureInfo.InvariantCulture, $"{SourceName}, uid {uid}");
        if (_senders.Count >= MaxSenders && !_senders.ContainsKey(name))
        {
            name = $"{SourceName}, other users";
        }

        return _senders.GetValueOrDefault(name) ?? (_senders[name] = new Sender(name));
    }

    /// <summary>Drops the newest series of senders that exceed their share and returns the remaining series.</summary>
    private List<CustomMetricSource> Trim()
    {
        var values = _series.Values.OrderBy(s => s.Sequence).ToLookup(s => s.Sender, s => s.Value);
        var senders = _senders.Values.OrderBy(s => s.Name, StringComparer.Ordinal).ToList();
        var sources = SeriesBudget.Enforce(
            [.. senders.Select(s => new CustomMetricSource(s.Name, [.. values[s]], s.Error?.Text))], SeriesBudget.Max);
        foreach (var (sender, source) in senders.Zip(sources).Where(pair => pair.Second.DroppedCount > 0))
        {
            sender.RecordDropped(source.DroppedCount, _time.GetTimestamp());
            foreach (var metric in values[sender].Select(v => v.Metric).Except(source.Values.Select(v => v.Metric)))
            {
                _series.Remove(metric);
            }
        }

        _size = SeriesSize.Sum(sources.Select(SeriesSize.Measure));
        return [.. senders.Zip(sources, (sender, source) => source with { DroppedCount = sender.ReportedDroppedCount })];
    }

    private void Sweep()
    {
        _lastSweepTimestamp = _time.GetTimestamp();
        _hasChanged = true;
        foreach (var (metric, _) in _series.Where(s => _time.GetElapsedTime(s.Value.ReceivedAt) > ValueRetention).ToList())
        {
            _series.Remove(metric);
        }

        var activeSenders = _series.Values.Select(s => s.Sender).ToHashSet();
        foreach (var sender in _senders.Values.ToList())
        {
            sender.Sweep(_time);
            if (sender is { Error: null, ReportedDroppedCount: 0 } && !activeSenders.Contains(sender))
            {
                _senders.Remove(sender.Name);
            }
        }
    }

    private readonly record struct Series(CustomMetricValue Value, Sender Sender, long ReceivedAt, long Sequence);

    private sealed class Sender(string name)
    {
        // Messages within this time of a sender's first one are assumed to report its existing totals.
        private const long InitialMessagesMs = 5_000;

        private long? _firstMessageMs;
        private long _lastMessageMs;
        private int _droppedCount;
        private long _lastDropTimestamp;

        public string Name => name;

        public (string Text, long At)? Error { get; set; }

        /// <summary>
        /// Gets the reported number of dropped series, which is updated on the first drop and on each sweep. Updates are throttled because
        /// every change to an error message is logged.
        /// </summary>
        public int ReportedDroppedCount { get; private set; }

        public void RecordMessage(long timestampMs)
        {
            _firstMessageMs ??= timestampMs;
            _lastMessageMs = timestampMs;
        }

        /// <summary>
        /// Returns the time at which a counter that is new to the agent was 0, or null if its total can predate the agent. A counter is
        /// taken to be new if it arrives with known series, or if a known sender reports its first increment.
        /// </summary>
        /// <param name="previousMs">The last time that another series in the same message was received.</param>
        public long? GetStartTime(CustomMetricValue value, long? previousMs) => _droppedCount > 0 || Error is not null
            ? null
            : previousMs ?? (value.Value == 1 && value.ReadAt.TimestampMs - _firstMessageMs >= InitialMessagesMs ? _lastMessageMs : null);

        public void RecordDropped(int count, long now)
        {
            if (count > 0)
            {
                _droppedCount = Math.Min(_droppedCount + count, int.MaxValue / 2);
                _lastDropTimestamp = now;
                if (ReportedDroppedCount == 0)
                {
                    ReportedDroppedCount = _droppedCount;
                }
            }
        }

        public void Sweep(TimeProvider time)
        {
            Error = Error is { } error && time.GetElapsedTime(error.At) <= ErrorRetention ? error : null;
            if (time.GetElapsedTime(_lastDropTimestamp) > ErrorRetention)
            {
                _droppedCount = 0;
            }

            ReportedDroppedCount = _droppedCount;
        }
    }
}
