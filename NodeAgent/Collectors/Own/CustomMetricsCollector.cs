namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>Metrics that people add themselves: from folders, and from a socket. Without any of these it does nothing.</summary>
/// <param name="folders">Owned from now on.</param>
/// <param name="socket">Path of the socket; it is made where its folder is. Null: there is none.</param>
internal sealed class CustomMetricsCollector(MetricFolders folders, string? socket, ILocalPrograms programs, TimeProvider time)
    : ICollector, ISlowCounters
{
    private const string AgeMetric = "own_metrics_age_seconds";
    private const int MaxErrors = 20;

    // In ticks. Without news, a refresh updates the age of files and creates the columns that had to wait.
    private const int ListenRetryInterval = 60;
    private const int RefreshInterval = 5;

    private readonly CustomMetricColumns _columns = new();
    private MetricSocket? _socket;
    private IReadOnlyList<CustomMetricSource> _sent = [];
    private bool _isInUse;

    public string Name => "own-metrics";

    public ImmutableArray<MetricDescriptor> Descriptors => _columns.Descriptors;

    public IReadOnlyList<string> Faults { get; private set; } = [];

    /// <summary>Waits for the first result of every file and program. Optional; call it before the first <see cref="Read"/>.</summary>
    public Task LoadAsync() => folders.LoadAsync();

    public void Read(in CollectorTick tick)
    {
        var sent = _socket is null && socket is not null && tick.Number % ListenRetryInterval == 0 ? Listen(socket) : _socket?.TakeNews();
        _sent = sent ?? _sent;
        if (folders.Poll(tick.Number) || sent is not null || (_isInUse && tick.Number % RefreshInterval == 0))
        {
            Refresh(tick.Number);
        }
    }

    public void Write(Span<long> values) => _columns.Write(values);

    public ReadingTime ReadAt(int column) => _columns.ReadAt(column);

    public void Dispose()
    {
        folders.Stop();
        _socket?.Dispose();
        _socket = null;
    }

    private IReadOnlyList<CustomMetricSource> Listen(string path)
    {
        try
        {
            _socket = MetricSocket.Open(path, programs, time);
            return [];
        }
        catch (Exception e) when (e is SocketException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            return [new CustomMetricSource(MetricSocket.SourceName, [], $"{path}: {e.Message}")];
        }
    }

    private void Refresh(long tick)
    {
        var sources = SeriesBudget.Fit([.. folders.Sources.Select(WithAge)], _sent);
        List<string> errors =
        [
            .. sources.Where(s => s.Fault is not null).Select(s => s.Describe(s.Fault!)),
            .. sources.Where(s => s.Dropped > 0).Select(s => s.Describe(SeriesBudget.DescribeOverflow(s))),
            .. _columns.Take(tick, sources),
        ];
        if (errors.Count > MaxErrors)
        {
            var more = errors.Count - MaxErrors;
            errors = [.. errors.Take(MaxErrors), string.Create(CultureInfo.InvariantCulture, $"{Name} ({more} more errors)")];
        }

        Faults = errors.SequenceEqual(Faults) ? Faults : errors;
        _isInUse = sources.Count > 0 || !Descriptors.IsEmpty;
    }

    /// <summary>Adds the age of a file, in whole minutes. It comes first, so that trimming keeps it.</summary>
    private CustomMetricSource WithAge(CustomMetricSource source)
    {
        if (source.WrittenAt is not { } written)
        {
            return source;
        }

        var minutes = Math.Max(0, Math.Floor((time.GetUtcNow() - written).TotalMinutes));
        var age = MetricDescriptor.Of(AgeMetric, "s", MetricKind.Gauge, 0, ("file", source.Name));
        return source with { Values = source.Values.Insert(0, new CustomMetricValue(age, minutes * 60)) };
    }
}
