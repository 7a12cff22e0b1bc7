namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>An absence that comes back by the calendar.</summary>
/// <param name="Nodes">Of nodes and services.</param>
/// <param name="NodesText">The same as it is written.</param>
/// <param name="When">Days, hours and time zone as they are written.</param>
/// <param name="Announcement">For the public page; empty: it is not shown there.</param>
internal sealed record MaintenanceSchedule(
    string Name, NodeSelector Nodes, string NodesText, CalendarHours Hours, string When, string Why, string Announcement)
{
    /// <summary>How early the next window is announced. The calendar is polled each second, later under load.</summary>
    private const long LookaheadMs = 30_000;

    /// <summary>The maintenance to announce now; null: none.</summary>
    /// <remarks>Windows are announced one at a time, so a plan that is removed mutes nodes only until its current window ends.</remarks>
    public MaintenanceDue? Due(long wallMs) =>
        Hours.At(wallMs) is { } hours ? new MaintenanceDue(Name, Nodes.Fit, hours.FromMs, hours.ToMs, Why) : null;

    /// <summary>The window that is about to start; null: none.</summary>
    public MaintenanceDue? Upcoming(long wallMs) =>
        Due(wallMs + LookaheadMs) is { } due && due.FromMs > wallMs ? due with { IsUpcoming = true } : null;

    public PlannedMaintenance ToProto(long wallMs)
    {
        var (fromMs, toMs) = (Hours.At(wallMs) ?? Hours.After(wallMs)) is { } window ? Hours.Merge(window) : default;
        return new PlannedMaintenance
        {
            Name = Name,
            Nodes = NodesText,
            When = When,
            Why = Why,
            FromMs = fromMs,
            ToMs = toMs,
            Announcement = Announcement,
        };
    }
}
