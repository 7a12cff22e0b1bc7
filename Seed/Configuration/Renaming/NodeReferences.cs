using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;

namespace ClusterMonitor.Seed.Configuration.Renaming;

/// <summary>The ways in which a value of a configuration entry can select nodes.</summary>
internal enum ReferenceSyntax
{
    /// <summary>Names, patterns and <c>LABEL=PATTERN</c> terms.</summary>
    Selector,

    /// <summary>A selector that also applies to checks.</summary>
    NodeOrCheckSelector,

    /// <summary>The <c>from</c> setting of a check: a selector or the keyword <c>all</c>.</summary>
    Locations,

    /// <summary>A block whose keys are selectors.</summary>
    Overrides,

    /// <summary>A status page component: a filter, or a block with a filter or a name.</summary>
    Component,

    /// <summary>The <c>NAME=VALUE</c> terms of a wall link.</summary>
    Variables,

    /// <summary>PromQL with matchers for the <c>node</c> or <c>instance</c> label.</summary>
    Query,
}

/// <summary>Locates the values of configuration entries that select nodes.</summary>
internal static class NodeReferences
{
    /// <summary>The prefix of the terms with which a wall link selects nodes.</summary>
    public const string NodeVariable = "node=";

    /// <summary>Returns the body with each value that selects nodes replaced by the result of a function.</summary>
    public static HoconObject Visit(string kind, string name, HoconObject body, Func<ReferenceSyntax, HoconValue, HoconValue> visit)
    {
        return kind == RulesDocument.RulesKey && SelectsChecks(name, body) ? body : (HoconObject)VisitValue([], body);

        HoconValue VisitValue(string[] path, HoconValue value)
        {
            if (GetSyntax(kind, path, value) is { } syntax)
            {
                return visit(syntax, value);
            }

            return value switch
            {
                HoconObject block => new HoconObject(
                    [.. block.Fields.Select(f => KeyValuePair.Create(f.Key, VisitValue([.. path, f.Key], f.Value)))], block.Origin),
                HoconArray list => new HoconArray([.. list.Items.Select(item => VisitValue(path, item))], list.Origin),
                _ => value,
            };
        }
    }

    public static IEnumerable<string> GetTexts(HoconValue value) =>
        (value is HoconArray list ? list.Items : [value]).OfType<HoconScalar>().Select(scalar => scalar.Text);

    private static bool SelectsChecks(string name, HoconObject rule)
    {
        try
        {
            // A disabled rule has no condition, but can be enabled later.
            var enabled = new HoconObject([.. rule.Fields.Where(field => field.Key != "enabled")], rule.Origin);
            return StoredRuleReader.ReadRule(name, enabled).Rule?.Condition is StateCondition { AppliesToChecks: true };
        }
        catch (HoconException)
        {
            // An invalid rule is reported when the rules are loaded. Most rules select nodes.
            return false;
        }
    }

    private static ReferenceSyntax? GetSyntax(string kind, string[] path, HoconValue value) => (kind, path, value) switch
    {
        (RulesDocument.RulesKey, ["overrides"], HoconObject) => ReferenceSyntax.Overrides,
        (SharedKinds.StatusPages, ["groups", _, _], _) => ReferenceSyntax.Component,
        (_, _, HoconObject or HoconArray { Items: [HoconObject, ..] }) => null,
        (RulesDocument.RoutesKey, ["match", "node"] or ["match", "labels", "node"], _) => ReferenceSyntax.NodeOrCheckSelector,
        (RulesDocument.MaintenanceKey, ["nodes"] or ["nodes", "name"], _) => ReferenceSyntax.NodeOrCheckSelector,
        (ChecksFile.Kind, ["from"], _) => ReferenceSyntax.Locations,
        (ChecksFile.Kind, ["runs-on"], _) => ReferenceSyntax.Selector,
        (ChecksFile.Kind, _, _) or (_, [.., "labels" or "attributes" or "headers", _], _) => null,
        (_, [.., "nodes"] or [.., "nodes", "name"] or ["variables", "node", "default" or "values"], _) => ReferenceSyntax.Selector,
        (WallLinkDto.Kind, ["variables"], _) => ReferenceSyntax.Variables,
        (_, [.., "query" or "from"], HoconScalar) => ReferenceSyntax.Query,
        _ => null,
    };
}
