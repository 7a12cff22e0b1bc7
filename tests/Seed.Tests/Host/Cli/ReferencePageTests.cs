using ClusterMonitor.Client.Catalog;
using ClusterMonitor.Hosting.Manual;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Host.Cli;
using static ClusterMonitor.TestKit.ReferencePage;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

/// <summary>Generates the command, configuration, default rule and application metric references.</summary>
public sealed class ReferencePageTests
{
    /// <summary>The rule keys that do not affect when an alert fires or resolves, or that have their own column.</summary>
    private static readonly string[] NonConditionKeys = ["text", "clear-text", "inhibits", "severity", "clear-for"];

    private static readonly (string Type, string Title, string Setup)[] Applications =
    [
        ("postgresql", "PostgreSQL", "supported-applications.md#postgresql"),
        ("mysql", "MySQL and MariaDB", "supported-applications.md#mysql-and-mariadb"),
        ("redis", "Redis and Valkey", "supported-applications.md#redis-and-valkey"),
        ("rabbitmq", "RabbitMQ", "supported-applications.md#rabbitmq"),
        ("nginx", "nginx", "supported-applications.md#nginx"),
        ("apache", "Apache", "supported-applications.md#apache"),
        ("haproxy", "HAProxy", "supported-applications.md#haproxy"),
    ];

    [Fact]
    [LinuxOnly]
    public void The_command_reference_is_up_to_date()
    {
        var runner = SeedCommands.Build(TestCli.CreateContext());

        // Parsing adds the built-in commands and sorts the tree.
        Assert.Null(runner.Validate([]));
        var commands = CommandHelp.GetAll(runner.Root.Command);
        var root = commands[0];
        var commonOptions = root.Options.Where(option => commands.All(command => command.Options.Contains(option))).ToList();
        Verify("commands.md", "Commands",
        [
            "Run `clustermonitor` without arguments to open the dashboard. The exit code is 0 on success, 1 on failure, and 2 for invalid",
            "arguments.",
            .. FormatTable(["Command", "Description"], root.Subcommands.Select(c => FormatRow($"[`{c.Name}`](#{c.Name})", c.Description))),
            "",
            "## Common options",
            .. FormatParameters(commonOptions),
            .. commands.Skip(1).SelectMany(command => FormatCommand(command, commonOptions)),
        ]);
    }

    [Fact]
    public void The_configuration_reference_is_up_to_date() => Verify("configuration.md", "Configuration",
    [
        "Define these settings in the HOCON file that you pass with `--config`. The packages use `seed.conf` and `agent.conf` in",
        "`/etc/clustermonitor`. Restart the program to apply a change. [Rules](rules.md) and [checks](checks.md) have their own files.",
        "",
        "CLI options override environment variables, which override the file. To derive a variable name, convert the key to uppercase and",
        "replace dots and dashes with underscores. For example, `MONITOR_LOG_LEVEL` sets `monitor.log.level`. Separate list items and",
        "object entries with commas.",
        .. FormatSettings("All programs", "common"),
        .. FormatSettings("Seed", "seed"),
        .. FormatSettings("Agent", "agent"),
        .. FormatSettings("Dashboard", "tui"),
    ]);

    [Fact]
    public void The_default_rule_reference_is_up_to_date() => Verify("default-rules.md", "Default rules",
    [
        "These rules are enabled by default. An alert fires after its condition has been true for the `for` period, and resolves after it",
        "has been false for the `clear-for` period. See [Alerts](../alerts.md) to change a rule, [Rules](rules.md) for the keys, and",
        "[rules.conf](../../hocon/rules.conf) for the complete definitions.",
        .. DefaultRules.RuleSet.Rules.GroupBy(RuleTopics.Get).OrderBy(g => g.Key, StringComparer.OrdinalIgnoreCase).SelectMany(FormatTopic),
    ]);

    [Fact]
    public void The_browser_catalog_reference_is_up_to_date()
    {
        var flags = KnownMetric.All.Values.Where(metric => metric.IsFlag).Select(metric => metric.Name).Order(StringComparer.Ordinal);
        VerifyFile("Seed/Web/wwwroot/js/lib/metric-catalog.js",
        [
            "// Generated from Client/Catalog. Do not edit; see CONTRIBUTING.md.",
            "",
            "/** The metrics whose value is either 0 or 1. */",
            "export const FLAG_METRICS = new Set([",
            .. flags.Select(name => $"  '{name}',"),
            "]);",
        ]);
    }

    [Fact]
    public void The_application_metric_reference_is_up_to_date() => Verify("application-metrics.md", "Application metrics",
    [
        "Every series of an [application](applications.md) has the attribute `application`. Counts of connections and requests include",
        "those of the agent. Hit and error ratios and `apache.request.duration` cover the time since the previous poll, and are missing",
        "if there was no activity. The `direction` attribute is `receive` for traffic from clients and `transmit` for traffic to clients.",
        .. Applications.SelectMany(application => FormatMetrics(application.Type, application.Title, application.Setup)),
    ]);

