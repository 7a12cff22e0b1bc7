using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Checks.Placement;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.Configuration.Renaming;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Tests.Alerting.Alerts;

namespace ClusterMonitor.Seed.Tests.Configuration.Renaming;

/// <summary>A seed with a simulated clock whose stored entries name each node exactly. Results identify nodes by ID.</summary>
internal sealed class RenameScenario
{
    private static readonly string[] Kinds = ["rules", "routes", "checks", "status-pages", "users"];

    private readonly StoredRuleMerger _merger = new(new ChannelDependencies(TimeProvider.System, _ => null));
    private readonly AlertScenario _alerts = new(AlertScenario.Receivers + "routes = []");
    private readonly RuleSet _fileRules;
    private readonly MembershipState _membership = new();
    private readonly ProbeLocationRegistry _locations = new();
    private readonly List<(string NodeId, string Name, long TimeMs)> _auditEntries = [];
    private readonly SortedDictionary<string, string> _names = new(StringComparer.Ordinal);
    private ConfigSnapshot _config = ConfigSnapshot.Empty;

    public RenameScenario()
    {
        _fileRules = _alerts.Rules;
        Store("routes", "others", "order = 1, receivers = boss");
        Store("rules", "disk", "metric = system.filesystem.utilization, above = 50%");
    }

    /// <summary>Gets the current names by node ID.</summary>
    public IReadOnlyDictionary<string, string> Names => _names;

    public int NotificationCount => _alerts.Notifications.Count;

    private AssignedNames Assigned => AssignedNames.From(_config);

    public void AddNode(string id, string name)
    {
        _names[id] = name;
        Store("rules", $"down-{id}", $"state = down, nodes = [{name}]");
        Store("rules", $"disk-{id}", $"metric = system.filesystem.utilization, above = 99%, overrides.{name}.above = 80%");
        Store("routes", id, $"match {{ node = {name}, rule = [down-{id}, disk-{id}] }}, receivers = ops");
        Store("checks", $"from-{id}", $"ping = example.org, from = {name}, runs-on = {name}");
        Store("status-pages", id, $"groups.Shop.Website.node = {name}");
        Store("users", $"only-{id}", $"nodes = [{name}]");
        Store("users", $"except-{id}", $"nodes = [\"*\", \"!{name}\"]");
        _alerts.ReloadRules(LoadRules()).AddNode(id);
        Register(id);
        SetState(id, AvailabilityUp);
    }

    /// <summary>Stores the rename. Membership applies it in <see cref="RegisterAll"/>.</summary>
    public void Rename(string id, string name)
    {
        var updater = new NodeReferenceUpdater(new NodeRename(_names[id], name, _alerts.WallMs, "ann"), [], isCheckName: false);
        updater.GetChanges(_config, id, Kinds).ForEach(Store);
        _names[id] = name;
        _alerts.ReloadRules(LoadRules());
        _locations.SetNames(Assigned);
    }

    public void RegisterAll()
    {
        foreach (var id in _names.Keys)
        {
            Register(id);
        }
    }

    public void SetState(string id, AvailabilityState state)
    {
        var from = _membership.Find(id)!.History.State;
        _membership.Apply(new StateChanged { NodeId = id, TimeMs = _alerts.WallMs, From = from, To = state });
        _alerts.SetNodeState(id, state);
    }

    public void SetDiskUsage(string id, double ratio) => _alerts.SetDiskUsage(id, ratio);

    public void Mute(string id) => _alerts.AddMute(TimeSpan.FromSeconds(90), node: _names[id]);

    public void Audit(string id) => _auditEntries.Add((id, _names[id], _alerts.WallMs));

    public void Restart()
    {
        _alerts.Restart(TimeSpan.FromSeconds(5));
        RegisterAll();
    }

    public void Advance(int seconds) => _alerts.Advance(seconds, stepMs: 1000).Sweep();

    public List<string> ListRenames(string node = "", ResolvedScope? scope = null, long fromMs = 0) =>
        [.. new EventLog().AppendCommands(QueryHistory(node, scope, fromMs)).Select(line => $"{line.Name} {line.Reason}")];

    public AlertsResponse QueryHistory(string node = "", ResolvedScope? scope = null, long fromMs = 0)
    {
        var query = new AlertsQuery { FromMs = fromMs, ToMs = long.MaxValue, Node = node, Scope = scope };
        return (AlertsResponse)AlertHistoryQuery.Execute(query, _alerts.GetSuppressions());
    }

