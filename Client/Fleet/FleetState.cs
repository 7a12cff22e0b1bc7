namespace ClusterMonitor.Client;

/// <summary>The fleet, built from the seed's frames. Owned by one loop.</summary>
internal sealed class FleetState
{
    private readonly Dictionary<string, FleetRow> _rows = new(StringComparer.Ordinal);
    private readonly List<FleetRow> _changed = [];
    private FleetCounts? _tally;
    private int _made;

    // While a frame comes in parts: the node id to go on after, the version of the first part, and the nodes of a full frame so far.
    private string _after = "";
    private long _partsVersion;
    private HashSet<string>? _named;

    /// <summary>Version and incarnation of the last frame: what the next pull names.</summary>
    public long Version { get; private set; }
    public ulong SeedIncarnation { get; private set; }
    public SeedInfo Seed { get; private set; } = new();

    /// <summary>The seed's clock at the last frame, Unix milliseconds; 0 before the first.</summary>
    public long TimeMs { get; private set; }

    /// <summary>Members of the seed's cluster; empty unless the last frame was requested with them.</summary>
    public IReadOnlyList<ClusterMember> Members { get; private set; } = [];

    public static FleetState Of(FleetAt past) =>
        Of(new FleetFrame { Full = true, TimeMs = past.TimeMs, Seed = past.Seed, Nodes = { past.Nodes } });

    public static FleetState Of(FleetFrame frame)
    {
        var fleet = new FleetState();
        fleet.Apply(frame);
        return fleet;
    }

    /// <summary>More parts of the last frame have to be requested.</summary>
    public bool IsPartial => _after.Length > 0;

    /// <summary>Asks for what has changed, or for the next part.</summary>
    /// <param name="maxWaitMs">How long the seed may wait for a change; 0: it answers at once.</param>
    /// <param name="sight">What is shown of a large fleet; null: everything.</param>
    public FleetPull Pull(int maxWaitMs = 0, FleetSight? sight = null) => new()
    {
        SeedIncarnation = SeedIncarnation,
        KnownVersion = Version,
        MaxWaitMs = maxWaitMs,
        Parts = true,
        After = _after,
        Sight = sight,
    };

    public bool IsKnown => TimeMs > 0;
    public int Count => _rows.Count;
    public Dictionary<string, FleetRow>.ValueCollection Rows => _rows.Values;

    /// <summary>Grows whenever a node comes, goes, or changes its name: lists are rebuilt then.</summary>
    public int Shape { get; private set; }

    /// <summary>Number of frames that were applied; each part counts.</summary>
    public long Frames { get; private set; }

    /// <summary>The rows that the last frame has changed.</summary>
    public IReadOnlyList<FleetRow> Changed => _changed;

    public FleetRow? Find(string? id) => id is not null && _rows.TryGetValue(id, out var row) ? row : null;

    /// <summary>By name or by id. Letter case only matters where two names differ by nothing else.</summary>
    public FleetRow? FindByName(string name) =>
        Find(name)
        ?? _rows.Values.FirstOrDefault(r => r.Name == name)
        ?? _rows.Values.FirstOrDefault(r => r.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>The same object as long as it holds.</summary>
    public FleetCounts Tally => _tally ??= new FleetCounts(this);

    public int CountOf(AvailabilityState state) => Tally.CountOf(state);

    /// <returns>False: the frame is neither full nor follows the last one, and everything has to be requested again.</returns>
    public bool Apply(FleetFrame frame)
    {
        if (!frame.Full && frame.SeedIncarnation != SeedIncarnation)
        {
            Version = 0;
            SeedIncarnation = 0;
            _after = "";
            return false;
        }

        if (!IsPartial || frame.SeedIncarnation != SeedIncarnation)
        {
            _partsVersion = frame.Version;
            _named = frame.Full ? new HashSet<string>(StringComparer.Ordinal) : null;
            Members = frame.Members;
        }

        Frames++;
        _changed.Clear();
        var shape = Shape;
        var release = Seed.Version;
        foreach (var change in frame.Nodes)
        {
            _named?.Add(change.NodeId);
            if (!_rows.TryGetValue(change.NodeId, out var row))
            {
                row = new FleetRow(change.NodeId) { Number = _made++ };
                _rows.Add(change.NodeId, row);
                Shape++;
            }
            else if (change.Identity is { } identity && identity.Name != row.Identity.Name)
            {
                Shape++;
            }

            if (change.Identity is not null
                || (change.Standing is { } standing && (standing.State, standing.SinceMs) != (row.State, row.Standing.SinceMs)))
            {
                _tally = null;
            }

            row.Apply(change);
            _changed.Add(row);
        }

        foreach (var id in frame.Removed)
        {
            Shape += _rows.Remove(id) ? 1 : 0;
        }

        SeedIncarnation = frame.SeedIncarnation;
        _after = frame.More;
        if (!IsPartial)
        {
            ForgetOthers();
            Version = _partsVersion;
            TimeMs = frame.TimeMs;
            Seed = frame.Seed ?? Seed;
        }

        if (Shape != shape || Seed.Version != release)
        {
            _tally = null;
        }

        return true;
    }

    /// <summary>A full frame of the same seed keeps the trails of the nodes it still names: the picture does not jump.</summary>
    private void ForgetOthers()
    {
        foreach (var id in _named is null ? [] : _rows.Keys.Except(_named).ToArray())
        {
            _rows.Remove(id);
            Shape++;
        }

        _named = null;
    }
}
