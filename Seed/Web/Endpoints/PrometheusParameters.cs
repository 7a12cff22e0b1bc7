using ClusterMonitor.Seed.PromQL;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Converts the URL and form parameters of the Prometheus HTTP API to requests. Unknown parameters are ignored.</summary>
/// <exception cref="BadHttpRequestException">A parameter is missing or invalid.</exception>
internal sealed class PrometheusParameters(HttpRequest request, IFormCollection form, long nowMs)
{
    /// <summary>The end of the year 9999. Clients send much larger values to mean "no limit".</summary>
    private const double MaxTimeSeconds = 253_402_300_799;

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
            Limit = GetLimit(),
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

    private PromQLRequest CreateQuery(long startMs, long endMs, long stepMs) => new()
    {
        Expression = Get("query") ?? throw CreateError("query", "an expression is required"),
        StartMs = startMs,
        EndMs = endMs,
        StepMs = stepMs,
        TimeoutMs = GetDurationMs("timeout") ?? 0,
        Limit = GetLimit(),
    };

    private string? Get(string name) =>
        (form[name].FirstOrDefault() ?? request.Query[name].FirstOrDefault()) is { Length: > 0 } text ? text : null;

    private long? GetTimeMs(string name) => Get(name) is not { } text ? null
        : ParseSeconds(text)
            ?? (text.Contains('T', StringComparison.Ordinal)
                && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
                ? time.ToUnixTimeMilliseconds()
                : throw CreateError(name, "expected Unix seconds or an RFC 3339 time"));

    private long? GetDurationMs(string name) => Get(name) is not { } text ? null
        : (ParseSeconds(text) ?? (PromQLDuration.TryParse(text, out var ms) ? ms : 0)) is > 0 and var durationMs ? durationMs
        : throw CreateError(name, "expected a positive number of seconds or a duration such as 15s");

    private int GetLimit() => Get("limit") is not { } text ? 0
        : long.TryParse(text, CultureInfo.InvariantCulture, out var limit) ? (int)Math.Clamp(limit, 0, int.MaxValue)
        : throw CreateError("limit", "expected an integer");
}
