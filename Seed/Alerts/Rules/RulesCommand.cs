using System.CommandLine;
using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>
/// <c>Seed rules check FILE</c> lists the mistakes in a file; <c>Seed rules test RULE --since 24h</c> lists when a rule would have fired.
/// </summary>
internal static class RulesCommand
{
    private const string TimeFormat = "yyyy-MM-dd HH:mm:ss'Z'";
    private static readonly TimeSpan ReplayPatience = TimeSpan.FromMinutes(5);

    public static void AddTo(ProgramCommand root)
    {
        var rules = root.Verb("rules", "Rules of alerts");
        var check = rules.Verb("check", "Reads a rules file as the seed would, and lists its mistakes");
        var file = new Argument<string>("FILE") { Description = "The file; without it, the seed's own", Arity = ArgumentArity.ZeroOrOne };
        check.Command.Add(file);
        check.OnRun(run => CheckAsync(run, run.Arguments.GetValue(file)));

        var test = rules.Verb("test", "Replays history and prints when a rule would have fired; needs the running seed");
        var rule = new Argument<string>("RULE") { Description = "Name of the check" };
        var since = new Option<string>("--since")
        {
            HelpName = "TIME",
            Description = "Length of the past: 1h, 24h, 7d",
            DefaultValueFactory = _ => "24h",
        }.Checked(OptionChecks.Duration);
        var from = new Option<string?>("--file")
        {
            HelpName = "FILE",
            Description = "The file with the rule [default: the seed's own]",
        };
        test.Add(rule, since, from);
        test.OnRun(run =>
        {
            HoconUnits.TryDuration(run.Arguments.GetValue(since)!, out var span);
            return TestAsync(run, run.Arguments.GetValue(rule)!, span, run.Arguments.GetValue(from));
        });
    }

    private static async Task<int> CheckAsync(ProgramRun run, string? path)
    {
        var rules = Read(run, path, out var read);
        var line = $"{read}: {rules.Rules.Length} rules, {rules.Receivers.Count} receivers, {rules.Routes.Length} routes";
        await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(line)).ConfigureAwait(false);
        var unmatched = await UnmatchedAsync(run, rules).ConfigureAwait(false);
        foreach (var doubt in rules.Doubts.Concat(RouteCoverage.Warnings(rules)).Concat(unmatched))
        {
            run.Context.Complain(doubt);
        }

        if (rules.Receivers.IsEmpty)
        {
            run.Context.Complain("nobody is notified of alerts: write receivers { NAME { type = … } }, see docs/RECEIVERS.md");
        }

        return ExitCodes.Done;
    }

    /// <summary>Only a running seed knows the nodes and services.</summary>
    private static async Task<IEnumerable<string>> UnmatchedAsync(ProgramRun run, RuleSet rules)
    {
        try
        {
            if (!new UnmatchedNames(rules, []).InRules().Any() || !IsSeedRunning(run.Folder()))
            {
                return [];
            }

            await using var link = run.OpenLink();
            return (await UnmatchedNames.ReadAsync(link, rules).ConfigureAwait(false)).InRules();
        }
        catch (UserError e)
        {
            return [$"names of nodes and services were not checked: {e.Message}"];
        }
    }

    private static bool IsSeedRunning(DataFolder folder)
    {
        if (SeedLock.WhereIs(folder) is null)
        {
            return false;
        }

        using var free = SeedLock.TryTake(folder, out _);
        return free is null;
    }

    private static RuleSet Read(ProgramRun run, string? path, out string read)
    {
        var own = run.RulesFile();
        var environment = (Func<string, string?>)run.Context.Environment.GetValueOrDefault;
        read = path ?? own;
        var file = new RulesFile(read, environment, new ChannelDependencies(run.Context.Time, environment));
        return path is null && !File.Exists(own) ? file.Default : file.Read();
    }

    private static async Task<int> TestAsync(ProgramRun run, string name, TimeSpan since, string? path)
    {
        var rules = Read(run, path, out var read);
        var rule = rules.Find(name)
            ?? throw new UserError($"{read} has no rule {name}{DidYouMean.Hint(name, rules.Rules.Select(r => r.Name))}");
        await using var link = run.OpenLink();
        var now = run.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var query = new ReplayQuery { Name = name, Rule = rule.Definition, FromMs = now - (long)since.TotalMilliseconds, ToMs = now };
        var answer = await link.AskAsync<ReplayAnswer>(query, ReplayPatience).ConfigureAwait(false);
        foreach (var firing in answer.Firings.OrderBy(f => f.FromMs))
        {
            await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(Line(firing))).ConfigureAwait(false);
        }

        var things = rule.Condition is StateCondition { IsAboutServices: true } ? "services" : "nodes";
        var fired = answer.Firings.Select(f => f.NodeId).Distinct().Count();
        var summary = $"{name} would have fired {answer.Total} times on {fired} of {answer.Nodes} {things} since {Say(answer.FromMs)}";
        await run.Context.Out.WriteLineAsync(summary).ConfigureAwait(false);
        if (answer.Total > answer.Firings.Count)
        {
            run.Context.Complain($"only the first {answer.Firings.Count} are listed");
        }

        if (answer.NodesFailed > 0)
        {
            run.Context.Complain($"of {answer.NodesFailed} nodes no history could be read");
        }

        return ExitCodes.Done;
    }

    private static string Line(ReplayedFiring firing)
    {
        var until = firing.ToMs > 0 ? Say(firing.ToMs) : "still so            ";
        var value = double.IsNaN(firing.Value) ? "" : Quantity.Say(firing.Value, firing.Unit);
        return $"{Say(firing.FromMs)}  {until}  {firing.Node}  {firing.Instance}  {value}".TrimEnd();
    }

    private static string Say(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString(TimeFormat, CultureInfo.InvariantCulture);
}
