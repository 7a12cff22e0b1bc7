namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>
/// Estimates how often an <c>OnCalendar=</c> expression fires. systemd reports no next trigger while a timer is stopped or its service
/// is running.
/// </summary>
internal static class CalendarInterval
{
    private const long Second = 1000;
    private const long Minute = 60 * Second;
    private const long Hour = 60 * Minute;
    private const long Day = 24 * Hour;

    private static readonly string[] Weekdays = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

    /// <summary>The longest time between two triggers, by the largest restricted field; null if the expression names years.</summary>
    /// <param name="expression">In the normalized form of systemd.time(7): <c>Mon..Fri *-*-* 08,20:00:00 UTC</c>.</param>
    public static long? MaxMs(string expression)
    {
        var parts = expression.Split(' ');
        var weekdays = char.IsAsciiLetter(expression.FirstOrDefault()) ? parts[0] : "*";
        if (parts[(weekdays == "*" ? 0 : 1)..] is not [var date, var time, ..]
            || date.Split('-', '~') is not ["*", var months, var days]
            || time.Split(':') is not [var hours, var minutes, var seconds])
        {
            return null;
        }

        // Not every month has a 31st, and "the first Sunday" comes after up to five weeks.
        var month = weekdays != "*" ? 35 * Day : days is "29" or "30" or "31" ? 62 * Day : 31 * Day;
        return months != "*" ? MaxGap(months, 1, 12) * 31 * Day
            : days != "*" ? (weekdays == "*" && days.AsSpan().ContainsAny(",/.") ? MaxGap(days, 1, 31) * Day : month)
            : weekdays != "*" ? MaxGap(weekdays, 0, 7) * Day
            : hours != "*" ? MaxGap(hours, 0, 24) * Hour
            : minutes != "*" ? MaxGap(minutes, 0, 60) * Minute
            : MaxGap(seconds, 0, 60) * Second;
    }

    /// <summary>The largest cyclic distance between the values of a list such as <c>01,05..08,10/15</c>.</summary>
    private static int MaxGap(string field, int first, int count)
    {
        var values = new SortedSet<int>();
        foreach (var item in field.Split(','))
        {
            var parts = item.Split('/');
            var range = parts[0].Split("..");
            var isOpen = range is ["*"] || (range.Length == 1 && parts.Length > 1);
            var last = Math.Min(isOpen ? int.MaxValue : Number(range[^1]), first + count - 1);
            var step = parts.Length > 1 ? Math.Clamp(Number(parts[1]), 1, count) : 1;
            for (var value = Math.Max(first, Number(range[0])); value <= last; value += step)
            {
                values.Add(value);
            }
        }

        return values.Count == 0 ? count : values.Zip(values.Skip(1).Append(values.Min + count), (a, b) => b - a).Max();
    }

    // Seconds may have a fraction.
    private static int Number(string text) =>
        int.TryParse(text.Split('.')[0], CultureInfo.InvariantCulture, out var number) ? number : Array.IndexOf(Weekdays, text);
}
