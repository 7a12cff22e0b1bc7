namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>
/// The socket to which programs of this machine send metrics, as text in datagrams. All its users may: a value stays until it is sent
/// again, for a day at most. Each user is a source with its own share of the budget and its own error.
/// </summary>
internal sealed class MetricSocket : IDisposable
{
    public const string SourceName = "socket";

    private const int MostBytes = 64 * 1024;
    private const int MaxSenders = 32;

    private static readonly TimeSpan KeepFor = TimeSpan.FromDays(1);
    private static readonly TimeSpan ShowFaultFor = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(1);

    // Trimming sorts all series, so between two ticks it happens only at twice the budget.
    private static readonly SeriesSize TrimThreshold = SeriesBudget.Max + SeriesBudget.Max;

    private readonly TimeProvider _time;
    private readonly Dictionary<MetricDescriptor, Series> _series = new(SeriesIdentity.Comparer);
    private readonly Dictionary<string, Sender> _senders = new(StringComparer.Ordinal);
    private SeriesSize _size;
    private long _sequence;
    private long _sweptAt;
    private IDisposable? _listening;
    private bool _changed;

    private MetricSocket(TimeProvider time)
    {
        _time = time;
        _sweptAt = time.GetTimestamp();
    }

    /// <summary>Null: this machine has no such place.</summary>
    /// <exception cref="IOException">Another agent has it.</exception>
    /// <exception cref="SocketException">The folder may not be written, or its path is too long.</exception>
    public static MetricSocket? Open(string place, ILocalPrograms programs, TimeProvider time)
    {
        var socket = new MetricSocket(time);
        socket._listening = programs.Listen(place, MostBytes, socket.Take);
        return socket._listening is null ? null : socket;
    }

    /// <summary>One source for each sender; null when nothing has changed since the last call.</summary>
    public IReadOnlyList<CustomMetricSource>? TakeNews()
    {
        lock (_series)
        {
            if (_senders.Count > 0 && _time.GetElapsedTime(_sweptAt) >= SweepInterval)
            {
                Sweep();
            }

            if (!_changed)
            {
                return null;
            }

            _changed = false;
            return Trim();
        }
    }

    public void Dispose() => _listening?.Dispose();

    private void Take(ReadOnlyMemory<byte> message, uint? user)
    {
        var now = _time.GetTimestamp();
        var readAt = new ReadingTime((long)_time.GetElapsedTime(0, now).TotalMilliseconds, IsPushed: true);
        var parsed = message.Length > MostBytes
            ? new CustomMetricSource(SourceName, [], string.Create(CultureInfo.InvariantCulture, $"a message has at most {MostBytes} bytes"))
            : OpenMetricsText.Read(SourceName, message.Span, readAt);
        lock (_series)
        {
            var sender = SenderOf(user);
            sender.Drop(parsed.Dropped, now);
            sender.Error = parsed.Fault is { } error ? (error, now) : sender.Error;
            foreach (var value in parsed.Values)
            {
                if (_series.TryGetValue(value.Metric, out var known))
                {
                    // Reuses the descriptor, so that its strings are not kept twice.
                    var metric = known.Value.Metric == value.Metric ? known.Value.Metric : value.Metric;
                    _series[metric] = new Series(value with { Metric = metric }, sender, now, known.Sequence);
                }
                else
                {
                    _series.Add(value.Metric, new Series(value, sender, now, _sequence++));
                    _size += SeriesSize.Of(value.Metric);
                }
            }

            _changed = true;
            if (!_size.FitsIn(TrimThreshold))
            {
                Trim();
            }
        }
    }

    private Sender SenderOf(uint? user)
    {
        var name = user is null ? SourceName : string.Create(CultureInfo.InvariantCulture, $"{SourceName}, uid {user}");
        name = _senders.Count < MaxSenders || _senders.ContainsKey(name) ? name : $"{SourceName}, other users";
        return _senders.GetValueOrDefault(name) ?? (_senders[name] = new Sender(name));
    }

    /// <summary>Drops the newest series of senders that exceed their share, and returns what remains.</summary>
    private List<CustomMetricSource> Trim()
    {
        var values = _series.Values.OrderBy(s => s.Sequence).ToLookup(s => s.Sender, s => s.Value);
        var senders = _senders.Values.OrderBy(s => s.Name, StringComparer.Ordinal).ToList();
        var sources = SeriesBudget.Fit([.. senders.Select(s => new CustomMetricSource(s.Name, [.. values[s]], s.Error?.Text))], SeriesBudget.Max);
        foreach (var (sender, source) in senders.Zip(sources).Where(pair => pair.Second.Dropped > 0))
        {
            sender.Drop(source.Dropped, _time.GetTimestamp());
            foreach (var metric in values[sender].Select(v => v.Metric).Except(source.Values.Select(v => v.Metric)))
            {
                _series.Remove(metric);
            }
        }

        _size = SeriesSize.Sum(sources.Select(SeriesSize.Of));
        return [.. senders.Zip(sources, (sender, source) => source with { Dropped = sender.ReportedDropped })];
    }

    private void Sweep()
    {
        _sweptAt = _time.GetTimestamp();
        _changed = true;
        foreach (var (metric, _) in _series.Where(s => _time.GetElapsedTime(s.Value.ReceivedAt) > KeepFor).ToList())
        {
            _series.Remove(metric);
        }

        var active = _series.Values.Select(s => s.Sender).ToHashSet();
        foreach (var sender in _senders.Values.ToList())
        {
            sender.Sweep(_time);
            if (sender is { Error: null, ReportedDropped: 0 } && !active.Contains(sender))
            {
                _senders.Remove(sender.Name);
            }
        }
    }

    private readonly record struct Series(CustomMetricValue Value, Sender Sender, long ReceivedAt, long Sequence);

    private sealed class Sender(string name)
    {
        private int _dropped;
        private long _droppedAt;

        public string Name => name;

        public (string Text, long At)? Error { get; set; }

        /// <summary>Follows the true count only at each sweep, because every change of an error is logged.</summary>
        public int ReportedDropped { get; private set; }

        public void Drop(int count, long now)
        {
            if (count > 0)
            {
                _dropped = Math.Min(_dropped + count, int.MaxValue / 2);
                _droppedAt = now;
                ReportedDropped = ReportedDropped == 0 ? _dropped : ReportedDropped;
            }
        }

        public void Sweep(TimeProvider time)
        {
            Error = Error is { } error && time.GetElapsedTime(error.At) <= ShowFaultFor ? error : null;
            ReportedDropped = _dropped = time.GetElapsedTime(_droppedAt) <= ShowFaultFor ? _dropped : 0;
        }
    }
}
