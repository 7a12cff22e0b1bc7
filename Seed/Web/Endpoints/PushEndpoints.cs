using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting.Pushes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the URLs of push checks, with the conventions of Uptime Kuma, Healthchecks and Gatus.</summary>
internal sealed partial class PushEndpoints(PushReceiver receiver, WebSettings settings)
{
    private const int MaxMessageLength = 200;

    /// <summary>Scripts often send the output of the job. Its end is the most likely place for an error.</summary>
    private const int MaxBodyBytes = 1 << 20;

    private static readonly string[] KnownParameters = ["status", "msg", "ping", "success", "error", "duration", "rid", "create"];
    private static readonly string[] ResultParameters = ["status", "success", "error"];

    private static readonly string[] ResultNames =
        ["result", "state", "outcome", "ok", "up", "healthy", "successful", "succeeded", "code", "rc", "exit", "exitcode", "exitstatus"];

    private static readonly string[] FailureWords = ["false", "fail", "failed", "failure", "err", "error", "down", "critical", "unhealthy"];

    /// <summary>
    /// The routes bypass authentication and the TLS and origin requirements, because existing scripts may not use TLS, and the token is the
    /// only credential and permits nothing but reports.
    /// </summary>
    public void Map(WebApplication app)
    {
        string[] methods = [HttpMethods.Get, HttpMethods.Post, HttpMethods.Put, HttpMethods.Patch, HttpMethods.Delete];
        foreach (var route in new[] { $"/{PushUrlHandler.Route}{{token}}", "/ping/{token}", "/{token:length(36):guid}" })
        {
            app.MapMethods(route + "/{signal?}", methods, HandleAsync)
                .WithMetadata(new AllowAnonymousMetadata { AllowInsecure = true })
                .ShortCircuit();
        }
    }

    /// <summary>Returns true for an unknown parameter that may report a failure, which must not be recorded as a success.</summary>
    public static bool IsAmbiguousParameter(string name, string value)
    {
        if (KnownParameters.Contains(name, StringComparer.OrdinalIgnoreCase))
        {
            return false;
        }

        var word = string.Concat(name.Where(char.IsLetterOrDigit)).ToLowerInvariant();
        return ResultNames.Contains(word) || FailureWords.Contains(word) || FailureWords.Contains(value, StringComparer.OrdinalIgnoreCase)
            || SpellingSuggester.FindClosest(word, ResultParameters) is not null;
    }

    private static async Task<string> ReadLastLineAsync(HttpContext context)
    {
        if (!context.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody)
        {
            return "";
        }

        // A larger body must not fail the push.
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
        using var reader = new StreamReader(context.Request.Body, leaveOpen: true);
        var (buffer, tail) = (new char[4096], "");
        for (int total = 0, count = -1; count != 0 && total < MaxBodyBytes; total += count)
        {
            count = await reader.ReadAsync(buffer, context.RequestAborted).ConfigureAwait(false);
            tail = string.Concat(tail.AsSpan(Math.Max(0, tail.Length - buffer.Length)), buffer.AsSpan(0, count));
        }

        // Progress indicators overwrite their line after a carriage return.
        tail = FormattingRegex().Replace(tail, "").TrimEnd();
        return tail[(tail.AsSpan().LastIndexOfAny('\n', '\r') + 1)..];
    }

    /// <summary>Viewers can see the message, and the output of a script can contain its URL, for example with <c>set -x</c>.</summary>
    private static string Sanitize(string message, string token)
    {
        var text = FormattingRegex().Replace(message, "").Replace(token, "***", StringComparison.Ordinal).Trim();
        return string.Concat(text.EnumerateRunes().Take(MaxMessageLength).Select(rune => Rune.IsControl(rune) ? " " : rune.ToString()));
    }

    /// <summary>Matches terminal control sequences, such as colors, and the characters that change the direction of text.</summary>
    [GeneratedRegex(@"\e\[[0-?]*[ -/]*[@-~]|[\u202A-\u202E\u2066-\u2069]")]
    private static partial Regex FormattingRegex();

