using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Configuration.Renaming;

/// <summary>Finds the entries that gain or lose a node when it is renamed, because they use a pattern or are defined in a file.</summary>
internal sealed class NodeReferenceFinder(FleetRow before, FleetRow after, NodeReferenceUpdater updater)
{
    /// <summary>Returns one warning for each direction in which the entry is affected.</summary>
    public IEnumerable<string> FindIn(string kind, ConfigItem item)
    {
        var isInFile = item.Source == ConfigItemSource.File;
        var location = isInFile ? $" in {item.File}" + (item.Line > 0 ? $":{item.Line}" : "") : "";
        List<(bool Before, bool After)> matches = [];
        NodeReferences.Visit(kind, item.Name, HoconReader.Read(item.Body, item.Name), (syntax, value) =>
        {
            // Compare overrides one by one, because an update can remove one.
            IEnumerable<HoconValue> parts = value is HoconObject overrides && syntax == ReferenceSyntax.Overrides
                ? overrides.Fields.Select(field => new HoconObject([field], overrides.Origin))
                : [value];
            foreach (var part in parts)
            {
                var updated = isInFile ? part : updater.Update(syntax, part);
                matches.AddRange(Evaluate(syntax, part, before).Zip(Evaluate(syntax, updated, after)));
            }

            return value;
        });
        return Describe($"{kind}/{item.Name}{location}", matches);
    }

    public IEnumerable<string> FindIn(MuteInfo mute) => Describe(
        $"mute {mute.Id}",
        new[] { mute.Node, mute.Labels.GetValueOrDefault("node", "") }
            .Where(pattern => !pattern.Equals(before.Name, StringComparison.OrdinalIgnoreCase))
            .Select(pattern => (NamePattern.MatchesHost(pattern, before.Name), NamePattern.MatchesHost(pattern, after.Name))));

    /// <summary>Returns whether each selector in a value matches the node.</summary>
    private static IEnumerable<bool> Evaluate(ReferenceSyntax syntax, HoconValue value, FleetRow node) => syntax switch
    {
        ReferenceSyntax.Overrides => ((HoconObject)value).Fields.Select(field => Matches([field.Key], node)),
        ReferenceSyntax.Component => [MatchesComponent(value, node)],
        ReferenceSyntax.Query => NodeMatcher.Evaluate(((HoconScalar)value).Text, node.Name),
        ReferenceSyntax.Variables => [Matches(GetNodeVariables(value), node)],
        ReferenceSyntax.Locations when NodeReferences.GetTexts(value).SequenceEqual(["all"]) => [true],
        _ => [Matches(NodeReferences.GetTexts(value), node)],
    };

    private static IEnumerable<string> GetNodeVariables(HoconValue value) => NodeReferences.GetTexts(value)
        .Where(term => term.StartsWith(NodeReferences.NodeVariable, StringComparison.Ordinal))
        .Select(term => term[NodeReferences.NodeVariable.Length..]);

    private static bool Matches(IEnumerable<string> texts, FleetRow node) =>
        NodeSelector.Parse(NodeSelection.SplitTerms(texts)).Matches(node.Name, node.Identity.Labels);

    private static bool MatchesComponent(HoconValue component, FleetRow node) => component switch
    {
        HoconScalar filter => NodeFilter.Parse(filter.Text).Matches(node),
        HoconObject block when block.Find("nodes") is { } filter => MatchesComponent(filter, node),
        HoconObject block when block.Find("node") is HoconScalar name => name.Text.Equals(node.Name, StringComparison.OrdinalIgnoreCase),
        _ => false,
    };

    private IEnumerable<string> Describe(string subject, IEnumerable<(bool Before, bool After)> matches) => matches
        .Where(match => match.Before != match.After)
        .Select(match => match.Before
            ? $"{subject} selects {before.Name} but not {after.Name}"
            : $"{subject} selects {after.Name} but not {before.Name}")
        .Distinct();
}
