using Hocon;

namespace ClusterMonitor.Client.Dtos;

internal enum IncidentPhase
{
    Scheduled,
    Open,
    Resolved,
}

/// <summary>The rules for the start and end of a status page incident.</summary>
internal static class IncidentTimes
{
    /// <summary>A description of the accepted start times, for use in error messages.</summary>
    public const string ExpectedStart = "a time in the years 1970 to 9000";

    /// <summary>A description of the accepted maintenance durations, for use in error messages.</summary>
    public const string ExpectedDuration = "a duration of at most 36500d, such as 30m or 2h";

    public static readonly TimeSpan MaxDuration = TimeSpan.FromDays(36_500);

    private static readonly TimeSpan MaxUndatedAge = TimeSpan.FromHours(12);

    /// <summary>Returns true if the longest maintenance from this time ends within the range of <see cref="DateTimeOffset"/>.</summary>
    public static bool IsValidStart(DateTimeOffset start) => start.UtcDateTime.Year is >= 1970 and <= 9000;

    public static bool TryParseDuration(string text, out TimeSpan duration) =>
        HoconUnits.TryDuration(text, out duration) && duration >= TimeSpan.Zero && duration <= MaxDuration;

    /// <summary>
    /// Returns an error if maintenance without a date was probably meant for the future. A time such as <c>22:00</c> or <c>2h</c> always
    /// refers to the past.
    /// </summary>
    public static string? GetMissingDateError(string startText, DateTimeOffset start, TimeSpan duration, DateTimeOffset now)
    {
        var hasDate = startText.Contains('-', StringComparison.Ordinal);
        var isCurrent = start + duration > now && now - start < MaxUndatedAge;
        return hasDate || isCurrent || duration == TimeSpan.Zero
            ? null
            : "must include a date, such as 2030-01-15T22:00, because a time without a date refers to the past";
    }

    /// <param name="end">The actual or planned end, or null if it is unknown.</param>
    public static IncidentPhase GetPhase(DateTimeOffset start, DateTimeOffset? end, DateTimeOffset now) =>
        end <= now ? IncidentPhase.Resolved : start > now ? IncidentPhase.Scheduled : IncidentPhase.Open;
}
