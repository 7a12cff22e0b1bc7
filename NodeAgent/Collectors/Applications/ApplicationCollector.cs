namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>Reports the metrics and status of applications. All I/O runs in the background, so it never delays a sample.</summary>
internal sealed class ApplicationCollector(ApplicationSettings settings, ApplicationContext context)
    : ICollector, ISlowCounterSource, ILiveTable
{
    /// <summary>The time allowed for closing connections at shutdown. Databases log connections that are not closed properly.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromMilliseconds(300);

    private readonly List<MonitoredApplication> _applications = [.. settings.Targets.Select(t => new MonitoredApplication(t, context))];
    private (MonitoredApplication Application, ImmutableArray<MetricDescriptor> Descriptors)[] _layout = [];
    private (MonitoredApplication Application, int Column)[] _columns = [];
    private volatile WorkloadLine[] _lines = [];

    public string Name => "applications";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public IReadOnlyList<string> Errors { get; private set; } = [];

    public bool HasBaseline => true;

    /// <summary>Gets a task that completes when the background work started by the last <see cref="Read"/> has finished.</summary>
    public Task PendingWork => Task.WhenAll(_applications.Select(a => a.PendingPoll));

    /// <summary>Waits for the first poll of each application. If used, this method must be called before <see cref="Read"/>.</summary>
    public async Task LoadAsync()
    {
        Read(default);
        await PendingWork.ConfigureAwait(false);
    }

    public void Read(in CollectorTick tick)
    {
        var hasChanged = _lines.Length != _applications.Count;
        foreach (var application in _applications)
        {
            hasChanged |= application.Update(tick.Number);
        }

        if (hasChanged)
        {
            UpdateLayout();
            UpdateStatus();
        }
    }

    public void Write(Span<long> values)
    {
        foreach (var (application, descriptors) in _layout)
        {
            application.Write(values[..descriptors.Length]);
            values = values[descriptors.Length..];
        }
    }

    public ReadingTime GetReadingTime(int column) => _columns[column].Application.GetReadingTime(_columns[column].Column);

    /// <summary>Returns the application list. This method is thread-safe.</summary>
    public object CreateSnapshot(TimeProvider timeProvider) => new WorkloadList
    {
        TimeMs = timeProvider.GetUtcNow().ToUnixTimeMilliseconds(),
        Workloads = { _lines.OrderByDescending(line => line.InTrouble).ThenBy(line => line.Name, StringComparer.Ordinal) },
    };

    public void Reset()
    {
    }

    public void Dispose()
    {
        _applications.ForEach(application => application.Dispose());
        Task.WaitAny([Task.WhenAll(_applications.Select(a => a.Closed))], CloseTimeout);
    }

    private void UpdateLayout()
    {
        var layout = _applications.Select(a => (Application: a, a.Descriptors)).ToArray();
        if (!layout.SequenceEqual(_layout))
        {
            _layout = layout;
            _columns = [.. layout.SelectMany(entry => entry.Descriptors.Select((_, column) => (entry.Application, column)))];
            Descriptors = [.. layout.SelectMany(entry => entry.Descriptors)];
        }
    }

    private void UpdateStatus()
    {
        _lines = [.. _applications.Select(a => a.Line)];
        string[] errors =
        [
            .. _applications.Where(a => a.Status.State == ApplicationState.ApplicationLoginRefused)
                .Select(a => $"{a.Target.Name} (login refused: {a.Status.Message})"),
        ];
        Errors = errors.SequenceEqual(Errors) ? Errors : errors;
    }
}
