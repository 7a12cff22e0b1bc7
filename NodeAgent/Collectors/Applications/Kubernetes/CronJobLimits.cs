using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Decides how long a run of a CronJob may last.</summary>
internal static partial class CronJobLimits
{
    private const int MaxPeriodHours = 366 * 24;

    /// <summary>Frequent jobs often skip a few runs on purpose while a long one finishes.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromHours(6);

    /// <summary>Returns null if Kubernetes ends a long run itself.</summary>
    public static TimeSpan? GetMaxRunTime(JsonElement spec)
    {
        var hasDeadline = spec.Get("jobTemplate").Get("spec").GetNumber("activeDeadlineSeconds") > 0;
        if (hasDeadline || spec.GetText("concurrencyPolicy") == "Replace")
        {
            return null;
        }

        return GetPeriod(spec.GetText("schedule")) + Tolerance;
    }

    /// <summary>Returns the calendar period in which a schedule repeats.</summary>
    private static TimeSpan GetPeriod(string schedule)
    {
        var fields = schedule.Replace('?', '*').Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (fields is [var timeZone, .. var rest] && timeZone.Contains("TZ=", StringComparison.Ordinal))
        {
            fields = rest;
        }

        if (fields is ["@every", var duration] && GoDuration.ParseSeconds(duration) is { } seconds)
        {
            return TimeSpan.FromHours(Math.Clamp(Math.Ceiling(seconds / 3600), 1, MaxPeriodHours));
        }

        // Treat a range such as MON-FRI as "*", because it does not change the interval between the runs within it.
        return Array.ConvertAll(fields, field => ConsecutiveValuesRegex().IsMatch(field) ? "*" : field) switch
        {
            ["@hourly"] or [_, "*", "*", "*", "*"] => TimeSpan.FromHours(1),
            ["@daily" or "@midnight"] or [_, _, "*", "*", "*"] => TimeSpan.FromDays(1),
            ["@weekly"] or [_, _, "*", "*", _] => TimeSpan.FromDays(7),
            ["@monthly"] or [_, _, _, "*", _] => TimeSpan.FromDays(31),
            _ => TimeSpan.FromHours(MaxPeriodHours),
        };
    }

    [GeneratedRegex(@"^(\*|\w+-\w+)(/1)?$")]
    private static partial Regex ConsecutiveValuesRegex();
}