    private static Task RespondAsync(HttpContext context, int status, string error)
    {
        var response = context.Response;
        response.StatusCode = status;
        response.Headers.CacheControl = "no-store";
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers.RetryAfter = status >= StatusCodes.Status429TooManyRequests ? "1" : null;
        var isJson = context.Request.Path.StartsWithSegments("/api");
        response.ContentType = isJson ? "application/json" : "text/plain";
        var body = (isJson, error.Length == 0) switch
        {
            (true, true) => """{"ok":true}""",
            (true, false) => $$"""{"ok":false,"msg":"{{error}}"}""",
            (false, true) => "OK",
            _ => error,
        };
        response.ContentLength = body.Length;
        return response.WriteAsync(body, context.RequestAborted);
    }

    private static PushSignal GetSignal(IQueryCollection query)
    {
        // Uptime Kuma treats every other status as down.
        var isUp = query["status"].ToString() is "" or "up";
        var isSuccess = query.TryGetValue("success", out var success)
            ? string.Equals(success, "true", StringComparison.OrdinalIgnoreCase)
            : string.IsNullOrEmpty(query["error"]);
        return isUp && isSuccess ? PushSignal.Success : PushSignal.Failure;
    }

    private static long GetDurationMs(IQueryCollection query)
    {
        if (!double.TryParse(query["ping"], NumberStyles.Float, CultureInfo.InvariantCulture, out var durationMs)
            && HoconUnits.TryDuration(query["duration"].ToString(), out var duration))
        {
            durationMs = duration.TotalMilliseconds;
        }

        return durationMs is > 0 and < int.MaxValue ? (long)Math.Ceiling(durationMs) : 0;
    }

    private async Task HandleAsync(HttpContext context)
    {
        var (route, query) = (context.Request.RouteValues, context.Request.Query);
        (PushSignal Signal, string Prefix)? parsed = (route["signal"] as string) switch
        {
            null => (GetSignal(query), ""),
            "start" => (PushSignal.Start, ""),
            "fail" => (PushSignal.Failure, ""),
            "log" => (PushSignal.Log, ""),
            var text => !byte.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var code) ? null
                : code == 0 ? (GetSignal(query), "") : (PushSignal.Failure, $"exit code {code}"),
        };
        if (parsed is not var (signal, prefix))
        {
            const string Error = "the URL must end with the token, /start, /fail or an exit code from 0 to 255";
            await RespondAsync(context, StatusCodes.Status400BadRequest, Error).ConfigureAwait(false);
            return;
        }

        var hasExplicitResult = route["signal"] is not null || query.ContainsKey("status") || query.ContainsKey("success");
        if (signal == PushSignal.Success && !hasExplicitResult && query.Any(item => IsAmbiguousParameter(item.Key, item.Value.ToString())))
        {
            const string Error = "an unknown query parameter looks like a result; remove it, or add status=up or status=down";
            await RespondAsync(context, StatusCodes.Status400BadRequest, Error).ConfigureAwait(false);
            return;
        }

        if (HoconUnits.GetMissingUnitError(query["duration"].ToString()) is { } unitError)
        {
            await RespondAsync(context, StatusCodes.Status400BadRequest, $"the duration {unitError}").ConfigureAwait(false);
            return;
        }

        var given = query["msg"].ToString() is { Length: > 0 } msg ? msg : query["error"].ToString();
        var message = given.Length > 0 ? given : await ReadLastLineAsync(context).ConfigureAwait(false);
        var token = (string)route["token"]!;
        message = Sanitize(prefix.Length > 0 && message.Length > 0 ? $"{prefix}: {message}" : prefix + message, token);
        var runId = Guid.TryParse(query["rid"].ToString(), out var rid) ? rid : (Guid?)null;
        var outcome = receiver.Accept(settings.GetClientAddress(context), token, signal, message, GetDurationMs(query), runId);
        var (status, error) = outcome switch
        {
            PushOutcome.Accepted => (StatusCodes.Status200OK, ""),
            PushOutcome.UnknownToken => (StatusCodes.Status404NotFound, "no check has this URL; it may have been replaced"),
            PushOutcome.RateLimited => (StatusCodes.Status429TooManyRequests, "too many pushes; try again in a second"),
            _ => (StatusCodes.Status503ServiceUnavailable, "the seed cannot store pushes now; try again later"),
        };
        await RespondAsync(context, status, error).ConfigureAwait(false);
    }
}
