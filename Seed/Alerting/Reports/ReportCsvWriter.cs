using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>Formats a report as CSV.</summary>
/// <param name="useDecimalComma">See <see cref="CsvWriter"/>.</param>
internal sealed class ReportCsvWriter(ReportResponse report, TimeZoneInfo zone, bool useDecimalComma = false)
{
    public const string NodesTableName = "nodes";
    public const string OutagesTableName = "outages";
    public const string DisksTableName = "disks";

    public static IReadOnlyList<string> TableNames { get; } = [NodesTableName, OutagesTableName, DisksTableName];

    public string Write(string name) => FormatRows(name switch
    {
        OutagesTableName => GetOutageRows(),
        DisksTableName => GetDiskRows(),
        _ => GetNodeRows(),
    });

    /// <summary>Returns the CSV content with a byte order mark, which Excel requires to detect UTF-8.</summary>
    public string WriteWithBom(string name) => CsvWriter.ByteOrderMark + Write(name);

    public ImmutableArray<CsvAttachment> CreateAttachments() =>
        [.. TableNames.Select(name => new CsvAttachment($"{name}-{report.Period}.csv", Encoding.UTF8.GetBytes(WriteWithBom(name))))];

    private IEnumerable<object[]> GetNodeRows()
    {
        yield return
        [
            "name", "kind", "availability %", "up min", "down min", "maintenance min", "switched off min", "not watched min", "outages",
            "longest outage min", "alerts", "received GB", "sent GB", "quota GB", "counted GB", "not observed %",
        ];
        foreach (var (subject, kind) in report.Nodes.Select(n => (n, "node")).Concat(report.Checks.Select(s => (s, "service"))))
        {
            var availability = ReportFormatter.GetAvailability(subject);
            yield return
            [
                subject.Name, kind, Round(availability.Value * 100, 4), ToMinutes(subject.UpMs),
                ToMinutes(subject.DownMs),
                ToMinutes(subject.MaintenanceMs), ToMinutes(subject.OffMs), ToMinutes(subject.UnobservedMs), subject.Outages,
                ToMinutes(subject.LongestMs),
                subject.Alerts, ToGigabytes(subject.ReceivedBytes), ToGigabytes(subject.SentBytes),
                subject.QuotaBytes == 0 ? "" : ToGigabytes(subject.QuotaBytes),
                subject.QuotaBytes == 0 ? "" : ToGigabytes(subject.CountedBytes),
                Round(availability.Unobserved * 100, 0),
            ];
        }
    }

    private IEnumerable<object[]> GetOutageRows()
    {
        yield return ["name", "kind", $"from ({zone.Id})", $"to ({zone.Id})", "min", "lasts", "reason", "seconds"];
        foreach (var outage in report.Outages)
        {
            yield return
            [
                outage.Name, outage.IsCheck ? "service" : "node", ReportFormatter.FormatTime(outage.FromMs, zone),
                ReportFormatter.FormatTime(outage.ToMs, zone),
                ToMinutes(outage.ToMs - outage.FromMs), outage.IsOngoing ? "yes" : "no", outage.Reason,
                (outage.ToMs - outage.FromMs) / 1000,
            ];
        }

        if (report.OutagesLeftOut > 0)
        {
            yield return ["", "note", "", "", "", "", ReportFormatter.FormatOmittedOutages(report), ""];
        }
    }

    private IEnumerable<object[]> GetDiskRows()
    {
        yield return ["node", "mountpoint", "used %", "used % at the start", "full on"];
        foreach (var disk in report.Disks)
        {
            yield return
            [
                disk.Node, disk.Mountpoint, Round(disk.Used * 100, 1), Round(disk.Before * 100, 1),
                disk.FullMs == 0 ? "" : ReportFormatter.FormatDate(disk.FullMs, zone),
            ];
        }
    }

    private static double ToMinutes(long ms) => Math.Round((double)ms / TimeSpan.MillisecondsPerMinute, 1);

    private static object ToGigabytes(double bytes) => Round(bytes / 1e9, 3);

    private static object Round(double value, int digits) => double.IsFinite(value) ? Math.Round(value, digits) : "";

    private string FormatRows(IEnumerable<object[]> rows)
    {
        var csv = new CsvWriter(useDecimalComma);
        foreach (var row in rows)
        {
            foreach (var cell in row)
            {
                if (cell is string text)
                {
                    csv.WriteText(text);
                }
                else
                {
                    csv.WriteNumber((IFormattable)cell);
                }
            }

            csv.EndRow();
        }

        return csv.ToString();
    }
}
