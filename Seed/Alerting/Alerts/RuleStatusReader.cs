using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts;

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

        if (query.Drafts.Count == 0)
        {
            var statuses = new RuleCoverage(evaluator, evaluator.Rules.Rules).GetStatus();
            AddEvaluationTimes(statuses, evaluator);
            AddErrors(statuses, evaluator);
            return statuses;
        }

        try
        {
            var drafts = query.Drafts.Select(draft => RuleReader.Read(draft.Key, HoconReader.Read(draft.Value, draft.Key)))
                .OfType<Rule>()
                .ToList();
            return new RuleStatusList
            {
                Rules = { drafts.ToDictionary(rule => rule.Name, new RuleCoverage(evaluator, drafts).Validate) },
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

    public static void SetWarning(this RuleStatus status, FieldWarning? warning)
    {
        status.Warning = warning?.Text ?? "";
        status.FieldWarning = warning;
    }

    private static void AddEvaluationTimes(RuleStatusList statuses, RuleEvaluator evaluator)
    {
        foreach (var (name, status) in statuses.Rules)
        {
            if (evaluator.QueryRules.Find(name) is { } query)
            {
                status.EvaluatedMs = query.Progress.EvaluatedMs;
            }
            else if (status is { State: "ok", EvaluatedMs: 0 })
            {
                // Rules without series, such as state rules, are evaluated on every change, so they are current as of the last tick.
                status.EvaluatedMs = evaluator.Health.LastTick.WallMs;
            }
        }
    }

    private static void AddErrors(RuleStatusList statuses, RuleEvaluator evaluator)
    {
        foreach (var (name, status) in statuses.Rules)
        {
            var failure = evaluator.Health.Find(name);
            if ((failure?.Error ?? evaluator.QueryRules.GetError(name)) is not { } error)
            {
                continue;
            }

            // Clients that do not know the error field still show the state and the warning.
            var key = evaluator.QueryRules.Find(name) is null ? "" : "query";
            status.Error = error;
            status.State = "no-data";
            status.SetWarning(RuleWarning.ForRule(name, key, $"cannot be evaluated: {error}"));
            status.EvaluatedMs = Math.Min(status.EvaluatedMs, failure?.SinceMs ?? long.MaxValue);
        }
    }
}
