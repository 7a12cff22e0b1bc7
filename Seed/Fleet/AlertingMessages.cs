namespace ClusterMonitor.Seed.Fleet;

/// <param name="GetMs">Returns the maximum shutdown duration that is excluded from downtime, given a node's name and labels.</param>
internal sealed record ShutdownToleranceChanged(Func<string, IReadOnlyDictionary<string, string>, long> GetMs);

/// <summary>
/// Specifies what agents must monitor for the rules and the open alerts. Sent at startup and whenever that changes.
/// </summary>
/// <param name="GetWatchList">Returns the watch list for a node name and its labels. Can be called from any thread.</param>
/// <param name="GetAlerting">Returns the programs and users with an open alert for a node ID. Can be called from any thread.</param>
internal sealed record ProcessWatchListChanged(
    Func<string, IReadOnlyDictionary<string, string>, WatchProcesses> GetWatchList, Func<string, IEnumerable<AlertingProgram>> GetAlerting);

/// <summary>Contains the check assignments, keyed by node ID. Nodes without an entry have no checks.</summary>
internal sealed record CheckAssignmentsChanged(IReadOnlyDictionary<string, ChecksAssigned> Assignments);

/// <summary>
/// Announces a scheduled maintenance window for the matching nodes and checks. The message is repeated during the window, and manual
/// changes made during the window take precedence.
/// </summary>
/// <param name="Matches">Selects targets by name and labels. Can be called from any thread.</param>
internal sealed record MaintenanceDue(
    string ScheduleName, Func<string, IReadOnlyDictionary<string, string>, bool> Matches, long FromMs, long ToMs, string Reason)
{
    private const string ScheduleUserPrefix = "maintenance.";

    /// <summary>
    /// True if the window has not started yet. An upcoming window is applied only to extend maintenance that lasts until the window starts.
    /// This prevents a gap between consecutive windows.
    /// </summary>
    public bool IsUpcoming { get; init; }

    /// <summary>Returns true if this window should replace or extend the target's current maintenance.</summary>
    /// <param name="last">The target's most recent maintenance window, or null if there is none.</param>
    public bool ShouldApply(MaintenanceSet? last) => last switch
    {
        null => !IsUpcoming,
        _ when last.ToMs >= ToMs => false,
        _ when IsUpcoming => last.ToMs >= FromMs,
        _ => last.FromMs < FromMs || IsScheduled(last),
    };

    public static bool IsScheduled(MaintenanceSet window) => window.User.StartsWith(ScheduleUserPrefix, StringComparison.Ordinal);

    public MaintenanceSet CreateEvent(string id, long nowMs) =>
        new() { NodeId = id, FromMs = nowMs, ToMs = ToMs, Reason = Reason, User = ScheduleUserPrefix + ScheduleName };
}

/// <summary>Lists all enabled checks except device checks. Alerts for unlisted checks are resolved.</summary>
internal sealed record ChecksConfigured(IReadOnlyCollection<string> Names, IReadOnlyCollection<PausedCheck> Paused)
{
    /// <summary>The reason stored in the check history to distinguish a paused check from a removed check.</summary>
    public const string PausedReason = "check paused";

    public const string RemovedReason = "check removed";
}

/// <summary>
/// Indicates that a rule has started a remediation action. Unlike operator actions, the action has already been recorded in the audit log.
/// </summary>
internal sealed record RemediationStarted(ActionRecord Action);
