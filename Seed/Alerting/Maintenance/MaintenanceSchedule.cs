using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Maintenance;

/// <summary>Defines a recurring maintenance window.</summary>
/// <param name="Nodes">Selects the affected nodes and checks.</param>
/// <param name="NodesText">The selector as written in the configuration.</param>
/// <param name="ScheduleText">The days, hours and time zone as written in the configuration.</param>
/// <param name="Announcement">The text shown on the status page, or empty to hide the maintenance.</param>
internal sealed record MaintenanceSchedule(
    string Name, NodeSelector Nodes, string NodesText, RecurringTimeWindow Hours, string ScheduleText, string Reason, string Announcement)
{
    /// <summary>
    /// How far in advance the next window is announced. The schedule is polled once per second, but polling can be delayed under load.
    /// </summary>
    private const long LookaheadMs = 30_000;

    public bool IsEnabled { get; init; } = true;

    /// <summary>Gets the status pages that show the announcement, or null if all of them do.</summary>
    public ImmutableArray<string>? Pages { get; init; }

    /// <summary>Returns the current maintenance window, or null if there is none.</summary>
    /// <remarks>Windows are announced one at a time, so a removed schedule suppresses alerts only until its current window ends.</remarks>
    public MaintenanceDue? GetActiveWindow(long nowMs) =>
        IsEnabled && Hours.GetWindowAt(nowMs) is { } hours
            ? new MaintenanceDue(Name, Nodes.Matches, hours.FromMs, hours.ToMs, Reason)
            : null;

    /// <summary>Returns the window that is about to start, or null if there is none.</summary>
    public MaintenanceDue? GetUpcomingWindow(long nowMs) =>
        GetActiveWindow(nowMs + LookaheadMs) is { } due && due.FromMs > nowMs ? due with { IsUpcoming = true } : null;

    /// <param name="subjects">The maintenance of the selected nodes and checks, as in <see cref="NodeStatus"/>.</param>
    public PlannedMaintenance ToProto(long nowMs, IEnumerable<(long UntilMs, long OverriddenMs)> subjects)
    {
        var (fromMs, toMs) = GetEffectiveWindow(nowMs, subjects) ?? default;
        return new PlannedMaintenance
        {
            Name = Name,
            Nodes = NodesText,
            When = ScheduleText,
            Reason = Reason,
            FromMs = fromMs,
            ToMs = toMs,
            Announcement = Announcement,
            IsLimitedToPages = Pages is not null,
            Pages = { Pages ?? [] },
        };
    }

    /// <summary>Pausing does not end the current window, but users can end it for every node and check.</summary>
    private (long FromMs, long ToMs)? GetEffectiveWindow(long nowMs, IEnumerable<(long UntilMs, long OverriddenMs)> subjects)
    {
        if (Hours.GetWindowAt(nowMs) is { } current)
        {
            var states = subjects.ToList();
            if (!IsEnabled)
            {
                return states.Exists(subject => subject.UntilMs == current.ToMs) ? current : null;
            }

            if (states.Count == 0 || states.Exists(subject => subject.OverriddenMs < current.FromMs))
            {
                return Hours.Merge(current);
            }

            // Merging must not extend the next window back into the one that was ended.
            return Hours.GetNextWindow(nowMs) is { } following ? (following.FromMs, Hours.Merge(following).ToMs) : null;
        }

        return IsEnabled && Hours.GetNextWindow(nowMs) is { } next ? Hours.Merge(next) : null;
    }
}
