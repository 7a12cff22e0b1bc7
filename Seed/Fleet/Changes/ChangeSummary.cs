using static ClusterMonitor.Seed.Fleet.Changes.ChangeEvents;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Selects three summary lines round-robin from events, workloads and metrics, which have no common scale.</summary>
/// <param name="changes">The window and the candidate workloads and metrics.</param>
/// <param name="describe">Returns the text of one event, including its age if there is no event list that shows it.</param>
internal sealed class ChangeSummary(NodeChanges changes, Func<ChangeEvent, string> describe)
{
    public const int MaxLines = 3;

    private const long MaxRestartDelayMs = 10 * 60_000;

    /// <summary>Covers the usual interval of a check, which delays the first slow result.</summary>
    private const long MaxSlowdownDelayMs = 2 * 60_000;

    private static readonly ChangeEventKind[] EventPriority =
    [
        ChangeEventKind.Reboot, ChangeEventKind.OomKill, ChangeEventKind.Package, ChangeEventKind.Action, ChangeEventKind.JobFailure,
        ChangeEventKind.Container, ChangeEventKind.Unit, ChangeEventKind.Mount, ChangeEventKind.Job, ChangeEventKind.State,
    ];

    /// <param name="events">The candidate events, newest first.</param>
    /// <param name="runningJobs">The result of <see cref="FindRunningJobs"/>.</param>
    /// <param name="slowdown">The latest slowdown of a check, or null if there is none.</param>
    public List<string> Create(IReadOnlyList<ChangeEvent> events, IReadOnlyList<ChangeEvent> runningJobs, MetricChange? slowdown)
    {
        var leading = GetLeadingEvents(events, slowdown);
        var named = leading.Select(e => e.Subject).ToHashSet(StringComparer.Ordinal);

        // A job that has finished successfully is routine unless something else changed at the same time.
        var hasActivity = changes.Metrics.Count + changes.Workloads.Count > 0 || slowdown is not null;
        var candidates = events
            .Where(e => e.Kind != ChangeEventKind.Mark && (!named.Contains(e.Subject) || IsFailure(e)) && !leading.Contains(e))
            .Where(e => e.Kind != ChangeEventKind.Job || (hasActivity && IsInWindow(e) && !IsJobStart(e)))
            .Concat(runningJobs.Where(job => !named.Contains(job.Subject)))
            .OrderByDescending(e => e.TimeMs)
            .ToList();
        var ranked = CombinePackages(CombineOomKill(RemoveDuplicates(candidates))).OrderBy(line => GetRank(line.Event)).ToList();
        var topEvent = ranked.Where(line => IsInWindow(line.Event) && line.Event.Kind != ChangeEventKind.State).Take(1).ToList();
        var otherEvents = ranked.Except(topEvent).OrderByDescending(line => IsInWindow(line.Event) && IsFailure(line.Event));
        var workloads = changes.Workloads.Select(w => w.Text).ToList();
        var metrics = changes.Metrics.Where(m => !candidates.Exists(e => Explains(e, m.Selector))).Select(m => m.Text);
        IEnumerable<string>[] sources =
            [topEvent.Select(line => line.Text), workloads, metrics.Except(workloads), otherEvents.Select(line => line.Text)];

        List<string> lines = slowdown is null ? [] : [slowdown.Text];
        lines.AddRange(leading.Select(describe));
        lines.AddRange(sources.SelectMany(source => source.Index()).OrderBy(line => line.Index).Select(line => line.Item));
        return [.. lines.Take(MaxLines)];
    }

    /// <summary>Returns the last mark and the last other change before a slowdown began, newest first.</summary>
    /// <param name="events">The candidate events, newest first.</param>
    public static IEnumerable<ChangeEvent> GetPrecedingEvents(IReadOnlyList<ChangeEvent> events, MetricChange slowdown) =>
        GetLeadingEvents(events, slowdown).Where(e => e.TimeMs < slowdown.SinceMs + ChangeWindow.FineStepMs);

    /// <summary>Returns the latest mark. For a slowdown, returns the last mark and the last other change before it began.</summary>
    private static List<ChangeEvent> GetLeadingEvents(IReadOnlyList<ChangeEvent> events, MetricChange? slowdown)
    {
        var untilMs = slowdown is null ? long.MaxValue : slowdown.SinceMs + ChangeWindow.FineStepMs;
        var mark = events.Where(e => e.Kind == ChangeEventKind.Mark).OrderByDescending(e => e.TimeMs < untilMs).FirstOrDefault();
        var cause = events
            .Where(e => e.TimeMs < untilMs && e.TimeMs >= untilMs - MaxSlowdownDelayMs)
            .Where(e => e.Kind is not (ChangeEventKind.Mark or ChangeEventKind.State))
            .DistinctBy(e => e.Subject)
            .FirstOrDefault(e => e.Kind != ChangeEventKind.Job || IsJobStart(e));
        return [.. new[] { mark, cause }.OfType<ChangeEvent>().OrderByDescending(e => e.TimeMs)];
    }

