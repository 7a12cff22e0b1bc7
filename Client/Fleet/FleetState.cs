namespace ClusterMonitor.Client.Fleet;

/// <summary>Client-side fleet state built from the frames that the seed sends. This type is not thread-safe.</summary>
internal sealed class FleetState
{
    private readonly Dictionary<string, FleetRow> _rows = new(StringComparer.Ordinal);
    private readonly List<FleetRow> _changedRows = [];
    private readonly Dictionary<string, NodeUrgency> _urgencyById = new(StringComparer.Ordinal);
    private HashSet<string> _retiringIds = [];
    private FleetCounts? _counts;
    private int _nextRowIndex;

    // These fields track a multi-part frame: the last node ID received, the version of the first part and, for a full frame, all node IDs
    // received so far.
    private string _continuationId = "";
    private long _firstPartVersion;
    private HashSet<string>? _receivedIds;

    /// <summary>Gets the version of the last frame, which is sent with the next pull request.</summary>
    public long Version { get; private set; }
    public ulong SeedIncarnation { get; private set; }
    public SeedInfo Seed { get; private set; } = new();

    /// <summary>Gets the seed's Unix time in milliseconds at the last frame, or 0 before the first frame.</summary>
    public long TimeMs { get; private set; }

    /// <summary>Gets the members of the seed's cluster. The list is empty unless the last request included members.</summary>
    public IReadOnlyList<ClusterMember> Members { get; private set; } = [];

    /// <summary>Gets whether pull requests ask for the <see cref="Status"/>.</summary>
    public bool IncludesStatus { get; init; }

    /// <summary>Gets the seed's status, or null if it was not requested.</summary>
    public StatusSummary? Status { get; private set; }

    /// <summary>Gets the number of checks that are down, or 0 if there is no <see cref="Status"/>.</summary>
    public int ChecksDown { get; private set; }

    /// <summary>
    /// Returns the node that uses each cluster address. A stopped node keeps its last address, which the new host of a moved seed reuses.
    /// </summary>
    public Dictionary<string, FleetRow> GetNodesByAddress() => Rows
        .Where(row => !row.Identity.IsDevice)
        .GroupBy(row => row.Identity.Address, StringComparer.Ordinal)
        .ToDictionary(rows => rows.Key, rows => rows.MaxBy(row => (row.IsReporting, row.Identity.StartedMs))!, StringComparer.Ordinal);

    public static FleetState From(FleetAt past) =>
        From(new FleetFrame { Full = true, TimeMs = past.TimeMs, Seed = past.Seed, Status = past.Status, Nodes = { past.Nodes } });

    public static FleetState From(FleetFrame frame)
    {
        var fleet = new FleetState();
        fleet.Apply(frame);
        return fleet;
    }

    /// <summary>Gets a value indicating whether the last frame is incomplete and its remaining parts must be requested.</summary>
    public bool IsPartial => _continuationId.Length > 0;

    /// <summary>Creates a request for the latest changes or for the next part of a frame.</summary>
    /// <param name="maxWaitMs">The maximum time the seed waits for a change, or 0 to respond immediately.</param>
    /// <param name="viewport">The visible subset of a large fleet, or null for all nodes.</param>
    public FleetPull CreatePullRequest(int maxWaitMs = 0, FleetViewport? viewport = null) => new()
    {
        SeedIncarnation = SeedIncarnation,
        KnownVersion = Version,
        MaxWaitMs = maxWaitMs,
        Parts = true,
        After = _continuationId,
        Viewport = viewport,
        IncludeStatus = IncludesStatus,
        StatusVersion = Status?.Version ?? 0,
    };

    public bool IsLoaded => TimeMs > 0;
    public int Count => _rows.Count;
    public Dictionary<string, FleetRow>.ValueCollection Rows => _rows.Values;

    /// <summary>
    /// Gets a counter that is incremented when a node is added, removed or renamed, so that views can detect when to rebuild.
    /// </summary>
    public int StructureVersion { get; private set; }

    /// <summary>Gets the number of frames applied. Each part of a multi-part frame is counted separately.</summary>
    public long FrameCount { get; private set; }

    /// <summary>Gets the rows changed by the last frame.</summary>
    public IReadOnlyList<FleetRow> ChangedRows => _changedRows;

    public FleetRow? Find(string? id) => id is not null && _rows.TryGetValue(id, out var row) ? row : null;

