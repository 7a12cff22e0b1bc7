using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web;

/// <summary>A request of a program. A <see cref="UserError"/> about its parameters or body is the answer to it.</summary>
internal sealed class ApiRequest(HttpContext http, IActorRef door, TimeProvider time)
{
    public IActorRef Door => door;
    public WebUser Guest => (WebUser)http.Items[nameof(WebUser)]!;

    /// <summary>Cancelled when the client has gone.</summary>
    public CancellationToken Gone => http.RequestAborted;

    /// <summary>The node, alert, silence or incident in the address.</summary>
    public string Name => http.Request.RouteValues.Values.OfType<string>().FirstOrDefault("");

    /// <summary>The second name in the address.</summary>
    public string Id => http.Request.RouteValues["id"] as string ?? "";

    /// <summary>The moment of the past that is asked for; null: the present.</summary>
    public long? AtMs => http.Request.Query["at"].Count == 0 ? null : Moment("at", Query("at"));

    /// <summary>A length of time in milliseconds.</summary>
    public static long Ms(string? text) => HoconUnits.TryDuration(text ?? "", out var length) && length >= TimeSpan.Zero
        ? (long)length.TotalMilliseconds
        : throw new UserError("for must be a time such as 30m or 2h");

    /// <summary>A parameter; empty when it is left out.</summary>
    public string Query(string name) => http.Request.Query[name].ToString();

    /// <summary>The metrics that are asked for, with attributes: <c>system.network.io{direction=receive}</c>.</summary>
    public IEnumerable<MetricSelector> Metrics(int most) =>
        http.Request.Query["metric"].OfType<string>().Where(m => m.Length > 0).Take(most).Select(m => MetricSelectors.Parse(m, []));

    /// <summary>The time range, <c>since</c> and <c>until</c>: each is a time, or how long ago.</summary>
    /// <param name="usual">The start if none is given.</param>
    public (long FromMs, long ToMs) Span(string usual)
    {
        var since = Query("since");
        var until = Query("until");
        return (Moment("since and until", since.Length > 0 ? since : usual), Moment("since and until", until.Length > 0 ? until : "now"));
    }

    public void LinkNext(string address) => http.Response.Headers.Link = $"<{address}>; rel=\"next\"";

    /// <exception cref="BadHttpRequestException">The seed refuses, or its actors have stopped.</exception>
    public Task<T> AskAsync<T>(object question, TimeSpan? patience = null) => door is ActorRefWithCell { Underlying.IsTerminated: true }
        ? throw new BadHttpRequestException("this seed is drained or stopping; use another seed", StatusCodes.Status503ServiceUnavailable)
        : door.AskAsync<T>(question, Gone, patience);

    /// <summary>Reads the body, whatever type the client gives it.</summary>
    public async Task<T> ReadAsync<T>()
    {
        try
        {
            return await JsonSerializer.DeserializeAsync(http.Request.Body, Json.Type<T>(), Gone).ConfigureAwait(false)
                ?? throw new JsonException();
        }
        catch (JsonException e)
        {
            throw new UserError("the body must be a JSON object, such as {\"for\": \"2h\", \"why\": \"moving the rack\"}", e);
        }
    }

    private long Moment(string name, string text) => TimeParser.TryParse(text, time, out var moment)
        ? moment.ToUnixTimeMilliseconds()
        : throw new UsageError($"{name} must be {TimeParser.Hint}");
}

internal static class SeedApiExtensions
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    /// <summary>Adds to the events that a viewer tried what only operators may.</summary>
    /// <returns>The answer to the viewer.</returns>
    public static string Refuse(this IActorRef door, WebUser viewer)
    {
        var refused = new RefusedPeer { Name = viewer.Name, Who = "viewer of the pages", Reason = "only operators may change anything" };
        door.Tell(refused, ActorRefs.NoSender);
        return "Only operators may do that: Seed web invite NAME --role operator.";
    }

    /// <exception cref="BadHttpRequestException">The seed refuses to answer.</exception>
    public static async Task<T> AskAsync<T>(this IActorRef door, object question, CancellationToken gone, TimeSpan? patience = null) =>
        await door.Ask<object>(question, patience ?? s_patience, gone).ConfigureAwait(false) switch
        {
            T answer => answer,
            QueryRefused no => throw new BadHttpRequestException(
                no.Text,
                no.Reason switch
                {
                    QueryRefusal.UnknownNode or QueryRefusal.UnknownMetric => StatusCodes.Status404NotFound,
                    QueryRefusal.Unavailable => StatusCodes.Status503ServiceUnavailable,
                    _ => StatusCodes.Status400BadRequest,
                }),
            var other => throw new InvalidOperationException($"{question.GetType().Name} was answered by {other.GetType().Name}"),
        };
}