    private static (int, bool) GetRank(ChangeEvent e) => (Array.IndexOf(EventPriority, e.Kind), e.Subject.Length == 0);

    private static (ChangeEventKind, string) GetTopic(ChangeEvent e) => e.Kind switch
    {
        ChangeEventKind.OomKill => (ChangeEventKind.OomKill, ""),
        ChangeEventKind.Reboot or ChangeEventKind.State => (ChangeEventKind.State, ""),
        ChangeEventKind.Unit or ChangeEventKind.Job or ChangeEventKind.JobFailure => (ChangeEventKind.Unit, GetWorkloadName(e)),
        ChangeEventKind.Container or ChangeEventKind.Mount => (e.Kind, e.Subject),
        _ => (e.Kind, e.Text),
    };

    private static bool IsCausedBy(ChangeEvent e, ChangeEvent cause) => e.Kind is ChangeEventKind.Unit or ChangeEventKind.Container
        && (cause.Kind == ChangeEventKind.OomKill || (cause.Kind == ChangeEventKind.Action && (IsStart(e) || IsStop(e))))
        && Math.Abs(e.TimeMs - cause.TimeMs) <= DuplicateToleranceMs
        && GetWorkloadName(e) == GetWorkloadName(cause);

    /// <summary>Matches a unit such as <c>postgresql@15-main.service</c> with a package such as <c>postgresql-15</c>.</summary>
    private static bool IsRestartedBy(ChangeEvent unit, ChangeEvent package) =>
        unit.TimeMs - package.TimeMs is > -60_000 and < MaxRestartDelayMs
        && package.Subject.Contains(unit.Subject.Split('.', '@')[0], StringComparison.Ordinal);

    private bool IsInWindow(ChangeEvent e) => e.TimeMs >= changes.FromMs;

    /// <summary>Keeps one event per topic, and removes the workload events that an OOM kill or an action caused.</summary>
    private List<ChangeEvent> RemoveDuplicates(List<ChangeEvent> events)
    {
        var distinct = events.GroupBy(GetTopic)
            .Select(topic => topic.MinBy(e => (!IsInWindow(e), !IsFailure(e), IsNodeRecovery(e), GetRank(e)))!)
            .OrderByDescending(e => e.TimeMs)
            .ToList();
        return distinct.FindAll(e => !distinct.Exists(cause => IsCausedBy(e, cause)));
    }

    /// <summary>Returns true if the event is a failure in the window that makes the metric change redundant.</summary>
    private bool Explains(ChangeEvent e, MetricSelector metric) => IsInWindow(e) && metric.Metric == "systemd.units.failed"
        && e.Kind is ChangeEventKind.Unit or ChangeEventKind.JobFailure && IsFailure(e);

    /// <summary>Appends a concurrent unit failure to a node-level OOM kill, because most units have no OOM kill metric.</summary>
    private List<Line> CombineOomKill(List<ChangeEvent> events)
    {
        var lines = events.ConvertAll(e => new Line(e, describe(e)));
        if (lines.Find(line => line.Event is { Kind: ChangeEventKind.OomKill, Subject: "" }) is not { } kill)
        {
            return lines;
        }

        var failure = lines
            .Where(line => line.Event.Kind == ChangeEventKind.Unit && IsFailure(line.Event) && GetDistanceMs(line) <= DuplicateToleranceMs)
            .MinBy(GetDistanceMs);
        if (failure is not null)
        {
            var combined = new ChangeEvent(kill.Event) { TimeMs = Math.Max(kill.Event.TimeMs, failure.Event.TimeMs) };
            lines[lines.IndexOf(kill)] = new Line(combined, $"{kill.Text}; {failure.Text}");
            lines.Remove(failure);
        }

        return lines;

        long GetDistanceMs(Line line) => Math.Abs(line.Event.TimeMs - kill.Event.TimeMs);
    }

    /// <summary>Combines all package changes and the unit that one of them restarted, because an upgrade would fill every line.</summary>
    private IEnumerable<Line> CombinePackages(List<Line> lines)
    {
        var packages = lines.Select(line => line.Event).Where(e => e.Kind == ChangeEventKind.Package).ToList();
        if (packages.Count == 0)
        {
            return lines;
        }

        var unit = lines.Find(line => line.Event.Kind == ChangeEventKind.Unit && packages.Exists(p => IsRestartedBy(line.Event, p)));
        var package = unit is null ? packages[0] : packages.First(p => IsRestartedBy(unit.Event, p));
        var others = packages.Count > 1 ? $" (and {Quantity.FormatCount(packages.Count - 1, "other package")})" : "";
        var text = describe(package) + others + (unit is null ? "" : $"; {unit.Text}");
        return lines.Where(line => line.Event.Kind != ChangeEventKind.Package && line != unit).Append(new Line(packages[0], text));
    }

    /// <param name="Event">Determines the rank of the line.</param>
    private sealed record Line(ChangeEvent Event, string Text);
}
