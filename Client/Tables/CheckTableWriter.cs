using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Client.Formatting;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Client.Tables;

/// <summary>Writes checks as human-readable tables.</summary>
internal static class CheckTableWriter
{
    /// <param name="paused">The paused checks to list after those in the frame.</param>
    public static void WriteTable(CommandOutput output, ChecksFrame frame, Clock clock, params IEnumerable<CheckInfo> paused)
    {
        var buffer = new char[Quantity.BufferSize];
        var hasGroups = frame.Checks.Concat(paused).Any(s => s.Group.Length > 0);
        var hasTitles = frame.Checks.Concat(paused).Any(s => s.Title.Length > 0);
        var rows = frame.Checks
            .OrderBy(s => s.Status.State == AvailabilityState.AvailabilityDown ? 0 : 1)
            .ThenByDescending(s => s.HasWarning || CheckFilter.IsDegraded(s))
            .ThenBy(s => s.Group, NaturalOrder.Comparer)
            .ThenBy(s => s.Name, NaturalOrder.Comparer)
            .Select(string[] (s) =>
            [
                s.Name,
                CheckFilter.FormatState(s),
                clock.FormatShortTime(s.Status.GetStartMs(), buffer).ToString(),
                AvailabilityRatio.GetLastDay(s.Status).FormatShort(buffer).ToString(),
                FormatLatency(GetMaxLatencyUs(s), buffer).ToString(),
                .. IncludeIf(hasTitles, s.Title),
                .. IncludeIf(hasGroups, s.Group),
                FormatTarget(s),
                s.Status.Reason,
            ])
            .Concat(paused.Select(string[] (s) =>
            [
                s.Name, CheckDto.PausedState, "", "", "", .. IncludeIf(hasTitles, s.Title), .. IncludeIf(hasGroups, s.Group),
                FormatTarget(s), "",
            ]))
            .ToList();
        if (rows.Count > 0)
        {
            output.WriteTable(
                [
                    Value("CHECK"), Status("STATE"), Value("SINCE", 1),
                    NodeTableWriter.CreateAvailabilityColumn(frame.Checks.Select(s => s.Status), 4), Number("RESPONSE TIME", 3),
                    .. IncludeIf(hasTitles, Text("TITLE", 7)), .. IncludeIf(hasGroups, Value("GROUP", 6)), Text("TARGET", 5),
                    Text("REASON"),
                ],
                rows);
        }
        else if (frame.Problem.Length == 0)
        {
            output.WriteLine("no checks configured; run `clustermonitor check add https://shop.example/` to add one");
        }

        if (frame.Problem.Length > 0)
        {
            output.WriteLine($"failed to load the checks file: {frame.Problem}");
        }

        if (frame.Differing.Count > 0)
        {
            output.WriteLine(FormatConfigMismatch(frame.Differing));
        }

        static T[] IncludeIf<T>(bool isIncluded, T item) => isIncluded ? [item] : [];
    }

    /// <summary>Formats the warning shown when checks.conf differs between seeds. The file is not replicated.</summary>
    public static string FormatConfigMismatch(IReadOnlyCollection<string> seeds) =>
        $"{string.Join(", ", seeds)} {(seeds.Count == 1 ? "has" : "have")} a different checks.conf; "
            + "copy the correct file to every seed";

    public static void WriteDetails(CommandOutput output, CheckInfo check, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        var since = clock.FormatLongTime(check.Status.GetStartMs(), buffer).ToString();
        output.WriteLine(
            $"{check.Name} ({FormatTarget(check)}) has been {CheckFilter.FormatState(check)} since {since}: {check.Status.Reason}");
        if (check.Push is { } push)
        {
            output.WriteLine(FormatPush(push, clock));
        }
        else
        {
            WriteLocations(output, check.Locations);
        }

        foreach (var (i, outage) in check.Outages.Index())
        {
            var ongoingSuffix = check.Status.State switch
            {
                AvailabilityState.AvailabilityDown when i == 0 => " (ongoing)",
                AvailabilityState.AvailabilityUnknown when i == 0 && outage.ToMs >= check.Status.SinceMs => " (may be ongoing)",
                _ => "",
            };
            output.WriteLine(
                $"down at {clock.FormatLongTime(outage.FromMs, buffer)} for "
                    + $"{Durations.Write(TimeSpan.FromMilliseconds(outage.ToMs - outage.FromMs), buffer)}{ongoingSuffix}: {outage.Reason}");
        }

        if (check.Outages.Count == 0)
        {
            output.WriteLine("no outages in the last 30 days");
        }
    }

