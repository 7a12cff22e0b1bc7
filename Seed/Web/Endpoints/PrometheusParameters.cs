using System.Text.RegularExpressions;
using ClusterMonitor.Seed.PromQL;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Converts the URL and form parameters of the Prometheus HTTP API to requests. Unknown parameters are ignored.</summary>
/// <exception cref="BadHttpRequestException">A parameter is missing or invalid.</exception>
internal sealed partial class PrometheusParameters(HttpRequest request, IFormCollection form, long nowMs)
{
    /// <summary>The end of the year 9999. Clients send much larger values to mean "no limit".</summary>
    private const double MaxTimeSeconds = 253_402_300_799;

    /// <summary>Prometheus also accepts its own minimum and maximum time, although their years are not valid in RFC 3339.</summary>
    private const string MinTime = "-292273086-05-16T16:47:06Z";
    private const string MaxTime = "292277025-08-18T07:12:54.999999999Z";

    public PromQLRequest CreateInstantQuery()
    {
        var timeMs = GetTimeMs("time") ?? nowMs;
        return CreateQuery(timeMs, timeMs, 0);
    }

    public PromQLRequest CreateRangeQuery()
    {
        var startMs = GetTimeMs("start") ?? throw CreateError("start", "a time is required");
        var endMs = GetTimeMs("end") ?? throw CreateError("end", "a time is required");
        return endMs < startMs
            ? throw CreateError("end", "the end must not be before the start")
            : CreateQuery(startMs, endMs, GetDurationMs("step") ?? throw CreateError("step", "a duration is required"));
    }

    public PromQLRequest CreateListRequest(PromQLOperation operation)
    {
        var list = new PromQLRequest
        {
            Operation = operation,
            StartMs = GetTimeMs("start") ?? 0,
            EndMs = GetTimeMs("end") ?? nowMs,
            Label = request.RouteValues["name"] as string ?? "",
            Limit = GetLimit(allowNegative: operation == PromQLOperation.Metadata),
            Selectors = { StringValues.Concat(form["match[]"], request.Query["match[]"]).OfType<string>() },
        };
        if (operation == PromQLOperation.Metadata && Get("metric") is { } metric)
        {
            list.Selectors.Add($"{{{LabelSet.NameLabel}={LabelSet.Quote(metric)}}}");
        }

        return operation == PromQLOperation.Series && list.Selectors.Count == 0
            ? throw CreateError("match[]", "a selector is required")
            : list;
    }

    private static BadHttpRequestException CreateError(string name, string reason) => new($"invalid parameter \"{name}\": {reason}");

    private static long? ParseSeconds(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var seconds) && double.IsFinite(seconds)
            ? (long)Math.Round(Math.Clamp(seconds, -MaxTimeSeconds, MaxTimeSeconds) * 1000)
            : null;

    /// <summary>Truncates to milliseconds first, because <see cref="DateTimeOffset"/> would round 59.999999999 up.</summary>
    private static long? ParseRfc3339(string text) =>
        Rfc3339Regex().Match(text) is { Success: true } match
        && DateTimeOffset.TryParse(match.Result("$1$2$3"), CultureInfo.InvariantCulture, out var time)
            ? time.ToUnixTimeMilliseconds()
            : null;

    [GeneratedRegex(@"^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:(\.\d{1,3})\d*)?(Z|[+-]\d\d:\d\d)\z")]
    private static partial Regex Rfc3339Regex();

    private PromQLRequest CreateQuery(long startMs, long endMs, long stepMs) => new()
    {
        Expression = Get("query") ?? throw CreateError("query", "an expression is required"),
        StartMs = startMs,
        EndMs = endMs,
        StepMs = stepMs,
        TimeoutMs = GetDurationMs("timeout") ?? 0,
        Limit = GetLimit(allowNegative: false),
    };

    private string? Get(string name) =>
        (form[name].FirstOrDefault() ?? request.Query[name].FirstOrDefault()) is { Length: > 0 } text ? text : null;

    private long? GetTimeMs(string name) => Get(name) switch
    {
        null => null,
        MinTime => (long)-MaxTimeSeconds * 1000,
        MaxTime => (long)MaxTimeSeconds * 1000,
        var text => ParseSeconds(text) ?? ParseRfc3339(text)
            ?? throw CreateError(name, "expected Unix seconds or an RFC 3339 time such as 2026-01-31T12:00:00Z"),
    };

    private long? GetDurationMs(string name)
    {
        if (Get(name) is not { } text)
        {
            return null;
        }

        if ((ParseSeconds(text) ?? (PromQLDuration.TryParse(text, out var ms) ? ms : 0)) is > 0 and var durationMs)
        {
            return durationMs;
        }

        throw CreateError(name, "expected a positive number of seconds or a duration such as 15s");
    }

    private int GetLimit(bool allowNegative)
    {
        if (Get("limit") is not { } text)
        {
            return 0;
        }

        if (long.TryParse(text, CultureInfo.InvariantCulture, out var limit) && (limit >= 0 || allowNegative))
        {
            return (int)Math.Clamp(limit, 0, int.MaxValue);
        }

        throw CreateError("limit", "expected a non-negative integer");
    }
}
