using System.Net.Sockets;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>A fake container engine that serves HTTP on a Unix socket.</summary>
internal sealed class FakeContainerEngine : IDisposable
{
    /// <summary>A response body that is sent with status 500.</summary>
    public const string ServerError = """{"message":"internal error"}""";

    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _requestReceived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _serverTask;

    /// <summary>Creates an engine that serves a single path.</summary>
    /// <param name="socket">The socket path. Its directory is created if necessary.</param>
    /// <param name="path">The request path to serve, or null to never respond.</param>
    public FakeContainerEngine(string socket, string? path, string json)
        : this(path is null ? null : target => target == path ? json : null, socket)
    {
    }

    /// <summary>Creates an engine with a custom request handler.</summary>
    /// <param name="handler">Returns the response body for a request target, or null for a 404 response.</param>
    /// <param name="headers">Headers to add to every response, each terminated by CRLF.</param>
    public FakeContainerEngine(Func<string, string?>? handler, string socket, string headers = "")
    {
        Directory.CreateDirectory(Path.GetDirectoryName(socket)!);
        _listener.Bind(new UnixDomainSocketEndPoint(socket));
        _listener.Listen();
        _serverTask = ServeAsync(handler, headers);
    }

    /// <summary>Gets a task that completes when the first request is received.</summary>
    public Task RequestReceived => _requestReceived.Task;

    public void Dispose()
    {
        _stop.Cancel();
        _listener.Dispose();
        _serverTask.GetAwaiter().GetResult();
        _stop.Dispose();
    }

    private async Task ServeAsync(Func<string, string?>? handler, string headers)
    {
        try
        {
            while (true)
            {
                using var stream = new NetworkStream(await _listener.AcceptAsync(_stop.Token), ownsSocket: true);
                await ServeConnectionAsync(stream, handler, headers);
            }
        }
        catch (Exception) when (_stop.IsCancellationRequested)
        {
            // Exceptions are expected during shutdown.
        }
    }

    private async Task ServeConnectionAsync(NetworkStream stream, Func<string, string?>? handler, string headers)
    {
        try
        {
            using var reader = new StreamReader(stream);
            while (await reader.ReadLineAsync(_stop.Token) is { } request)
            {
                while (await reader.ReadLineAsync(_stop.Token) is { Length: > 0 })
                {
                    // Request headers are ignored.
                }

                _requestReceived.TrySetResult();
                if (handler is null)
                {
                    await new TaskCompletionSource().Task.WaitAsync(_stop.Token);
                }

                var (status, body) = handler!(request.Split(' ')[1]) switch
                {
                    null => ("404 Not Found", "{}"),
                    ServerError => ("500 Internal Server Error", ServerError),
                    var json => ("200 OK", json),
                };
                var response = $"HTTP/1.1 {status}\r\n{headers}Content-Length: {Encoding.UTF8.GetByteCount(body)}\r\n\r\n{body}";
                await stream.WriteAsync(Encoding.UTF8.GetBytes(response), _stop.Token);
            }
        }
        catch (IOException e) when (e.InnerException is SocketException)
        {
            // A collector that stops closes its connection in the middle of a request.
        }
    }
}
