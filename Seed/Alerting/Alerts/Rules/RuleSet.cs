using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Maintenance;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Represents a parsed rules file, including its rules, routes, receivers and timing settings.</summary>
internal sealed record RuleSet(
    ImmutableArray<Rule> Rules,
    ImmutableArray<Route> Routes,
    GroupingConfig Grouping,
    FlappingConfig Flapping,
    ImmutableSortedDictionary<string, HoconObject> Receivers,
    ImmutableSortedDictionary<string, QuietHours> QuietHoursByReceiver)
{
    private static readonly ImmutableArray<string> SingleRecipient = [""];

    public static RuleSet Empty { get; } = new(
        [], [], new GroupingConfig(), new FlappingConfig(), ImmutableSortedDictionary<string, HoconObject>.Empty,
        ImmutableSortedDictionary<string, QuietHours>.Empty);

    public ImmutableArray<string> Warnings { get; init; } = [];

    /// <summary>The report schedules, keyed by receiver name.</summary>
    public ImmutableSortedDictionary<string, ReportSchedule> Reports { get; init; } =
        ImmutableSortedDictionary<string, ReportSchedule>.Empty;

    public ImmutableArray<MaintenanceSchedule> MaintenanceSchedules { get; init; } = [];

    /// <summary>The traffic quotas. The first quota that matches a node name applies.</summary>
    public ImmutableArray<TrafficQuota> Quotas { get; init; } = [];

    /// <summary>
    /// The receivers with <c>enabled = false</c>. Routes can reference these receivers, but they are excluded from all other properties.
    /// </summary>
    public ImmutableHashSet<string> PausedReceivers { get; init; } = [];

    /// <summary>The names of all rules, including the paused ones.</summary>
    public ImmutableHashSet<string> DeclaredRuleNames { get; init; } = [];

    /// <summary>The node names that were stored when these rules were read. A rename moves the node's overrides to its new name.</summary>
    public AssignedNames NodeNames { get; init; } = AssignedNames.Empty;

    public ReceiverSet Channels { get; init; } = ReceiverSet.Empty;
    public DeadMansSwitchConfig? Heartbeat { get; init; }

    public bool HasSchedules => Routes.Any(route => route.Schedule is not null);

    public RuleSet PauseReceiver(string name) => this with
    {
        PausedReceivers = PausedReceivers.Add(name),
        Receivers = Receivers.Remove(name),
        QuietHoursByReceiver = QuietHoursByReceiver.Remove(name),
        Reports = Reports.Remove(name),
    };

    public IChannel? FindChannel(string receiver) => Channels.ByName.GetValueOrDefault(receiver)?.Channel;

    /// <inheritdoc cref="IChannel.Recipients"/>
    public ImmutableArray<string> GetRecipients(string receiver) => FindChannel(receiver)?.Recipients ?? SingleRecipient;

    /// <summary>Returns false if the recipient has been removed, or if its receiver is paused.</summary>
    public bool HasRecipient(RecipientId recipient) =>
        Receivers.ContainsKey(recipient.Receiver) && GetRecipients(recipient.Receiver).Contains(recipient.Address);

    /// <summary>Returns the addresses that replace a removed recipient which stood for a whole receiver.</summary>
    public ImmutableArray<string> GetSuccessors(RecipientId removed) =>
        removed.Address.Length == 0 && Receivers.ContainsKey(removed.Receiver) ? GetRecipients(removed.Receiver) : [];

    /// <summary>Removes the routes that do not apply at a time.</summary>
    public RuleSet WithActiveRoutes(long timeMs) =>
        HasSchedules ? this with { Routes = Routes.RemoveAll(route => route.Schedule?.AppliesAt(timeMs) == false) } : this;

    public Rule? Find(string name) => Rules.FirstOrDefault(r => r.Name == name);

    public bool IsPaused(string name) => DeclaredRuleNames.Contains(name) && Find(name) is null;

    /// <summary>Returns the active maintenance windows, followed by upcoming windows that may extend them.</summary>
    public IEnumerable<MaintenanceDue> GetDueMaintenance(long nowMs) =>
        MaintenanceSchedules.Select(m => m.GetActiveWindow(nowMs)).Concat(MaintenanceSchedules.Select(m => m.GetUpcomingWindow(nowMs)))
            .OfType<MaintenanceDue>();

    /// <summary>Removes the rules that add nothing to a watch list, which every node computes after each change.</summary>
    public RuleSet WithOnlyWatchingRules() => this with
    {
        Rules =
        [
            .. Rules.Where(r => r.Condition is ProcessCondition or UnitCondition or LogCondition || RulePrograms.Find(r.Condition).Any()),
        ],
    };

    /// <summary>Returns the processes, units, programs and logs that the rules require a node to monitor.</summary>
    public WatchProcesses GetWatchList(string name, IReadOnlyDictionary<string, string> labels)
    {
        var conditions = Rules.Where(r => r.ResolveFor(name, labels) is not null).Select(r => r.Condition).ToList();
        return new WatchProcesses
        {
            Commands = { conditions.OfType<ProcessCondition>().Select(c => c.Command).Distinct().Order(StringComparer.Ordinal) },
            Units = { conditions.OfType<UnitCondition>().Select(c => c.Unit).Distinct().Order(StringComparer.Ordinal) },
            Programs = { conditions.SelectMany(RulePrograms.Find).Distinct().Order(StringComparer.Ordinal) },
            Logs = { conditions.OfType<LogCondition>().Select(c => c.Watch).Take(LogRuleMetrics.MaxRulesPerNode) },
        };
    }
}

