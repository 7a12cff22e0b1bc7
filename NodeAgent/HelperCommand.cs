using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent;

/// <summary><c>NodeAgent helper</c>: systemd starts it as root for each request of the agent, with the connection as its input.</summary>
internal static class HelperCommand
{
    public static void AddTo(ProgramCommand root) => root
        .Verb("helper", "Answers one request of the agent with rights that the agent lacks; systemd starts it")
        .OnRunWithLoader(RunAsync);

    private static async Task<int> RunAsync(ProgramContext context, Func<Action<string>, MonitorSettings> load)
    {
        using var stop = new CancellationTokenSource();
        using var signals = new ProgramSignals(_ => stop.Cancel());
        await using var agent = Connection();
        var server = new HelperServer(() => HelperConfig.Load(load), context.Time, context.Complain);
        await server.AnswerAsync(agent, stop.Token).ConfigureAwait(false);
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
