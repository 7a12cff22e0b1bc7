namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>
/// Estimates the interval of an <c>OnCalendar=</c> expression. systemd does not report the next trigger while a timer is stopped or its
/// service is running.
/// </summary>
internal static class CalendarIntervalEstimator
{
    private static readonly string[] Weekdays = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

    /// <summary>
    /// Returns the maximum time between triggers, based on the most significant restricted field, or null if the expression restricts the
    /// year.
    /// </summary>
    /// <param name="expression">
    /// An expression in the normalized form of systemd.time(7), such as <c>Mon..Fri *-*-* 08,20:00:00 UTC</c>.
    /// </param>
    public static long? EstimateMaxIntervalMs(string expression)
    {
        var parts = expression.Split(' ');
        var weekdays = char.IsAsciiLetter(expression.FirstOrDefault()) ? parts[0] : "*";
        if (parts[(weekdays == "*" ? 0 : 1)..] is not [var date, var time, ..]
            || date.Split('-', '~') is not ["*", var months, var days]
            || time.Split(':') is not [var hours, var minutes, var seconds])
        {
            return null;
        }

        // Not every month has a 31st day, and schedules such as "first Sunday of the month" can be five weeks apart.
        var monthlyIntervalMs = weekdays != "*"
            ? 35 * TimeSpan.MillisecondsPerDay
            : days is "29" or "30" or "31" ? 62 * TimeSpan.MillisecondsPerDay : 31 * TimeSpan.MillisecondsPerDay;
        return months != "*" ? GetMaxGap(months, 1, 12) * 31 * TimeSpan.MillisecondsPerDay
            : days != "*"
                ? (weekdays == "*" && days.AsSpan().ContainsAny(",/.")
                    ? GetMaxGap(days, 1, 31) * TimeSpan.MillisecondsPerDay
                    : monthlyIntervalMs)
            : weekdays != "*" ? GetMaxGap(weekdays, 0, 7) * TimeSpan.MillisecondsPerDay
            : hours != "*" ? GetMaxGap(hours, 0, 24) * TimeSpan.MillisecondsPerHour
            : minutes != "*" ? GetMaxGap(minutes, 0, 60) * TimeSpan.MillisecondsPerMinute
            : GetMaxGap(seconds, 0, 60) * TimeSpan.MillisecondsPerSecond;
    }

    /// <summary>Returns the largest cyclic gap between the values in a list such as <c>01,05..08,10/15</c>.</summary>
    private static int GetMaxGap(string field, int first, int count)
    {
        var values = new SortedSet<int>();
        foreach (var item in field.Split(','))
        {
            var parts = item.Split('/');
            var range = parts[0].Split("..");
            var isOpenEnded = range is ["*"] || (range.Length == 1 && parts.Length > 1);
            var last = Math.Min(isOpenEnded ? int.MaxValue : ParseValue(range[^1]), first + count - 1);
            var step = parts.Length > 1 ? Math.Clamp(ParseValue(parts[1]), 1, count) : 1;
            for (var value = Math.Max(first, ParseValue(range[0])); value <= last; value += step)
            {
                values.Add(value);
            }
        }

        return values.Count == 0 ? count : values.Zip(values.Skip(1).Append(values.Min + count), (a, b) => b - a).Max();
    }

    // The seconds field can have a fractional part, which is ignored.
    private static int ParseValue(string text) =>
        int.TryParse(text.Split('.')[0], CultureInfo.InvariantCulture, out var number) ? number : Array.IndexOf(Weekdays, text);
}
