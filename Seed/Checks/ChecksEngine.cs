using ClusterMonitor.Seed.Checks.Judging;
using ClusterMonitor.Seed.Checks.Mesh;
using ClusterMonitor.Seed.Checks.Places;
using ClusterMonitor.Seed.Checks.Reading;

namespace ClusterMonitor.Seed.Checks;

/// <summary>
/// All of checks except time, files and actors: takes the agents' results and the states of nodes, assigns checks to agents, and turns
/// verdicts into events, which change the book at once and have to be journalled. Pure.
/// </summary>
/// <param name="seedName">The observer in the evidence.</param>
/// <param name="ownNode">Name of the node on the seed's own machine; empty: it has none.</param>
/// <param name="mesh">Distances between agents; null: they are not measured.</param>
internal sealed class ChecksEngine(ChecksState book, string seedName, string ownNode, AgentMesh? mesh = null)
{
    /// <summary>Limits how often the mesh is planned, as a plan visits every agent: with 5,000 agents, every 10 s at most.</summary>
    private const int MeshAgentsPerSecond = 500;

    private readonly SortedDictionary<string, Service> _services = new(StringComparer.Ordinal);
    private readonly ProbeLocations _places = new(ownNode);
    private readonly List<IMessage> _events = [];
    private readonly HashSet<Service> _changed = [];
    private IReadOnlyList<Check> _checks = [];
    private Dictionary<string, ImmutableArray<ProbeLocation>> _plan = new(StringComparer.Ordinal);
    private bool _isPlanDue;
    private bool _isMeshDue;
    private long _meshAfterMs = long.MinValue; // steady clock
    private long _removedAt = 1; // version of the newest frame that lacks a service of the one before

    public IReadOnlyDictionary<string, Service> Services => _services;

    /// <summary>Of the newest change that dashboards show; 0 means "no frame known".</summary>
    public long Version { get; private set; } = 1;

    /// <summary>Hash of the checks, to compare them with those of other seeds.</summary>
    public ulong Hash { get; private set; } = HashOf([]);

    /// <summary>After recovery: the time since a seed last watched is unknown, for all that were watched then.</summary>
    public void Start(ClockReading now)
    {
        foreach (var (name, _) in book.Services
            .Where(s => s.Value.State is not (AvailabilityState.AvailabilityUnknown or AvailabilityState.AvailabilityLeft))
            .ToList())
        {
            Change(name, AvailabilityState.AvailabilityUnknown, "no seed watched", "", Math.Min(book.LastWatchedMs, now.WallMs));
        }
    }

    /// <summary>Replaces the checks. One that keeps its name keeps its verdict.</summary>
    public void Use(IReadOnlyList<Check> checks, ClockReading now)
    {
        _checks = checks;
        Hash = HashOf(checks);
        _isPlanDue = true;
        var names = checks.Select(c => c.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var (name, _) in book.Services
            .Where(s => !names.Contains(s.Key) && s.Value.State != AvailabilityState.AvailabilityLeft)
            .ToList())
        {
            var task = _services.GetValueOrDefault(name)?.Check.Task;
            var renamed = checks.FirstOrDefault(
                c => !_services.ContainsKey(c.Name) && c.Task.Kind == task?.Kind && c.Task.Target == task.Target);
            var reason = renamed is null ? "its check was taken out of the file" : $"its check is called {renamed.Name} now";
            Change(name, AvailabilityState.AvailabilityLeft, reason, "", now.WallMs, renamed?.Name);
        }

        foreach (var name in _services.Keys.Where(n => !names.Contains(n)).ToList())
        {
            _services.Remove(name);
            _removedAt = ++Version;
        }

        foreach (var check in checks)
        {
            if (!_services.TryGetValue(check.Name, out var service))
            {
                _services.Add(check.Name, service = new Service(check, book.Of(check.Name)));
            }
            else if (service.Check.Task.Revision != check.Task.Revision)
            {
                // Earlier results are of something else.
                service.Views = [];
            }

            service.Check = check;
            Touch(service);
        }
    }

    /// <summary>A node's name or state has changed.</summary>
    public void Take(NodeStatusChanged changed) => _isPlanDue |= _places.Take(changed);

    public void Forget(string nodeId)
    {
        mesh?.Forget(nodeId);
        _isPlanDue |= _places.Forget(nodeId);
    }

