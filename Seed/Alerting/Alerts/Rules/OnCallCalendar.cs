namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Determines who is notified during the next two weeks, and when the schedules of the routes leave a gap.</summary>
internal sealed class OnCallCalendar
{
    private const long HorizonMs = 14 * TimeSpan.MillisecondsPerDay;
    private const string Nobody = "nobody";

    private static readonly Severity[] Severities = [Severity.Critical, Severity.Warning, Severity.Info];

    private readonly long _fromMs;
    private readonly long _validUntilMs;

    public OnCallCalendar(RuleSet rules, long nowMs)
    {
        Rules = rules;
        var current = rules with { Routes = rules.Routes.RemoveAll(route => route.Schedule?.EndsMs <= nowMs) };
        Warnings = NotificationWarnings.Find(current);
        var zone = rules.Routes.Select(route => route.Schedule?.Zone).OfType<TimeZoneInfo>().FirstOrDefault() ?? TimeZoneInfo.Utc;

        // Time zone conversions are slow, so the windows of each route are computed only once.
        var windows = rules.Routes.Select(route => route.Schedule?.GetWindows(nowMs, nowMs + HorizonMs).ToArray()).ToList();
        var boundaries = windows.SelectMany(route => route ?? []).SelectMany(window => new[] { window.FromMs, window.ToMs });
        List<long> times = [nowMs, .. boundaries.Where(timeMs => timeMs > nowMs && timeMs < nowMs + HorizonMs).Distinct().Order()];
        _fromMs = nowMs;
        _validUntilMs = Math.Min(nowMs + TimeSpan.MillisecondsPerHour, times is [_, var next, ..] ? next : long.MaxValue);

        // Schedules repeat, so descriptions are cached by the set of active routes.
        var expected = FindUnnotified(current).ToHashSet();
        Dictionary<string, (string Receivers, string? Gap)> descriptions = [];
        List<string?> gaps = [];
        foreach (var timeMs in times)
        {
            var indexes = Enumerable.Range(0, windows.Count).Where(i => windows[i] is not { } route || Contains(route, timeMs)).ToList();
            var key = string.Join(',', indexes);
            if (!descriptions.TryGetValue(key, out var description))
            {
                var active = rules with { Routes = [.. indexes.Select(i => rules.Routes[i])] };
                descriptions[key] = description = (DescribeReceivers(active), FindUnnotified(active).Except(expected).FirstOrDefault());
            }

            if (Shifts is not [.., var last] || (last.Receivers, gaps[^1]) != description)
            {
                gaps.Add(description.Gap);
                Shifts.Add(new OnCallShift
                {
                    FromMs = timeMs,
                    FromText = timeMs == nowMs ? "now" : FormatTime(timeMs, zone),
                    Receivers = description.Receivers,
                    IsGap = description.Gap is not null || (rules.HasSchedules && current.Routes.IsEmpty),
                });
            }
        }

        if (gaps.FindIndex(gap => gap is not null) is >= 0 and var index)
        {
            var end = Shifts.Skip(index).FirstOrDefault(shift => !shift.IsGap);
            var period = (index == 0 && end is not null ? "" : $" from {Shifts[index].FromText}")
                + (end is null ? " onward" : $" until {end.FromText}");
            var detail = Shifts[index].Receivers == Nobody ? $"{period}: no route with a receiver applies" : gaps[index] + period;
            Warnings.Add(new() { Kind = NotificationWarningKind.OnCallGap, Text = NotificationWarnings.Prefix + detail });
        }
    }

    public RuleSet Rules { get; }

    public List<OnCallShift> Shifts { get; } = [];

    /// <summary>Gets all warnings about the routes and receivers, most important first.</summary>
    public List<NotificationWarning> Warnings { get; }

    public bool IsValidAt(long timeMs) => timeMs >= _fromMs && timeMs < _validUntilMs;

    private static bool Contains((long FromMs, long ToMs)[] windows, long timeMs)
    {
        foreach (var window in windows)
        {
            if (timeMs >= window.FromMs && timeMs < window.ToMs)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Describes the alerts that have no receiver. Alerts dropped by a catch-all route count as a gap. Alerts dropped by a route with
    /// matchers or a schedule do not, because that is intentional.
    /// </summary>
    private static IEnumerable<string> FindUnnotified(RuleSet rules) => RouteCoverageAnalyzer
        .DescribeUnroutedAlerts(rules with
        {
            Routes = [.. rules.Routes.TakeWhile(route => !route.IsCatchAll || !route.Steps[0].Receivers.IsEmpty)],
        })
        .Select(alerts => $" of {alerts}");

    private static string DescribeReceivers(RuleSet rules)
    {
        var groups = Severities.GroupBy(severity => DescribeReceivers(rules, severity)).ToList();
        return groups is [var all]
            ? all.Key
            : string.Join("; ", groups.Select(group => $"{string.Join(", ", group.Select(severity => severity.ToName()))}: {group.Key}"));
    }

    private static string DescribeReceivers(RuleSet rules, Severity severity)
    {
        List<string> all = [];
        List<string> some = [];
        foreach (var route in rules.Routes.Where(route => route.Severities.IsEmpty || route.Severities.Contains(severity)))
        {
            var isSelective = !route.Rule.All.IsEmpty || route.Labels.Keys.Any();
            (isSelective ? some : all).AddRange(route.Steps[0].Receivers.Where(name => !rules.PausedReceivers.Contains(name)));
            if (!isSelective && !route.Continue)
            {
                break;
            }
        }

        var names = string.Join(", ", all.Distinct().DefaultIfEmpty(Nobody));
        return some.Except(all).ToList() is [_, ..] others ? $"{names} (for some nodes or rules: {string.Join(", ", others)})" : names;
    }

    private static string FormatTime(long timeMs, TimeZoneInfo zone) => FormattableString.Invariant(
        $"{TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(timeMs), zone):ddd d MMM HH:mm} {zone.Id}");
}
