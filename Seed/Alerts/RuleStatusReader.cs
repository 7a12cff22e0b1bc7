using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts;

internal static class RuleStatusReader
{
    public static IMessage Read(RuleStatusQuery query, RuleEvaluator evaluator, long nowMs)
    {
        if (query.OnCall)
        {
            return new RuleStatusList { OnCall = { new OnCallCalendar(evaluator.Rules, nowMs).Shifts } };
        }

        if (query.Mutes)
        {
            return new MuteList { Mutes = { DeliveryMutes.Find(evaluator.Rules, nowMs) } };
        }

        var coverage = new RuleCoverage(evaluator.Nodes, evaluator.QueryRules);
        if (query.Drafts.Count == 0)
        {
            return coverage.GetStatus(evaluator.Rules.Rules);
        }

        try
        {
            var drafts = query.Drafts.Select(draft => RuleReader.Read(draft.Key, HoconReader.Read(draft.Value, draft.Key))).OfType<Rule>();
            return new RuleStatusList
            {
                Rules = { drafts.ToDictionary(rule => rule.Name, coverage.Validate) },
            };
        }
        catch (HoconException e)
        {
            return new QueryRefused { Text = e.Message };
        }
    }

    /// <summary>Creates the query that validates the metrics of rules, or returns null if none of them needs validation.</summary>
    public static RuleStatusQuery? CreateValidationQuery(IEnumerable<Rule> rules) =>
        rules.Where(RuleCoverage.NeedsValidation).ToDictionary(rule => rule.Name, rule => rule.Definition) is { Count: > 0 } drafts
            ? new RuleStatusQuery { Drafts = { drafts } }
            : null;

    public static IEnumerable<string> GetWarnings(RuleStatusList response) =>
        response.Rules.Values.Select(status => status.Warning).Where(warning => warning.Length > 0).Order(StringComparer.Ordinal);
}
