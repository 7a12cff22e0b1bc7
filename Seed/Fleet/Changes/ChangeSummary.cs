namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Selects three summary lines round-robin from events, workloads and metrics, which have no common scale.</summary>
internal static class ChangeSummary
{
    public const int MaxLines = 3;

    private const long MaxRestartDelayMs = 10 * 60_000;

    private static readonly ChangeEventKind[] EventPriority =
    [
        ChangeEventKind.Reboot, ChangeEventKind.OomKill, ChangeEventKind.Package, ChangeEventKind.Action, ChangeEventKind.JobFailure,
        ChangeEventKind.Container, ChangeEventKind.Unit, ChangeEventKind.Mount, ChangeEventKind.Job, ChangeEventKind.State,
    ];

    /// <param name="events">The candidate events, newest first.</param>
    /// <param name="includeAges">Whether to state the age of events, because a notification has no event list that shows it.</param>
    public static List<string> Create(NodeChanges changes, IEnumerable<ChangeEvent> events, bool includeAges)
    {
        // A successful job is routine unless something else changed at the same time.
        var hasActivity = changes.Metrics.Count + changes.Workloads.Count > 0;
        var candidates = events.Where(e => e.Kind != ChangeEventKind.Job || (hasActivity && e.TimeMs >= changes.FromMs)).ToList();
        var ranked = CombinePackages(CombineOomKill(RemoveDuplicates(candidates, changes.FromMs))).OrderBy(GetRank).ToList();
        var topEvent = ranked.Where(e => e.TimeMs >= changes.FromMs && e.Kind != ChangeEventKind.State).Take(1).Select(Describe);
        var workloads = changes.Workloads.Select(w => w.Text).ToList();
        var metrics = changes.Metrics.Where(m => !candidates.Exists(e => Explains(e, m.Selector, changes.FromMs))).Select(m => m.Text);
        var otherEvents = ranked.OrderByDescending(e => e.TimeMs >= changes.FromMs && IsFailure(e)).Select(Describe).Except(topEvent);
        IEnumerable<string>[] sources = [topEvent, workloads, metrics.Except(workloads), otherEvents];
        return [.. sources.SelectMany(lines => lines.Index()).OrderBy(line => line.Index).Select(line => line.Item).Take(MaxLines)];

        // The times of events are accurate only to a minute.
        string Describe(ChangeEvent e) =>
            includeAges && (changes.ToMs - e.TimeMs) / 60_000 is > 0 and var minutes
                ? $"{e.Text} ({Durations.Format(minutes * 60_000)} earlier)"
                : e.Text;
    }

    private static (int, bool) GetRank(ChangeEvent e) => (Array.IndexOf(EventPriority, e.Kind), e.Subject.Length == 0);

    private static bool IsFailure(ChangeEvent e) => e.Kind is ChangeEventKind.OomKill or ChangeEventKind.JobFailure
        || (e.Kind is ChangeEventKind.Unit or ChangeEventKind.Container
            && e.Text.Split(' ').Any(word => word is "crashed" or "failed" or "unhealthy"));

    /// <summary>Keeps one event per topic, and removes the workload events that an OOM kill or an action caused.</summary>
    private static List<ChangeEvent> RemoveDuplicates(List<ChangeEvent> events, long fromMs)
    {
        var distinct = events.GroupBy(GetTopic)
            .Select(topic => topic.MinBy(e => (e.TimeMs < fromMs, ChangeEvents.IsRecovery(e), GetRank(e)))!)
            .OrderByDescending(e => e.TimeMs)
            .ToList();
        return distinct.FindAll(e => !distinct.Exists(cause => IsCausedBy(e, cause)));
    }

