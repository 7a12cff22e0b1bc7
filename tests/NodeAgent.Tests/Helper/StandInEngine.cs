using System.Net.Sockets;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>An engine of containers on a Unix socket: it knows one path, or never answers.</summary>
internal sealed class StandInEngine : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _serving;

    /// <param name="socket">Its folder is made.</param>
    /// <param name="path">The path that it knows; null: it never answers.</param>
    public StandInEngine(string socket, string? path, string json)
        : this(path is null ? null : target => target == path ? json : null, socket)
    {
    }

    /// <param name="respond">Returns the body for a request target, or null for 404.</param>
    /// <param name="headers">Added to each response; each ends with CRLF.</param>
    public StandInEngine(Func<string, string?>? respond, string socket, string headers = "")
    {
        Directory.CreateDirectory(Path.GetDirectoryName(socket)!);
        _listener.Bind(new UnixDomainSocketEndPoint(socket));
        _listener.Listen();
        _serving = ServeAsync(respond, headers);
    }

    /// <summary>Completed by the first request.</summary>
    public Task Asked => _asked.Task;

    public void Dispose()
    {
        _stop.Cancel();
        _listener.Dispose();
        _serving.GetAwaiter().GetResult();
        _stop.Dispose();
    }

    private async Task ServeAsync(Func<string, string?>? respond, string headers)
    {
        try
        {
            while (true)
            {
                using var asker = new NetworkStream(await _listener.AcceptAsync(_stop.Token), ownsSocket: true);
                using var reader = new StreamReader(asker);
                while (await reader.ReadLineAsync(_stop.Token) is { } request)
                {
                    while (await reader.ReadLineAsync(_stop.Token) is { Length: > 0 })
                    {
                        // headers
                    }

                    _asked.TrySetResult();
                    if (respond is null)
                    {
                        await new TaskCompletionSource().Task.WaitAsync(_stop.Token);
                    }

                    var (status, body) = respond!(request.Split(' ')[1]) is { } json ? ("200 OK", json) : ("404 Not Found", "{}");
                    var answer = $"HTTP/1.1 {status}\r\n{headers}Content-Length: {Encoding.UTF8.GetByteCount(body)}\r\n\r\n{body}";
                    await asker.WriteAsync(Encoding.UTF8.GetBytes(answer), _stop.Token);
                }
            }
        }
        catch (Exception) when (_stop.IsCancellationRequested)
        {
            // its end
        }
    }
}
