namespace ClusterMonitor.NodeAgent.Checks;

internal sealed class TcpProber(ProbeDialer dialer) : IProber
{
    public async Task ProbeAsync(ProbeContext context)
    {
        var (host, port) = ParseTarget(context);
        using var socket = await dialer.ConnectAsync(host, port, context).ConfigureAwait(false);
        if (context.Task.Exchange is { } exchange)
        {
            await using var stream = new NetworkStream(socket);
            context.BeginStep("sending the request");
            var request = exchange.SendBytes.IsEmpty ? Encoding.UTF8.GetBytes(exchange.Send) : exchange.SendBytes.Memory;
            await stream.WriteAsync(request, context.TimeoutToken).ConfigureAwait(false);
            await ExpectedTextReader.ReadAsync(stream.ReadAsync, exchange, context).ConfigureAwait(false);
        }
    }

    public static HostPort ParseTarget(ProbeContext context, int? defaultPort = null) =>
        HostPort.TryParse(context.Task.Target, defaultPort, out var target, out var error)
            ? target
            : throw CheckException.Skipped($"invalid target {CheckReasonFormatter.Quote(context.Task.Target)}: {error}");
}
