using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Views.Rules;
using Hocon;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Implements <c>clustermonitor rule</c>.</summary>
internal static class RuleCommands
{
    private const int MaxConditionLength = 70;

    private static readonly EntryKind Kind = new(
        "rules",
        "rule",
        "metric=cpu above=90% average=5m",
        new("STATE", entry => entry.IsEnabled ? "enabled" : "disabled"),
        new("SERIES", entry => FormatSeriesCount(new RuleRow(entry.Item))),
        new("SEVERITY", entry => new RuleRow(entry.Item).Severity),
        new("CONDITION", entry => FormatCondition(new RuleRow(entry.Item))),
        new("THRESHOLD", entry => new RuleRow(entry.Item).Threshold),
        new("FOR", entry => entry.Format("for")),
        new("OVERRIDES", entry => string.Join(", ", (entry.Settings.Find(["overrides"]) as HoconObject)?.Fields.Select(f => f.Key) ?? [])))
    {
        GetNextStep = name => $"Run `{UnifiedCli.Name} rule test {ShellQuoting.QuoteIfNeeded(name)}` to see when it would have fired",

        // The expansion comes first, so that explicit attributes take precedence regardless of their position.
        ExpandShorthands = changes => changes.OrderBy(change => change.Path is not ["metric"]).SelectMany(ExpandMetric),
    };

    public static void AddTo(ProgramCommand root)
    {
        var verbs = new EntryVerbs(root, Kind) { Override = new RuleOverrideOption() };
        verbs.AddList();
        verbs.AddShow();
        verbs.AddAdd();
        verbs.AddEdit();
        verbs.AddSwitch("enable", "Enable a rule", enable: true);
        verbs.AddSwitch("disable", "Disable a rule", enable: false);

        var since = RuleBacktestRunner.CreateSinceOption();
        verbs.Add(
            "test",
            "Test a rule against historical data to see when it would have fired",
            [verbs.Name, verbs.Settings, since],
            session => TestAsync(session, verbs.GetName(session), verbs.ParseSettings(session), session.Run.Arguments.GetValue(since)!));
        verbs.AddRemove("Remove a rule or an override, or reset a default rule");
    }

    public static bool AppliesToChecks(HoconObject rule) => rule.TryGet("service", out _) || rule.TryGet("service-warning", out _);

    /// <summary>Truncates a long condition, because every row is padded to the longest one.</summary>
    internal static string FormatCondition(RuleRow rule) =>
        rule.Condition is { Length: > MaxConditionLength } text ? $"{text[..(MaxConditionLength - 3)]}..." : rule.Condition;

    private static string FormatSeriesCount(RuleRow rule) =>
        rule.Item.RuleStatus is { State: not "ok" } ? rule.IdleState : rule.SeriesCount;

    public static IEnumerable<EntryChange> ExpandMetric(EntryChange change)
    {
        if (change is not { Path: ["metric"], Value: HoconScalar metric } || MetricSelection.Parse(metric.Text, out _) is not { } selection)
        {
            return [change];
        }

        // A shorthand selects its own series, so clear the previous metric's series filter.
        string[] replacedKeys = selection.Column is null ? [] : ["attributes", "sum"];
        return replacedKeys.Select(key => new EntryChange([key], null) { IsOptional = true })
            .Concat(MetricRule.GetMetricFields(selection).Select(field => new EntryChange([field.Key], field.Value)));
    }

    private static async Task<int> TestAsync(EntrySession session, string name, List<EntryChange> changes, string since)
    {
        var rule = await session.GetAsync(name).ConfigureAwait(false);
        var body = EntryChange.ApplyAll(changes, rule.OwnSettings);
        var query = new ReplayQuery { Name = name, Rule = ConfigJson.Serialize(body), IsConfigEntry = true };
        return await RuleBacktestRunner.RunAsync(session.Run, session.Link, query, since, AppliesToChecks(rule.Settings))
            .ConfigureAwait(false);
    }
}