/// <summary>Controls how alerts are grouped into notifications and how often notifications are sent.</summary>
internal sealed record GroupingConfig
{
    /// <summary>The keys by which alerts are grouped. Each key is <c>rule</c>, <c>node</c>, a label or an attribute.</summary>
    public ImmutableArray<string> GroupBy { get; init; } = ["rule"];

    /// <summary>How long to wait for additional alerts after the first alert of a group fires.</summary>
    public long WaitMs { get; init; } = 300;

    /// <summary>
    /// The maximum time to delay a notification for pending alerts. Only alerts that are expected to fire within this time cause a delay.
    /// </summary>
    public long MaxPendingWaitMs { get; init; } = 5_000;

    /// <summary>The minimum interval between notifications for the same alert group and receiver.</summary>
    public long IntervalMs { get; init; } = 30_000;

    /// <summary>The interval between reminders for unacknowledged alerts, or 0 to disable reminders.</summary>
    public long RepeatIntervalMs { get; init; } = 4 * 3_600_000;
}

/// <summary>Controls flap detection. A flapping alert resolves only after a longer stable period.</summary>
internal sealed record FlappingConfig
{
    /// <summary>The number of times an alert must fire within the window to be considered flapping.</summary>
    public int FireCountThreshold { get; init; } = 4;

    /// <summary>The length of the window in which firings are counted.</summary>
    public long WindowMs { get; init; } = 30 * 60_000;

    /// <summary>How long the condition must stay clear before a flapping alert resolves.</summary>
    public long StableForMs { get; init; } = 10 * 60_000;
}

/// <summary>Maps alerts to receivers. Matching stops at the first matching route unless that route sets <c>continue</c>.</summary>
/// <param name="Severities">The severities to match, or empty to match all.</param>
/// <param name="Labels">The patterns for alert labels and attributes. The owner is matched through the <c>owner</c> label.</param>
/// <param name="Steps">The initial receivers, followed by the escalation steps for unacknowledged alerts.</param>
internal sealed record Route(
    Patterns Rule,
    ImmutableArray<Severity> Severities,
    KeyedPatterns Labels,
    ImmutableArray<EscalationStep> Steps,
    long RepeatIntervalMs,
    bool Continue)
{
    /// <summary>Routes in the file have no names, so they are listed as <c>file-1</c>, <c>file-2</c> and so on.</summary>
    public const string FileRoutePrefix = "file-";

    /// <summary>The name of a stored route, or the result of <see cref="GetFileRouteName"/>. Empty for the implicit route.</summary>
    public string Name { get; init; } = "";

    /// <summary>Whether this is the implicit route to all receivers, which exists only if no route is configured.</summary>
    public bool IsDefault { get; init; }

    /// <summary>False for a paused route, which is validated but omitted from the <see cref="RuleSet"/>.</summary>
    public bool IsEnabled { get; init; } = true;

    /// <summary>Gets the times at which the route applies, or null if it always does.</summary>
    public RouteSchedule? Schedule { get; init; }

    /// <summary>Gets whether the route matches all remaining alerts at all times.</summary>
    public bool IsCatchAll => Rule.All.IsEmpty && Severities.IsEmpty && !Labels.Keys.Any() && Schedule is null && !Continue;

    /// <summary>Gets whether the route has escalation steps that never run, because it has no receivers and so drops its alerts.</summary>
    public bool IgnoresEscalation => Steps[0].Receivers.IsEmpty && Steps.Any(step => !step.Receivers.IsEmpty);

    /// <param name="index">The zero-based position of the route in the rules file.</param>
    public static string GetFileRouteName(int index) => $"{FileRoutePrefix}{index + 1}";
}

/// <param name="AfterMs">The escalation delay, or 0 for the initial step.</param>
/// <param name="Receivers">The receiver names. <c>{owner}</c> is replaced with the value of the owner label.</param>
internal sealed record EscalationStep(long AfterMs, ImmutableArray<string> Receivers);

/// <summary>Defines the periods during which a receiver is notified only of high-severity alerts.</summary>
internal sealed record QuietHours(ImmutableArray<QuietPeriod> Times)
{
    public bool ShouldDefer(Severity severity, long nowMs) =>
        Times.Any(t => severity < t.BypassSeverity && t.Hours.GetWindowAt(nowMs) is not null);
}

/// <param name="BypassSeverity">The minimum severity that is still sent during quiet hours.</param>
internal sealed record QuietPeriod(RecurringTimeWindow Hours, Severity BypassSeverity);
