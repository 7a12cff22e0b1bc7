using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class MuteCommand
{
    public static void AddTo(ProgramCommand parent)
    {
        AddMute(parent);
        AddUnmute(parent);
    }

    private static void AddMute(ProgramCommand parent)
    {
        var command = parent.AddCommand("mute", "Mute alerts that match all specified options");
        var id = new Argument<string?>("ID")
        {
            Description = "Alert ID. The mute also applies if the alert resolves and fires again",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var rule = new Option<string>("--rule") { HelpName = "PATTERN", Description = "Rule name pattern, such as filesystem-*" };
        var node = new Option<string>("--node") { HelpName = "PATTERN", Description = "Node name pattern, such as web-*" };
        var labels = new Option<string[]>("--label")
        {
            HelpName = "K=V",
            Description = "Label or attribute matcher, such as rack=a* (repeatable)",
        };
        var durationOption = new Option<string>(
            "--for")
        { HelpName = "DURATION", Description = "Duration, for example 30m, 2h or 1d" };
        durationOption.Validators.Add(OptionValidators.CreateValidator(durationOption.Name, Hocon.HoconUnits.GetMissingUnitError));
        var reason = new Option<string>(
            "--reason")
        { HelpName = "TEXT", Description = "Reason for muting the alerts", DefaultValueFactory = _ => "" };
        command.Add(id, rule, node, labels, durationOption, reason);
        command.SetHandler(run =>
        {
            var arguments = run.Arguments;
            var mute = new SetMute
            {
                AlertId = arguments.GetValue(id) ?? "",
                Rule = arguments.GetValue(rule) ?? "",
                Node = arguments.GetValue(node) ?? "",
                Reason = arguments.GetValue(reason),
            };
            foreach (var label in arguments.GetValue(labels) ?? [])
            {
                var (key, value) = label.Split('=', 2) is [{ Length: > 0 } k, { Length: > 0 } v]
                    ? (k, v)
                    : throw new UsageError($"invalid --label \"{label}\": expected K=V");
                mute.Labels[key] = value;
            }

            RequireNonEmpty(
                mute.AlertId + mute.Rule + mute.Node + string.Concat(mute.Labels.Keys),
                "specify an alert ID, --rule, --node or --label");
            var duration = TimeRangeOptions.ParseDuration(
                "--for", RequireNonEmpty(arguments.GetValue(durationOption) ?? "", "--for is required, for example --for 2h"), default);
            mute.ForMs = (long)duration.TotalMilliseconds;
            return OperatorCommandRunner.RunAsync(run, userName =>
            {
                mute.User = userName;
                return mute;
            });
        });
    }

    private static void AddUnmute(ProgramCommand parent)
    {
        var command = parent.AddCommand("unmute", "Resume notifications for muted alerts");
        var id = new Argument<string>("ID") { Description = "ID of the mute or muted alert, as shown by `clustermonitor alert list`" };
        command.Add(id);
        command.SetHandler(run => EndAsync(run, run.Arguments.GetRequiredValue(id)));
    }

    private static Task<int> EndAsync(CommandInvocation run, string id) => OperatorCommandRunner.RunAsync(run, userName => new EndMute
    {
        Id = RequireNonEmpty(id, "a mute ID is required; run `clustermonitor alert list` to list mutes"),
        User = userName,
    });

    private static string RequireNonEmpty(string value, string errorMessage) =>
        value.Length > 0 ? value : throw new UsageError(errorMessage);
}