    /// <summary>
    /// Formats the check target, for example <c>https://shop.example/</c>, <c>ping db-1</c> or <c>tls mail.example:443</c>.
    /// </summary>
    public static string FormatTarget(CheckInfo check)
    {
        var target = check.Kind == CheckKind.Http ? check.Target : $"{check.Kind.ToName()} {check.Target}";
        return check.TlsInsecure ? $"{target} [TLS not verified]" : target;
    }

    public static string FormatPush(PushStatus push, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        var duration = push.DurationMs > 0 ? $" after {Quantity.Format(push.DurationMs / 1000.0, "s")}" : "";
        var last = push.LastMs > 0 ? $"last push at {clock.FormatShortTime(push.LastMs, buffer)}{duration}" : "no push yet";
        return $"{last}; deadline {clock.FormatTimestamp(push.DeadlineMs, buffer)}";
    }

    /// <summary>Returns the display name of a location's result. The web UI uses the same words in checks/model.js.</summary>
    public static string FormatResult(LocationResult result) => result switch
    {
        LocationResult.Passed => "OK",
        LocationResult.Unconfirmed => "retrying",
        LocationResult.Failed => "failed",
        LocationResult.Slow => "slow",
        LocationResult.NotRun => "skipped",
        _ => "pending",
    };

    public static void WriteLocations(CommandOutput output, IReadOnlyCollection<LocationStatus> locations)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = locations.Select(p => new[]
        {
            p.Node,
            FormatResult(p.Result),
            FormatLatency(p.Last?.Phases?.DnsUs ?? 0, buffer).ToString(),
            FormatLatency(p.Last?.Phases?.ConnectUs ?? 0, buffer).ToString(),
            FormatLatency(p.Last?.Phases?.TlsUs ?? 0, buffer).ToString(),
            FormatLatency(p.Last?.Phases?.FirstByteUs ?? 0, buffer).ToString(),
            FormatLatency(p.Last?.Phases?.TotalUs ?? 0, buffer).ToString(),
            FormatLocationReason(p),
        }).ToList();
        output.WriteTable(
            [
                Value("LOCATION"), Status("RESULT"), Number("DNS", 3), Number("CONNECT", 3), Number("TLS", 3), Number("TTFB", 3),
                Number("TOTAL", 2), Text("REASON") with { MinTextWidth = 60 },
            ],
            rows);
        foreach (var coverage in locations.Select(p => p.Last?.Coverage ?? "").Where(text => text.Length > 0).Distinct())
        {
            output.WriteLine(coverage);
        }
    }

    /// <summary>Returns the reason for the latest result, preceded by the share of recent failures if there were any.</summary>
    public static string FormatLocationReason(LocationStatus location)
    {
        var share = location.RecentFailures > 0 ? $"{location.RecentFailures} of {location.RecentProbes} failed" : "";
        var reason = location.Last?.Reason ?? "";
        return share.Length > 0 && reason.Length > 0 ? $"{share}; {reason}" : share + reason;
    }

    /// <summary>Returns the highest latency in microseconds among the locations where the check passes, or 0 if there are none.</summary>
    public static long GetMaxLatencyUs(CheckInfo check) =>
        check.Locations.Where(p => p.Result == LocationResult.Passed).Select(p => p.Last?.Phases?.TotalUs ?? 0).DefaultIfEmpty().Max();

    /// <summary>
    /// Formats a latency such as <c>4.2ms</c> or <c>130ms</c>. Returns an empty span for 0, which means that the phase did not occur.
    /// </summary>
    public static ReadOnlySpan<char> FormatLatency(long microseconds, Span<char> buffer)
    {
        var written = 0;
        _ = microseconds > 0
            && (microseconds < 10_000
                ? buffer.TryWrite(CultureInfo.InvariantCulture, $"{microseconds / 1000.0:0.0}ms", out written)
                : buffer.TryWrite(CultureInfo.InvariantCulture, $"{microseconds / 1000}ms", out written));
        return buffer[..written];
    }
}
