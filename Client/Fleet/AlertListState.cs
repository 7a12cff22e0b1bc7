using ClusterMonitor.Client.Connection;

namespace ClusterMonitor.Client.Fleet;

/// <summary>Identifies the list in which an alert is displayed.</summary>
internal enum AlertCategory
{
    Firing,
    Acknowledged,
    Muted,
    History,
}

/// <summary>Client-side alert state built from the frames that the seed sends. This type is not thread-safe.</summary>
internal sealed class AlertListState
{
    private const int MaxWaitMs = 10_000;
    private readonly Dictionary<string, AlertInfo> _alertsByKey = new(StringComparer.Ordinal);
    private ulong _incarnation;
    private long _seedVersion;

    public bool IsLoaded { get; private set; }

    /// <summary>Gets the active alerts and the alerts that were resolved within the last hour.</summary>
    public Dictionary<string, AlertInfo>.ValueCollection Alerts => _alertsByKey.Values;
    public AlertCounts Counts { get; private set; } = new();
    public IReadOnlyList<OmittedAlerts> Omitted { get; private set; } = [];
    public IReadOnlyDictionary<string, OmittedAlerts> OmittedFiringByNode { get; private set; } = new Dictionary<string, OmittedAlerts>();
    public IReadOnlyList<MuteInfo> Mutes { get; private set; } = [];
    public IReadOnlyList<ReceiverError> ReceiverErrors { get; private set; } = [];
    public string RulesError { get; private set; } = "";

    /// <summary>Gets the resolved alerts, newest first.</summary>
    public List<AlertInfo> History { get; } = [];
    public bool IsHistoryLoaded { get; private set; }
    public int OmittedHistoryCount { get; private set; }

    /// <summary>Gets a counter that is incremented on every change so that views can detect when to rebuild.</summary>
    public int Version { get; private set; }

    /// <summary>Returns the key that identifies an alert in <see cref="AlertsFrame.Removed"/>.</summary>
    public static string GetKey(AlertInfo alert) => alert.Id.Length > 0 ? alert.Id : $"{alert.Rule}/{alert.NodeId}/{alert.Instance}";

    /// <summary>Returns whether an alert has fired and is not resolved. An alert without data is still open.</summary>
    public static bool IsOpen(AlertState state) => state is AlertState.Firing or AlertState.Unknown;

    /// <summary>Returns whether the rule tests the state of a node or check, instead of a metric or a query.</summary>
    public static bool IsAboutState(AlertInfo alert) => alert is { Metric.Length: 0, IsQuery: false };

    /// <summary>Sorts alerts that send notifications before acknowledged, muted and pending alerts.</summary>
    public static IEnumerable<AlertInfo> OrderByUrgency(IEnumerable<AlertInfo> alerts) => alerts
        .OrderBy(alert => alert.State == AlertState.Pending)
        .ThenBy(GetCategory)
        .ThenByDescending(alert => alert.Severity)
        .ThenBy(alert => alert.State == AlertState.Unknown)
        .ThenByDescending(alert => alert.SinceMs);

    /// <summary>Omits the alerts that another of the given alerts inhibits, so that each problem is shown once.</summary>
    public static IEnumerable<AlertInfo> WithoutSymptoms(IEnumerable<AlertInfo> alerts)
    {
        var all = alerts as IReadOnlyCollection<AlertInfo> ?? [.. alerts];
        var causes = all.Select(alert => alert.Cause).Where(id => id.Length > 0).ToHashSet(StringComparer.Ordinal);
        var causeStates = all.Where(a => causes.Contains(a.Id)).DistinctBy(a => a.Id).ToDictionary(a => a.Id, a => a.State);
        return all.Where(alert => !IsSymptom(alert));

        bool IsSymptom(AlertInfo alert) =>
            causeStates.TryGetValue(alert.Cause, out var causeState) && (IsOpen(causeState) || alert.State == AlertState.Resolved);
    }

