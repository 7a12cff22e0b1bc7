namespace ClusterMonitor.Seed.Fleet;

/// <summary>
/// The lists' data of every node, each part with the version at which it last changed, so that a viewer gets exactly what
/// changed since its last frame.
/// </summary>
internal sealed class FleetTable
{
    private const int MaxTombstones = 1_000;

    private readonly Dictionary<string, Row> _rows = new(StringComparer.Ordinal);
    private readonly List<(long Version, string NodeId)> _removed = [];

    // Removals since a frame older than this are unknown.
    private long _deltasFrom;

    /// <summary>The version of the newest change; 1 when nothing has happened yet, as 0 means "no frame known".</summary>
    public long Version { get; private set; } = 1;

    public int Count => _rows.Count;

    public void Apply(NodeStatusChanged change)
    {
        var row = RowOf(change.NodeId);
        Version++;
        if (change.Identity is not null)
        {
            row.Identity = change.Identity;
            row.IdentityVersion = Version;
        }

        if (change.Standing is not null)
        {
            row.Standing = change.Standing;
            row.StandingVersion = Version;
        }

        row.NewestVersion = Version;
    }

    public void Apply(NodeSampled change)
    {
        var row = RowOf(change.NodeId);
        row.Vitals = change.Vitals;
        row.Trail.Add(change.Vitals.TimeMs, change.Vitals.Cpu);
        row.VitalsVersion = row.NewestVersion = ++Version;
    }

    /// <summary>
    /// The last minute of CPU was read from a node's history, which is taken over. Viewers that have the node get it again.
    /// </summary>
    public void Apply(string nodeId, CpuTrail history)
    {
        if (_rows.TryGetValue(nodeId, out var row))
        {
            history.GoOnWith(row.Trail);
            row.Trail = history;
            row.IdentityVersion = row.NewestVersion = ++Version;
        }
    }

    public void Apply(NodeRemoved removed)
    {
        if (!_rows.Remove(removed.NodeId))
        {
            return;
        }

        _removed.Add((++Version, removed.NodeId));
        if (_removed.Count > MaxTombstones)
        {
            _deltasFrom = _removed[0].Version;
            _removed.RemoveAt(0);
        }
    }

    public int Containers => _rows.Values.Where(r => r.IsConnected).Sum(r => r.Vitals?.Containers ?? 0);

    public int Connected => _rows.Values.Count(r => r.IsConnected);

    public IReadOnlyList<string> ConnectedNames =>
        [.. _rows.Values.Where(r => r.IsConnected).Select(r => r.Identity!.Name).Order(StringComparer.Ordinal)];

    /// <summary>The id of the node of this id, else of this name, in whatever letter case; null if there is none.</summary>
    public string? IdOf(string nameOrId) => Named(nameOrId)?.NodeId;

    public FleetNode? Find(string nameOrId) => Named(nameOrId)?.ToNode(0, withTrail: true);

    public ByteString TrailOf(string nodeId) => UnsafeByteOperations.UnsafeWrap(_rows[nodeId].Trail.ToArray());

    /// <summary>Changes since <paramref name="knownVersion"/>; everything, with trails, when that is 0 or too old.</summary>
    public FleetFrame FrameSince(long knownVersion)
    {
        var full = knownVersion <= 0 || knownVersion < _deltasFrom || knownVersion > Version;
        var since = full ? 0 : knownVersion;
        var frame = new FleetFrame { Version = Version, Full = full };
        foreach (var row in _rows.Values)
        {
            // Vitals may arrive before membership has identified their node; such a row is not shown yet.
            if (row.NewestVersion > since && row.Identity is not null)
            {
                frame.Nodes.Add(row.ToNode(since, withTrail: full || row.IdentityVersion > since));
            }
        }

        if (!full)
        {
            frame.Removed.Add(_removed.Where(r => r.Version > since).Select(r => r.NodeId));
        }

        return frame;
    }

    private Row? Named(string nameOrId)
    {
        if (_rows.TryGetValue(nameOrId, out var row) && row.Identity is not null)
        {
            return row;
        }

        var named = _rows.Values.Where(r => nameOrId.Equals(r.Identity?.Name, StringComparison.OrdinalIgnoreCase)).ToList();
        return named.Find(r => r.Identity!.Name == nameOrId) ?? named.FirstOrDefault();
    }

    private Row RowOf(string nodeId)
    {
        if (!_rows.TryGetValue(nodeId, out var row))
        {
            row = new Row(nodeId);
            _rows.Add(nodeId, row);
            if (_removed.RemoveAll(r => r.NodeId == nodeId) > 0)
            {
                // A viewer that has the old row must not keep parts of it: the next frames are whole.
                _deltasFrom = Version + 1;
            }
        }

        return row;
    }

    private sealed class Row(string nodeId)
    {
        public string NodeId => nodeId;

        public NodeIdentity? Identity { get; set; }
        public long IdentityVersion { get; set; }
        public NodeStanding? Standing { get; set; }
        public long StandingVersion { get; set; }
        public NodeVitals? Vitals { get; set; }
        public long VitalsVersion { get; set; }
        public long NewestVersion { get; set; }
        public CpuTrail Trail { get; set; } = new();

        public bool IsConnected => Identity is not null
            && Standing?.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilityJoining
                or AvailabilityState.AvailabilitySuspect;

        public FleetNode ToNode(long since, bool withTrail)
        {
            var node = new FleetNode { NodeId = nodeId };
            if (IdentityVersion > since)
            {
                node.Identity = Identity;
            }

            if (StandingVersion > since)
            {
                node.Standing = Standing;
            }

            if (VitalsVersion > since)
            {
                node.Vitals = Vitals;
            }

            if (withTrail)
            {
                node.CpuTrail = ByteString.CopyFrom(Trail.ToArray());
            }

            return node;
        }
    }
}
