namespace ClusterMonitor.Client;

/// <summary>The list that contains an alert.</summary>
internal enum AlertCategory
{
    Firing,
    Acknowledged,
    Silenced,
    History,
}

/// <summary>The alerts, built from the seed's frames. Owned by one loop.</summary>
internal sealed class AlertListState
{
    private const int MaxWaitMs = 10_000;
    private readonly Dictionary<string, AlertInfo> _byKey = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Severity> _marks = new(StringComparer.Ordinal);
    private ulong _incarnation;
    private long _seedVersion;

    public bool IsKnown { get; private set; }

    /// <summary>Open ones, and those that ended within the last hour.</summary>
    public Dictionary<string, AlertInfo>.ValueCollection Alerts => _byKey.Values;
    public AlertCounts Counts { get; private set; } = new();
    public IReadOnlyList<SilenceInfo> Silences { get; private set; } = [];
    public IReadOnlyList<ReceiverTrouble> Troubles { get; private set; } = [];
    public string RulesProblem { get; private set; } = "";

    /// <summary>Ended alerts, newest first.</summary>
    public List<AlertInfo> Past { get; } = [];
    public bool PastLoaded { get; private set; }

    /// <summary>Grows whenever something changes: lists are rebuilt then.</summary>
    public int Version { get; private set; }

    /// <summary>By which the seed names an alert in <see cref="AlertsFrame.Removed"/>.</summary>
    public static string KeyOf(AlertInfo alert) => alert.Id.Length > 0 ? alert.Id : $"{alert.Rule}/{alert.NodeId}/{alert.Instance}";

    public static AlertCategory ShelfOf(AlertInfo alert) => alert switch
    {
        { State: AlertState.Resolved } => AlertCategory.History,
        { Acknowledged: not null } => AlertCategory.Acknowledged,
        { SilencedUntilMs: > 0 } or { Held: true } or { Cause.Length: > 0 } => AlertCategory.Silenced,
        _ => AlertCategory.Firing,
    };

    /// <param name="maxWaitMs">How long the seed may wait for one; 0: it answers at once.</param>
    public AlertsPull Pull(int maxWaitMs = 0) =>
        new() { SeedIncarnation = _incarnation, KnownVersion = _seedVersion, MaxWaitMs = maxWaitMs };

    public SeedRequest Question() => new("alerts", Pull(IsKnown ? MaxWaitMs : 0), answer =>
    {
        if (answer is AlertsFrame frame)
        {
            Apply(frame);
        }
    })
    {
        Every = TimeSpan.FromMilliseconds(200),
        Patience = TimeSpan.FromMilliseconds(MaxWaitMs + 3_000),
    };

    /// <summary>A frame that is neither full nor follows the last one is refused: everything has to be requested again.</summary>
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
            _byKey.Clear();
        }

        foreach (var key in frame.Removed)
        {
            _byKey.Remove(key);
        }

        foreach (var alert in frame.Alerts)
        {
            _byKey[KeyOf(alert)] = alert;
        }

        _incarnation = frame.SeedIncarnation;
        _seedVersion = frame.Version;
        Counts = frame.Counts ?? new AlertCounts();
        Silences = frame.Silences;
        Troubles = frame.Troubles;
        RulesProblem = frame.RulesProblem;
        IsKnown = true;
        Version++;
        Mark();
        return true;
    }

    public void Take(AlertsAnswer answer)
    {
        PastLoaded = true;
        Past.Clear();
        Past.AddRange(answer.Alerts.OrderByDescending(a => a.FiredMs));
        Version++;
    }

    /// <summary>The worst that fires for a node and that nobody has acknowledged; unspecified when there is nothing.</summary>
    public Severity MarkOf(string nodeId) => _marks.GetValueOrDefault(nodeId);

    private void Mark()
    {
        _marks.Clear();
        foreach (var alert in _byKey.Values)
        {
            if (alert.State == AlertState.Firing && ShelfOf(alert) == AlertCategory.Firing
                && alert.Severity > _marks.GetValueOrDefault(alert.NodeId))
            {
                _marks[alert.NodeId] = alert.Severity;
            }
        }
    }
}
