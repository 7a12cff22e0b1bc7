using System.CommandLine;

namespace ClusterMonitor.Seed.Alerts.Notify;

/// <summary>
/// <c>Seed notify test RECEIVER</c>: sends one message to one receiver, at once. It reads the file and connects to the server itself, with
/// or without a running seed: so a receiver can be tried before anything depends on it, and a fault is printed here and not only in a log.
/// Secrets in variables are those of this shell.
/// </summary>
internal static class NotifyCommand
{
    /// <returns>The command above, for other verbs about receivers.</returns>
    public static ProgramCommand AddTo(ProgramCommand root)
    {
        var notify = root.Verb("notify", "Messages to people");
        var verb = notify.Verb("test", "Sends a test message to a receiver at once, from this machine");
        var name = new Argument<string>("RECEIVER") { Description = "Name of the receiver in the rules file, or sign-of-life" };
        verb.Command.Add(name);
        verb.OnRun(async run =>
        {
            var needs = new ChannelDependencies(run.Context.Time, run.Context.Environment.GetValueOrDefault).With(run.Settings);
            if (run.Arguments.GetValue(name) == DeadMansSwitchConfig.Key)
            {
                return await SendSignAsync(run, needs).ConfigureAwait(false);
            }

            await SendAsync(run, Find(run, run.Arguments.GetValue(name)!, needs), needs).ConfigureAwait(false);
            return ExitCodes.Done;
        });
        return notify;
    }

    /// <summary>Sends a test message and prints where it went.</summary>
    /// <exception cref="UserError">It was not taken.</exception>
    public static Task SendAsync(ProgramRun run, Receiver receiver, ChannelDependencies needs) => SendAsync(
        run,
        receiver,
        needs,
        TestNotification.For(receiver.Name, run.Context.Time, run.Context.Dice, AlertSettings.PagesOf(run.Settings)));

    /// <summary>Sends any message, once, and prints where it went.</summary>
    /// <exception cref="UserError">It was not taken.</exception>
    public static async Task SendAsync(ProgramRun run, Receiver receiver, ChannelDependencies needs, Notification notification)
    {
        var context = run.Context;
        var began = context.Time.GetTimestamp();
        var delivery = await receiver.TryAsync(notification, needs).ConfigureAwait(false);
        await receiver.Channel.LeaveAsync().ConfigureAwait(false);
        var took = context.Time.GetElapsedTime(began).TotalSeconds;
        if (delivery.Outcome != DeliveryOutcome.Delivered)
        {
            var again = delivery.Outcome == DeliveryOutcome.Retry ? "a seed would try again" : "a seed would not try again";
            throw new UserError($"{receiver.Name}, {receiver.Channel.Where}: {delivery.Why} ({again})");
        }

        var remark = delivery.Why.Length > 0 ? $", {delivery.Why}" : "";
        var line = $"delivered: {receiver.Channel.Where}, in {took:0.0} s{remark}";
        await context.Out.WriteLineAsync(ControlCharEscaper.Escape(line)).ConfigureAwait(false);
    }

    private static async Task<int> SendSignAsync(ProgramRun run, ChannelDependencies needs)
    {
        var file = run.RulesFile();
        var plan = File.Exists(file)
            ? DeadMansSwitchConfig.Read(HoconFile.Read(file, run.Context.Environment.GetValueOrDefault).Find([DeadMansSwitchConfig.Key]), needs)
            : null;
        if (plan is null)
        {
            throw new UserError($"{file} has no {DeadMansSwitchConfig.Key}; docs/ALERTS.md shows how to write one");
        }

        return await plan.SendAsync().ConfigureAwait(false) is { } problem
            ? throw new UserError($"no sign of life reaches {plan.Url.Shown}: {problem}")
            : await run.PrintAsync($"delivered: {plan.Url.Shown}").ConfigureAwait(false);
    }

    /// <exception cref="UserError">The rules file has no such receiver.</exception>
    public static Receiver Find(ProgramRun run, string name, ChannelDependencies needs)
    {
        var path = run.RulesFile();
        if (!File.Exists(path))
        {
            throw new UserError($"{path} does not exist, so there are no receivers; docs/RECEIVERS.md shows how to write one");
        }

        var all = ReceiverSet.Read(HoconFile.Read(path, run.Context.Environment.GetValueOrDefault).Find(["receivers"]), needs).ByName;
        return all.GetValueOrDefault(name) ?? throw new UserError(all.IsEmpty
            ? $"{path} names no receivers; docs/RECEIVERS.md shows how to write one"
            : $"{path} has no receiver {name}; it has {string.Join(", ", all.Keys)}{DidYouMean.Hint(name, all.Keys)}");
    }
}
