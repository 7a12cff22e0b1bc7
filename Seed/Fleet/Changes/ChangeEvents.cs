using ClusterMonitor.Seed.Fleet.Actions;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Converts and merges stored events, the events of the seed and those that are derived from metrics.</summary>
internal static class ChangeEvents
{
    /// <summary>A container appears in the metrics with a delay, because agents skip containers less than a minute old.</summary>
    public const long DuplicateToleranceMs = 2 * 60_000;

    /// <summary>Returns outages and recoveries. Reasons are omitted because they can name nodes outside the caller's scope.</summary>
    public static IEnumerable<ChangeEvent> FromTransitions(IEnumerable<StateChanged> transitions)
    {
        var wasOffline = false;
        foreach (var transition in transitions)
        {
            wasOffline |= IsOffline(transition.From);
            if (IsOffline(transition.To) || (wasOffline && transition.To == AvailabilityState.AvailabilityUp))
            {
                wasOffline = false;
                yield return new ChangeEvent { TimeMs = transition.TimeMs, Text = FormatState(transition.To) };
            }
        }

        static bool IsOffline(AvailabilityState state) => state is AvailabilityState.AvailabilityUnreachable
            or AvailabilityState.AvailabilityDown or AvailabilityState.AvailabilityLeft or AvailabilityState.AvailabilityExpectedOff;
    }

    /// <summary>Omits the outcome of each action, which can contain command output and must not reach a notification.</summary>
    public static IEnumerable<ChangeEvent> FromActions(AlertsResponse answer) =>
        from action in answer.OperatorEvents.Select(entry => entry.Action)
        where action is { Verb: not "log" }
        select new ChangeEvent
        {
            TimeMs = action.Attribution.TimeMs,
            Kind = ChangeEventKind.Action,
            Subject = action.Target,
            Text = $"action by {action.Attribution.User}: {ActionVerbs.ToName(action.Verb)} {action.Target}{FormatResult(action)}",
        };

    /// <summary>
    /// Returns the events in the inclusive range, newest first. A derived event is omitted if the agent has recorded it, and is otherwise
    /// combined with its repetitions.
    /// </summary>
    /// <param name="derived">The events from <see cref="SeriesEventDetector"/>.</param>
    /// <param name="reported">The stored events and those of the seed.</param>
    public static List<ChangeEvent> Merge(IReadOnlyList<ChangeEvent> derived, IReadOnlyList<ChangeEvent> reported, long fromMs, long toMs)
    {
        var boots = derived.Concat(reported).Where(e => e.Kind == ChangeEventKind.Reboot).ToList();
        var recorded = reported.ToLookup(GetWorkloadName, StringComparer.Ordinal);
        var unrecorded = derived
            .Where(e => IsInRange(e) && !IsPartOfBoot(e, boots))
            .Where(e => !recorded[GetWorkloadName(e)].Any(other => IsSameChange(e, other)))
            .OrderByDescending(e => e.TimeMs)
            .GroupBy(e => e.Text, StringComparer.Ordinal)
            .Select(same => same.Count() == 1 ? same.First() : new ChangeEvent(same.First()) { Text = $"{same.Key} (repeatedly)" });
        return [.. reported.Where(IsInRange).Concat(unrecorded).OrderByDescending(e => e.TimeMs)];

        bool IsInRange(ChangeEvent e) => e.TimeMs >= fromMs && e.TimeMs <= toMs;
    }