    /// <summary>
    /// Like <see cref="WithoutSymptoms"/>, but keeps the alerts that have deliveries, which show who was notified, and those that fired
    /// before their cause began.
    /// </summary>
    public static IEnumerable<AlertInfo> ForHistory(IEnumerable<AlertInfo> alerts)
    {
        var all = alerts.ToList();
        var problems = WithoutSymptoms(all).ToHashSet(ReferenceEqualityComparer.Instance);
        var sinceMsById = all.DistinctBy(alert => alert.Id).ToDictionary(alert => alert.Id, alert => alert.SinceMs);
        return all.Where(alert => alert.Deliveries.Count > 0 || problems.Contains(alert) || PrecedesCause(alert));

        bool PrecedesCause(AlertInfo alert) => alert.FiredMs > 0 && alert.FiredMs < sinceMsById[alert.Cause];
    }

    public static bool IsMuted(AlertInfo alert) => alert is { MutedUntilMs: > 0 } or { Held: true } or { Cause.Length: > 0 };

    public static AlertCategory GetCategory(AlertInfo alert) => Categorize(alert.State, alert.Acknowledged is not null, IsMuted(alert));

    public static AlertCategory GetGroupCategory(OmittedAlerts group) => Categorize(group.State, group.Acknowledged, group.Muted);

    public int CountOmitted(AlertCategory category) => category == AlertCategory.History && IsHistoryLoaded
        ? OmittedHistoryCount
        : Omitted.Where(g => !g.Inhibited && GetGroupCategory(g) == category).Sum(g => g.Count);

    /// <param name="maxWaitMs">The maximum time the seed waits for a change, or 0 to respond immediately.</param>
    public AlertsPull CreatePullRequest(int maxWaitMs = 0) =>
        new() { SeedIncarnation = _incarnation, KnownVersion = _seedVersion, MaxWaitMs = maxWaitMs };

    public SeedRequest CreateRequest() => new("alerts", CreatePullRequest(IsLoaded ? MaxWaitMs : 0), response =>
    {
        if (response is AlertsFrame frame)
        {
            Apply(frame);
        }
    })
    {
        Interval = TimeSpan.FromMilliseconds(200),
        Timeout = TimeSpan.FromMilliseconds(MaxWaitMs + 3_000),
    };

    /// <summary>
    /// Applies a frame. Returns false if the frame is a delta from a different seed incarnation, in which case the full state must be
    /// requested again.
    /// </summary>
    public bool Apply(AlertsFrame frame)
    {
        if (!frame.Full && frame.SeedIncarnation != _incarnation)
        {
            _incarnation = 0;
            _seedVersion = 0;
            return false;
        }

        if (frame.Full)
        {
            _alertsByKey.Clear();
        }

        foreach (var key in frame.Removed)
        {
            _alertsByKey.Remove(key);
        }

        foreach (var alert in frame.Alerts)
        {
            _alertsByKey[GetKey(alert)] = alert;
        }

        _incarnation = frame.SeedIncarnation;
        _seedVersion = frame.Version;
        Counts = frame.Counts ?? new AlertCounts();
        Omitted = frame.Omitted;
        if (frame.Full || frame.OmittedFiringByNode.Count > 0)
        {
            OmittedFiringByNode = frame.OmittedFiringByNode;
        }

        Mutes = frame.Mutes;
        ReceiverErrors = frame.ReceiverErrors;
        RulesError = frame.RulesProblem;
        IsLoaded = true;
        Version++;
        return true;
    }

    public void ApplyHistory(AlertsResponse response)
    {
        IsHistoryLoaded = true;
        OmittedHistoryCount = response.Omitted;
        History.Clear();
        History.AddRange(response.Alerts.OrderByDescending(a => a.FiredMs));
        Version++;
    }

    public AlertInfo? Find(string id) => _alertsByKey.GetValueOrDefault(id);

    private static AlertCategory Categorize(AlertState state, bool isAcknowledged, bool isMuted) => state switch
    {
        AlertState.Resolved => AlertCategory.History,
        _ when isAcknowledged => AlertCategory.Acknowledged,
        _ when isMuted => AlertCategory.Muted,
        _ => AlertCategory.Firing,
    };
}
