using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>Derives the states of a status page component from the availability history of its nodes or its check.</summary>
internal static class ComponentUptimeCalculator
{
    /// <param name="nodes">The timelines of all nodes, including removed nodes with the labels they had at the time.</param>
    public static ComponentHistories Calculate(
        ComponentsQuery query,
        IReadOnlyList<StateTimeline> nodes,
        IReadOnlyList<StateTimeline> checks,
        IReadOnlyCollection<string> pausedChecks,
        long nowMs,
        IReadOnlyCollection<string>? enabledChecks = null)
    {
        var rows = nodes.Select(n => (Row: FleetRow.From(new FleetNode { NodeId = n.Id, Identity = n.Identity }), n.Spans)).ToList();
        var history =
            new ComponentHistories { Components = { query.Components.Select(s => BuildHistory(GetIntervals(s), s.MinUp, nowMs)) } };
        var currentNodes = rows.Where(n => n.Spans is not [.., var last] || last.ToMs >= nowMs).Select(n => n.Row).ToList();
        var currentChecks = checks
            .Where(c => c.Spans is not [.., { State: AvailabilityState.AvailabilityLeft }])
            .Select(c => c.Name)
            .Union(enabledChecks ?? [])
            .ToList();
        foreach (var (index, component) in query.Components.Index())
        {
            history.Components[index].IsPaused = pausedChecks.Contains(component.Check);
            if (UnmatchedNameWarnings.ForComponent(component, currentNodes, currentChecks) is { } warning)
            {
                history.Unmatched[index] = pausedChecks.Contains(component.Check) ? $"check \"{component.Check}\" is paused" : warning;
            }
        }

        return history;

        IEnumerable<StateInterval> GetIntervals(ComponentSource component)
        {
            if (component.Check.Length > 0)
            {
                // Exclude periods during which the check was absent from the checks file. These periods are recorded with the
                // AvailabilityLeft state.
                return checks.Where(c => c.Name == component.Check).SelectMany(c => c.Spans)
                    .Where(s => s.State != AvailabilityState.AvailabilityLeft);
            }

            var filter = NodeFilter.Parse(component.Nodes);
            return rows
                .Where(n => component.Node.Length > 0
                    ? string.Equals(n.Row.Name, component.Node, StringComparison.OrdinalIgnoreCase)
                    : filter.Matches(n.Row))
                .SelectMany(n => n.Spans);
        }
    }

    /// <param name="intervals">The state intervals of all nodes in the component.</param>
    public static ComponentHistory BuildHistory(IEnumerable<StateInterval> intervals, int minUp, long nowMs)
    {
        var changes = intervals
            .SelectMany<StateInterval, (long TimeMs, int Nodes, AvailabilityState State)>(
                s => [(s.FromMs, 1, s.State), (s.ToMs, -1, s.State)])
            .Where(c => c.TimeMs < nowMs)
            .Order()
            .ToList();

        // Until the node count first reaches min-up, the component is considered up if all of its existing nodes are up.
        var nodeCount = 0;
        var minUpReachedMs = changes.Find(c => (nodeCount += c.Nodes) >= minUp).TimeMs;
        ComponentHistory? history = null;
        var stateCounts = new int[Enum.GetValues<UptimeCategory>().Length];
        foreach (var changeGroup in changes.GroupBy(c => c.TimeMs))
        {
            foreach (var change in changeGroup)
            {
                stateCounts[(int)AvailabilityCalculator.Categorize(change.State)] += change.Nodes;
            }

            var state = EvaluateState(stateCounts, changeGroup.Key < minUpReachedMs ? Math.Max(1, stateCounts.Sum()) : minUp);
            history ??= new ComponentHistory { SinceMs = changeGroup.Key };
            history.RecordState(state, changeGroup.Key, isExcluded: stateCounts[(int)UptimeCategory.Off] == stateCounts.Sum());
        }

        return history ?? CreateUnknownHistory(nowMs);
    }

    /// <summary>Creates the history of a component that has no monitoring data.</summary>
    public static ComponentHistory CreateUnknownHistory(long nowMs) =>
        new() { SinceMs = nowMs, Periods = { new ComponentPeriod { State = ComponentState.Unknown, FromMs = nowMs } } };

    public static ComponentState GetCurrentState(this ComponentHistory history) =>
        history.Periods is [.., { ToMs: 0 } last] ? last.State : ComponentState.Operational;

    /// <summary>
    /// Records a transition to <paramref name="state"/> at <paramref name="timeMs"/>. Does nothing if the state is unchanged.
    /// </summary>
    public static void RecordState(this ComponentHistory history, ComponentState state, long timeMs, bool isExcluded = false)
    {
        if (history.Periods is [.., { ToMs: 0 } last])
        {
            if (last.State == state && last.IsExcluded == isExcluded)
            {
                return;
            }

            last.ToMs = timeMs;
        }

        if (state != ComponentState.Operational)
        {
            history.Periods.Add(new ComponentPeriod { State = state, FromMs = timeMs, IsExcluded = isExcluded });
        }
    }

    /// <summary>Returns the overlap between the period and the time range in milliseconds, or 0 if they do not overlap.</summary>
    public static long GetOverlapMs(this ComponentPeriod period, long fromMs, long toMs) =>
        Math.Max(0, Math.Min(period.ToMs == 0 ? toMs : period.ToMs, toMs) - Math.Max(period.FromMs, fromMs));

    /// <summary>Returns the history as input for <see cref="AvailabilityCalculator"/>. A degraded component counts as up.</summary>
    public static IEnumerable<StateInterval> ToIntervals(this ComponentHistory history, long nowMs)
    {
        var timeMs = history.SinceMs;
        foreach (var period in history.Periods)
        {
            if (period.FromMs > timeMs)
            {
                yield return new StateInterval(AvailabilityState.AvailabilityUp, timeMs, period.FromMs, "");
            }

            var state = period.State switch
            {
                _ when period.IsExcluded => AvailabilityState.AvailabilityLeft,
                ComponentState.Down => AvailabilityState.AvailabilityDown,
                ComponentState.Maintenance => AvailabilityState.AvailabilityExpectedOff,
                ComponentState.Unknown => AvailabilityState.AvailabilityUnknown,
                _ => AvailabilityState.AvailabilityUp,
            };
            timeMs = period.ToMs == 0 ? nowMs : period.ToMs;
            yield return new StateInterval(state, period.FromMs, timeMs, "");
        }

        if (timeMs < nowMs)
        {
            yield return new StateInterval(AvailabilityState.AvailabilityUp, timeMs, nowMs, "");
        }
    }

    /// <param name="stateCounts">The number of nodes in each <see cref="UptimeCategory"/>.</param>
    private static ComponentState EvaluateState(int[] stateCounts, int minUp)
    {
        var up = stateCounts[(int)UptimeCategory.Available];
        var inMaintenance = stateCounts[(int)UptimeCategory.Maintenance];
        var unknown = stateCounts[(int)UptimeCategory.Unobserved];
        return up >= minUp ? ComponentState.Operational
            : up + inMaintenance >= minUp ? ComponentState.Maintenance
            : up + inMaintenance + unknown >= minUp || unknown == stateCounts.Sum() ? ComponentState.Unknown
            : up > 0 ? ComponentState.Degraded
            : ComponentState.Down;
    }
}
