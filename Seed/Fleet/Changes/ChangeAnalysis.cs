using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>The findings in the stored history of one node.</summary>
internal sealed class ChangeAnalysis
{
    public const long ReliableBaselineMs = 30 * 60_000;
    public const string NoSamplesNote = "Metrics and processes were not compared: no samples are stored for this period.";

    private const long EventPeriodMs = 30 * 60_000;
    private const int MaxMetrics = 10;
    private const int MaxWorkloadsPerKind = 5;
    private const int MaxEventsPerKind = 20;

    private readonly long _fromMs;
    private readonly long _atMs;
    private readonly long _eventsFromMs;
    private readonly List<ChangeEvent> _events;
    private readonly List<BusyProcess>? _processes;
    private readonly bool _hasRebooted;

    /// <param name="processes">The processes that became busy, or null if there is no process data.</param>
    /// <param name="fromMs">The requested start, which is before that of the window if the history is short.</param>
    public ChangeAnalysis(ChangeWindow window, List<BusyProcess>? processes, long atMs, long bootedMs, long? fromMs = null)
    {
        Window = window;
        Latest = new LatestValues(window.History);
        _fromMs = fromMs ?? window.FromMs;
        _atMs = atMs;
        _eventsFromMs = GetEventsFromMs(Math.Min(_fromMs, window.FromMs), atMs);
        _processes = processes;
        _events = [.. SeriesEventDetector.Detect(window.History, bootedMs)];
        _hasRebooted = _events.Exists(e => e.Kind == ChangeEventKind.Reboot && e.TimeMs >= Math.Max(_eventsFromMs, window.History.FirstMs));
        Metrics = MetricChangeDetector.Rank(window, _hasRebooted);
    }

    public ChangeWindow Window { get; }

    public IReadOnlyList<ChangedSeries> Metrics { get; }

    /// <summary>Gets the values that show whether a change still lasts. Defaults to the last step of the window.</summary>
    public LatestValues Latest { get; init; }

    private string? MemoryConsumers { get; init; }

    private IReadOnlyList<BusyWorkload> GrowingPrograms { get; init; } = [];

    private IReadOnlyList<BusyWorkload> FillingDisks { get; init; } = [];

    public static long GetEventsFromMs(long fromMs, long atMs) => Math.Min(fromMs, atMs - EventPeriodMs);

    /// <summary>Creates the analysis of a period without samples, which lists only events.</summary>
    public static ChangeAnalysis CreateEmpty(long fromMs, long atMs, long bootedMs) =>
        new(new ChangeWindow(new NodeExtrema(ChangeWindow.GetRange(fromMs, atMs), [], IsTruncated: false), fromMs), [], atMs, bootedMs);

    public static ChangeAnalysis Read(
        NodeHistoryReader reader, long fromMs, long atMs, NodeIdentity? node, bool forNotification, CancellationToken cancellationToken)
    {
        var window = ChangeWindow.Read(reader, fromMs, atMs, ChangeMetrics.IsRead, cancellationToken);
        var samples = reader.ReadProcesses(window.FromMs - BusyProcessDetector.BaselineMs, atMs + 1, cancellationToken);
        var load = window.History.Series.Where(s => s.Metric.Name == "system.cpu.load_average.1m")
            .SelectMany(s => s.Max.Skip(window.FirstStep))
            .Aggregate(0.0, double.MaxNumber);
        var loadPerCore = node is { Cores: > 0 } ? load / node.Cores : 0;
        var processes = window.CanCompare ? BusyProcessDetector.Detect(samples, window.FromMs, atMs, loadPerCore) : [];
        return new ChangeAnalysis(window, processes, atMs, node?.BootedMs ?? 0, fromMs)
        {
            Latest = forNotification && window.BaselineMs >= ReliableBaselineMs
                ? LatestValues.Read(reader, atMs, cancellationToken)
                : new LatestValues(window.History),
            GrowingPrograms = ProgramGrowthDetector.Read(reader, window.History, GetEventsFromMs(fromMs, atMs), atMs, cancellationToken),
            MemoryConsumers = TopConsumers.DescribeMemory(reader.ReadProcesses(fromMs, atMs + 1, cancellationToken)),

            // The text of a disk alert has its own forecast.
            FillingDisks = forNotification ? [] : FillingDiskDetector.Read(reader, window.History, atMs, cancellationToken),
        };
    }

