namespace ClusterMonitor.NodeAgent.Checks;

internal sealed class TcpProber(ProbeDialer dialer) : IProber
{
    public async Task ProbeAsync(ProbeContext context)
    {
        var (host, port) = ParseTarget(context);
        using var socket = await dialer.ConnectAsync(host, port, context).ConfigureAwait(false);
    }

    public static HostPort ParseTarget(ProbeContext context, int? defaultPort = null) =>
        HostPort.TryParse(context.Task.Target, defaultPort, out var target, out var error)
            ? target
            : throw CheckException.Skipped($"invalid target {CheckReasonFormatter.Quote(context.Task.Target)}: {error}");
}
