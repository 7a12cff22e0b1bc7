using ClusterMonitor.Seed.Alerting.Maintenance;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Merges the stored rules, receivers, routes and maintenance schedules with those in the rules file.</summary>
internal sealed class StoredRuleMerger(ChannelDependencies channels)
{
    public static readonly ImmutableArray<string> Kinds =
        [RulesDocument.RulesKey, RulesDocument.ReceiversKey, RulesDocument.RoutesKey, RulesDocument.MaintenanceKey, AssignedNames.Kind];

    private readonly ParsedEntryCache<StoredRule> _rules = new(RulesDocument.RulesKey, StoredRuleReader.ReadRule);
    private readonly ParsedEntryCache<StoredRoute> _routes = new(RulesDocument.RoutesKey, StoredRuleReader.ReadRouteOrder);
    private readonly ParsedEntryCache<MaintenanceSchedule> _maintenance = new(RulesDocument.MaintenanceKey, RuleSetReader.ReadMaintenance);
    private readonly ParsedEntryCache<StoredReceiver> _receivers =
        new(RulesDocument.ReceiversKey, (name, body) => StoredRuleReader.ReadReceiver(name, body, channels));

    private List<ConfigProblem> _misleadingRules = [];

    /// <summary>Gets a problem for each entry that the last merge skipped, and for each rule with a misleading threshold.</summary>
    public IReadOnlyList<ConfigProblem> Problems =>
        [.. _rules.Skipped, .. _receivers.Skipped, .. _routes.Skipped, .. _maintenance.Skipped, .. _misleadingRules];

    public static bool HasSameEntries(ConfigSnapshot first, ConfigSnapshot second) =>
        Kinds.All(kind => ReferenceEquals(first.GetAll(kind), second.GetAll(kind)));

    /// <param name="fileRules">The result of parsing <paramref name="file"/>.</param>
    public RuleSet Merge(RuleSet fileRules, RulesDocument file, ConfigSnapshot snapshot)
    {
        List<string> warnings =
        [
            .. fileRules.Warnings,
            .. RuleLinter.LintRuleNames(file.Root, snapshot.GetAll(RulesDocument.RulesKey).Keys).Select(warning => warning.ToString()),
        ];
        var rules = _rules.GetAll(snapshot, file.Rules, warnings);
        warnings.AddRange(rules.SelectMany(rule => rule.Value.Warnings.Select(warning => $"{rule.Name}: {warning.Detail}")));
        _misleadingRules =
        [
            .. from rule in rules
            from error in rule.Value.Warnings.Where(warning => warning.IsError).Take(1)
            let source = $"{RulesDocument.RulesKey}/{rule.Name}"
            select new ConfigProblem(source, $"edit the stored entry {source}: {error.Text}"),
        ];
        var overridden = rules.Select(rule => rule.Name).ToHashSet();
        var schedules = _maintenance.GetAll(snapshot, file.Maintenance, warnings).Select(schedule => schedule.Value);
        var merged = _receivers.GetAll(snapshot, file.Receivers, warnings).Aggregate(
            fileRules,
            (set, stored) =>
                ReceiverSet.IsEnabled(stored.Name, stored.Value.Block) ? AddReceiver(set, stored) : set.PauseReceiver(stored.Name));
        var routes = ReadRoutes(merged, snapshot, warnings);
        return RuleSetReader.AddDefaultRoute(merged with
        {
            Rules =
            [
                .. fileRules.Rules.Where(rule => !overridden.Contains(rule.Name))
                    .Concat(rules.Select(rule => rule.Value.Rule).OfType<Rule>())
                    .OrderBy(rule => rule.Name, StringComparer.Ordinal),
            ],
            DeclaredRuleNames = fileRules.DeclaredRuleNames.Union(overridden),
            Routes = [.. fileRules.Routes.Where(route => !route.IsDefault), .. routes],
            MaintenanceSchedules = [.. fileRules.MaintenanceSchedules.Concat(schedules).OrderBy(s => s.Name, StringComparer.Ordinal)],
            NodeNames = AssignedNames.From(snapshot),
            Warnings = [.. warnings],
        });
    }

    private static RuleSet AddReceiver(RuleSet rules, (string Name, StoredReceiver Value) stored) => rules with
    {
        Receivers = rules.Receivers.Add(stored.Name, stored.Value.Block),
        Channels = new ReceiverSet(rules.Channels.ByName.Add(stored.Name, stored.Value.Receiver)),
        QuietHoursByReceiver =
            stored.Value.QuietHours is { } quiet ? rules.QuietHoursByReceiver.Add(stored.Name, quiet) : rules.QuietHoursByReceiver,
        Reports = stored.Value.Report is { } report ? rules.Reports.Add(stored.Name, report) : rules.Reports,
    };

    // Routes depend on the receivers and grouping of the file, so only their syntax trees are cached.
    private List<Route> ReadRoutes(RuleSet rules, ConfigSnapshot snapshot, List<string> warnings)
    {
        var receiverNames = rules.PausedReceivers.Union(rules.Receivers.Keys);
        var routes = new List<Route>();
        foreach (var (name, route) in _routes.GetAll(snapshot, ImmutableDictionary<string, HoconObject>.Empty, warnings)
            .OrderBy(route => route.Value.Order))
        {
            try
            {
                var (parsed, warning) = StoredRuleReader.ResolveRoute(name, route, rules.Grouping, receiverNames);
                warnings.AddRange(warning is null ? [] : [$"{RulesDocument.RoutesKey}/{name} {warning}"]);
                routes.AddRange(parsed.IsEnabled ? [parsed with { Name = name }] : []);
            }
            catch (HoconException e)
            {
                warnings.Add(_routes.Skip(name, e.Problem));
            }
        }

        return routes;
    }
}