    private static (ChangeEventKind, string) GetTopic(ChangeEvent e) => e.Kind switch
    {
        ChangeEventKind.OomKill => (ChangeEventKind.OomKill, ""),
        ChangeEventKind.Reboot or ChangeEventKind.State => (ChangeEventKind.State, ""),
        ChangeEventKind.Unit or ChangeEventKind.Job or ChangeEventKind.JobFailure => (ChangeEventKind.Unit, GetWorkloadName(e)),
        ChangeEventKind.Container or ChangeEventKind.Mount => (e.Kind, e.Subject),
        _ => (e.Kind, e.Text),
    };

    private static bool IsCausedBy(ChangeEvent e, ChangeEvent cause) => e.Kind is ChangeEventKind.Unit or ChangeEventKind.Container
        && (cause.Kind == ChangeEventKind.OomKill
            || (cause.Kind == ChangeEventKind.Action && (ChangeEvents.IsStart(e) || ChangeEvents.IsStop(e))))
        && Math.Abs(e.TimeMs - cause.TimeMs) <= ChangeEvents.DuplicateToleranceMs
        && GetWorkloadName(e) == GetWorkloadName(cause);

    // Job names have no unit suffix. Action targets may omit the suffix or have a container prefix.
    private static string GetWorkloadName(ChangeEvent e) =>
        e.Subject.Replace("container:", "", StringComparison.Ordinal).Replace(".service", "", StringComparison.Ordinal);

    /// <summary>Returns true if the event is a failure in the window that makes the metric change redundant.</summary>
    private static bool Explains(ChangeEvent e, MetricSelector metric, long fromMs) =>
        e.TimeMs >= fromMs && metric.Metric == "systemd.units.failed" && e.Kind == ChangeEventKind.Unit && IsFailure(e);

    /// <summary>Appends a concurrent unit failure to a node-level OOM kill, because most units have no OOM kill metric.</summary>
    private static List<ChangeEvent> CombineOomKill(List<ChangeEvent> events)
    {
        if (events.Find(e => e is { Kind: ChangeEventKind.OomKill, Subject: "" }) is not { } kill)
        {
            return events;
        }

        var failure = events
            .Where(e => e.Kind == ChangeEventKind.Unit && IsFailure(e) && GetDistanceMs(e) <= ChangeEvents.DuplicateToleranceMs)
            .MinBy(GetDistanceMs);
        if (failure is null)
        {
            return events;
        }

        var combined = new ChangeEvent(kill) { TimeMs = Math.Max(kill.TimeMs, failure.TimeMs), Text = $"{kill.Text}; {failure.Text}" };
        return [.. events.Where(e => !ReferenceEquals(e, failure)).Select(e => ReferenceEquals(e, kill) ? combined : e)];

        long GetDistanceMs(ChangeEvent e) => Math.Abs(e.TimeMs - kill.TimeMs);
    }

    /// <summary>Combines all package changes and a subsequent unit event, because a system upgrade would fill every line.</summary>
    private static IEnumerable<ChangeEvent> CombinePackages(List<ChangeEvent> events)
    {
        var packages = events.FindAll(e => e.Kind == ChangeEventKind.Package);
        if (packages.Count == 0)
        {
            return events;
        }

        var (package, unit) = events.Where(e => e.Kind == ChangeEventKind.Unit)
            .SelectMany(_ => packages, (u, p) => (Package: p, Unit: u))
            .Where(pair => pair.Unit.TimeMs - pair.Package.TimeMs is > -60_000 and < MaxRestartDelayMs)
            .OrderByDescending(pair => pair.Package.Subject.Contains(pair.Unit.Subject.Split('.', '@')[0], StringComparison.Ordinal))
            .FirstOrDefault();
        var combined = new ChangeEvent(packages[0])
        {
            Text = (package ?? packages[0]).Text
                + (packages.Count > 1 ? $" (and {Quantity.FormatCount(packages.Count - 1, "other package")})" : "")
                + (unit is null ? "" : $"; {unit.Text}"),
        };
        return events.Where(e => e.Kind != ChangeEventKind.Package && !ReferenceEquals(e, unit)).Append(combined);
    }
}