    /// <summary>Describes what a rename must not change.</summary>
    public IEnumerable<string> Describe() =>
    [
        .. _alerts.Journal.OfType<NotificationPlanned>().Select(n => $"notified {n.Receiver} of {n.Kind} at {n.TimeMs}: {Join(n.Alerts)}"),
        .. Enumerable.Range(1, (int)_alerts.EngineState.LastAlertNumber).Select(number => _alerts.GetAlert($"a{number}"))
            .Select(alert => $"{alert.Id} {alert.Rule} on {alert.NodeId} from {alert.FiredMs} to {alert.ResolvedMs}"),
        .. _config.GetAll("users").Values.Select(DescribeAccess),
        .. _config.GetAll("checks").Values.Select(DescribeCheck),
        .. _config.GetAll("status-pages").Values.Select(DescribeStatusPage),
        .. _names.Keys.Select(id => $"{id} {_membership.Find(id)!.History.GetTotals(3_600_000, _alerts.WallMs)}"),
        .. _names.Keys.Select(DescribeAlertHistory),
        .. _auditEntries.Select(DescribeAuditEntry),
    ];

    private static string Join(IEnumerable<string> values) => string.Join(' ', values.Order(StringComparer.Ordinal));

    private string FindNodes(Func<string, bool> matches) => Join(_names.Where(node => matches(node.Value)).Select(node => node.Key));

    private string DescribeAccess(ConfigEntry user)
    {
        var scope = AccessRights.Read(new ConfigBlock(user.ParseBody(), user.Name), allowPurpose: false).Scope!;
        return $"{user.Name} sees {FindNodes(name => scope.ContainsNode(name, AssignedLabels.NoLabels))}";
    }

    private string DescribeCheck(ConfigEntry entry)
    {
        var check = CheckReader.Read(entry.Name, entry.ParseBody())!;
        _locations.RefreshIndexes();
        var locations = _locations.All.Where(l => check.LocationSelector.Matches(l.Name, l.Labels)).Select(l => l.NodeId);
        return $"{entry.Name} runs from {Join(locations)} for {_locations.FindHostNode(check)?.NodeId}";
    }

    private string DescribeStatusPage(ConfigEntry page)
    {
        var node = (HoconScalar)page.ParseBody().Find(["groups", "Shop", "Website", "node"])!;
        var timelines = _membership.GetTimelines(new StateTimelinesQuery(0, _alerts.WallMs, UseHistoricalIdentity: true)).Timelines;
        var query = new ComponentsQuery { Components = { new ComponentSource { Node = node.Text, MinUp = 1 } } };
        return $"{page.Name} {ComponentUptimeCalculator.Calculate(query, Assigned.WithCurrentNames(timelines), [], [], _alerts.WallMs)}";
    }

    private string DescribeAlertHistory(string id)
    {
        var query = new AlertsQuery { ToMs = long.MaxValue, Node = _names[id] };
        var history = (AlertsResponse)AlertHistoryQuery.Execute(query, _alerts.GetSuppressions());
        return $"{id} had {Join(history.Alerts.Select(alert => alert.Id))}";
    }

    private string DescribeAuditEntry((string NodeId, string Name, long TimeMs) entry)
    {
        var shownFor = FindNodes(name => name == Assigned.History.GetCurrentName(entry.Name, entry.TimeMs));
        var foundFor = FindNodes(name =>
            Assigned.History.GetPeriods(name).Any(p => p.Name == entry.Name && p.FromMs <= entry.TimeMs && entry.TimeMs <= p.ToMs));
        return $"the entry of {entry.NodeId} is shown for {shownFor} and found for {foundFor}";
    }

    private void Register(string id)
    {
        if (_membership.Find(id)?.Hello.Name != _names[id])
        {
            _membership.Apply(new NodeRegistered { TimeMs = _alerts.WallMs, Hello = new NodeHello { NodeId = id, Name = _names[id] } });
        }

        var change = new NodeStatusChanged(id, new NodeIdentity { Name = _names[id] }, null);
        _alerts.Apply(change);
        _locations.Apply(change);
    }

    private RuleSet LoadRules()
    {
        var rules = _merger.Merge(_fileRules, RulesDocument.Default, _config);
        Assert.Empty(_merger.Problems);
        return rules;
    }

    private void Store(string kind, string name, string body) => Store(new ConfigChange(kind, name, body));

    private void Store(ConfigChange change) => _config = _config.With(_config.CreateEntry(change, "ann", _alerts.WallMs));
}
