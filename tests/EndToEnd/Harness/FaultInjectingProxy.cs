using System.Net;
using System.Net.Sockets;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>A TCP proxy to a loopback port or another endpoint that can throttle responses and interrupt connections.</summary>
internal sealed class FaultInjectingProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _shutdown = new();
    private readonly EndPoint _target;
    private readonly int _bytesPerSecond;
    private TaskCompletionSource _closed = new();
    private int _generation;

    public FaultInjectingProxy(int targetPort, int bytesPerSecond = int.MaxValue)
        : this(new IPEndPoint(IPAddress.Loopback, targetPort), bytesPerSecond)
    {
    }

    public FaultInjectingProxy(EndPoint target, int bytesPerSecond = int.MaxValue)
    {
        (_target, _bytesPerSecond) = (target, bytesPerSecond);
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>
    /// Silently drops all traffic on existing connections, like a firewall that has lost its connection state. New connections are not
    /// affected.
    /// </summary>
    public void BlackholeConnections() => Interlocked.Increment(ref _generation);

    /// <summary>Closes all existing connections. New connections are not affected.</summary>
    public void CloseConnections() => Interlocked.Exchange(ref _closed, new TaskCompletionSource()).SetResult();

    /// <summary>Closes all existing connections and refuses new ones.</summary>
    public void Stop()
    {
        _listener.Stop();
        CloseConnections();
    }

    public void Dispose()
    {
        _shutdown.Cancel();
        _listener.Stop();
        _shutdown.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_shutdown.IsCancellationRequested)
        {
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync(_shutdown.Token), _generation);
        }
    }

    private async Task ForwardAsync(TcpClient client, int generation)
    {
        using var socket = _target is DnsEndPoint
            ? new Socket(SocketType.Stream, ProtocolType.Tcp)
            : new Socket(_target.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        using (client)
        {
            client.NoDelay = true;
            await socket.ConnectAsync(_target, _shutdown.Token);
            await using var upstream = new NetworkStream(socket);

            // Closing both directions when one ends would reset the connection and discard data that is still in flight.
            var downstream = client.GetStream();
            await Task.WhenAny(
                _closed.Task,
                Task.WhenAll(
                    ForwardDirectionAsync(downstream, upstream, int.MaxValue),
                    ForwardDirectionAsync(upstream, downstream, _bytesPerSecond)));
        }

        async Task ForwardDirectionAsync(NetworkStream source, NetworkStream destination, int bytesPerSecond)
        {
            try
            {
                await CopyAsync(source, destination, bytesPerSecond);
            }
            finally
            {
                destination.Socket.Shutdown(SocketShutdown.Send);
            }
        }

        async Task CopyAsync(NetworkStream source, NetworkStream destination, int bytesPerSecond)
        {
            var buffer = new byte[Math.Min(16 << 10, bytesPerSecond / 20)];
            for (int count; (count = await source.ReadAsync(buffer, _shutdown.Token)) > 0 || generation != _generation;)
            {
                var delay = generation == _generation
                    ? TimeSpan.FromMilliseconds(count * 1000L / bytesPerSecond)
                    : Timeout.InfiniteTimeSpan;
                await Task.Delay(delay, _shutdown.Token);
                await destination.WriteAsync(buffer.AsMemory(0, count), _shutdown.Token);
            }
        }
    }
}
