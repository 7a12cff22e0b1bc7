using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Web.SignIn;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>
/// Wraps an API request. A <see cref="UserError"/> caused by its parameters or body is returned to the client as an error response.
/// </summary>
internal sealed class ApiRequest(HttpContext context, IActorRef router, TimeProvider time)
{
    public IActorRef Router => router;

    public HttpContext HttpContext => context;

    public Credential Credential => context.Features.GetRequiredFeature<Credential>();

    public Caller Caller => context.Features.GetRequiredFeature<Caller>();

    /// <summary>Gets a token that is canceled when the client disconnects.</summary>
    public CancellationToken RequestAborted => context.RequestAborted;

    /// <summary>Gets the identity of this request's queries, which is unique among all seeds.</summary>
    public string Owner => field ??= RandomNumberGenerator.GetHexString(32);

    /// <summary>Gets the first route value, which identifies a node, alert, mute or incident.</summary>
    public string Name => context.Request.RouteValues.Values.OfType<string>().FirstOrDefault("");

    /// <summary>Gets the <c>id</c> route value, or an empty string if the route has none.</summary>
    public string Id => context.Request.RouteValues["id"] as string ?? "";

    /// <summary>Gets the requested point in time in Unix milliseconds, or null for the current time.</summary>
    public long? PointInTimeMs => context.Request.Query["at"].Count == 0 ? null : ParseTimeMs("at", GetQueryValue("at"));

    /// <param name="field">The name of the JSON field, for the error message.</param>
    public static long ParseDurationMs(string field, string? text) =>
        HoconUnits.TryDuration(text ?? "", out var duration) && duration >= TimeSpan.Zero
            ? (long)duration.TotalMilliseconds
            : throw UserError.ForField(field, HoconUnits.GetMissingUnitError(text ?? "") ?? "must be a duration such as 30m or 2h");

    /// <param name="field">The name of the JSON field, for the error message.</param>
    public static IEnumerable<string> RejectNulls(string field, IEnumerable<string?>? values) =>
        (values ?? []).Select(value => value ?? throw new UserError($"\"{field}\" must contain only strings"));

    /// <summary>Returns the value of a query parameter, or an empty string if the parameter is absent.</summary>
    /// <exception cref="UsageError">The parameter is repeated.</exception>
    public string GetQueryValue(string name) => context.Request.Query[name] is { Count: <= 1 } value
        ? value.ToString()
        : throw new UsageError($"the query parameter \"{name}\" is repeated; specify it once");

    /// <summary>Returns the non-empty values of a repeated query parameter.</summary>
    public IEnumerable<string> GetQueryValues(string name) => context.Request.Query[name].OfType<string>().Where(value => value.Length > 0);

    /// <summary>
    /// Parses the <c>metric</c> parameters, which may include attributes, for example <c>system.network.io{direction=receive}</c>.
    /// </summary>
    public IEnumerable<MetricSelector> GetMetricSelectors() => GetQueryValues("metric").Select(m => MetricSelectors.Parse(m, []));

    /// <summary>Parses the <c>since</c> and <c>until</c> parameters, each of which is an absolute time or a duration before now.</summary>
    /// <param name="defaultSince">The value to use if <c>since</c> is absent.</param>
    public (long FromMs, long ToMs) GetTimeRange(string defaultSince)
    {
        var since = GetQueryValue("since");
        var until = GetQueryValue("until");
        return (ParseTimeMs("since", since.Length > 0 ? since : defaultSince), ParseTimeMs("until", until.Length > 0 ? until : "now"));
    }

    public void SetNextLink(string url) => context.Response.Headers.Link = $"<{url}>; rel=\"next\"";

    /// <summary>Reports the truncation of a response whose body is an array.</summary>
    public void SetOmittedCount(int count) => context.Response.Headers["X-Omitted-Count"] = count.ToString(CultureInfo.InvariantCulture);

    /// <summary>Reports a truncation for which the number of omitted entries can be unknown.</summary>
    public void SetTruncated() => context.Response.Headers["X-Truncated"] = "true";

    /// <exception cref="BadHttpRequestException">The seed rejected the query, or its actors have stopped.</exception>
    public Task<T> AskAsync<T>(IMessage query, TimeSpan? timeout = null) => router is ActorRefWithCell { Underlying.IsTerminated: true }
        ? throw new BadHttpRequestException(
            "this seed is draining or shutting down; use another seed", StatusCodes.Status503ServiceUnavailable)
        : AskWithCurrentScopeAsync<T>(query, timeout);

    /// <summary>Sends a query that has this <see cref="Owner"/>, and cancels it on the seed if the client disconnects.</summary>
    /// <exception cref="BadHttpRequestException">The seed rejected the query, or its actors have stopped.</exception>
    public async Task<T> AskCancelableAsync<T>(IMessage query, TimeSpan timeout)
    {
        try
        {
            return await AskAsync<T>(query, timeout).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or AskTimeoutException)
        {
            router.Tell(new CancelQueries { Owner = Owner }, ActorRefs.NoSender);
            throw;
        }
    }

