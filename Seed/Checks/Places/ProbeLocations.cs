using ClusterMonitor.Seed.Checks.Reading;

namespace ClusterMonitor.Seed.Checks.Places;

/// <summary>All nodes from membership, and the checks that each of them can't run. Pure.</summary>
/// <param name="ownNode">Name of the node on the seed's own machine; empty: it has none.</param>
internal sealed class ProbeLocations(string ownNode)
{
    /// <summary>An agent that could not run a check is asked again after this: its owner may allow it now.</summary>
    private const long AskAgainMs = 3_600_000;

    private readonly Dictionary<string, ProbeLocation> _places = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ProbeLocation> _byName = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, ProbeLocation> _byHost = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Check, string NodeId), Refusal> _refusals = [];
    private bool _isLookedThrough;

    public IReadOnlyCollection<ProbeLocation> All => _places.Values;

    /// <summary>How many agents on other machines are lost, if all are and there are several; else 0. A single one may have died.</summary>
    public int AllLost { get; private set; }

    public ProbeLocation? Find(string nodeId) => _places.GetValueOrDefault(nodeId);

    /// <summary>A node's name or state has changed. True when that may change the plan or a verdict.</summary>
    public bool Take(NodeStatusChanged changed)
    {
        var known = Find(changed.NodeId);
        var place = known ?? new ProbeLocation(changed.NodeId, "", ImmutableSortedDictionary<string, string>.Empty, 0, "");
        if (changed.Identity is { } identity)
        {
            place = place with
            {
                Name = identity.Name,
                Labels = identity.Labels.ToImmutableSortedDictionary(StringComparer.Ordinal),
                Incarnation = identity.Incarnation,
                Host = HostOf(identity.Address),
            };
        }

        place = changed.Standing is { } standing ? place with { Standing = standing } : place;
        _places[changed.NodeId] = place;
        var news = known is null || changed.Identity is not null || known.Standing.State != place.Standing.State
            || known.Standing.MaintenanceUntilMs != place.Standing.MaintenanceUntilMs;
        _isLookedThrough &= !news;
        return news;
    }

    public bool Forget(string nodeId)
    {
        _isLookedThrough = false;
        return _places.Remove(nodeId);
    }

    /// <summary>To be called before the others are asked, after anything has changed.</summary>
    public void LookThrough()
    {
        if (_isLookedThrough)
        {
            return;
        }

        _isLookedThrough = true;
        _byName.Clear();
        _byHost.Clear();
        foreach (var place in _places.Values)
        {
            _byName[place.Name] = place;
        }

        // An address that several have, such as 127.0.0.1, identifies nothing.
        foreach (var sharing in _places.Values.Where(p => p.Standing.State != AvailabilityState.AvailabilityLeft).GroupBy(p => p.Host))
        {
            if (sharing.Take(2).ToList() is [var only])
            {
                _byHost[sharing.Key] = only;
            }
        }

        var others = _places.Values
            .Where(p => p.Name != ownNode
                && p.Standing.State is not (AvailabilityState.AvailabilityLeft or AvailabilityState.AvailabilityExpectedOff))
            .ToList();
        AllLost = others.Count > 1 && others.TrueForAll(p => p.IsLost) ? others.Count : 0;
    }

    /// <summary>
    /// The node that a service runs on: the one that its check names, or whose name or address its target has. Null: none is known.
    /// </summary>
    public ProbeLocation? MachineOf(Check check)
    {
        if (check.RunsOn.Length > 0)
        {
            return _byName.GetValueOrDefault(check.RunsOn);
        }

        // Nodes are called as their machines, with or without the domain.
        for (var end = check.Host.Length; end > 0; end = check.Host.LastIndexOf('.', end - 1))
        {
            if (_byName.TryGetValue(check.Host[..end], out var place))
            {
                return place;
            }
        }

        return _byHost.GetValueOrDefault(check.Host);
    }

    /// <summary>An agent may not, or can't, look at this: somebody else is asked.</summary>
    public void Refuse(Check check, ProbeLocation place, PlaceSeen seen, ClockReading now) =>
        _refusals[(check.Name, place.NodeId)] = new Refusal(check.Task.Revision, place.Incarnation, now.MonoMs + AskAgainMs, seen);

    /// <summary>The agent has run the check after all. Returns whether it had refused it.</summary>
    public bool ClearRefusal(Check check, string nodeId) => _refusals.Remove((check.Name, nodeId));

    /// <summary>The agents that are up and selected for a check, but could not run it.</summary>
    public IEnumerable<ProbeLocation> Refusing(Check check) => _places.Values
        .Where(p => p.CanLook && RefusalOf(check, p) is not null && check.From.Fit(p.Name, p.Labels))
        .OrderBy(p => p.NodeId, StringComparer.Ordinal);

    public bool MayLook(Check check, ProbeLocation place, ClockReading now) =>
        RefusalOf(check, place) is not { } refusal || now.MonoMs >= refusal.UntilMonoMs;

    public IEnumerable<PlaceSeen> Refused(Check check) => _refusals
        .Where(r => r.Key.Check == check.Name && Find(r.Key.NodeId) is { } place && RefusalOf(check, place) is not null)
        .Select(r => r.Value.Seen);

    public string WhyNobodyLooks(Check check) =>
        All.Count == 0 ? "no agent has reported yet"
        : Refused(check).FirstOrDefault() is { } refused ? $"no agent can look: {refused.Node}: {refused.Last?.Reason}"
        : All.Any(p => check.From.Fit(p.Name, p.Labels)) ? "none of the agents that should look is up"
        : "no agent fits the check's from";

    private Refusal? RefusalOf(Check check, ProbeLocation place) =>
        _refusals.TryGetValue((check.Name, place.NodeId), out var refusal) && refusal.Revision == check.Task.Revision
            && refusal.Incarnation == place.Incarnation
            ? refusal
            : null;

    private static string HostOf(string address)
    {
        var from = address.LastIndexOf('@') + 1;
        var to = address.LastIndexOf(':');
        return to > from ? address[from..to].Trim('[', ']') : "";
    }

    private sealed record Refusal(ulong Revision, ulong Incarnation, long UntilMonoMs, PlaceSeen Seen);
}
