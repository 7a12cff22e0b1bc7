using System.CommandLine;
using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Views.Rules;
using Hocon;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Implements <c>clustermonitor rule</c>.</summary>
internal static class RuleCommands
{
    private const int MaxConditionLength = 70;

    private static readonly EntryKind Kind = new(
        "rules",
        "rule",
        "metric=cpu above=90% average=5m",
        new(Status("STATE", 2), entry => entry.IsEnabled ? "enabled" : "paused"),
        new(Value("SERIES", 6), entry => FormatSeriesCount(new RuleRow(entry.Item))),
        new(Value("SEVERITY", 4), entry => new RuleRow(entry.Item).Severity),
        new(Text("CONDITION"), entry => FormatCondition(new RuleRow(entry.Item))),
        new(Text("THRESHOLD", 1), entry => new RuleRow(entry.Item).Threshold),
        new(Value("FOR", 3), entry => entry.Format("for")),
        new(
            Text("OVERRIDES", 5),
            entry => string.Join(", ", (entry.Settings.Find(["overrides"]) as HoconObject)?.Fields.Select(f => f.Key) ?? [])))
    {
        GetNextStep = name => $"Run `{CliProgram.Name} rule test {ShellQuoting.QuoteIfNeeded(name)}` to see when it would have fired",

        // The expansion comes first, so that explicit attributes take precedence regardless of their position.
        ExpandShorthands = changes => changes.OrderBy(change => change.Path is not ["metric"]).SelectMany(ExpandMetric),
    };

    public static void AddTo(ProgramCommand root)
    {
        var verbs = new EntryVerbs(root, Kind) { Override = new RuleOverrideOption() };
        var expressions = new Option<bool>("--expressions") { Description = "Show the expression and overrides of every rule" };
        verbs.AddList(
            (session, entries) =>
            {
                if (session.Run.Arguments.GetValue(expressions))
                {
                    verbs.WriteTable(session, entries);
                }
                else
                {
                    WriteSentences(session.Run.Output, entries.ConvertAll(entry => new RuleRow(entry.Item)));
                }
            },
            expressions);
        verbs.AddShow();
        verbs.AddAdd();
        verbs.AddEdit();
        verbs.AddSwitch("pause", "Pause a rule", enable: false);
        verbs.AddSwitch("resume", "Resume a paused rule", enable: true);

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

    private static void WriteSentences(CommandOutput output, List<RuleRow> rules)
    {
        var unused = rules.FindAll(rule => rule.Item.RuleStatus is { Unused: true });
        var rows = new List<string[]>();
        foreach (var topic in rules.Except(unused).GroupBy(rule => rule.Topic).OrderBy(g => g.Key, StringComparer.OrdinalIgnoreCase))
        {
            rows.Add([$"{topic.Key}:", "", "", "", ""]);
            rows.AddRange(topic.Select(rule => new[]
            {
                $"  {rule.Name}", rule.IsEnabled ? "enabled" : "paused", FormatSeriesCount(rule), rule.Severity, FormatSentence(rule),
            }));
        }

        output.WriteTable(
            [Value("NAME"), Status("STATE"), Value("SERIES", 2), Value("SEVERITY", 1), Text("FIRES WHEN") with { MinTextWidth = 32 }],
            rows);
        if (unused.Count > 0)
        {
            var subjects = RuleRow.FormatSubjects(unused.Select(rule => rule.Name));
            output.WriteLine($"{Quantity.FormatCount(unused.Count, "unused rule")}: {subjects}. Use --expressions to list all rules.");
        }
    }

    private static string FormatSentence(RuleRow rule)
    {
        string[] notes =
        [
            .. rule.Item.Source == ConfigItemSource.Default ? [] : new[] { rule.Source },
            .. rule.Overrides.Any() ? new[] { Quantity.FormatCount(rule.Overrides.Count(), "override") } : [],
        ];
        return notes.Length == 0 ? rule.Sentence : $"{rule.Sentence} [{string.Join(", ", notes)}]";
    }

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
