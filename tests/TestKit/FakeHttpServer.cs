using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;

namespace ClusterMonitor.TestKit;

public sealed record RecordedRequest(string Method, string Target, IReadOnlyDictionary<string, string> Headers, string Body)
{
    public JsonElement Json => JsonDocument.Parse(Body).RootElement;

    public Dictionary<string, string> Form =>
        Body.Split('&').Select(p => p.Split('=')).ToDictionary(p => p[0], p => WebUtility.UrlDecode(p[1]));
}

/// <summary>
/// An HTTP server that records requests. <see cref="AcceptedRequests"/> contains one successful request per Idempotency-Key.
/// </summary>
/// <param name="handler">
/// Returns the status (for example, <c>200 OK</c>) and the body, or null to close the connection without a response. The status
/// <c>stall</c> never responds.
/// </param>
public sealed class FakeHttpServer(Func<RecordedRequest, int, (string Status, string Body)?> handler) : IAsyncDisposable
{
    private readonly ConcurrentQueue<RecordedRequest> _requests = new();
    private readonly ConcurrentDictionary<string, RecordedRequest> _acceptedRequests = new();
    private ScriptedServer? _server;

    public string Url => $"http://127.0.0.1:{Server.Port}";
    public IReadOnlyList<RecordedRequest> Requests => [.. _requests];
    public IReadOnlyDictionary<string, RecordedRequest> AcceptedRequests => _acceptedRequests;

    private ScriptedServer Server => _server ??= new ScriptedServer(ServeAsync);

    public static FakeHttpServer WithResponse(string status, string body = "") => new((_, _) => (status, body));

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await _server.DisposeAsync();
        }
    }

    private async Task ServeAsync(ScriptedServer.ScriptedConnection session)
    {
        var requestLine = (await session.ReceiveAsync()).Split(' ');
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        while (await session.ReceiveAsync() is { Length: > 0 } header)
        {
            var colon = header.IndexOf(':', StringComparison.Ordinal);
            headers[header[..colon]] = header[(colon + 1)..].Trim();
        }

        var body = headers.TryGetValue("Content-Length", out var length)
            ? await session.ReceiveAsync(int.Parse(length, CultureInfo.InvariantCulture))
            : "";
        var request = new RecordedRequest(requestLine[0], requestLine[1], headers, body);
        _requests.Enqueue(request);
        if (handler(request, session.ConnectionNumber) is not { } response)
        {
            return;
        }

        if (response.Status == "stall")
        {
            await session.StallAsync();
        }

        if (response.Status.StartsWith('2') && headers.TryGetValue("Idempotency-Key", out var key))
        {
            _acceptedRequests.TryAdd(key, request);
        }

        await session.SendAsync(
            $"HTTP/1.1 {response.Status}\r\nContent-Length: {Encoding.UTF8.GetByteCount(response.Body)}\r\nConnection: "
                + $"close\r\n\r\n{response.Body}");
    }
}