    public void Take(ChecksSeen seen, ClockReading now)
    {
        _isPlanDue |= mesh?.Take(seen, now) ?? false;
        foreach (var result in seen.Results)
        {
            if (!_services.TryGetValue(result.Check, out var service) || service.Check.Task.Revision != result.Revision)
            {
                continue;
            }

            if (service.Views.Find(v => v.Place.NodeId == seen.NodeId) is not { } view)
            {
                _isPlanDue |= result.Outcome != CheckOutcome.NotDone && _places.ClearRefusal(service.Check, seen.NodeId);
            }
            else if (view.Take(result, service.Check, now))
            {
                if (view.Says == PlaceSays.NotDone)
                {
                    PassOver(service, view, now);
                }

                Touch(service);
                Judge(service, now);
            }
        }
    }

    public void Expect(Service service, SetMaintenance set, ClockReading now) => Expect(
        service,
        new MaintenanceSet
        {
            NodeId = service.Check.Name,
            FromMs = now.WallMs,
            ToMs = now.WallMs + set.ForMs,
            Why = set.Why,
            Who = set.Who,
        },
        now);

    /// <summary>The calendar announces an absence.</summary>
    public void Expect(MaintenanceDue due, ClockReading now)
    {
        foreach (var service in _services.Values)
        {
            if (due.Fits(service.Check.Name, service.Check.Labels) && due.IsNews(service.Ledger.Maintenance.LastOrDefault()))
            {
                Expect(service, due.For(service.Check.Name, now.WallMs), now);
            }
        }
    }

    private void Expect(Service service, MaintenanceSet set, ClockReading now)
    {
        Do(set, now);
        Touch(service);
        Judge(service, now);
    }

    /// <summary>Time has passed. True when agents are to look at other things than before.</summary>
    public bool Pass(ClockReading now)
    {
        foreach (var service in _services.Values)
        {
            foreach (var view in service.Views.Where(v => v.IsSilent(service.Check, now)).ToList())
            {
                PassOver(service, view, now);
            }
        }

        _places.LookThrough();
        var planned = _isPlanDue;
        if (planned)
        {
            Plan(now);
        }

        // Results are judged when they come; apart from that only a maintenance starts and ends by time alone.
        foreach (var service in _services.Values.Where(s => planned || s.Ledger.Maintenance.Count > 0))
        {
            Judge(service, now);
        }

        return PlanMesh(now) || planned;
    }

    /// <summary>The checks of each agent, by the id of its node.</summary>
    /// <param name="trials">Checks that somebody tries now, with the places that run them once.</param>
    public IReadOnlyDictionary<string, ChecksAssigned> Assigned(IEnumerable<(CheckTask Task, IReadOnlyList<ProbeLocation> Places)> trials)
    {
        var tasks = _checks
            .SelectMany(check => CheckPlan.TasksOf(check, _plan[check.Name]).Concat(CheckPlan.TasksOf(check, Retrying(check))))
            .Concat(trials.SelectMany(trial => trial.Places.Select(place => (place.NodeId, trial.Task))))
            .ToLookup(t => t.NodeId, t => t.Task, StringComparer.Ordinal);
        return _places.All.ToDictionary(
            place => place.NodeId,
            place => new ChecksAssigned { Tasks = { tasks[place.NodeId] }, Peers = { mesh?.TasksOf(place.NodeId) ?? [] } },
            StringComparer.Ordinal);
    }

    /// <summary>The agents that are assigned a check.</summary>
    public IReadOnlyList<ProbeLocation> PlacesOf(Check check) => [.. _plan.GetValueOrDefault(check.Name, []), .. Retrying(check)];

    /// <summary>Events since this was last called, to be journalled in this order.</summary>
    public IReadOnlyList<IMessage> TakeEvents()
    {
        IMessage[] taken = [.. _events];
        _events.Clear();
        return taken;
    }

    /// <summary>Services whose state, reason or labels changed since this was last called.</summary>
    public IReadOnlyList<Service> TakeChanged()
    {
        Service[] taken = [.. _changed.Where(s => _services.ContainsKey(s.Check.Name))];
        _changed.Clear();
        return taken;
    }

    /// <summary>Changes since a version, for dashboards; everything if a service was removed since, or the version is unknown.</summary>
    public ChecksFrame FrameSince(long known, long nowMs)
    {
        var full = known < _removedAt || known > Version;
        return new ChecksFrame
        {
            Version = Version,
            Full = full,
            TimeMs = nowMs,
            Services = { _services.Values.Where(s => full || s.Version > known).Select(s => Show(s, nowMs, withLedger: false)) },
        };
    }

