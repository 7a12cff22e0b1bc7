using ClusterMonitor.Seed.Alerting;

namespace ClusterMonitor.Seed.Tests.Alerting.Reports;

/// <summary>Builds a report that has data in every section.</summary>
internal static class ReportTestData
{
    private const long DayMs = 86_400_000;

    public static TimeZoneInfo Berlin { get; } = TestTimeZones.Find("Europe/Berlin");

    public static ReportResponse CreateReport(int nodes = 40, string nameFormat = "web-{0}", bool includeQuotas = true)
    {
        var random = new Random(7);
        Assert.True(ReportPeriod.TryParse("2026-11", Berlin, out var period));
        var report = new ReportResponse { Period = period.Id, Zone = Berlin.Id, FromMs = period.FromMs, ToMs = period.ToMs };
        for (var i = 1; i <= nodes; i++)
        {
            var node = CreateEntry(string.Format(CultureInfo.InvariantCulture, nameFormat, i), i % 3 == 0 ? random.Next(1, 90) : 0, random);
            node.Alerts = i % 4;
            (node.ReceivedBytes, node.SentBytes) = (random.NextDouble() * 2e12, random.NextDouble() * 9e11);
            (node.QuotaBytes, node.CountedBytes) = (includeQuotas && i % 5 == 0 ? 1e12 : 0, node.SentBytes);
            report.Nodes.Add(node);
            if (node.DownMs > 0)
            {
                var from = period.FromMs + (random.Next(0, 29) * DayMs) + random.Next(0, 80_000_000);
                report.Outages.Add(new ReportedOutage
                {
                    Name = node.Name,
                    FromMs = from,
                    ToMs = from + node.DownMs,
                    Reason = "connection lost (connection reset by peer), no heartbeat for 3.1s",
                });
            }
        }

        report.Checks.Add(CreateEntry("shop.example", 12, random));
        report.Disks.Add(CreateDisk("db-1", "/var/lib/postgresql", 0.83, period.ToMs + (17 * DayMs)));
        report.Disks.Add(CreateDisk("log-1", "/", 0.96, 0));
        report.Disks.Add(CreateDisk("web-1", "/", 0.3, 0));
        report.Rules.Add(CreateRule("filesystem-nearly-full", Severity.Warning, 12, 3 * DayMs));
        report.Rules.Add(CreateRule("node-unreachable", Severity.Critical, 4, 5_400_000));
        return report;
    }

    private static ReportedDisk CreateDisk(string node, string mountpoint, double used, long fullMs) =>
        new() { Node = node, Mountpoint = mountpoint, Used = used, Before = used, FullMs = fullMs };

    private static ReportedRule CreateRule(string name, Severity severity, int alerts, long longestMs) =>
        new() { Rule = name, Severity = (int)severity, Alerts = alerts, Nodes = 3, LongestMs = longestMs };

    private static ReportedSubject CreateEntry(string name, int downMinutes, Random random)
    {
        var (downMs, totalMs) = (downMinutes * 60_000L, 30 * DayMs);
        var entry = new ReportedSubject
        {
            Name = name,
            UpMs = totalMs - downMs,
            DownMs = downMs,
            Outages = downMs > 0 ? 1 : 0,
            LongestMs = downMs,
        };
        var outageDay = random.Next(30);
        entry.Days.Add(Enumerable.Range(0, 30).Select(d => d == outageDay ? 1 - ((float)downMs / DayMs) : 1f));
        return entry;
    }
}