    /// <summary>Deserializes the body as JSON regardless of the Content-Type header.</summary>
    public async Task<T> ReadBodyAsync<T>()
    {
        try
        {
            var json = await JsonNode.ParseAsync(context.Request.Body, cancellationToken: RequestAborted).ConfigureAwait(false);

            // A handler that takes a JsonElement validates the keys itself.
            if (json is JsonObject fields && typeof(T) != typeof(JsonElement))
            {
                PrepareKeys<T>(fields);
            }

            return json.Deserialize(Json.GetTypeInfo<T>()) ?? throw new JsonException();
        }
        catch (JsonException e) when (e.Path is ['$', '.', .. var field])
        {
            throw new BadHttpRequestException($"\"{field}\" is not a valid key or has a value of the wrong type; see openapi.json", e)
            {
                Data = { [ErrorMiddleware.FieldKey] = field },
            };
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            var keys = string.Join(", ", Json.GetTypeInfo<T>().Properties.Select(property => property.Name));
            throw new UserError($"the request body must be a JSON object{(keys.Length > 0 ? $"; valid keys: {keys}" : ", such as {}")}", e);
        }
    }

    private static void PrepareKeys<T>(JsonObject body)
    {
        RejectDuplicateKeys(body);
        if (typeof(T) == typeof(JobRequest) && body.Any(field => field.Key is "every" or "cron" or "grace"))
        {
            throw new UserError("a job report cannot set a schedule; add a push check to alert on missed runs");
        }

        // Commands and config files use the name "reason".
        if (Json.GetTypeInfo<T>().Properties.Any(property => property.Name == "why")
            && body.Remove("reason", out var reason)
            && !body.TryAdd("why", reason))
        {
            throw UserError.ForField("reason", "is another name for \"why\"; specify only one");
        }

        UnknownInput.RejectKeys<T>(body.Select(field => field.Key));
        foreach (var (key, value) in body)
        {
            if (key is "for" or "duration" or "wait" && value?.GetValueKind() == JsonValueKind.Number)
            {
                throw UserError.ForField(key, "must be a string with a unit, such as \"30m\"");
            }
        }
    }

    private static void RejectDuplicateKeys(JsonObject body)
    {
        try
        {
            // The keys are read on first access.
            _ = body.Count;
        }
        catch (ArgumentException e)
        {
            throw new UserError("the request body has a duplicate key; specify each key once", e);
        }
    }

    private long ParseTimeMs(string name, string text) => TimeParser.TryParse(text, time, out var timestamp)
        ? timestamp.ToUnixTimeMilliseconds()
        : throw new UsageError($"\"{name}\" must be {TimeParser.ExpectedFormat}");

    /// <summary>
    /// Sends a query, and retries it once for a GET request if the caller's node scope has changed since authentication. A concurrent
    /// node rename can otherwise cause the response to be filtered by a stale scope.
    /// </summary>
    private async Task<T> AskWithCurrentScopeAsync<T>(IMessage query, TimeSpan? timeout)
    {
        var caller = Caller;
        var response = await router.AskAsync<T>(new CallerRequest(caller, query), RequestAborted, timeout).ConfigureAwait(false);
        if (caller.Scope is not { } used
            || !HttpMethods.IsGet(context.Request.Method)
            || context.Features.Get<CurrentScopeReader>()?.Invoke() is not { } current
            || current.Nodes.SequenceEqual(used.Nodes))
        {
            return response;
        }

        return await router.AskAsync<T>(new CallerRequest(caller with { Scope = current }, query), RequestAborted, timeout)
            .ConfigureAwait(false);
    }
}

internal static class SeedApiExtensions
{
    /// <summary>Stands for the name of a configuration entry, which is part of the URL. The body can have its own name key.</summary>
    private const string EntryNameField = "$name";

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    /// <param name="query">A <see cref="CallerRequest"/>, or an unscoped internal query.</param>
    /// <exception cref="BadHttpRequestException">The seed rejected the query.</exception>
    public static async Task<T> AskAsync<T>(
        this IActorRef router, object query, CancellationToken cancellationToken, TimeSpan? timeout = null) =>
            await router.Ask<object>(query, timeout ?? DefaultTimeout, cancellationToken).ConfigureAwait(false) switch
            {
                T response => response,
                QueryRefused refusal => throw refusal.ToHttpException(),
                var other => throw new InvalidOperationException(
                    $"unexpected response {other.GetType().Name} to {((query as CallerRequest)?.Request ?? query).GetType().Name}"),
            };

    public static BadHttpRequestException ToHttpException(this QueryRefused refusal) => new(
        refusal.Text,
        refusal.Reason switch
        {
            QueryRefusal.UnknownNode or QueryRefusal.UnknownMetric or QueryRefusal.NotFound => StatusCodes.Status404NotFound,
            QueryRefusal.NotAuthorized => StatusCodes.Status403Forbidden,
            QueryRefusal.Conflict => StatusCodes.Status409Conflict,
            QueryRefusal.PreconditionFailed => StatusCodes.Status412PreconditionFailed,
            QueryRefusal.Unavailable => StatusCodes.Status503ServiceUnavailable,
            _ => StatusCodes.Status400BadRequest,
        })
    {
        Data =
        {
            [ErrorMiddleware.FieldKey] = refusal.IsInvalidName ? EntryNameField : Json.NullIfEmpty(refusal.Field),
            [ErrorMiddleware.DetailKey] = Json.NullIfEmpty(refusal.Detail),
        },
    };
}
