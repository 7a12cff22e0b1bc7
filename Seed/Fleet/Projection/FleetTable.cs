using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet.Projection;

/// <summary>
/// Stores the list data for every node. Each field is versioned so that a viewer receives only the changes since its last frame.
/// </summary>
internal sealed class FleetTable
{
    private const int MaxTombstones = 1_000;

    private readonly Dictionary<string, Row> _rows = new(StringComparer.Ordinal);
    private readonly List<(long Version, string NodeId)> _tombstones = [];
    private readonly Dictionary<string, ScopeMatches> _matchesByScope = new(StringComparer.Ordinal);

    // Viewers with an older version may have missed removals and require a full frame.
    private long _minDeltaVersion;

    /// <summary>The version of the latest change. Starts at 1 because clients use 0 to indicate that they have no frame.</summary>
    public long Version { get; private set; } = 1;

    /// <summary>The version of the latest change that can affect the <see cref="StatusSummary"/>.</summary>
    public long StatusVersion { get; private set; }

    public int Count => _rows.Count;

    public void Apply(NodeStatusChanged change)
    {
        var row = GetOrAddRow(change.NodeId);
        Version++;
        if (change.Identity is not null || (change.Status is not null && GetStatusKey(change.Status) != GetStatusKey(row.Status)))
        {
            StatusVersion = Version;
        }

        if (change.Identity is not null)
        {
            row.Identity = change.Identity;
            row.IdentityVersion = Version;
            _matchesByScope.Clear();
        }

        if (change.Status is not null)
        {
            row.Status = change.Status;
            row.StatusVersion = Version;
        }

        row.LatestVersion = Version;
    }

    /// <param name="summary">The summary to list instead of that of the sample.</param>
    public void Apply(NodeSampleReceived change, NodeSummary? summary = null)
    {
        var row = GetOrAddRow(change.NodeId);
        row.SummaryMetrics = summary ?? change.SummaryMetrics;
        row.ApplicationSample = change.SummaryMetrics.Applications > 0 ? change : null;
        row.CpuHistory.Add(change.SummaryMetrics.TimeMs, change.SummaryMetrics.Cpu);
        row.SummaryMetricsVersion = row.LatestVersion = ++Version;
    }

    /// <summary>
    /// Takes ownership of a CPU trail loaded from history and merges the live samples into it. The node is then resent to viewers.
    /// </summary>
    public void Apply(string nodeId, CpuTrail history)
    {
        if (_rows.TryGetValue(nodeId, out var row))
        {
            history.GoOnWith(row.CpuHistory);
            row.CpuHistory = history;
            row.IdentityVersion = row.LatestVersion = ++Version;
        }
    }

    public void Apply(NodeRemoved removed)
    {
        if (!_rows.Remove(removed.NodeId))
        {
            return;
        }

        _matchesByScope.Clear();
        _tombstones.Add((++Version, removed.NodeId));
        StatusVersion = Version;
        if (_tombstones.Count > MaxTombstones)
        {
            _minDeltaVersion = _tombstones[0].Version;
            _tombstones.RemoveAt(0);
        }
    }

    public int ContainerCount => CountContainers(_rows.Values);

    public bool HasKubernetesReader => _rows.Values.Any(IsKubernetesReader);

    public int ApplicationCount => CountApplications(_rows.Values);

    public int ConnectedCount => _rows.Values.Count(r => r.IsConnected);

    public IReadOnlyList<string> ConnectedNames =>
        [.. _rows.Values.Where(r => r.IsConnected).Select(r => r.Identity!.Name).Order(StringComparer.Ordinal)];

    /// <summary>Resolves a node ID or case-insensitive name to a node ID. Returns null if the node is not found.</summary>
    public string? FindId(string nameOrId) => FindRow(nameOrId)?.NodeId;

    public FleetNode? Find(string nameOrId) => FindRow(nameOrId)?.ToNode(0, includeCpuHistory: true);

    /// <summary>Returns the nodes that match a scope. The result is cached until a node is added, changed or removed.</summary>
    public ScopeMatches Match(ScopeMatchQuery query)
    {
        if (query.Key.Length == 0 || !_matchesByScope.TryGetValue(query.Key, out var matches))
        {
            _matchesByScope[query.Key] = matches = new ScopeMatches(_rows.Values
                .Where(r => r.Identity is { } identity && query.Matches(query.GetNodeName(r.NodeId, identity.Name), identity.Labels))
                .ToDictionary(r => r.NodeId, r => r.Identity!.Name, StringComparer.Ordinal));
        }

        return matches;
    }

    /// <summary>Returns the latest sample of each connected node that has applications.</summary>
    public List<(string Name, NodeSampleReceived Latest)> GetApplicationSamples() =>
        [.. _rows.Values.Where(r => r is { IsConnected: true, ApplicationSample: not null })
            .Select(r => (r.Identity!.Name, r.ApplicationSample!))];

    /// <summary>Includes the nodes that have not sent a sample yet, because they may be readers.</summary>
    public IReadOnlySet<string> GetKubernetesReaders() => _rows.Values
        .Where(r => r.SummaryMetrics is null || IsKubernetesReader(r))
        .Select(r => r.NodeId)
        .ToHashSet(StringComparer.Ordinal);