    public ServiceInfo Show(Service service, long nowMs, bool withLedger) =>
        service.ToInfo(nowMs, _places.Refused(service.Check), withLedger);

    /// <summary>Something else that is shown has changed.</summary>
    public void Touch() => Version++;

    private static ulong HashOf(IReadOnlyList<Check> checks) =>
        StableHash.Of(string.Join('\n', checks.Select(c => $"{c.Name} {c.Task.Revision}")));

    private void PassOver(Service service, LocationState view, ClockReading now)
    {
        var seen = view.ToSeen();
        if (view.Says != PlaceSays.NotDone)
        {
            seen.Says = PlaceSays.NotDone;
            seen.Last = new CheckResult { Reason = "its agent does not answer: does it run an older release?" };
        }

        service.Views.Remove(view);
        _places.Refuse(service.Check, view.Place, seen, now);
        _isPlanDue = true;
        Touch(service);
    }

    /// <summary>
    /// Agents that could not run a check and that no other agent replaces. They keep the check, so that it starts to work as soon as the
    /// cause is fixed.
    /// </summary>
    private ImmutableArray<ProbeLocation> Retrying(Check check) =>
        _plan.TryGetValue(check.Name, out var planned) && planned.Length < check.Places
            ? [.. _places.Refusing(check).ExceptBy(planned.Select(p => p.NodeId), p => p.NodeId).Take(check.Places - planned.Length)]
            : [];

    private List<ProbeLocation> Looking() => [.. _places.All.Where(p => p.CanLook).OrderBy(p => p.NodeId, StringComparer.Ordinal)];

    private bool PlanMesh(ClockReading now)
    {
        if (mesh is null || !_isMeshDue || now.MonoMs < _meshAfterMs)
        {
            return false;
        }

        var looking = Looking();
        mesh.Plan(looking, now);
        _isMeshDue = false;
        _meshAfterMs = now.MonoMs + (looking.Count / MeshAgentsPerSecond * 1000L);
        return true;
    }

    private void Plan(ClockReading now)
    {
        _isPlanDue = false;
        _isMeshDue = true;
        _plan = CheckPlan.Make(_checks, Looking(), (check, place) => _places.MayLook(check, place, now));
        foreach (var service in _services.Values)
        {
            var before = service.Views.ToDictionary(v => v.Place.NodeId, StringComparer.Ordinal);
            service.Views = [.. _plan[service.Check.Name].Select(p => before.GetValueOrDefault(p.NodeId) ?? new LocationState(p, now))];
            foreach (var view in service.Views)
            {
                view.Place = _places.Find(view.Place.NodeId)!;
            }

            service.Machine = _places.MachineOf(service.Check);
            Touch(service);
        }
    }

    private void Judge(Service service, ClockReading now)
    {
        var verdict = QuorumResult.Of(service, _places, now.WallMs);
        var warning = QuorumResult.WarningOf(service);
        if (verdict.State != service.Ledger.State)
        {
            var evidence = string.Join(
                "; ", service.Views.Select(v => $"{v.Place.Name}: {(v.IsAgainst ? v.Why(service.Check) : v.Says.Word())}"));
            Change(service.Check.Name, verdict.State, verdict.Reason, evidence, now.WallMs);
        }
        else if (verdict.Reason == service.Reason && Equals(warning, service.Warning))
        {
            return;
        }

        service.Reason = verdict.Reason;
        service.Warning = warning;
        _changed.Add(service);
        Touch(service);
    }

    private void Change(string name, AvailabilityState to, string reason, string evidence, long wallMs, string? renamedTo = null)
    {
        // The ledger never goes back, whatever the clock does.
        var ledger = book.Of(name);
        var last = ledger.Transitions is [.., var newest] ? newest.TimeMs : 0;
        var change = new StateChanged
        {
            NodeId = name,
            Name = name,
            TimeMs = Math.Max(wallMs, last),
            From = ledger.State,
            To = to,
            Reason = reason,
            Evidence = new Evidence { Observer = seedName, Detail = evidence },
            RenamedTo = renamedTo ?? "",
        };
        Do(change, default);
    }

    private void Do(IMessage e, ClockReading now)
    {
        book.Apply(e, now);
        _events.Add(e);
    }

    private void Touch(Service service) => service.Version = ++Version;
}
