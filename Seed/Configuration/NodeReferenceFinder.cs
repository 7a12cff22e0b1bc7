using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Finds the selectors that match a node under only one of two names. What a rename moves is not reported.</summary>
internal sealed partial class NodeReferenceFinder(FleetRow before, FleetRow after)
{
    public const string OverridesKey = "overrides";

    /// <summary>The prefix of the terms with which a wall link selects nodes.</summary>
    private const string NodeVariable = "node=";

    /// <summary>Returns one warning for each direction in which the entry is affected.</summary>
    public IEnumerable<string> FindIn(string kind, ConfigItem item)
    {
        var isInFile = item.Source == ConfigItemSource.File;
        var location = isInFile ? $" in {item.File}" + (item.Line > 0 ? $":{item.Line}" : "") : "";
        var selectors = GetSelectors(kind, [], HoconReader.Read(item.Body, item.Name), isInFile);
        return Describe($"{kind}/{item.Name}{location}", selectors);
    }

    public IEnumerable<string> FindIn(SilenceInfo silence) => Describe(
        $"silence {silence.Id}",
        new[] { silence.Node, silence.Labels.GetValueOrDefault("node", "") }
            .Where(pattern => !IsOldName(pattern))
            .Select(pattern => new Predicate<FleetRow>(row => NamePattern.MatchesHost(pattern, row.Name))));

    private static Predicate<FleetRow> CreateSelector(IEnumerable<string> texts)
    {
        var selector = NodeSelector.Parse(NodeSelection.SplitTerms(texts));
        return row => selector.Matches(row.Name, row.Identity.Labels);
    }

    private static IEnumerable<string> GetTexts(HoconValue value) =>
        (value is HoconArray list ? list.Items : [value]).OfType<HoconScalar>().Select(scalar => scalar.Text);

    private static IEnumerable<Predicate<FleetRow>> GetQuerySelectors(string query)
    {
        foreach (Match matcher in NodeMatcherRegex().Matches(query))
        {
            var value = matcher.Groups["value"].Value.Replace(@"\\", @"\", StringComparison.Ordinal);
            var isNegated = matcher.Groups["operator"].Value[0] == '!';
            var isRegex = matcher.Groups["operator"].Value[^1] == '~';
            yield return row => (isRegex ? MatchesRegex(value, row.Name) : value == row.Name) != isNegated;
        }
    }

    private static bool MatchesRegex(string pattern, string name)
    {
        try
        {
            return Regex.IsMatch(name, $"^(?:{pattern})$", RegexOptions.NonBacktracking);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            // The pattern contains a variable, or the query is invalid and selects nothing.
            return false;
        }
    }

    [GeneratedRegex("""\b(?:node|instance)\s*(?<operator>=~|!~|!=|=)\s*(?<quote>["'`])(?<value>.*?)\k<quote>""")]
    private static partial Regex NodeMatcherRegex();

    private bool IsOldName(string text) => text.Equals(before.Name, StringComparison.OrdinalIgnoreCase);

    private IEnumerable<string> Describe(string subject, IEnumerable<Predicate<FleetRow>> selectors) => selectors
        .Where(matches => matches(before) != matches(after))
        .Select(matches => matches(before)
            ? $"{subject} selects {before.Name} but not {after.Name}"
            : $"{subject} selects {after.Name} but not {before.Name}")
        .Distinct();

    private IEnumerable<Predicate<FleetRow>> GetSelectors(string kind, string[] path, HoconValue value, bool isInFile) =>
        (path, value) switch
        {
            ([OverridesKey], HoconObject overrides) =>
                overrides.Fields.Where(field => isInFile || !IsOldName(field.Key)).Select(field => CreateSelector([field.Key])),
            (_, HoconObject block) => block.Fields.SelectMany(field => GetSelectors(kind, [.. path, field.Key], field.Value, isInFile)),
            (_, HoconArray { Items: [HoconObject, ..] } list) => list.Items.SelectMany(item => GetSelectors(kind, path, item, isInFile)),
            (["groups", _, _] or ["groups", _, _, "nodes"], HoconScalar filter) when kind == SharedKinds.StatusPages =>
                [NodeFilter.Parse(filter.Text).Matches],
            (["from" or "runs-on"], _) when kind == ChecksFile.Kind => [CreateSelector(GetTexts(value))],
            ([.., "nodes" or "node"] or [.., "nodes", "name"] or [.., "node", "default" or "values"], _) =>
                [CreateSelector(GetTexts(value))],
            (["variables"], HoconArray terms) =>
                [CreateSelector(GetTexts(terms).Where(term => term.StartsWith(NodeVariable, StringComparison.Ordinal))
                    .Select(term => term[NodeVariable.Length..]))],
            ([.., "query" or "from"], HoconScalar query) => GetQuerySelectors(query.Text),
            _ => [],
        };
}
