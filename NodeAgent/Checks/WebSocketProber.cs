using System.Net.WebSockets;
using System.Security.Cryptography;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Checks that a URL accepts a WebSocket connection (RFC 6455), and optionally exchanges a message.</summary>
internal sealed class WebSocketProber(ProbeDialer dialer) : IProber
{
    /// <summary>RFC 6455, section 1.3.</summary>
    private const string AcceptGuid = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly HttpProber _httpProber = new(dialer);

    public async Task ProbeAsync(ProbeContext context)
    {
        if (!HostNames.TryParseWebSocketUrl(context.Task.Target, out var url))
        {
            throw CheckException.Skipped("invalid target: must be a ws:// or wss:// URL");
        }

        var handshake = CreateHandshake(context.Task.Http);
        using var response = await _httpProber.GetResponseAsync(url, handshake, context).ConfigureAwait(false);
        await _httpProber.ValidateHeadersAsync(response, handshake, context).ConfigureAwait(false);
        var stream = await response.Content.ReadAsStreamAsync(context.TimeoutToken).ConfigureAwait(false);
        using var socket = WebSocket.CreateFromStream(stream, new WebSocketCreationOptions());
        if (context.Task.Exchange is { Send: { Length: > 0 } message })
        {
            context.BeginStep("sending the message");
            await socket.SendAsync(Encoding.UTF8.GetBytes(message), WebSocketMessageType.Text, endOfMessage: true, context.TimeoutToken)
                .ConfigureAwait(false);
        }

        if (context.Task.Exchange is { Expect.Length: > 0 } exchange)
        {
            await ExpectedTextReader.ReadAsync((buffer, token) => ReceiveAsync(socket, buffer, token), exchange, context)
                .ConfigureAwait(false);
        }

        await CloseAsync(socket, context).ConfigureAwait(false);
    }

    /// <summary>Browsers do not follow a redirect of the handshake.</summary>
    private static HttpOptions CreateHandshake(HttpOptions? options)
    {
        var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(16));
        var handshake = options?.Clone() ?? new HttpOptions();
        handshake.DisableRedirects = true;
        handshake.Headers["Connection"] = "Upgrade";
        handshake.Headers["Upgrade"] = "websocket";
        handshake.Headers["Sec-WebSocket-Version"] = "13";
        handshake.Headers["Sec-WebSocket-Key"] = key;
        handshake.Statuses.Add((int)HttpStatusCode.SwitchingProtocols);
        handshake.ResponseHeaders["Sec-WebSocket-Accept"] =
            Convert.ToBase64String(SHA1.HashData(Encoding.ASCII.GetBytes(key + AcceptGuid)));
        return handshake;
    }

    /// <summary>Appends a line break to each message, so that the expected text cannot match by joining two messages.</summary>
    private static async ValueTask<int> ReceiveAsync(WebSocket socket, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        ValueWebSocketReceiveResult result;
        do
        {
            result = await socket.ReceiveAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        while (result is { Count: 0, EndOfMessage: false });

        if (result.MessageType == WebSocketMessageType.Close || !result.EndOfMessage || result.Count == buffer.Length)
        {
            return result.Count;
        }

        buffer.Span[result.Count] = (byte)'\n';
        return result.Count + 1;
    }

    private static async Task CloseAsync(WebSocket socket, ProbeContext context)
    {
        context.Result.Phases.TotalUs = context.ElapsedUs;
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(context.TimeoutToken);
        timeoutSource.CancelAfter(CloseTimeout);
        try
        {
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, timeoutSource.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is WebSocketException or IOException or OperationCanceledException)
        {
            // The closing handshake is a courtesy to the server, and many servers do not complete it.
        }
    }
}
