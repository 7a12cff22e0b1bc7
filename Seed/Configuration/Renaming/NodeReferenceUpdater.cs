using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Configuration.Renaming;

/// <summary>Replaces the exact name of a node in stored entries.</summary>
/// <param name="otherNodes">All nodes except the renamed one.</param>
/// <param name="isCheckName">Whether a check has the old name. Entries that apply to both then keep that name too.</param>
internal sealed class NodeReferenceUpdater(NodeRename rename, IEnumerable<FleetRow> otherNodes, bool isCheckName)
{
    private const string AllLocations = "all";

    /// <summary>Matches the name as a term or an exclusion, but not as the key or value of a label.</summary>
    private readonly Regex _term = new(
        $@"(?<=(?:^|[,\s])!?)(?<!=\s*!?){Regex.Escape(rename.From)}(?=$|[,\s])(?!\s*!?=)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant);

    /// <summary>A filter matches parts of names, so the name of one node can select several.</summary>
    private readonly bool _isFilterExact = !otherNodes.Any(NodeFilter.Parse(rename.From).Matches);

    /// <summary>Returns all changes of the rename. They must be stored in one transaction.</summary>
    /// <param name="kinds">The kinds of the entries to update.</param>
    public List<ConfigChange> GetChanges(ConfigSnapshot snapshot, string nodeId, IEnumerable<string> kinds)
    {
        List<ConfigChange> changes = [AssignedNames.From(snapshot).CreateChange(nodeId, rename), .. MoveLabels(snapshot)];
        foreach (var entry in kinds.SelectMany(kind => snapshot.GetAll(kind).Values))
        {
            var body = ConfigService.ReadBody(entry);
            var updated = ConfigJson.Serialize(NodeReferences.Visit(entry.Kind, entry.Name, body, Update));
            if (updated != ConfigJson.Serialize(body))
            {
                changes.Add(new ConfigChange(entry.Kind, entry.Name, updated, entry.ExpiresMs));
            }
        }

        return changes;
    }

    public HoconValue Update(ReferenceSyntax syntax, HoconValue value) => syntax switch
    {
        ReferenceSyntax.Overrides => UpdateOverrides((HoconObject)value),
        ReferenceSyntax.Component => UpdateComponent(value),
        ReferenceSyntax.Query => UpdateTexts(value, query => NodeMatcher.Rename(query, rename.From, rename.To)),
        ReferenceSyntax.Variables => UpdateTexts(value, UpdateVariable),
        ReferenceSyntax.Locations => UpdateTexts(value, UpdateLocation),
        ReferenceSyntax.NodeOrCheckSelector when isCheckName => AddNewName(value),
        _ => UpdateTexts(value, UpdateTerms),
    };

    private static bool IsSameName(string first, string second) => first.Equals(second, StringComparison.OrdinalIgnoreCase);

    private static HoconScalar CreateScalar(string text) => new(text, quoted: true, default);

    private static HoconValue UpdateTexts(HoconValue value, Func<string, string> update) => value switch
    {
        HoconArray list => new HoconArray([.. list.Items.Select(item => UpdateTexts(item, update))], list.Origin),
        HoconScalar { IsNull: false } scalar when update(scalar.Text) is var text && text != scalar.Text => CreateScalar(text),
        _ => value,
    };

    private string UpdateTerms(string text) => _term.Replace(text, _ => rename.To);

    private string UpdateVariable(string term) =>
        term == NodeReferences.NodeVariable + rename.From ? NodeReferences.NodeVariable + rename.To : term;

    private string UpdateLocation(string text)
    {
        if (text == AllLocations)
        {
            return text;
        }

        // Unlike names, the keyword is case-sensitive.
        var updated = UpdateTerms(text);
        return updated == AllLocations ? updated.ToUpperInvariant() : updated;
    }

    private HoconValue AddNewName(HoconValue value)
    {
        var texts = NodeReferences.GetTexts(value).ToList();
        var added = texts.Select(UpdateTerms).Except(texts).ToList();
        return added.Count == 0 ? value : new HoconArray([.. texts.Concat(added).Select(CreateScalar)], value.Origin);
    }

    /// <summary>Keeps the order, which decides between overrides. A moved override replaces one for the new name.</summary>
    private HoconObject UpdateOverrides(HoconObject overrides)
    {
        var movedKeys = overrides.Fields.Select(field => field.Key).Where(key => UpdateTerms(key) != key).Select(UpdateTerms).ToList();
        var fields = overrides.Fields
            .Where(field => UpdateTerms(field.Key) != field.Key || !movedKeys.Exists(key => IsSameName(key, field.Key)))
            .Select(field => KeyValuePair.Create(UpdateTerms(field.Key), field.Value));
        return new HoconObject([.. fields.GroupBy(field => field.Key).Select(duplicates => duplicates.Last())], overrides.Origin);
    }

    /// <summary>A filter that names only this node becomes an exact name, because the new name may be part of other names.</summary>
    private HoconValue UpdateComponent(HoconValue component)
    {
        var block = component as HoconObject ?? new HoconObject([new("nodes", component)], component.Origin);
        var key = _isFilterExact && block.Find("nodes") is not null ? "nodes" : "node";
        if (block.Find(key) is not HoconScalar name || !IsSameName(name.Text, rename.From))
        {
            return component;
        }

        return new HoconObject([new("node", CreateScalar(rename.To)), .. block.Fields.Where(field => field.Key != key)], block.Origin);
    }

    private IEnumerable<ConfigChange> MoveLabels(ConfigSnapshot snapshot)
    {
        if (snapshot.Find(NodeLabelsKind.Kind, rename.From) is not { } labels)
        {
            return [];
        }

        return snapshot.GetAll(NodeLabelsKind.Kind).Keys
            .Where(key => key != rename.To && (key == rename.From || IsSameName(key, rename.To)))
            .Select(key => new ConfigChange(NodeLabelsKind.Kind, key, Body: null))
            .Append(new ConfigChange(NodeLabelsKind.Kind, rename.To, labels.Body));
    }
}
