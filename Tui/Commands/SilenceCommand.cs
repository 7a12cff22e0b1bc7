using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class SilenceCommand
{
    public static void Register(ProgramRunner runner)
    {
        var command = runner.Root.AddCommand("silence", "Mutes alerts that match all given options");
        var id = new Argument<string?>("ID") { Description = "Id of an alert; with --end, of a silence", Arity = ArgumentArity.ZeroOrOne };
        var rule = new Option<string>("--rule") { HelpName = "PATTERN", Description = "Rules, such as filesystem-*" };
        var node = new Option<string>("--node") { HelpName = "PATTERN", Description = "Names of nodes, such as web-*" };
        var labels = new Option<string[]>("--label")
        {
            HelpName = "K=V",
            Description = "A label or attribute with a pattern, such as rack=a* (may be repeated)",
        };
        var durationOption = new Option<string>("--for") { HelpName = "TIME", Description = "Duration: 30m, 2h, 1d" };
        durationOption.Validators.Add(OptionValidators.CreateValidator(durationOption.Name, OptionValidators.ValidateDurationUnit));
        var reason = new Option<string>("--why") { HelpName = "TEXT", Description = "A reason, shown with it", DefaultValueFactory = _ => "" };
        var end = new Option<bool>("--end") { Description = "End the silence ID instead" };
        command.Add(id, rule, node, labels, durationOption, reason, end);
        command.SetHandler(run =>
        {
            var arguments = run.Arguments;
            var targetId = arguments.GetValue(id) ?? "";
            if (arguments.GetValue(end))
            {
                return OperatorCommandRunner.RunAsync(
                    run, userName => new EndSilence { Id = RequireNonEmpty(targetId, "name the silence: Tui alerts lists them"), Who = userName });
            }

            var silence = new SetSilence
            {
                AlertId = targetId,
                Rule = arguments.GetValue(rule) ?? "",
                Node = arguments.GetValue(node) ?? "",
                Why = arguments.GetValue(reason),
            };
            foreach (var label in arguments.GetValue(labels) ?? [])
            {
                var (key, value) = label.Split('=', 2) is [{ Length: > 0 } k, { Length: > 0 } v]
                    ? (k, v)
                    : throw new UsageError($"--label is \"{label}\"; it must be K=V");
                silence.Labels[key] = value;
            }

            RequireNonEmpty(
                silence.AlertId + silence.Rule + silence.Node + string.Concat(silence.Labels.Keys),
                "name what to silence: an alert's ID, --rule, --node or --label");
            var duration = TimeRangeOptions.ParseDuration("--for", RequireNonEmpty(arguments.GetValue(durationOption) ?? "", "add a time: --for 2h"), default);
            silence.ForMs = (long)duration.TotalMilliseconds;
            return OperatorCommandRunner.RunAsync(run, userName =>
            {
                silence.Who = userName;
                return silence;
            });
        });
    }

    private static string RequireNonEmpty(string value, string errorMessage) => value.Length > 0 ? value : throw new UsageError(errorMessage);
}
