using System.Net.WebSockets;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web;

/// <summary>
/// One socket for each page. The page asks (<c>fleet FRAME</c> with the number of the one that it has, <c>numbers FRAME</c> for the same
/// with all numbers of nodes, <c>past MS</c>, <c>node NAME</c>, <c>node-at MS NAME</c>, <c>alerts FRAME</c> or <c>time</c>) and gets one
/// answer: gzipped JSON as a binary message. It asks again when that is drawn, and gets an answer when there is something new. The first
/// question may be in the address, <c>?ask=</c>, which saves a round trip.
/// </summary>
/// <param name="mayLook">Whether the browser is still signed in.</param>
internal sealed class LiveSocket(LiveFeed feed, IActorRef door, ConnectionLimiter places, Func<HttpContext, bool> mayLook)
{
    private const int LongestQuestion = 1_000;

    /// <summary>A node without samples is sent once a second; its next sample may be a little late.</summary>
    private const int LongestWaitMs = 1_100;

    /// <summary>RFC 6455 leaves 1013 to the registry of close codes, where it is "Try Again Later".</summary>
    private const WebSocketCloseStatus TryAgainLater = (WebSocketCloseStatus)1013;

    public async Task ServeAsync(HttpContext http)
    {
        if (!http.WebSockets.IsWebSocketRequest)
        {
            http.Response.StatusCode = StatusCodes.Status426UpgradeRequired;
            http.Response.Headers.Upgrade = "websocket";
            http.Response.Headers.Connection = "Upgrade";
            return;
        }

        // Pages get their places in the order in which they hear that they are connected.
        var isNeeded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var place = places.Take(isNeeded.SetResult);
        using var socket = await http.WebSockets.AcceptWebSocketAsync().ConfigureAwait(false);
        try
        {
            await TalkAsync(http, socket, place, isNeeded.Task).ConfigureAwait(false);
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or AskTimeoutException
            or BadHttpRequestException { StatusCode: StatusCodes.Status503ServiceUnavailable })
        {
            // The page is gone, or the seed does not answer it just now: the page dials again.
        }
    }

    private async Task TalkAsync(HttpContext http, WebSocket socket, ConnectionLimiter.Place place, Task isNeeded)
    {
        // A page that was open when the seed was updated has scripts that the new one may not understand.
        if (http.Request.Query["version"].ToString() is { Length: > 0 } version && version != ProgramContext.Version)
        {
            await socket.CloseOutputAsync(
                WebSocketCloseStatus.PolicyViolation, "reload: this page is of another version than the seed", http.RequestAborted)
                    .ConfigureAwait(false);
            return;
        }

        LiveFrame? shown = null;
        var question = http.Request.Query["ask"].ToString() is { Length: > 0 } first
            ? first
            : await HearAsync(http, socket, isNeeded).ConfigureAwait(false);
        while (question is not null)
        {
            place.Speak();
            var (what, about) = Cut(question);
            shown = await NewsAsync(what, about, shown, http.RequestAborted).ConfigureAwait(false);
            var answer = await AnswerAsync(what, about, http.RequestAborted).ConfigureAwait(false);
            await socket.SendAsync(answer, WebSocketMessageType.Binary, endOfMessage: true, http.RequestAborted).ConfigureAwait(false);
            question = await HearAsync(http, socket, isNeeded).ConfigureAwait(false);
        }
    }

    /// <summary>The next question; null: the page is gone, has lost its access, or gives its place to another.</summary>
    private async Task<string?> HearAsync(HttpContext http, WebSocket socket, Task isNeeded)
    {
        var buffer = new byte[LongestQuestion];
        var hearing = socket.ReceiveAsync(new ArraySegment<byte>(buffer), http.RequestAborted);
        if (await Task.WhenAny(hearing, isNeeded).ConfigureAwait(false) == isNeeded)
        {
            await socket.CloseOutputAsync(TryAgainLater, "another page needs the place", http.RequestAborted).ConfigureAwait(false);
            return null;
        }

        var question = await hearing.ConfigureAwait(false);
        if (question.MessageType != WebSocketMessageType.Close && question.EndOfMessage && mayLook(http))
        {
            return Encoding.UTF8.GetString(buffer, 0, question.Count);
        }

        var (why, text) = question.MessageType == WebSocketMessageType.Close ? (WebSocketCloseStatus.NormalClosure, null)
            : question.EndOfMessage ? (WebSocketCloseStatus.PolicyViolation, "signed out")
            : (WebSocketCloseStatus.MessageTooBig, $"a question has at most {LongestQuestion} bytes");
        await socket.CloseOutputAsync(why, text, http.RequestAborted).ConfigureAwait(false);
        return null;
    }

    /// <summary>Waits for news: of the fleet for anything, of a node for its next sample, of all else for the next second.</summary>
    private async Task<LiveFrame> NewsAsync(string what, string about, LiveFrame? shown, CancellationToken gone)
    {
        var frame = await feed.AfterAsync(shown, gone).ConfigureAwait(false);
        while (shown is not null && !IsNews())
        {
            frame = await feed.AfterAsync(frame, gone).ConfigureAwait(false);
        }

        return frame;

        bool IsNews() => what switch
        {
            "fleet" or "numbers" => true,
            "node" => frame.Sampled.Contains(about) || Math.Abs(frame.TimeMs - shown.TimeMs) > LongestWaitMs,
            _ => frame.TimeMs / 1_000 != shown.TimeMs / 1_000,
        };
    }

    private async Task<byte[]> AnswerAsync(string what, string about, CancellationToken gone)
    {
        try
        {
            switch (what)
            {
                case "time":
                    return feed.Time();
                case "fleet":
                    return feed.Fleet(Number(about));
                case "numbers":
                    return feed.Fleet(Number(about), withRare: true);
                case "past":
                    var past = await door.AskAsync<FleetAt>(new FleetAtQuery { TimeMs = Number(about) }, gone).ConfigureAwait(false);
                    return CompressedResponse.Live(json => WritePast(json, past));
                case "node":
                    return feed.Node(await door.AskAsync<NodeDetail>(new NodeQuery { Node = about }, gone).ConfigureAwait(false));
                case "node-at":
                    var (at, name) = Cut(about);
                    return CompressedResponse.Live(
                        new NodeDetailDto(await NodeAtTime.ReadAsync(door, name, Number(at), gone).ConfigureAwait(false)));
                case "alerts":
                    return feed.Alerts(Number(about));
                default:
                    return CompressedResponse.Live(new ErrorDto($"there is no question \"{what}\""));
            }
        }
        catch (BadHttpRequestException e)
        {
            return CompressedResponse.Live(new ErrorDto(e.Message));
        }
    }

    private static void WritePast(Utf8JsonWriter json, FleetAt past)
    {
        var columns = new FleetColumns();
        columns.Take(FleetState.Of(past));
        columns.Write(json, withRare: true);
    }

    private static (string Word, string About) Cut(string text) =>
        text.IndexOf(' ', StringComparison.Ordinal) is > 0 and var space ? (text[..space], text[(space + 1)..]) : (text, "");

    private static long Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
