using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Tui.Commands.Entries;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Implements <c>receiver add TYPE</c> for the types that access the seed host, which the store refuses. Sends a test notification, and
/// adds the receiver to the rules file.
/// </summary>
internal static class AddReceiverCommand
{
    public static async Task<int> RunAsync(CommandInvocation run, ReceiverOptions options)
    {
        var (name, path) = (options.GetName(run), run.GetRulesFilePath());
        Func<string, string?> environment = run.Context.Environment.GetValueOrDefault;
        var dependencies = new ChannelDependencies(run.Context.Time, environment).WithSettings(run.Settings);
        var writer = new RulesFileWriter(path, environment, dependencies, run.ReadStoredConfig());
        writer.EnsureNameAvailable("receivers", name);

        var values = await options.ReadAsync(run, findChat: null).ConfigureAwait(false);
        var block = new HoconObject(
            [CreateField("type", options.Type), .. values.Select(entry => CreateField(entry.Field.Key, entry.Value))],
            CreateOrigin("type"));
        var receiver = ReceiverSet.Read(new HoconObject([new(name, block)], block.Origin), dependencies).ByName[name];
        await SendTestNotificationAsync(run, receiver, dependencies).ConfigureAwait(false);

        var comment = $"{run.Context.Time.GetUtcNow():yyyy-MM-dd HH:mm'Z'}, added by `clustermonitor receiver add`";
        var rules = writer.Add("receivers", name, block, comment);
        var isRouted = rules.Routes.Any(route => route.Steps.Any(step => step.Receivers.Contains(name)));
        var message = $"Added receiver {name} to {path}; {(isRouted ? "it will receive alerts" : "no route uses it yet")}";
        await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(message)).ConfigureAwait(false);
        return ExitCodes.Success;
    }

    /// <summary>Sends a notification without retries and prints its destination.</summary>
    /// <exception cref="UserError">Delivery failed.</exception>
    private static async Task SendTestNotificationAsync(CommandInvocation run, Receiver receiver, ChannelDependencies dependencies)
    {
        var (context, settings) = (run.Context, run.Settings);
        var web = WebSettings.From(settings, run.GetDataFolder(), context.Time);
        var notification = TestNotificationFactory.Create(
            receiver.Name,
            settings.GetNodeName("monitor.name", Environment.MachineName),
            context.Time,
            context.Random,
            WebSettings.GetExternalUrl(web, run.ReadSharedSettings().ExternalUrl));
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

    private static KeyValuePair<string, HoconValue> CreateField(string key, string value) =>
        new(key, new HoconScalar(value, quoted: true, CreateOrigin(key)));

    private static HoconOrigin CreateOrigin(string key) => new($"--{key}", 0, 0);
}
