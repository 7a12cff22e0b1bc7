using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Kinds;

/// <summary>
/// Manages notification routes. Routes in the rules file are evaluated first, followed by stored routes sorted by <c>order</c> and name.
/// </summary>
internal sealed class RoutesKind(AlertingConfigService files, ChannelDependencies channels) : IConfigKind
{
    public const string UnreachablePrefix = "this route is never reached";

    /// <summary>Requests a catch-all route in the same change, which is the default for the first route. The key is not stored.</summary>
    public const string AddCatchAllKey = "add-catch-all";

    /// <summary>High enough for a catch-all route that is added later to take precedence.</summary>
    private const int CatchAllOrder = 100_000;

    private readonly Lock _lock = new();
    private readonly ParsedEntryCache<StoredRoute> _stored = new(RulesDocument.RoutesKey, StoredRuleReader.ReadRouteOrder);
    private readonly ParsedEntryCache<StoredReceiver> _receivers =
        new(RulesDocument.ReceiversKey, (name, body) => StoredRuleReader.ReadReceiver(name, body, channels));

    private OrderedRoutes? _ordered;

    public string Name => RulesDocument.RoutesKey;

    public Permission ReadPermission => Permission.Read;

    public Permission WritePermission => Permission.Configure;

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) =>
        GetFileRoutes(files.ReadRulesDocument()).ToDictionary(route => route.Name, route => route.Block);

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => false;

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        if (body is null)
        {
            return KindHelpers.CreateChange(Name, name, null);
        }

        if (!NodeName.IsValid(name) || (name.StartsWith(Route.FileRoutePrefix, StringComparison.Ordinal) && char.IsAsciiDigit(name[^1])
            && name[Route.FileRoutePrefix.Length..].All(char.IsAsciiDigit)))
        {
            throw ConfigBlock.CreateInvalidNameError(
                body.Origin, "route name", $"{NodeName.ExpectedFormat}; {Route.FileRoutePrefix}NUMBER is reserved for the rules file");
        }

        var isFirst = !body.TryGet(AddCatchAllKey, out _) && GetRoutes(snapshot).Count == 0;
        var addsCatchAll = new ConfigBlock(body, $"{Name}.{name}").GetBoolean(AddCatchAllKey, defaultValue: isFirst);

        // A caller that did not ask for the route may be about to add its own under the usual name.
        var catchAllName = body.TryGet(AddCatchAllKey, out _) ? "other-alerts" : "default-route";
        body = new HoconObject([.. body.Fields.Where(field => field.Key != AddCatchAllKey)], body.Origin);
        var document = files.ReadRulesDocument();
        var route = StoredRuleReader.ReadRouteOrder(name, body);
        var parsed = StoredRuleReader.ReadRoute(
            name, route, new GroupingConfig(), [.. document.Receivers.Keys.Union(snapshot.GetAll(RulesDocument.ReceiversKey).Keys)]);
        if (new ConfigBlock(body, $"{Name}.{name}") is var fields && !fields.Contains(RulesDocument.ReceiversKey))
        {
            throw fields.CreateMissingKeyError(RulesDocument.ReceiversKey, "a list of receiver names, or [] to drop the matching alerts");
        }

        var change = KindHelpers.CreateChange(Name, name, body);
        var updated = snapshot.With(snapshot.CreateEntry(change.Changes[0], caller.Name, 0));
        List<string> additions = [];
        if (addsCatchAll && !Load(updated).HasCatchAll)
        {
            var catchAll = CreateCatchAll(catchAllName, updated).Changes[0];
            additions.Add($"added the route {catchAll.Name}, so that every receiver still gets all other alerts");
            change = change with { Changes = [.. change.Changes, catchAll] };
        }

        string[] escalation = parsed.IgnoresEscalation
            ? [$"route {name} has no receivers, so it drops its alerts and never escalates; add a receiver, or remove \"escalate\""]
            : [];
        string[] zone = parsed.Schedule is not null && body.Find(["match", "zone"]) is null
            ? ["the times of this route are in UTC; for local times, set match.zone, such as Europe/Berlin"]
            : [];
        string[] ended = parsed.Schedule?.EndsMs <= channels.Clock.GetUtcNow().ToUnixTimeMilliseconds()
            ? ["this route has already ended; change match.ends, or delete the route"]
            : [];
        return change with { Warnings = [.. additions, .. escalation, .. zone, .. ended] };
    }

    public IEnumerable<string> GetWarnings(string name, ConfigSnapshot snapshot)
    {
        var routes = Load(snapshot);
        var block = routes.All[routes.Positions[name]].Block;
        return RuleLinter
            .LintRuleNames(new HoconObject([new(Name, block)], block.Origin), RulesKind.GetRuleNames(routes.Document, snapshot))
            .Select(warning => $"match.rule: {warning.Detail}")
            .Concat(GetCoverageWarnings(name, routes))
            .Concat(GetPauseWarnings([(name, block)], snapshot));
    }

    public IReadOnlyDictionary<string, string> GetProblems(ConfigSnapshot snapshot)
    {
        var receiverNames = GetValidReceiverNames(snapshot);
        var problems = new Dictionary<string, string>();
        foreach (var (name, entry) in snapshot.GetAll(Name))
        {
            try
            {
                var route = StoredRuleReader.ReadRouteOrder(name, entry.ParseBody());
                if (StoredRuleReader.ResolveRoute(name, route, new GroupingConfig(), receiverNames).Warning is { } warning)
                {
                    problems[name] = warning;
                }
            }
            catch (HoconException e)
            {
                problems[name] = $"skipped: {e.Problem}";
            }
        }

        return problems;
    }

    public IEnumerable<string> Sort(IEnumerable<string> names, ConfigSnapshot snapshot) =>
        GetRoutes(snapshot).Select(route => route.Name).Union(names);

    public HoconObject FromPortable(HoconObject body) => body.TryGet(AddCatchAllKey, out _)
        ? throw new ConfigBlock(body, "").CreateError(AddCatchAllKey, "cannot be applied; add a route without \"match\" instead")
        : body.WithValue([AddCatchAllKey], new HoconScalar("false", quoted: false, body.Origin));

    /// <summary>Returns all routes in evaluation order.</summary>
    public IReadOnlyList<(string Name, HoconObject Block)> GetRoutes(ConfigSnapshot snapshot) => Load(snapshot).All;

    /// <summary>Returns the receivers that a route notifies, including those of its escalation steps.</summary>
    public static IEnumerable<string> GetReceiverNames(HoconObject route) => route.GetDescendants()
        .Where(field => field.Path is [RulesDocument.ReceiversKey, ..] or ["escalate", _, RulesDocument.ReceiversKey, ..])
        .Select(field => (field.Value as HoconScalar)?.Text)
        .OfType<string>();

    /// <summary>Returns a warning for each enabled route whose initial receivers are all paused.</summary>
    public IEnumerable<string> GetPauseWarnings(IEnumerable<(string Name, HoconObject Block)> routes, ConfigSnapshot snapshot)
    {
        var inFile = files.ReadRulesDocument().Receivers;
        return routes
            .Where(route => route.Block.IsEnabled()
                && new ConfigBlock(route.Block, route.Name).GetStrings(RulesDocument.ReceiversKey) is { IsEmpty: false } names
                && names.All(IsPaused))
            .Select(route => $"all receivers of route {route.Name} are paused and will not be notified");

        bool IsPaused(string name) =>
            (inFile.GetValueOrDefault(name) ?? snapshot.Find(RulesDocument.ReceiversKey, name)?.ParseBody())?.IsEnabled() == false;
    }

    private static bool MatchesAllAlerts(HoconObject route) => route.Find(["match"]) is not HoconObject { Fields.Count: > 0 };

    private static bool Continues(HoconObject route) =>
        route.Find(["continue"]) is HoconScalar flag && HoconUnits.TryBoolean(flag.Text, out var isSet) && isSet;

    private static IEnumerable<(string Name, HoconObject Block)> GetFileRoutes(RulesDocument document) =>
        document.Routes.Select((route, index) => (Route.GetFileRouteName(index), route));

    private static IEnumerable<string> GetCoverageWarnings(string name, OrderedRoutes routes)
    {
        var position = routes.Positions[name];
        if (!routes.HasEnabledRoute)
        {
            yield return "all routes are paused, so every receiver gets every alert";
        }
        else if (routes.FinalPosition >= 0 && routes.FinalPosition < position && routes.All[position].Block.IsEnabled())
        {
            yield return $"{UnreachablePrefix} because the earlier route {routes.All[routes.FinalPosition].Name} matches all alerts; "
                + "change the order, or set `continue = true` on that route";
        }
        else if (!routes.HasCatchAll)
        {
            yield return "alerts that match no route are not sent; add a catch-all route (without \"match\") at the end";
        }
    }

    /// <summary>Creates a catch-all route to all receivers, because adding the first route disables the implicit route.</summary>
    private PreparedChange CreateCatchAll(string preferredName, ConfigSnapshot snapshot)
    {
        var name = preferredName;
        for (var number = 2; snapshot.GetAll(Name).ContainsKey(name); number++)
        {
            name = $"{preferredName}-{number}";
        }

        var receivers = GetValidReceiverNames(snapshot).Order(StringComparer.Ordinal)
            .Select(receiver => new HoconScalar(receiver, quoted: true, default));
        var body = new HoconObject(
            [
                new(RulesDocument.ReceiversKey, new HoconArray([.. receivers], default)),
                new("order", new HoconScalar($"{CatchAllOrder}", quoted: false, default)),
            ],
            default);
        return KindHelpers.CreateChange(Name, name, body);
    }

    private HashSet<string> GetValidReceiverNames(ConfigSnapshot snapshot)
    {
        var inFile = files.ReadRulesDocument().Receivers;
        lock (_lock)
        {
            return [.. inFile.Keys, .. _receivers.GetAll(snapshot, inFile, warnings: []).Select(receiver => receiver.Name)];
        }
    }

    private OrderedRoutes Load(ConfigSnapshot snapshot)
    {
        var document = files.ReadRulesDocument();
        var entries = snapshot.GetAll(Name);
        lock (_lock)
        {
            if (!ReferenceEquals(_ordered?.Document, document) || !ReferenceEquals(_ordered.Entries, entries))
            {
                var stored = _stored.GetAll(snapshot, ImmutableDictionary<string, HoconObject>.Empty, warnings: [])
                    .OrderBy(route => route.Value.Order)
                    .Select(route => (route.Name, route.Value.Block));
                _ordered = new OrderedRoutes(document, entries, [.. GetFileRoutes(document), .. stored]);
            }

            return _ordered;
        }
    }

    private sealed record OrderedRoutes(
        RulesDocument Document, ImmutableSortedDictionary<string, ConfigEntry> Entries, List<(string Name, HoconObject Block)> All)
    {
        public Dictionary<string, int> Positions { get; } =
            All.Index().DistinctBy(route => route.Item.Name).ToDictionary(route => route.Item.Name, route => route.Index);

        public bool HasEnabledRoute { get; } = All.Exists(route => route.Block.IsEnabled());

        public bool HasCatchAll { get; } = All.Exists(route => route.Block.IsEnabled() && MatchesAllAlerts(route.Block));

        /// <summary>Gets the position of the first route that no alert passes, or -1.</summary>
        public int FinalPosition { get; } =
            All.FindIndex(route => route.Block.IsEnabled() && MatchesAllAlerts(route.Block) && !Continues(route.Block));
    }
}