    /// <summary>Finds a node by ID or name. An exact match takes precedence over a case-insensitive match.</summary>
    public FleetRow? FindByName(string name) =>
        Find(name)
        ?? _rows.Values.FirstOrDefault(r => r.Name == name)
        ?? _rows.Values.FirstOrDefault(r => r.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Gets the aggregate counts. The same instance is returned until the counts are invalidated.</summary>
    public FleetCounts Counts => _counts ??= new FleetCounts(this);

    public int GetCount(AvailabilityState state) => Counts.GetCount(state);

    /// <summary>Returns the seed's ranking of a node. Without a status, only unavailable nodes rank above the others.</summary>
    public NodeUrgency GetUrgency(FleetRow row) =>
        Status is null ? new NodeUrgency(row.IsUnavailable ? 1 : 0, Severity.Unspecified) : _urgencyById.GetValueOrDefault(row.Id);

    public IEnumerable<FleetRow> GetRowsByUrgency() =>
        Rows.OrderByDescending(row => GetUrgency(row).Rank).ThenBy(row => row.Name, NaturalOrder.Comparer);

    /// <returns>False if the frame is a delta from a different seed incarnation and the full state must be requested again.</returns>
    public bool Apply(FleetFrame frame)
    {
        if (!frame.Full && frame.SeedIncarnation != SeedIncarnation)
        {
            Version = 0;
            SeedIncarnation = 0;
            _continuationId = "";
            return false;
        }

        if (!IsPartial || frame.SeedIncarnation != SeedIncarnation)
        {
            _firstPartVersion = frame.Version;
            _receivedIds = frame.Full ? new HashSet<string>(StringComparer.Ordinal) : null;
            Members = frame.Members;
            if (frame.Full || frame.Status is not null)
            {
                SetStatus(frame.Status);
            }
        }

        FrameCount++;
        _changedRows.Clear();
        var previousStructureVersion = StructureVersion;
        foreach (var change in frame.Nodes)
        {
            _receivedIds?.Add(change.NodeId);
            if (!_rows.TryGetValue(change.NodeId, out var row))
            {
                row = new FleetRow(change.NodeId) { Index = _nextRowIndex++, IsRetiring = _retiringIds.Contains(change.NodeId) };
                _rows.Add(change.NodeId, row);
                StructureVersion++;
            }
            else if (change.Identity is { } identity && identity.Name != row.Identity.Name)
            {
                StructureVersion++;
            }

            if (change.Status is { } status && status.State != row.State)
            {
                _counts = null;
            }

            row.Apply(change);
            _changedRows.Add(row);
        }

        foreach (var id in frame.Removed)
        {
            StructureVersion += _rows.Remove(id) ? 1 : 0;
        }

        SeedIncarnation = frame.SeedIncarnation;
        _continuationId = frame.More;
        if (!IsPartial)
        {
            RemoveStaleRows();
            Version = _firstPartVersion;
            TimeMs = frame.TimeMs;
            Seed = frame.Seed ?? Seed;
        }

        if (StructureVersion != previousStructureVersion)
        {
            _counts = null;
        }

        return true;
    }

    private void SetStatus(StatusSummary? status)
    {
        Status = status;
        ChecksDown = status?.Checks.FirstOrDefault(checks => checks.State == AvailabilityState.AvailabilityDown)?.Count ?? 0;
        SetRetiringNodes(status?.RetiringNodeIds ?? []);
        _urgencyById.Clear();
        for (var i = 0; i < status?.Urgency.Count; i++)
        {
            foreach (var id in status.Urgency[i].NodeIds)
            {
                _urgencyById[id] = new NodeUrgency(status.Urgency.Count - i, status.Urgency[i].AlertSeverity);
            }
        }
    }

    private void SetRetiringNodes(IReadOnlyList<string> ids)
    {
        if (_retiringIds.SetEquals(ids))
        {
            return;
        }

        _retiringIds = [.. ids];
        _counts = null;
        foreach (var row in Rows)
        {
            row.IsRetiring = _retiringIds.Contains(row.Id);
        }
    }

    /// <summary>Removes the rows missing from a full frame. The remaining rows are reused so that their CPU history is preserved.</summary>
    private void RemoveStaleRows()
    {
        if (_receivedIds is not null)
        {
            foreach (var id in _rows.Keys.Except(_receivedIds).ToArray())
            {
                _rows.Remove(id);
                StructureVersion++;
            }
        }

        _receivedIds = null;
    }
}

/// <param name="Rank">Higher for more urgent nodes, and 0 for nodes that need no attention.</param>
/// <param name="AlertSeverity">The highest severity among the node's firing alerts, excluding acknowledged and muted alerts.</param>
internal readonly record struct NodeUrgency(int Rank, Severity AlertSeverity);