    private static string[] FormatMetrics(string type, string title, string setup) =>
    [
        "",
        $"## {title}",
        "",
        $"See the [setup and notes]({setup}).",
        .. FormatTable(
            ["Metric", "Unit", "Attributes", "Description"],
            from metric in KnownMetric.All.Values.OrderBy(m => m.Name, StringComparer.Ordinal)
            where metric.Name.StartsWith($"{type}.", StringComparison.Ordinal)
            let attributes = metric.Attributes.Where(name => name != "application").Select(name => $"`{name}`")
            select FormatRow($"`{metric.Name}`", metric.Unit, string.Join(", ", attributes), metric.Description)),
    ];

    private static string[] FormatCommand(CommandHelp command, IEnumerable<ParameterHelp> commonOptions)
    {
        var heading = $"{(command.Path.Contains(' ', StringComparison.Ordinal) ? "###" : "##")} {command.Path}";
        var name = $"{CliProgram.Name} {command.Path} ";
        var examples = CliExamples.All
            .Where(example => command.Subcommands.Count == 0 && $"{example.CommandLine} ".StartsWith(name, StringComparison.Ordinal))
            .SelectMany(example => new[] { "", $"{example.Description}:", "", "```sh", example.CommandLine, "```" });
        return
        [
            "",
            heading,
            "",
            $"{command.Description.TrimEnd('.')}.",
            .. FormatParameters(command.Arguments.Concat(command.Options.Except(commonOptions))),
            .. examples,
        ];
    }

    private static string[] FormatParameters(IEnumerable<ParameterHelp> parameters) => FormatTable(
        ["Parameter", "Description"],
        parameters.Select(p => FormatRow($"`{(p.Name.StartsWith('-') ? $"{p.Name} {p.ValueName}".TrimEnd() : p.Name)}`", p.Description)));

    private static string[] FormatSettings(string title, string name)
    {
        var path = Path.Combine(RepositoryPaths.Root, "hocon", $"{name}.reference.conf");
        var lines = File.ReadAllLines(path);
        var rows = GetRows(HoconReader.Read(File.ReadAllText(path), path), []);
        return ["", $"## {title}", .. FormatTable(["Key", "Default", "Description"], rows)];

        IEnumerable<string> GetRows(HoconValue value, string[] key) => value is HoconObject { Fields.Count: > 0 } block
            ? block.Fields.SelectMany(field => GetRows(field.Value, [.. key, field.Key]))
            : [FormatRow($"`{HoconPath.Render(key)}`", $"`{FormatValue(value)}`", GetComment(lines[..(value.Origin.Line - 1)]))];
    }

    /// <summary>Returns the comment at the end of the given lines. Indented comment lines are examples or list items.</summary>
    private static string GetComment(IEnumerable<string> lines) => string.Join(' ', lines
        .Select(line => line.Trim())
        .Reverse()
        .TakeWhile(line => line.StartsWith('#'))
        .Reverse()
        .Select(line => line.StartsWith("#  ", StringComparison.Ordinal) ? $"<br>`{line[1..].Trim()}`<br>" : line[1..].Trim()))
        .Replace("<br> <br>", "<br>", StringComparison.Ordinal);

    private static string[] FormatTopic(IGrouping<string, Rule> topic) =>
    [
        "",
        $"## {topic.Key}",
        .. FormatTable(["Rule", "Severity", "Fires when", "Condition", "`clear-for`", "Notes"], topic.Select(FormatRule)),
    ];

    private static string FormatRule(Rule rule)
    {
        var block = (HoconObject)DefaultRules.Document.Find(["rules", rule.Name])!;
        var condition = block.Fields.Where(f => !NonConditionKeys.Contains(f.Key)).Select(f => $"`{f.Key} = {FormatValue(f.Value)}`");
        var lines = File.ReadLines(Path.Combine(RepositoryPaths.Root, "hocon", "rules.conf"));
        return FormatRow(
            $"`{rule.Name}`",
            rule.Severity.ToString().ToLowerInvariant(),
            RuleSentence.Format(rule).Replace("*", "\\*", StringComparison.Ordinal),
            string.Join("<br>", condition),
            FormatDelay(rule.ClearForMs),
            GetComment(lines.Take(block.Origin.Line - 1)));

        static string FormatDelay(long ms) => ms == 0 ? "0" : ConfigBlock.FormatDuration(TimeSpan.FromMilliseconds(ms));
    }

    private static string FormatValue(HoconValue value) => value switch
    {
        HoconScalar scalar => scalar.IsQuoted ? $"\"{scalar.Text}\"" : scalar.Text,
        HoconArray array => $"[{string.Join(", ", array.Items.Select(FormatValue))}]",
        HoconObject { Fields.Count: > 0 } block =>
            $"{{ {string.Join(", ", block.Fields.Select(f => $"{f.Key} = {FormatValue(f.Value)}"))} }}",
        _ => "{}",
    };
}
