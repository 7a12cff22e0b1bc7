using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Cli;

/// <summary>
/// Implements <c>NodeAgent helper</c>. systemd starts one instance as root for each agent request and passes the connection as standard
/// input.
/// </summary>
internal static class HelperCommand
{
    public static void AddTo(ProgramCommand root)
    {
        var command = root.AddCommand("helper", "Handle one privileged request from the agent (started by systemd)", SeedLookup.None);
        command.Command.Hidden = true;
        command.SetHandlerWithLoader(RunAsync);
    }

    private static async Task<int> RunAsync(ProgramContext context, Func<Action<string>, MonitorSettings> loadSettings)
    {
        using var stopSource = new CancellationTokenSource();
        using var signals = new ProgramSignals(_ => stopSource.Cancel());
        await using var connection = OpenConnection();
        var server = new HelperServer(() => HelperConfig.Load(loadSettings), context.Time, context.WriteError);
        await server.HandleRequestAsync(connection, stopSource.Token).ConfigureAwait(false);
        return ExitCodes.Success;
    }

    /// <summary>Opens the socket that systemd passes as standard input.</summary>
    private static NetworkStream OpenConnection()
    {
        try
        {
            return new NetworkStream(new Socket(new SafeSocketHandle(0, ownsHandle: false)), ownsSocket: true);
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            throw new UserError(
                "this command must be started by systemd socket activation; run `systemctl start clustermonitor-helper.socket`");
        }
    }
}
