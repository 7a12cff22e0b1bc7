using System.CommandLine;

namespace ClusterMonitor.Tui;

internal static class SilenceCommand
{
    public static void Add(ProgramRunner runner)
    {
        var verb = runner.Root.Verb("silence", "Mutes alerts that match all given options");
        var id = new Argument<string?>("ID") { Description = "Id of an alert; with --end, of a silence", Arity = ArgumentArity.ZeroOrOne };
        var rule = new Option<string>("--rule") { HelpName = "PATTERN", Description = "Rules, such as filesystem-*" };
        var node = new Option<string>("--node") { HelpName = "PATTERN", Description = "Names of nodes, such as web-*" };
        var labels = new Option<string[]>("--label")
        {
            HelpName = "K=V",
            Description = "A label or attribute with a pattern, such as rack=a* (may be repeated)",
        };
        var length = new Option<string>("--for") { HelpName = "TIME", Description = "Duration: 30m, 2h, 1d" };
        length.Validators.Add(OptionChecks.Validator(length.Name, OptionChecks.DurationUnit));
        var why = new Option<string>("--why") { HelpName = "TEXT", Description = "A reason, shown with it", DefaultValueFactory = _ => "" };
        var end = new Option<bool>("--end") { Description = "End the silence ID instead" };
        verb.Add(id, rule, node, labels, length, why, end);
        verb.OnRun(run =>
        {
            var arguments = run.Arguments;
            var which = arguments.GetValue(id) ?? "";
            if (arguments.GetValue(end))
            {
                return OperatorVerb.RunAsync(
                    run, who => new EndSilence { Id = Given(which, "name the silence: Tui alerts lists them"), Who = who });
            }

            var silence = new SetSilence
            {
                AlertId = which,
                Rule = arguments.GetValue(rule) ?? "",
                Node = arguments.GetValue(node) ?? "",
                Why = arguments.GetValue(why),
            };
            foreach (var label in arguments.GetValue(labels) ?? [])
            {
                var (key, value) = label.Split('=', 2) is [{ Length: > 0 } k, { Length: > 0 } v]
                    ? (k, v)
                    : throw new UsageError($"--label is \"{label}\"; it must be K=V");
                silence.Labels[key] = value;
            }

            Given(
                silence.AlertId + silence.Rule + silence.Node + string.Concat(silence.Labels.Keys),
                "name what to silence: an alert's ID, --rule, --node or --label");
            var time = TimeSpanOptions.Duration("--for", Given(arguments.GetValue(length) ?? "", "add a time: --for 2h"), default);
            silence.ForMs = (long)time.TotalMilliseconds;
            return OperatorVerb.RunAsync(run, who =>
            {
                silence.Who = who;
                return silence;
            });
        });
    }

    private static string Given(string value, string otherwise) => value.Length > 0 ? value : throw new UsageError(otherwise);
}