    public List<StatusInputNode> GetStatuses() =>
        [.. _rows.Values.Where(r => r is { Identity: not null, Status: not null })
            .Select(r => new StatusInputNode(r.NodeId, r.Identity!, r.Status!))];

    public ByteString GetCpuHistory(string nodeId) => UnsafeByteOperations.UnsafeWrap(_rows[nodeId].CpuHistory.ToArray());

    /// <summary>
    /// Returns the changes since <paramref name="knownVersion"/>, or a full frame with CPU trails if the version is 0 or too old.
    /// </summary>
    public FleetFrame CreateFrame(long knownVersion)
    {
        var frame = CreateFrame(knownVersion, _rows.Values);
        if (!frame.Full)
        {
            frame.Removed.Add(_tombstones.Where(r => r.Version > knownVersion).Select(r => r.NodeId));
        }

        return frame;
    }

    /// <summary>
    /// Returns the changes and totals of the specified nodes. Removals are not reported, so the caller must request a full frame whenever
    /// the set of nodes changes.
    /// </summary>
    public FleetFrame CreateScopedFrame(long knownVersion, IEnumerable<string> nodeIds)
    {
        List<Row> rows = [.. nodeIds.Select(id => _rows.GetValueOrDefault(id)).OfType<Row>()];
        var frame = CreateFrame(knownVersion, rows);
        frame.Seed = new SeedInfo
        {
            AgentsConnected = rows.Count(r => r.IsConnected),
            Containers = CountContainers(rows),
            Applications = CountApplications(rows),
        };
        return frame;
    }

    /// <summary>Omits the availability ratios and the clock skew, which change continuously.</summary>
    private static (AvailabilityState, long, long, string, long, string, bool, bool)? GetStatusKey(NodeStatus? status) => status is null
        ? null
        : (status.State, status.SinceMs, status.StartMs, status.Reason, status.MaintenanceUntilMs, status.Pool, status.IsStale,
            status.HasCollectorErrors);

    private static bool IsKubernetesReader(Row row) =>
        row.ApplicationSample is { } latest && KubernetesSeries.ForSchema(latest.Schema).UpMetrics.Count > 0;

    private static int CountContainers(IEnumerable<Row> rows) => rows.Where(r => r.IsConnected).Sum(r => r.SummaryMetrics?.Containers ?? 0);

    private static int CountApplications(IEnumerable<Row> rows) =>
        rows.Where(r => r.IsConnected).Sum(r => r.SummaryMetrics?.Applications ?? 0);

    private FleetFrame CreateFrame(long knownVersion, IEnumerable<Row> rows)
    {
        var isFullFrame = knownVersion <= 0 || knownVersion < _minDeltaVersion || knownVersion > Version;
        var sinceVersion = isFullFrame ? 0 : knownVersion;
        var frame = new FleetFrame { Version = Version, Full = isFullFrame };
        foreach (var row in rows)
        {
            // Vitals can arrive before the node's identity, so skip rows that have no identity yet.
            if (row.LatestVersion > sinceVersion && row.Identity is not null)
            {
                frame.Nodes.Add(row.ToNode(sinceVersion, includeCpuHistory: isFullFrame || row.IdentityVersion > sinceVersion));
            }
        }

        return frame;
    }

    private Row? FindRow(string nameOrId)
    {
        if (_rows.TryGetValue(nameOrId, out var row) && row.Identity is not null)
        {
            return row;
        }

        var matches = _rows.Values.Where(r => nameOrId.Equals(r.Identity?.Name, StringComparison.OrdinalIgnoreCase)).ToList();
        return matches.Find(r => r.Identity!.Name == nameOrId) ?? matches.FirstOrDefault();
    }

    private Row GetOrAddRow(string nodeId)
    {
        if (!_rows.TryGetValue(nodeId, out var row))
        {
            row = new Row(nodeId);
            _rows.Add(nodeId, row);
            if (_tombstones.RemoveAll(r => r.NodeId == nodeId) > 0)
            {
                // Force a full frame so that viewers discard stale data from the removed node.
                _minDeltaVersion = Version + 1;
            }
        }

        return row;
    }

    private sealed class Row(string nodeId)
    {
        public string NodeId => nodeId;

        public NodeIdentity? Identity { get; set; }
        public long IdentityVersion { get; set; }
        public NodeStatus? Status { get; set; }
        public long StatusVersion { get; set; }
        public NodeSummary? SummaryMetrics { get; set; }
        public long SummaryMetricsVersion { get; set; }
        public NodeSampleReceived? ApplicationSample { get; set; }
        public long LatestVersion { get; set; }
        public CpuTrail CpuHistory { get; set; } = new();

        public bool IsConnected => Identity is { IsDevice: false }
            && Status?.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilityJoining
                or AvailabilityState.AvailabilitySuspect;

        public FleetNode ToNode(long sinceVersion, bool includeCpuHistory)
        {
            var node = new FleetNode { NodeId = nodeId };
            if (IdentityVersion > sinceVersion)
            {
                node.Identity = Identity;
            }

            if (StatusVersion > sinceVersion)
            {
                node.Status = Status;
            }

            if (SummaryMetricsVersion > sinceVersion)
            {
                node.Summary = SummaryMetrics;
            }

            if (includeCpuHistory)
            {
                node.CpuTrail = ByteString.CopyFrom(CpuHistory.ToArray());
            }

            return node;
        }
    }
}