    /// <summary>Returns an event at the specified time for each job that had started and not yet ended.</summary>
    public static IEnumerable<ChangeEvent> FindRunningJobs(IEnumerable<ChangeEvent> stored, long atMs)
    {
        var events = stored.Where(e => e.TimeMs <= atMs).ToList();
        var bootMs = events.Where(e => e.Kind == ChangeEventKind.Reboot).Select(e => e.TimeMs).DefaultIfEmpty().Max();
        return events.Where(e => e.Kind is ChangeEventKind.Job or ChangeEventKind.JobFailure)
            .GroupBy(e => e.Subject, (_, runs) => runs.MaxBy(e => (e.TimeMs, !IsJobStart(e)))!)
            .Where(last => IsJobStart(last) && last.TimeMs >= bootMs)
            .OrderByDescending(start => start.TimeMs)
            .Select(start => new ChangeEvent(start)
            {
                TimeMs = atMs,
                Text = $"job {start.Subject} running for {Durations.Format(atMs - start.TimeMs)}",
            });
    }

    /// <summary>Selects the newest events from each subject in turn, so that a frequent job does not hide a nightly one.</summary>
    public static IEnumerable<ChangeEvent> TakeNewest(IEnumerable<ChangeEvent> newestFirst, int count) => newestFirst
        .GroupBy(e => e.Subject, StringComparer.Ordinal)
        .SelectMany(subject => subject.Index())
        .OrderBy(entry => entry.Index)
        .Take(count)
        .Select(entry => entry.Item);

    public static bool IsPartOfBoot(ChangeEvent e, IEnumerable<ChangeEvent> boots) =>
        (IsStart(e) || IsStop(e)) && boots.Any(boot => Math.Abs(e.TimeMs - boot.TimeMs) <= DuplicateToleranceMs);

    public static bool IsStart(ChangeEvent e) =>
        e.Kind is ChangeEventKind.Unit or ChangeEventKind.Container && e.Text.Split(' ')[^1] is "started" or "restarted" or "appeared";

    public static bool IsJobStart(ChangeEvent e) => e.Kind == ChangeEventKind.Job && e.Text.EndsWith(" started", StringComparison.Ordinal);

    public static bool IsStop(ChangeEvent e) =>
        e.Kind is ChangeEventKind.Unit or ChangeEventKind.Container && e.Text.Split(' ')[^1] is "stopped" or "disappeared";

    public static bool IsFailure(ChangeEvent e) => e.Kind is ChangeEventKind.OomKill or ChangeEventKind.JobFailure
        || (e.Kind is ChangeEventKind.Unit or ChangeEventKind.Container
            && e.Text.Split(' ').Any(word => word is "crashed" or "failed" or "unhealthy"));

    // Job names have no unit suffix. Action targets may omit the suffix or have a container prefix.
    public static string GetWorkloadName(ChangeEvent e) =>
        e.Subject.Replace("container:", "", StringComparison.Ordinal).Replace(".service", "", StringComparison.Ordinal);

    public static bool IsNodeRecovery(ChangeEvent e) =>
        e.Kind == ChangeEventKind.State && e.Text == FormatState(AvailabilityState.AvailabilityUp);

    /// <summary>The metrics of a unit describe no change that its recorded events lack, but a container's include its health.</summary>
    private static bool IsSameChange(ChangeEvent derived, ChangeEvent recorded)
    {
        var isRelated = derived.Kind switch
        {
            ChangeEventKind.Reboot => recorded.Kind == ChangeEventKind.Reboot,
            ChangeEventKind.Unit => recorded.Kind is ChangeEventKind.Unit or ChangeEventKind.Job or ChangeEventKind.JobFailure
                && (!IsFailure(derived) || IsFailure(recorded)),
            ChangeEventKind.Container => recorded.Kind == ChangeEventKind.Container && !IsFailure(derived),
            _ => false,
        };
        return isRelated && Math.Abs(derived.TimeMs - recorded.TimeMs) <= DuplicateToleranceMs;
    }

    private static string FormatState(AvailabilityState state) => $"node state changed to {state.ToName()}";

    private static string FormatResult(ActionRecord action) => action.ExitCode == 0 ? ""
        : action.Rejected ? " (rejected)"
        : ActionResults.GetKind(action.EndKind, action.Outcome) == ActionEndKind.Lost ? $" ({ActionResults.UnknownText})"
        : " (failed)";
}
