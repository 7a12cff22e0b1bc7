using Cronos;

namespace ClusterMonitor.Seed.Checks.Definitions;

/// <summary>Defines when the job of a push check must report. Times are in Unix milliseconds.</summary>
internal sealed class PushSettings
{
    private const int MinTokenLength = 8;
    private const int MaxTokenLength = 128;

    /// <summary>A job whose clock is fast reports shortly before its scheduled time.</summary>
    private const long MaxEarlyMs = 15_000;

    private static readonly TimeSpan MaxDuration = TimeSpan.FromDays(366);

    private readonly long _intervalMs;
    private readonly CronExpression[] _cron = [];
    private readonly TimeZoneInfo _zone = TimeZoneInfo.Utc;

    private PushSettings(ConfigBlock fields)
    {
        var (cron, zone) = (fields.GetOptionalString("cron"), fields.GetOptionalString("zone"));
        var interval = fields.GetDuration("every", MaxDuration, TimeSpan.FromSeconds(1), MaxDuration);
        if (cron is null)
        {
            _intervalMs = (long)interval.TotalMilliseconds;
            Description = $"every {ConfigBlock.FormatDuration(interval)}";
        }
        else
        {
            _cron = ParseCron(cron, fields);
            if (zone is not null)
            {
                _zone = TimeZoneLookup.TryFind(zone, out var found) ? found
                : throw fields.CreateInvalidValueError("zone", "a time zone such as Europe/Berlin");
            }

            Description = $"{cron} ({zone ?? "UTC"})";

            // A fixed date gives all seeds the same default.
            var firstMs = GetNextDueMs(new DateTimeOffset(2024, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds());
            interval = firstMs < long.MaxValue / 2
                ? TimeSpan.FromMilliseconds(GetNextDueMs(firstMs) - firstMs)
                : throw fields.CreateError("cron", "never runs, because that day does not exist");
        }

        var defaultGrace = TimeSpan.FromMinutes(Math.Clamp(interval.TotalMinutes / 10, 1, 60));
        GraceMs = (long)fields.GetDuration("grace", defaultGrace, TimeSpan.FromSeconds(1), MaxDuration).TotalMilliseconds;
        Token = fields.GetOptionalString("token") ?? "";
        if (Token.Length is > 0 and < MinTokenLength or > MaxTokenLength
            || !Token.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
        {
            throw fields.CreateError("token", $"must be {MinTokenLength} to {MaxTokenLength} letters, digits, '-' or '_'");
        }

        if (fields.Contains("every") == (cron is not null))
        {
            fields.RejectUnknownKeys();
            throw cron is null
                ? fields.CreateError("missing schedule; set how often the job runs, such as every = 1d, or set cron = \"30 2 * * *\"")
                : fields.CreateError("cron", "cannot be combined with every; remove one of them");
        }

        if (cron is null && zone is not null)
        {
            throw fields.CreateError("zone", "requires cron, because \"every\" is measured from the last push");
        }
    }

    public string Description { get; }

    public long GraceMs { get; }

    /// <summary>Gets the token of the URL, or an empty string if the seed generates it.</summary>
    public string Token { get; }

    public bool IsCron => _cron.Length > 0;

    /// <exception cref="HoconException">The settings are invalid.</exception>
    public static PushSettings Read(ConfigBlock fields) => new(fields);

    /// <summary>Returns the time of the run that follows a report.</summary>
    public long GetNextDueMs(long lastMs) => !IsCron ? lastMs + _intervalMs : _cron.Min(
        cron => cron.GetNextOccurrence(DateTimeOffset.FromUnixTimeMilliseconds(lastMs + MaxEarlyMs), _zone)?.ToUnixTimeMilliseconds())
        ?? (long.MaxValue / 2);

    /// <summary>If both day fields are restricted, cron runs a job when either matches, whereas Cronos requires both.</summary>
    private static CronExpression[] ParseCron(string text, ConfigBlock fields)
    {
        string[] expressions = text.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries)
            is [var minute, var hour, [not '*', ..] day, var month, [not '*', ..] weekday]
            ? [$"{minute} {hour} {day} {month} *", $"{minute} {hour} * {month} {weekday}"]
            : [text];
        return Array.ConvertAll(expressions, expression => expression.Length > 0 && CronExpression.TryParse(expression, out var cron)
            ? cron
            : throw fields.CreateInvalidValueError("cron", "five fields (minute, hour, day, month, weekday), such as \"30 2 * * *\""));
    }
}
