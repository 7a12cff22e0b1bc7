using ClusterMonitor.Seed.Fleet.Actions;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Converts and merges the events from the seed, the agent and the stored metrics.</summary>
internal static class ChangeEvents
{
    /// <summary>Units and containers that start within this time of a boot are part of the boot.</summary>
    private const long BootDurationMs = 5 * 60_000;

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

    /// <summary>Returns the events in the inclusive range, newest first. Repeated events are combined.</summary>
    /// <param name="derived">The events from <see cref="SeriesEventDetector"/>.</param>
    /// <param name="reported">The events from the seed and the agent.</param>
    public static List<ChangeEvent> Merge(IReadOnlyList<ChangeEvent> derived, IEnumerable<ChangeEvent> reported, long fromMs, long toMs)
    {
        var boots = derived.Where(e => e.Kind == ChangeEventKind.Reboot).ToList();
        var derivedStarts = derived.Where(IsStart).ToLookup(e => e.Subject, StringComparer.Ordinal);
        var derivedStops = derived.Where(IsStop).ToLookup(e => e.Subject, StringComparer.Ordinal);
        return
        [
            .. reported
                .Where(e => !(IsStart(e) && IsDuplicate(e, derivedStarts)) && !(IsStop(e) && IsDuplicate(e, derivedStops)))
                .Concat(derived)
                .Distinct()
                .Where(e => e.TimeMs >= fromMs && e.TimeMs <= toMs)
                .Where(e => !IsStart(e) || !boots.Exists(boot => e.TimeMs - boot.TimeMs is > -60_000 and < BootDurationMs))
                .Where(e => !IsStop(e) || !boots.Exists(boot => Math.Abs(e.TimeMs - boot.TimeMs) <= DuplicateToleranceMs))
                .OrderByDescending(e => e.TimeMs)
                .GroupBy(e => e.Text, StringComparer.Ordinal)
                .Select(same => same.Count() == 1 ? same.First() : new ChangeEvent(same.First()) { Text = $"{same.Key} (repeatedly)" }),
        ];

        static bool IsDuplicate(ChangeEvent e, ILookup<string, ChangeEvent> others) =>
            others[e.Subject].Any(other => Math.Abs(other.TimeMs - e.TimeMs) <= DuplicateToleranceMs);
    }

    public static bool IsStart(ChangeEvent e) =>
        e.Kind is ChangeEventKind.Unit or ChangeEventKind.Container && e.Text.Split(' ')[^1] is "started" or "restarted" or "appeared";

    public static bool IsStop(ChangeEvent e) => e.Kind == ChangeEventKind.Unit && e.Text.EndsWith(" stopped", StringComparison.Ordinal);

    public static bool IsRecovery(ChangeEvent e) =>
        IsStart(e) || (e.Kind == ChangeEventKind.State && e.Text == FormatState(AvailabilityState.AvailabilityUp));

    private static string FormatState(AvailabilityState state) => $"node state changed to {state.ToName()}";

    private static string FormatResult(ActionRecord action) => action.ExitCode == 0 ? ""
        : action.Rejected ? " (rejected)"
        : ActionResults.GetKind(action.EndKind, action.Outcome) == ActionEndKind.Lost ? $" ({ActionResults.UnknownText})"
        : " (failed)";
}
