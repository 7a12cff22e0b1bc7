using System.CommandLine;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Web;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Implements <c>Seed notify test RECEIVER</c>, which sends a test notification directly, so that a receiver can be verified without a
/// running seed. Environment secrets are resolved from the calling shell.
/// </summary>
internal static class NotifyCommand
{
    /// <returns>The <c>notify</c> command, to which further subcommands can be added.</returns>
    public static ProgramCommand AddTo(ProgramCommand root)
    {
        var notify = root.AddCommand("notify", "Manage notifications");
        var testCommand = notify.AddCommand("test", "Send a test notification to a receiver from this host");
        var name = new Argument<string>("RECEIVER") { Description = "Receiver name, or 'heartbeat'" };
        testCommand.Command.Add(name);
        testCommand.SetHandler(async run =>
        {
            var dependencies = CreateDependencies(run);
            if (IsHeartbeat(run, run.Arguments.GetValue(name)!))
            {
                return await SendHeartbeatAsync(run).ConfigureAwait(false);
            }

            await SendAsync(run, GetReceiver(run, run.Arguments.GetValue(name)!, dependencies), dependencies).ConfigureAwait(false);
            return ExitCodes.Success;
        });
        return notify;
    }

    /// <summary>Sends a test notification and prints its destination.</summary>
    /// <exception cref="UserError">Delivery failed.</exception>
    public static Task SendAsync(CommandInvocation run, Receiver receiver, ChannelDependencies dependencies) => SendAsync(
        run,
        receiver,
        dependencies,
        TestNotificationFactory.Create(
            receiver.Name,
            run.Settings.GetNodeName("monitor.name", Environment.MachineName),
            run.Context.Time,
            run.Context.Random,
            WebSettings.GetExternalUrl(
                WebSettings.From(run.Settings, run.GetDataFolder(), run.Context.Time), run.ReadSharedSettings().ExternalUrl)));

    /// <summary>Sends a notification without retries and prints its destination.</summary>
    /// <exception cref="UserError">Delivery failed.</exception>
    public static async Task SendAsync(
        CommandInvocation run, Receiver receiver, ChannelDependencies dependencies, Notification notification)
    {
        var context = run.Context;
        var startTimestamp = context.Time.GetTimestamp();
        var summary = await receiver.TrySendToAllAsync(notification, dependencies).ConfigureAwait(false);
        var elapsedSeconds = context.Time.GetElapsedTime(startTimestamp).TotalSeconds;
        if (!summary.IsDelivered)
        {
            throw new UserError(
                $"failed to notify {receiver.Name} ({receiver.Channel.Destination}): {summary.FormatFailure(hideResponses: false)}");
        }

        var line = $"Notification {summary.SuccessWord} in {elapsedSeconds:0.0}s: {receiver.Channel.Destination}{summary.FormatDetails()}";
        await context.Out.WriteLineAsync(ControlCharEscaper.Escape(line)).ConfigureAwait(false);
    }

    /// <summary>A receiver named <c>heartbeat</c> takes precedence, because the name is not reserved.</summary>
    private static bool IsHeartbeat(CommandInvocation run, string name) =>
        name == DeadMansSwitchConfig.Key && ReadRulesFile(run).Find(["receivers", name]) is not HoconObject
            && run.ReadStoredConfig().Current.Find(RulesDocument.ReceiversKey, name) is null;

    private static HoconObject ReadRulesFile(CommandInvocation run) => run.GetRulesFilePath() is var path && PathProbe.FileExists(path)
        ? HoconFile.Read(path, run.Context.Environment.GetValueOrDefault)
        : HoconObject.Empty;

    private static ChannelDependencies CreateDependencies(CommandInvocation run) =>
        new ChannelDependencies(run.Context.Time, run.Context.Environment.GetValueOrDefault).WithSettings(run.Settings);

    public static async Task<int> SendHeartbeatAsync(CommandInvocation run)
    {
        var file = run.GetRulesFilePath();
        var config = DeadMansSwitchConfig.Read(ReadRulesFile(run).Find([DeadMansSwitchConfig.Key]), CreateDependencies(run));
        if (config is null)
        {
            throw new UserError($"{DeadMansSwitchConfig.Key} is not configured in {file}; see docs/reference/receivers.md");
        }

        return await config.SendAsync().ConfigureAwait(false) is { } error
            ? throw new UserError($"failed to send heartbeat to {config.Url.DisplayText}: {error}")
            : await run.PrintAsync($"Heartbeat sent to {config.Url.DisplayText}").ConfigureAwait(false);
    }

    /// <exception cref="UserError">The receiver does not exist.</exception>
    public static Receiver GetReceiver(CommandInvocation run, string name, ChannelDependencies dependencies) =>
        new RulesFile(run.GetRulesFilePath(), run.Context.Environment.GetValueOrDefault, dependencies, run.ReadStoredConfig())
            .ReadReceiver(name);
}