    /// <summary>Creates the response. Its summary is empty if there are no findings.</summary>
    /// <param name="reported">The stored events and those of the seed. Earlier ones reveal the jobs that are still running.</param>
    /// <param name="alertSeries">The alert's series, which determines the top consumers listed first in the summary.</param>
    /// <param name="forNotification">Whether the summary omits changes that have ended or have only a short baseline.</param>
    /// <param name="slowdowns">The slowdowns of checks. The first one leads the summary.</param>
    public NodeChanges ToMessage(
        string node,
        IReadOnlyList<ChangeEvent> reported,
        MetricSelector? alertSeries = null,
        bool forNotification = false,
        IReadOnlyList<MetricChange>? slowdowns = null)
    {
        slowdowns ??= [];
        var events = ChangeEvents.Merge(_events, reported, _eventsFromMs, _atMs);
        var listedEvents = events.GroupBy(e => e.Kind).SelectMany(kind => ChangeEvents.TakeNewest(kind, MaxEventsPerKind));
        var hasPackageChanges = events.Exists(e => e.Kind == ChangeEventKind.Package);
        var processes = (_processes ?? []).Where(process => !HelperPrograms.IsRunByAgent(process.Workload.Name, hasPackageChanges));
        var changes = new NodeChanges
        {
            Node = node,
            FromMs = _fromMs,
            ToMs = _atMs,
            BaselineMs = Window.CanCompare ? Window.BaselineMs : 0,
            Events = { listedEvents.OrderByDescending(e => e.TimeMs) },
            Workloads = { GetWorkloads(Metrics, processes), GrowingPrograms, FillingDisks },
            Metrics = { slowdowns.Select(AddPrecedingEvents), Metrics.Take(MaxMetrics).Select(ToMessage) },
            Notes = { GetNotes() },
            Consumers = { GetConsumers(alertSeries).OfType<string>() },
        };
        if (events.Count > changes.Events.Count)
        {
            changes.Notes.Add($"Showing {changes.Events.Count} of {events.Count} events: {MaxEventsPerKind} of each kind.");
        }

        var summaryEvents = GetSummaryEvents(events, reported);
        var runningJobs = ChangeEvents.FindRunningJobs(reported, _atMs);
        IEnumerable<ChangedSeries> metrics = Metrics;
        if (forNotification)
        {
            var isBaselineReliable = Window.BaselineMs >= ReliableBaselineMs;
            metrics = metrics.Where(change => isBaselineReliable && Latest.IsStillChanged(change));
            processes = processes.Where(process => isBaselineReliable && process.IsStillBusy);
        }

        var workloads = ProgramGrowthDetector.AddToSummary(GetWorkloads(metrics, processes), GrowingPrograms, alertSeries);
        var disks = FillingDiskDetector.SelectForSummary(FillingDisks, alertSeries);
        workloads = alertSeries is null ? workloads.Concat(disks) : disks.Concat(workloads);
        if (alertSeries is not null && Fault.Find(alertSeries.Metric, alertSeries.Attributes) is { } fault)
        {
            metrics = metrics.Where(change => fault.IsRelated(change.Metric));
            workloads = [];
            summaryEvents = summaryEvents.Where(fault.IsRelated);
            runningJobs = runningJobs.Where(fault.IsRelated);
        }

        var candidates = new NodeChanges
        {
            FromMs = Window.FromMs,
            ToMs = _atMs,
            Workloads = { workloads },
            Metrics = { metrics.Take(MaxMetrics).Select(ToMessage) },
        };
        var latest = slowdowns.Count > 0 ? slowdowns[0] : null;
        var summary = new ChangeSummary(candidates, e => Describe(e, reported.Contains(e), forNotification, latest))
            .Create([.. summaryEvents], [.. runningJobs], latest);
        if (alertSeries is not null)
        {
            summary.InsertRange(0, changes.Consumers);
        }

        changes.Summary.Add(summary.Take(ChangeSummary.MaxLines));
        return changes;

        MetricChange AddPrecedingEvents(MetricChange slowdown)
        {
            var preceding = ChangeSummary.GetPrecedingEvents([.. GetSummaryEvents(events, reported)], slowdown);
            return new(slowdown) { PrecededBy = { preceding.Select(e => Describe(e, reported.Contains(e), forNotification, slowdown)) } };
        }
    }

