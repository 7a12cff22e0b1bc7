using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <param name="Rule">The rule, or null if it is disabled.</param>
internal sealed record StoredRule(Rule? Rule, ImmutableArray<RuleWarning> Warnings);

internal sealed record StoredReceiver(HoconObject Block, Receiver Receiver, QuietHours? QuietHours, ReportSchedule? Report);

/// <param name="Order">The sort key. Routes with the same order are sorted by name.</param>
/// <param name="Block">The route in rules file format, without the <c>order</c> key.</param>
internal sealed record StoredRoute(int Order, HoconObject Block);

/// <summary>
/// Parses individual entries of the configuration store. Each method throws <see cref="HoconException"/> for invalid input.
/// </summary>
internal static class StoredRuleReader
{
    public const string OrderKey = "order";

    /// <summary>Parses a rule. As in the rules file, unset keys are inherited from the default rule with the same name.</summary>
    public static StoredRule ReadRule(string name, HoconObject body)
    {
        var defaults = DefaultRules.Document.Find([RulesDocument.RulesKey, name]) as HoconObject ?? HoconObject.Empty;
        var file = DefaultRules.AdjustInheritedValues(RulesDocument.Wrap(RulesDocument.RulesKey, name, body.Over(defaults)));
        var rule = RuleReader.Read(
            name, (HoconObject)file.Find([RulesDocument.RulesKey, name])!, DefaultRules.RuleSet.Rules.Select(r => r.Name));
        var rules = RuleSet.Empty with { Rules = rule is null ? [] : [rule] };
        return new StoredRule(rule, [.. DefaultRules.GetWarnings(file, rules), .. RuleLinter.LintValues(file, rules.Rules)]);
    }

    public static StoredReceiver ReadReceiver(string name, HoconObject body, ChannelDependencies channels)
    {
        var fields = new ConfigBlock(body, $"{RulesDocument.ReceiversKey}.{name}");
        return new StoredReceiver(
            body,
            ReceiverSet.ReadStored(name, body, channels),
            fields.Contains(ReceiverSet.QuietHoursKey) ? RuleSetReader.ReadQuietHours(fields) : null,
            fields.Contains(ReceiverSet.ReportKey) ? RuleSetReader.ReadReport(fields) : null);
    }

    public static StoredRoute ReadRouteOrder(string name, HoconObject body) => new(
        new ConfigBlock(body, GetRoutePath(name)).GetInt32(OrderKey, 0, min: -1_000_000, max: 1_000_000),
        new HoconObject([.. body.Fields.Where(field => field.Key != OrderKey)], body.Origin));

    public static Route ReadRoute(string name, StoredRoute route, GroupingConfig grouping, IReadOnlyCollection<string> receiverNames) =>
        RuleSetReader.ReadRoute(new ConfigBlock(route.Block, GetRoutePath(name)), grouping, receiverNames);

    /// <summary>Resolves a stored route. Unknown receivers are skipped so that the remaining receivers are still notified.</summary>
    /// <returns>The route, and a warning if a receiver was skipped.</returns>
    /// <exception cref="HoconException">The route is invalid, or none of its receivers exist.</exception>
    public static (Route Route, string? Warning) ResolveRoute(
        string name, StoredRoute stored, GroupingConfig grouping, IReadOnlyCollection<string> receiverNames)
    {
        var (route, unknown) =
            RuleSetReader.ReadRouteWithKnownReceivers(new ConfigBlock(stored.Block, GetRoutePath(name)), grouping, receiverNames);
        if (unknown.Count == 0)
        {
            return (route, null);
        }

        var problem = $"unknown receivers: {string.Join(", ", unknown)}";
        if (route.Steps.All(step => step.Receivers.IsEmpty))
        {
            throw new HoconException(stored.Block.Origin, problem);
        }

        return (route, $"ignores {problem}");
    }

    private static string GetRoutePath(string name) => HoconPath.Render([RulesDocument.RoutesKey, name]);
}
