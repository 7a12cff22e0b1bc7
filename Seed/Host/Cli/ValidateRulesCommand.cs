using System.CommandLine;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Implements <c>rule validate</c>, which does not require a running seed.</summary>
internal static class ValidateRulesCommand
{
    public static void AddTo(ProgramCommand rule)
    {
        var command = rule.AddCommand("validate", "Validate a rules file and the stored alert settings", SeedLookup.Local);
        var file = new Argument<string>("FILE")
        {
            Description = "Path to the rules file [default: the seed's rules file]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        command.Add(file);
        command.SetHandler(run => CheckAsync(run, run.Arguments.GetValue(file)));
    }

    public static async Task<int> CheckAsync(CommandInvocation run, string? path)
    {
        var rules = LoadRules(run, path, out var resolvedPath);
        var line = $"{resolvedPath}: {ReportFormatter.FormatCount(rules.Rules.Length, "rule")}, "
            + $"{ReportFormatter.FormatCount(rules.Receivers.Count, "receiver")}, "
            + $"{ReportFormatter.FormatCount(rules.Routes.Length, "route")}";
        await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(line)).ConfigureAwait(false);
        var unmatched = await FindUnmatchedNamesAsync(run, rules).ConfigureAwait(false);
        foreach (var warning in rules.Warnings.Concat(RouteCoverageAnalyzer.GetWarnings(rules)).Concat(unmatched))
        {
            run.Context.WriteError(warning);
        }

        // Alerts without a route have been listed above in more detail.
        var calendar = new OnCallCalendar(rules, run.Context.Time.GetUtcNow().ToUnixTimeMilliseconds());
        foreach (var warning in calendar.Warnings.Where(warning => warning.Kind != NotificationWarningKind.NoRoute))
        {
            var remedy = warning.Kind switch
            {
                NotificationWarningKind.NoReceivers => "add receivers { NAME { type = … } } (see docs/notifications.md)",
                NotificationWarningKind.EscalationIgnored => "add a receiver to the route, or remove \"escalate\"",
                NotificationWarningKind.OnCallGap => "extend a schedule, or add a catch-all route",
                _ => "remove \"enabled = false\" from a receiver",
            };
            run.Context.WriteError($"{warning.Text}; {remedy}");
        }

        return ExitCodes.Success;
    }

    /// <summary>
    /// Returns a warning for each node, check or metric name that matches nothing. Returns no warnings if the seed is not running.
    /// </summary>
    private static async Task<IEnumerable<string>> FindUnmatchedNamesAsync(CommandInvocation run, RuleSet rules)
    {
        try
        {
            var query = RuleStatusReader.CreateValidationQuery(rules.Rules);
            if ((query is null && !new UnmatchedNameFinder(rules, []).FindInRules().Any()) || !IsSeedRunning(run.GetDataFolder()))
            {
                return [];
            }

            await using var link = run.OpenLink();
            var finder = await UnmatchedNameFinder.ReadAsync(link, rules).ConfigureAwait(false);
            var statuses = query is null ? new RuleStatusList() : await link.AskAsync<RuleStatusList>(query).ConfigureAwait(false);
            return finder.FindInRules().Concat(RuleStatusReader.GetWarnings(statuses));
        }
        catch (UserError e)
        {
            return [$"failed to validate node, check and metric names: {e.Message}"];
        }
    }

    private static bool IsSeedRunning(DataFolder folder) => SeedLock.ReadAddress(folder) is not null && SeedLock.IsHeld(folder);

    private static RuleSet LoadRules(CommandInvocation run, string? path, out string resolvedPath)
    {
        var defaultPath = run.GetRulesFilePath();
        var environment = (Func<string, string?>)run.Context.Environment.GetValueOrDefault;
        resolvedPath = path ?? defaultPath;
        var file = new RulesFile(resolvedPath, environment, new ChannelDependencies(run.Context.Time, environment), run.ReadStoredConfig());
        using var rootAccess = ServiceAccountScope.AccessAsRoot(resolvedPath);
        return path is null ? file.ReadOrDefault() : file.Read();
    }
}
