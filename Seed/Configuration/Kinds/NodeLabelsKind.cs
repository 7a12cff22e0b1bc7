using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Configuration.Kinds;

/// <summary>Manages labels assigned to nodes by node name. These labels override the labels that agents report.</summary>
internal sealed class NodeLabelsKind : IConfigKind
{
    public const string Kind = "node-labels";
    public const string LabelsKey = "labels";

    private volatile Cache? _cache;

    public string Name => Kind;

    public Permission ReadPermission => Permission.Read;

    /// <summary>Gets the write permission. Admin access is required because a label can move a node into a user's scope.</summary>
    public Permission WritePermission => Permission.Administer;

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) =>
        ImmutableDictionary<string, HoconObject>.Empty;

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => false;

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        if (body is not null)
        {
            _ = Read(name, body);
            if (snapshot.Find(Kind, name) is null && snapshot.FindNameIgnoringCase(Kind, name) is { } existing)
            {
                throw new ConfigError(QueryRefusal.Conflict, $"labels for this node already exist; edit \"{existing}\" instead");
            }
        }

        return KindHelpers.CreateChange(Kind, name, body);
    }

    /// <summary>Returns the labels by node name. The same instance is returned until an entry changes.</summary>
    public AssignedLabels GetLabels(ConfigSnapshot snapshot, AssignedNames names, SeedProblemRegistry problems)
    {
        var entries = snapshot.GetAll(Kind);
        if (_cache is { } cache && ReferenceEquals(cache.Entries, entries) && cache.Labels.Names == names)
        {
            return cache.Labels;
        }

        var errors = new List<string>();
        var parsed = new ParsedEntryCache<ImmutableSortedDictionary<string, string>>(Kind, Read)
            .GetAll(snapshot, GetFileEntries(snapshot), errors);
        problems.SetAndLog(SeedProblemKind.General, Kind, string.Join("; ", errors));
        var labels = new AssignedLabels(parsed.ToDictionary(StringComparer.Ordinal)) { Names = names };
        _cache = new Cache(entries, labels);
        return labels;
    }

    private static ImmutableSortedDictionary<string, string> Read(string name, HoconObject body)
    {
        if (!NodeName.IsValid(name))
        {
            throw new HoconException(body.Origin, $"the node name must be {NodeName.ExpectedFormat}");
        }

        var block = new ConfigBlock(body, name);
        var labels = block.GetDictionary(LabelsKey);
        block.RejectUnknownKeys();
        foreach (var (key, value) in labels)
        {
            if (!LabelParser.TryParse($"{key}={value}", out var label, out _) || label.Key != key)
            {
                throw block.CreateError(
                    LabelsKey, $"contain the invalid label \"{FreeTextTruncator.Truncate(key)}\": expected {LabelParser.ExpectedFormat}");
            }
        }

        return LabelParser.Validate(labels) is { } error ? throw block.CreateError(LabelsKey, $"are invalid: {error}") : labels;
    }

    private sealed record Cache(ImmutableSortedDictionary<string, ConfigEntry> Entries, AssignedLabels Labels);
}
