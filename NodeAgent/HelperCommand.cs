using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent;

/// <summary><c>NodeAgent helper</c>: systemd starts it as root for each request of the agent, with the connection as its input.</summary>
internal static class HelperCommand
{
    private const UnixFileMode OwnersFile = FileModes.GroupFile | UnixFileMode.OtherRead;

    public static void AddTo(ProgramCommand root) => root
        .Verb("helper", "Answers one request of the agent with rights that the agent lacks; systemd starts it")
        .OnRun(RunAsync);

    private static async Task<int> RunAsync(ProgramRun run)
    {
        var config = run.Settings.OptionalText(SettingsLoader.ConfigKey);
        if (config is not null && FileModes.IsWiderThan(config, OwnersFile))
        {
            throw new UserError(
                $"{config}: others than its owner can change this file, which allows what root does: chmod go-w {ShellWord.Of(config)}");
        }

        var allowed = HelperCatalog.AllowedBy(run.Settings);
        using var stop = new CancellationTokenSource();
        using var signals = new ProgramSignals(_ => stop.Cancel());
        await using var agent = Connection();
        var root = run.Settings.Text("monitor.agent.root").TrimEnd('/');
        var door = new HelperDoor(allowed, root, run.Context.Time, run.Context.Complain)
        {
            Actions = () => ActionRights.Of(run.Settings),
        };
        await door.AnswerAsync(agent, stop.Token).ConfigureAwait(false);
        return ExitCodes.Done;
    }

    /// <summary>The standard input, which systemd makes the connection.</summary>
    private static NetworkStream Connection()
    {
        try
        {
            return new NetworkStream(new Socket(new SafeSocketHandle(0, ownsHandle: false)), ownsSocket: true);
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            throw new UserError(
                "there is no request: systemd starts this verb for each; run systemctl start clustermonitor-helper.socket");
        }
    }
}
