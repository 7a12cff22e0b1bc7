using System.Net;
using System.Net.Sockets;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

/// <summary>A TCP server on an ephemeral loopback port that passes each connection's raw stream to a handler.</summary>
internal sealed class LoopbackServer : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopCts = new();
    private readonly Func<Stream, CancellationToken, Task> _handler;
    private readonly Task _acceptTask;
    private int _connectionCount;

    public LoopbackServer(Func<Stream, CancellationToken, Task> handler)
    {
        _handler = handler;
        _listener.Start();
        _acceptTask = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public int ConnectionCount => Volatile.Read(ref _connectionCount);

    public string Url => $"http://127.0.0.1:{Port}/";

    /// <summary>Creates a server that maps the request line and headers to a raw response and then closes the connection.</summary>
    public static LoopbackServer RespondWith(Func<string, string> createResponse) => new(async (stream, cancellationToken) =>
    {
        var request = await ReadRequestAsync(stream, cancellationToken);
        await stream.WriteAsync(Encoding.Latin1.GetBytes(createResponse(request)), cancellationToken);
    });

    /// <summary>Creates a server that responds with a fixed prefix and then passes the stream to a callback.</summary>
    public static LoopbackServer StreamResponse(string prefix, Func<Stream, CancellationToken, Task> writeRemainder) =>
        new(async (stream, cancellationToken) =>
        {
            await ReadRequestAsync(stream, cancellationToken);
            await stream.WriteAsync(Encoding.UTF8.GetBytes(prefix), cancellationToken);
            await writeRemainder(stream, cancellationToken);
        });

    public static async Task<string> ReadRequestAsync(Stream stream, CancellationToken cancellationToken)
    {
        var text = new StringBuilder();
        var buffer = new byte[1];
        while (!text.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal) && await stream.ReadAsync(buffer, cancellationToken) > 0)
        {
            text.Append((char)buffer[0]);
        }

        return text.ToString();
    }

    public async ValueTask DisposeAsync()
    {
        await _stopCts.CancelAsync();
        _listener.Stop();
        await _acceptTask;
        _stopCts.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_stopCts.IsCancellationRequested)
        {
            try
            {
                var socket = await _listener.AcceptSocketAsync(_stopCts.Token);
                Interlocked.Increment(ref _connectionCount);
                _ = ServeAsync(new NetworkStream(socket, ownsSocket: true));
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private async Task ServeAsync(Stream stream)
    {
        await using var connection = stream;
        try
        {
            await _handler(stream, _stopCts.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The client disconnected or the server was disposed.
        }
    }
}
