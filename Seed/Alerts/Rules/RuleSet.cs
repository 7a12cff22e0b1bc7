using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>The content of a rules file: rules, routes, receivers, and intervals.</summary>
internal sealed record RuleSet(
    ImmutableArray<Rule> Rules,
    ImmutableArray<Route> Routes,
    GroupingConfig Grouping,
    FlappingConfig Flapping,
    ImmutableSortedDictionary<string, HoconObject> Receivers,
    ImmutableSortedDictionary<string, QuietHours> Quiet)
{
    public static RuleSet Empty { get; } = new(
        [], [], new GroupingConfig(), new FlappingConfig(), ImmutableSortedDictionary<string, HoconObject>.Empty,
        ImmutableSortedDictionary<string, QuietHours>.Empty);

    public ImmutableArray<string> Doubts { get; init; } = [];

    /// <summary>The key is the receiver's name.</summary>
    public ImmutableSortedDictionary<string, ReportSchedule> Reports { get; init; } = ImmutableSortedDictionary<string, ReportSchedule>.Empty;

    public ImmutableArray<MaintenanceSchedule> Maintenance { get; init; } = [];

    /// <summary>For a node the first one counts that fits its name.</summary>
    public ImmutableArray<TrafficQuota> Quotas { get; init; } = [];

    public ReceiverSet Channels { get; init; } = ReceiverSet.Empty;
    public DeadMansSwitchConfig? SignOfLife { get; init; }

    public Rule? Find(string name) => Rules.FirstOrDefault(r => r.Name == name);

    /// <summary>The maintenance windows in progress, then those that are about to start and may extend them.</summary>
    public IEnumerable<MaintenanceDue> DueMaintenance(long wallMs) =>
        Maintenance.Select(m => m.Due(wallMs)).Concat(Maintenance.Select(m => m.Upcoming(wallMs))).OfType<MaintenanceDue>();

    public PlannedMaintenances ListMaintenance(long wallMs) => new() { Plans = { Maintenance.Select(m => m.ToProto(wallMs)) } };

    /// <summary>The processes and units of a node that rules name.</summary>
    public WatchProcesses WatchedOn(string name, IReadOnlyDictionary<string, string> labels)
    {
        var conditions = Rules.Where(r => r.For(name, labels) is not null).Select(r => r.Condition).ToList();
        return new WatchProcesses
        {
            Commands = { conditions.OfType<ProcessCondition>().Select(c => c.Command).Distinct().Order(StringComparer.Ordinal) },
            Units = { conditions.OfType<UnitCondition>().Select(c => c.Unit).Distinct().Order(StringComparer.Ordinal) },
        };
    }
}

/// <summary>How alerts are grouped into messages, and how often these are sent.</summary>
internal sealed record GroupingConfig
{
    /// <summary>The common properties of alerts in one message: <c>rule</c>, <c>node</c>, a label or an attribute.</summary>
    public ImmutableArray<string> By { get; init; } = ["rule"];

    /// <summary>How long is waited for others after the first…</summary>
    public long WaitMs { get; init; } = 300;

    /// <summary>…and how long at most when others are pending that would fire in this time.</summary>
    public long GatherMs { get; init; } = 5_000;

    /// <summary>The shortest time between two messages about the same incident to the same receiver; new alerts wait.</summary>
    public long IntervalMs { get; init; } = 30_000;

    /// <summary>Interval of reminders while nobody has acknowledged; 0 = never.</summary>
    public long RepeatMs { get; init; } = 4 * 3_600_000;
}

/// <summary>When an alert counts as flapping: then it is over only after a longer calm.</summary>
internal sealed record FlappingConfig
{
    /// <summary>So often it fires…</summary>
    public int Fires { get; init; } = 4;

    /// <summary>…within this time.</summary>
    public long WithinMs { get; init; } = 30 * 60_000;

    /// <summary>How long it must be calm to be over.</summary>
    public long CalmMs { get; init; } = 10 * 60_000;
}

/// <summary>
/// The way of alerts to receivers. The first route that matches counts, and the following ones too while it has <c>continue</c>.
/// </summary>
/// <param name="Severities">Severities that it takes; empty: all.</param>
/// <param name="Labels">Labels and attributes of the alert; the owner is the label <c>owner</c>.</param>
/// <param name="Steps">The first receivers, and the next ones when nobody acknowledges.</param>
internal sealed record Route(
    Patterns Rule,
    ImmutableArray<Severity> Severities,
    KeyedPatterns Labels,
    ImmutableArray<EscalationStep> Steps,
    long RepeatMs,
    bool Continue);

/// <param name="AfterMs">0 for the first.</param>
/// <param name="Receivers">Names; <c>{owner}</c> is replaced by the value of that label.</param>
internal sealed record EscalationStep(long AfterMs, ImmutableArray<string> Receivers);

/// <summary>Hours in which a receiver gets only the most severe alerts.</summary>
internal sealed record QuietHours(ImmutableArray<QuietTime> Times)
{
    public bool Hold(Severity severity, long wallMs) => Times.Any(t => severity < t.Except && t.Hours.At(wallMs) is not null);
}

/// <param name="Except">Alerts of this severity or higher are sent all the same.</param>
internal sealed record QuietTime(CalendarHours Hours, Severity Except);
