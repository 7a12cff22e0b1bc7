using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>The syntax tree of the user's rules file, merged over the defaults, and the entries that the file defines.</summary>
internal sealed class RulesDocument(HoconObject root)
{
    public const string RulesKey = "rules";
    public const string ReceiversKey = "receivers";
    public const string RoutesKey = "routes";
    public const string MaintenanceKey = "maintenance";

    private static readonly Lazy<RulesDocument> LazyDefault = new(() => new RulesDocument(DefaultRules.Document));

    public static RulesDocument Default => LazyDefault.Value;

    public HoconObject Root => root;

    /// <summary>
    /// Gets the rules that the file defines or overrides. For a default rule, the block contains only the overridden keys.
    /// </summary>
    public IReadOnlyDictionary<string, HoconObject> Rules { get; } = GetChangedRules(root);

    public IReadOnlyDictionary<string, HoconObject> Receivers { get; } = GetBlocks(root, ReceiversKey);

    public IReadOnlyDictionary<string, HoconObject> Maintenance { get; } = GetBlocks(root, MaintenanceKey);

    public ImmutableArray<HoconObject> Routes { get; } = [.. (root.Find([RoutesKey]) as HoconArray)?.Items.OfType<HoconObject>() ?? []];

    /// <param name="warnings">Receives a warning for each former key.</param>
    /// <exception cref="HoconException">The file is not valid HOCON.</exception>
    public static RulesDocument Read(
        string path, Func<string, string?> environment, Func<string, string?>? getOverride = null, ICollection<string>? warnings = null)
    {
        var root = HoconFile.ReadWithOverrides(path, environment, DefaultRules.Document, getOverride);
        return new RulesDocument(FormerKeys.Rename(root, [], warnings, DefaultRules.Document));
    }

    /// <inheritdoc cref="ImplicitDurations.AddUnits"/>
    public RulesDocument AddUnits(ICollection<MisleadingValue>? found) =>
        ImplicitDurations.AddUnits(root, [], found) is var changed && changed != root ? new RulesDocument(changed) : this;

    /// <summary>Returns a copy that also has the rules that only the other document defines or overrides.</summary>
    public RulesDocument AddRulesOf(RulesDocument other)
    {
        var added = other.Rules.Keys.Except(Rules.Keys).ToHashSet();
        var fields = GetFields(root, RulesKey).Where(field => !added.Contains(field.Key))
            .Concat(GetFields(other.Root, RulesKey).Where(field => added.Contains(field.Key)));
        return new RulesDocument(InheritedValues.WithField(root, RulesKey, new HoconObject([.. fields], root.Origin)));
    }

    public static Dictionary<string, HoconObject> GetBlocks(HoconObject root, string section) =>
        GetFields(root, section).Where(field => field.Value is HoconObject)
            .ToDictionary(field => field.Key, field => (HoconObject)field.Value);

    /// <summary>Creates a document that contains a single named block.</summary>
    public static HoconObject Wrap(string section, string name, HoconObject block) =>
        new([new(section, new HoconObject([new(name, block)], block.Origin))], block.Origin);

    private static IReadOnlyList<KeyValuePair<string, HoconValue>> GetFields(HoconObject root, string section) =>
        (root.Find([section]) as HoconObject)?.Fields ?? [];

    private static Dictionary<string, HoconObject> GetChangedRules(HoconObject root)
    {
        var rules = new Dictionary<string, HoconObject>();
        foreach (var (name, value) in GetFields(root, RulesKey))
        {
            var defaults = DefaultRules.Document.Find([RulesKey, name]);
            if (value is HoconScalar { IsNull: true } && defaults is not null)
            {
                rules[name] = new HoconObject([new("enabled", new HoconScalar("false", quoted: false, value.Origin))], value.Origin);
            }
            else if (RemoveDefaults(value, defaults) is HoconObject changes)
            {
                rules[name] = changes;
            }
        }

        return rules;
    }

    // Compare by reference, because merging copies blocks but reuses scalar and list instances.
    private static HoconValue? RemoveDefaults(HoconValue value, HoconValue? defaults)
    {
        if (value is not HoconObject block || defaults is not HoconObject defaultBlock)
        {
            return ReferenceEquals(value, defaults) ? null : value;
        }

        List<KeyValuePair<string, HoconValue>> changes =
        [
            .. from field in block.Fields
            let change = RemoveDefaults(field.Value, defaultBlock.Find([field.Key]))
            where change is not null
            select KeyValuePair.Create(field.Key, change),
        ];
        return changes.Count == 0 ? null : new HoconObject(changes, changes[0].Value.Origin);
    }
}
