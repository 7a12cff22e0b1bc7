using ClusterMonitor.NodeAgent.Collectors.Applications;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;
using static ClusterMonitor.Client.Configuration.ScrapeTargetCatalog;

namespace ClusterMonitor.Seed.Configuration.Kinds;

/// <summary>The scrape targets that the seed assigns to agents.</summary>
internal sealed class ApplicationsKind : IConfigKind
{
    /// <summary>Bounds the cost of a change, which matches every target against every node.</summary>
    public const int MaxTargets = 500;

    private volatile Cache? _cache;

    public string Name => Kind;

    public Permission ReadPermission => Permission.Read;

    public Permission WritePermission => Permission.Configure;

    public IEnumerable<string> DestinationKeys => Fields.Where(setting => setting.IsDestination).Select(setting => setting.Key);

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) =>
        ImmutableDictionary<string, HoconObject>.Empty;

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => path[0] switch
    {
        UrlKey => body.Find(path) is HoconScalar url && CheckTarget.RedactUrl(url.Text) != url.Text,
        ConfigBody.EnabledKey => false,
        var key => !Fields.Any(setting => setting.Key == key && !setting.IsSecret),
    };

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        if (body is null)
        {
            return KindHelpers.CreateChange(Name, name, null);
        }

        var target = Read(name, body);
        KindHelpers.RejectMaskedUrl(body, UrlKey);
        if (snapshot.Find(Name, name) is null && snapshot.GetAll(Name).Count >= MaxTargets)
        {
            throw new ConfigError(QueryRefusal.Conflict, $"too many scrape targets (max {MaxTargets}); delete unused targets first");
        }

        List<string> warnings = [];
        if (target.HasSecrets && target.Nodes.Labels.Keys.Any())
        {
            warnings.Add($"{name} has credentials, so it matches only labels that are set on the seed, not those in agent.conf");
        }

        return KindHelpers.CreateChange(Name, name, body, warnings);
    }

    public IReadOnlyDictionary<string, string> GetProblems(ConfigSnapshot snapshot) => GetTargets(snapshot).Errors;

    /// <summary>Returns the valid targets. The result is cached until an entry changes.</summary>
    public ScrapeTargetSet GetTargets(ConfigSnapshot snapshot) => Load(snapshot).Targets;

    private static bool HasCredentialsInUrl(HoconObject body) =>
        body.Find([UrlKey]) is HoconScalar url && CheckTarget.RedactCredentials(url.Text) != url.Text;

    private static ScrapeTarget Read(string name, HoconObject body)
    {
        var settings = new HoconObject([.. body.Fields.Where(pair => pair.Key is not (NodesKey or ConfigBody.EnabledKey))], body.Origin);
        var application = AssignedTargetReader.Read(name, settings);
        var block = new ConfigBlock(body, $"{Kind}.{name}");
        var terms = block.GetStrings(NodesKey);
        if (terms.IsEmpty || terms.Any(string.IsNullOrWhiteSpace))
        {
            throw block.CreateError(NodesKey, "must list node names or labels, such as role=web, or \"*\" for all nodes");
        }

        return new ScrapeTarget
        {
            Name = name,
            Nodes = NodeSelector.Parse(terms),
            Settings = ConfigJson.Serialize(settings),
            HasSecrets = application.User is not null || application.Token is not null || HasCredentialsInUrl(body),
            IsEnabled = block.GetBoolean(ConfigBody.EnabledKey, defaultValue: true),
            IsLoopback = application.Addresses[0].Url is { IsLoopback: true },
        };
    }

    private Cache Load(ConfigSnapshot snapshot)
    {
        var entries = snapshot.GetAll(Kind);
        if (_cache is { } cache && ReferenceEquals(cache.Entries, entries))
        {
            return cache;
        }

        List<ScrapeTarget> targets = [];
        Dictionary<string, string> problems = [];
        foreach (var (name, entry) in entries)
        {
            try
            {
                targets.Add(Read(name, entry.ParseBody()));
            }
            catch (HoconException e)
            {
                problems[name] = ConfigSecrets.Scrub(this, ConfigService.ReadBody(entry), e.Problem);
            }
        }

        var revision = snapshot.EntriesAndTombstones.Where(entry => entry.Kind == Kind).Max(entry => (long?)entry.Revision) ?? 0;
        return _cache = new Cache(entries, new ScrapeTargetSet([.. targets], revision, problems));
    }

    private sealed record Cache(ImmutableSortedDictionary<string, ConfigEntry> Entries, ScrapeTargetSet Targets);
}
