using System.CommandLine;
using Hocon;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Defines the time range options, either <c>--since DURATION</c> or <c>--from TIME --to TIME</c>.</summary>
internal sealed class TimeRangeOptions(string sinceDescription = "How far back to query [default: 1h]")
{
    private static readonly TimeSpan DefaultRange = TimeSpan.FromHours(1);

    private readonly Option<string> _since = new("--since") { HelpName = "DURATION", Description = sinceDescription };
    private readonly Option<string> _from = new("--from") { HelpName = "TIME", Description = $"Start time, such as {TimeParser.Examples}" };
    private readonly Option<string> _to = new("--to") { HelpName = "TIME", Description = "End time [default: now]" };

    public Option[] All => [_since, _from, _to];

    public bool IsSpecified(System.CommandLine.ParseResult arguments) =>
        arguments.GetValue(_since) is not null || arguments.GetValue(_from) is not null || arguments.GetValue(_to) is not null;

    public bool HasEnd(System.CommandLine.ParseResult arguments) => arguments.GetValue(_to) is not null;

    /// <summary>Returns the inclusive start and exclusive end of the range in Unix milliseconds.</summary>
    /// <exception cref="UsageError">A value is invalid, the options conflict, or the end is not after the start.</exception>
    public (long FromMs, long ToMs) GetRange(System.CommandLine.ParseResult arguments, TimeProvider time)
    {
        var since = arguments.GetValue(_since);
        var from = arguments.GetValue(_from);
        var to = arguments.GetValue(_to);
        if (since is not null && (from is not null || to is not null))
        {
            throw new UsageError("--since cannot be used with --from or --to");
        }

        if (to is not null && from is null)
        {
            throw new UsageError("--to requires --from");
        }

        var end = to is null ? time.GetUtcNow() : ParseTime("--to", to, time);
        var start = from is null ? end - ParseDuration("--since", since, DefaultRange) : ParseTime("--from", from, time);
        return start < end
            ? (start.ToUnixTimeMilliseconds(), end.ToUnixTimeMilliseconds())
            : throw new UsageError("the end of the time range must be after its start");
    }

    public static TimeSpan ParseDuration(string option, string? text, TimeSpan defaultValue)
    {
        if (text is null)
        {
            return defaultValue;
        }

        return HoconUnits.TryDuration(text, out var value) && value > TimeSpan.Zero && value < TimeSpan.FromDays(36_500)
            ? value
            : throw new UsageError(
                $"invalid {option} \"{text}\": {HoconUnits.GetMissingUnitError(text) ?? "must be a duration such as 10s, 5m, 2h or 1d"}");
    }

    public static DateTimeOffset ParseTime(string option, string text, TimeProvider time) =>
        TimeParser.TryParse(text, time, out var value)
            ? value
            : throw new UsageError($"invalid {option} \"{text}\": must be {TimeParser.ExpectedFormat}");
}
