namespace ClusterMonitor.NodeAgent.Checks;

internal sealed class TcpProber(Dialler dialler) : IProber
{
    public async Task LookAsync(ProbeContext look)
    {
        var (host, port) = Target(look);
        using var socket = await dialler.ConnectAsync(host, port, look).ConfigureAwait(false);
    }

    public static HostPort Target(ProbeContext look, int? defaultPort = null) =>
        HostPort.TryParse(look.Task.Target, defaultPort, out var target, out var problem)
            ? target
            : throw CheckException.NotDone($"the target is {ReasonText.Quote(look.Task.Target)}; it {problem}");
}
