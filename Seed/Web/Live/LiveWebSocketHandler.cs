using System.Net.WebSockets;
using System.Text.Json;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Web.Endpoints;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ClusterMonitor.Seed.Web.Live;

/// <summary>
/// Serves live updates over one WebSocket per page. The client sends <c>fleet FRAME</c>, <c>numbers FRAME</c> (the fleet with all numeric
/// columns), <c>past MS</c>, <c>node NAME</c>, <c>node-values NAME</c> (without the metric descriptors if they match those last sent on
/// this connection), <c>node-at MS NAME</c>, <c>alerts FRAME</c> or <c>time</c>, where FRAME is the last frame received. Each request gets
/// one binary gzip-compressed JSON response when new data is available, and the client sends the next request after rendering. The first
/// request can be passed as <c>?ask=</c> to save a round trip.
/// </summary>
/// <param name="isAuthenticated">Returns true if the client is still signed in with the same rights.</param>
internal sealed class LiveWebSocketHandler(
    LiveFeedRegistry feeds, IActorRef router, ConnectionLimiter limiter, Func<HttpContext, bool> isAuthenticated)
{
    private const string AccessChangedReason = "session ended or permissions changed";
    private const int MaxRequestBytes = 1_000;

    /// <summary>
    /// Node details are sent about once per second even if there are no new samples. The extra 100 ms allows for a late sample.
    /// </summary>
    private const int MaxNodeUpdateIntervalMs = 1_100;

    /// <summary>Close code 1013 is not defined by RFC 6455, but is registered with IANA as "Try Again Later".</summary>
    private const WebSocketCloseStatus TryAgainLater = (WebSocketCloseStatus)1013;

    public async Task HandleAsync(HttpContext context)
    {
        if (!context.WebSockets.IsWebSocketRequest)
        {
            context.Response.StatusCode = StatusCodes.Status426UpgradeRequired;
            context.Response.Headers.Upgrade = "websocket";
            context.Response.Headers.Connection = "Upgrade";
            return;
        }

        // Acquire the slot before accepting the socket so that the eviction order matches the order in which clients connect.
        var evicted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var slot = limiter.Acquire(evicted.SetResult);
        using var socket = await context.WebSockets.AcceptWebSocketAsync().ConfigureAwait(false);
        try
        {
            await ProcessRequestsAsync(context, socket, slot, evicted.Task).ConfigureAwait(false);
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or AskTimeoutException
            or BadHttpRequestException { StatusCode: StatusCodes.Status503ServiceUnavailable })
        {
            // The client disconnected or the seed is temporarily unavailable. The client reconnects automatically.
        }
    }

    private async Task ProcessRequestsAsync(HttpContext context, WebSocket socket, ConnectionLimiter.Slot slot, Task evicted)
    {
        // A page loaded before an upgrade runs scripts that may be incompatible with this version.
        if (context.Request.Query["version"].ToString() is { Length: > 0 } version && version != ProgramContext.Version)
        {
            await socket.CloseOutputAsync(
                WebSocketCloseStatus.PolicyViolation, "version mismatch; reload the page", context.RequestAborted)
                    .ConfigureAwait(false);
            return;
        }

        // The scope is fixed for the lifetime of the socket because the socket is closed if the caller's permissions change.
        var caller = context.Features.GetRequiredFeature<Caller>();
        using var lease = feeds.Acquire(caller);
        LiveFrame? lastFrame = null;
        var sentMetrics = new List<MetricDescriptorProto>();
        var request = context.Request.Query["ask"].ToString() is { Length: > 0 } initialRequest
            ? initialRequest
            : await ReceiveRequestAsync(context, socket, evicted).ConfigureAwait(false);
        while (request is not null)
        {
            slot.RecordActivity();
            var (command, argument) = SplitFirstWord(request);
            lastFrame = await WaitForUpdateAsync(lease.Feed, command, argument, lastFrame, context.RequestAborted).ConfigureAwait(false);
            var response = await CreateResponseAsync(lease.Feed, caller, command, argument, sentMetrics, context.RequestAborted)
                .ConfigureAwait(false);

            // Revalidate before sending, because a concurrent node rename can cause the response to be filtered by a stale scope.
            if (caller.Scope is not null && !isAuthenticated(context))
            {
                await socket.CloseOutputAsync(WebSocketCloseStatus.PolicyViolation, AccessChangedReason, context.RequestAborted)
                    .ConfigureAwait(false);
                return;
            }

            await socket.SendAsync(response, WebSocketMessageType.Binary, endOfMessage: true, context.RequestAborted).ConfigureAwait(false);
            request = await ReceiveRequestAsync(context, socket, evicted).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the next request, or null if the client disconnected, was signed out or was evicted.</summary>
    private async Task<string?> ReceiveRequestAsync(HttpContext context, WebSocket socket, Task evicted)
    {
        var buffer = new byte[MaxRequestBytes];
        var receiveTask = socket.ReceiveAsync(new ArraySegment<byte>(buffer), context.RequestAborted);
        if (await Task.WhenAny(receiveTask, evicted).ConfigureAwait(false) == evicted)
        {
            await socket.CloseOutputAsync(TryAgainLater, "too many connections", context.RequestAborted).ConfigureAwait(false);
            return null;
        }

        var result = await receiveTask.ConfigureAwait(false);
        if (result.MessageType != WebSocketMessageType.Close && result.EndOfMessage && isAuthenticated(context))
        {
            return Encoding.UTF8.GetString(buffer, 0, result.Count);
        }

        var (closeStatus, closeReason) = result.MessageType == WebSocketMessageType.Close ? (WebSocketCloseStatus.NormalClosure, null)
            : result.EndOfMessage ? (WebSocketCloseStatus.PolicyViolation, AccessChangedReason)
            : (WebSocketCloseStatus.MessageTooBig, $"request exceeds {MaxRequestBytes} bytes");
        await socket.CloseOutputAsync(closeStatus, closeReason, context.RequestAborted).ConfigureAwait(false);
        return null;
    }

    /// <summary>
    /// Waits for the next update. Fleet requests wait for any change, node requests wait for the next sample, and all other requests wait
    /// for the next second.
    /// </summary>
    private static async Task<LiveFrame> WaitForUpdateAsync(
        LiveFeed feed, string command, string argument, LiveFrame? lastFrame, CancellationToken cancellationToken)
    {
        var frame = await feed.GetNextFrameAsync(lastFrame, cancellationToken).ConfigureAwait(false);
        while (lastFrame is not null && !HasUpdate())
        {
            frame = await feed.GetNextFrameAsync(frame, cancellationToken).ConfigureAwait(false);
        }

        return frame;

        bool HasUpdate() => command switch
        {
            "fleet" or "numbers" => true,
            "node" or "node-values" =>
                frame.UpdatedNodes.Contains(argument) || Math.Abs(frame.TimeMs - lastFrame.TimeMs) > MaxNodeUpdateIntervalMs,
            _ => frame.TimeMs / 1_000 != lastFrame.TimeMs / 1_000,
        };
    }

    /// <param name="sentMetrics">The metric descriptors in the last full node response on this connection. Updated in place.</param>
    private async Task<byte[]> CreateResponseAsync(
        LiveFeed feed,
        Caller caller,
        string command,
        string argument,
        List<MetricDescriptorProto> sentMetrics,
        CancellationToken cancellationToken)
    {
        try
        {
            switch (command)
            {
                case "time":
                    return feed.GetHeaderMessage();
                case "fleet":
                    return feed.GetFleetMessage(ParseInt64OrZero(argument));
                case "numbers":
                    return feed.GetFleetMessage(ParseInt64OrZero(argument), includeExtraColumns: true);
                case "past":
                    var query = new FleetAtQuery { TimeMs = ParseInt64OrZero(argument), IncludeStatus = true };
                    var snapshot = await router.AskAsync<FleetAt>(new CallerRequest(caller, query), cancellationToken)
                        .ConfigureAwait(false);
                    return CompressedResponse.CreateLiveMessage(writer => WriteSnapshot(writer, snapshot));
                case "node" or "node-values":
                    var detail = await router.AskAsync<NodeDetail>(
                        new CallerRequest(caller, new NodeQuery { Node = argument, IncludeForecasts = true }), cancellationToken)
                        .ConfigureAwait(false);
                    if (command == "node-values" && sentMetrics.SequenceEqual(detail.Metrics))
                    {
                        return feed.GetNodeValuesMessage(detail);
                    }

                    sentMetrics.Clear();
                    sentMetrics.AddRange(detail.Metrics);
                    return feed.GetNodeMessage(detail);
                case "node-at":
                    var (at, name) = SplitFirstWord(argument);
                    return CompressedResponse.CreateLiveMessage(new NodeDetailDto(
                        await HistoricalNodeReader.ReadAsync(router, caller, name, ParseInt64OrZero(at), cancellationToken)
                            .ConfigureAwait(false)));
                case "alerts":
                    return feed.GetAlertsMessage(ParseInt64OrZero(argument));
                default:
                    return CreateErrorMessage($"unknown command \"{command}\"", StatusCodes.Status400BadRequest);
            }
        }
        catch (BadHttpRequestException e)
        {
            return CreateErrorMessage(e.Message, e.StatusCode);
        }
    }

    private static byte[] CreateErrorMessage(string error, int statusCode) => CompressedResponse.CreateLiveMessage(writer =>
    {
        writer.WriteStartObject();
        writer.WriteString("error", error);
        writer.WriteNumber("status_code", statusCode);
        writer.WriteEndObject();
    });

    private static void WriteSnapshot(Utf8JsonWriter writer, FleetAt snapshot)
    {
        var columns = new ColumnarFleetSerializer();
        columns.Update(FleetState.From(snapshot));
        columns.Write(writer, includeExtraColumns: true);
    }

    private static (string First, string Remainder) SplitFirstWord(string text) =>
        text.IndexOf(' ', StringComparison.Ordinal) is > 0 and var space ? (text[..space], text[(space + 1)..]) : (text, "");

    private static long ParseInt64OrZero(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