    /// <summary>On a new node, the derived events before the first sample are part of provisioning.</summary>
    private IEnumerable<ChangeEvent> GetSummaryEvents(List<ChangeEvent> events, IReadOnlyList<ChangeEvent> reported)
    {
        var firstSampleMs = Window.HasSamples ? Window.History.FirstMs + Window.History.Range.StepMs : 0;
        var boots = events.FindAll(e => e.Kind == ChangeEventKind.Reboot);
        return events.Where(e => e.TimeMs >= firstSampleMs || e.Kind == ChangeEventKind.Reboot || reported.Contains(e))
            .Where(e => !ChangeEvents.IsPartOfBoot(e, boots));
    }

    /// <param name="isExact">False for an event that is derived from metrics, whose time is accurate only to a minute.</param>
    private string Describe(ChangeEvent e, bool isExact, bool forNotification, MetricChange? slowdown)
    {
        if (forNotification)
        {
            var ageMs = _atMs - e.TimeMs;
            var unitMs = isExact && ageMs < 60_000 ? 1_000 : 60_000;
            return ageMs < unitMs ? e.Text : $"{e.Text} ({FormatAge(ageMs / unitMs * unitMs)} earlier)";
        }

        if (slowdown is null || !isExact)
        {
            return e.Text;
        }

        return (slowdown.SinceMs - e.TimeMs) switch
        {
            > ChangeWindow.FineStepMs and var leadMs => $"{e.Text} ({FormatAge(leadMs)} before the slowdown)",
            > -ChangeWindow.FineStepMs => $"{e.Text} (when the slowdown began)",
            _ => e.Text,
        };

        static string FormatAge(long ms) => ms < 60_000 ? $"{ms / 1_000}s" : Durations.Format(ms);
    }

    private MetricChange ToMessage(ChangedSeries change) => MetricChangeDetector.ToMessage(change, Window);

    private string?[] GetConsumers(MetricSelector? alertSeries)
    {
        if (alertSeries is null)
        {
            return [MemoryConsumers, TopConsumers.DescribeWrites(Window, device: null)];
        }

        return AlertResources.Get(alertSeries.Metric, alertSeries.Attributes) switch
        {
            AlertResource.Memory => [MemoryConsumers],
            AlertResource.Disk when AlertResources.HasWriters(alertSeries.Metric, alertSeries.Attributes) =>
                [TopConsumers.DescribeWrites(Window, alertSeries.Attributes.GetValueOrDefault("device"))],
            _ => [],
        };
    }

    private static IEnumerable<BusyWorkload> GetWorkloads(IEnumerable<ChangedSeries> metrics, IEnumerable<BusyProcess> processes) =>
        GetBusyCgroups(metrics).Take(MaxWorkloadsPerKind).Concat(processes.Take(MaxWorkloadsPerKind).Select(process => process.Workload));

    private static IEnumerable<BusyWorkload> GetBusyCgroups(IEnumerable<ChangedSeries> metrics) => metrics
        .Where(c => c.Score.IsIncrease
            && (c.Metric.Kind == MetricKind.Counter || c.Metric.Name.EndsWith(".working_set", StringComparison.Ordinal)))
        .Select(c => ChangeMetrics.GetWorkload(c.Metric) is var (kind, name)
            ? new BusyWorkload { Kind = kind, Name = name, Text = c.Text }
            : null)
        .OfType<BusyWorkload>()
        .DistinctBy(w => (w.Kind, w.Name));

    private IEnumerable<string> GetNotes()
    {
        if (!Window.CanCompare)
        {
            yield return Window.HasSamples
                ? "Metrics and processes were not compared: the node has less than a minute of history."
                : NoSamplesNote;
            yield break;
        }

        if (Window.FromMs > _fromMs)
        {
            yield return $"Short history: only the last {Durations.Format(_atMs - Window.FromMs)} of the node's metrics are compared.";
        }
        else if (Window.BaselineMs < ReliableBaselineMs)
        {
            yield return $"Short history: usual ranges are based on only {Durations.Format(Window.BaselineMs)}.";
        }

        if (_atMs - Window.History.EndMs >= 60_000)
        {
            yield return $"No samples are stored for the last {Durations.Format(_atMs - Window.History.EndMs)} of this period.";
        }

        if (_processes is null)
        {
            yield return "Processes were not compared: no process data is stored for this period or the 30 minutes before it.";
        }

        if (_hasRebooted)
        {
            yield return "Metrics that were reset by the reboot are not listed.";
        }

        if (Metrics.Count > MaxMetrics)
        {
            yield return $"Showing the top {MaxMetrics} of {Metrics.Count} changed metrics.";
        }

        if (Window.History.IsTruncated)
        {
            yield return $"Only the first {ExtremaReader.MaxSeries:N0} series were compared.";
        }
    }
}
