using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Reports;

/// <summary>
/// A report as tables for spreadsheets (RFC 4180). The mark at the beginning makes Excel read UTF-8; an apostrophe keeps a text that begins
/// like a formula a text (OWASP, CSV Injection). Pure.
/// </summary>
/// <param name="decimalComma">As spreadsheets of many countries write numbers: <c>99,95</c>, with semicolons between the cells.</param>
internal sealed class ReportSheets(ReportAnswer report, TimeZoneInfo zone, bool decimalComma = false)
{
    public const string Nodes = "nodes";
    public const string Outages = "outages";
    public const string Disks = "disks";

    private const long MinuteMs = 60_000;

    public static IReadOnlyList<string> Names { get; } = [Nodes, Outages, Disks];

    public string Write(string name) => Lines(name switch
    {
        Outages => OutageRows(),
        Disks => DiskRows(),
        _ => NodeRows(),
    });

    /// <summary>A table as the content of a file, with a byte order mark.</summary>
    public string WriteFile(string name) => "\uFEFF" + Write(name);

    public ImmutableArray<AttachedSheet> All() =>
        [.. Names.Select(name => new AttachedSheet($"{name}-{report.Period}.csv", Encoding.UTF8.GetBytes(WriteFile(name))))];

    private IEnumerable<object[]> NodeRows()
    {
        yield return
        [
            "name", "kind", "availability %", "up min", "down min", "maintenance min", "switched off min", "not watched min", "outages",
            "longest outage min", "alerts", "received GB", "sent GB", "quota GB", "counted GB",
        ];
        foreach (var (thing, kind) in report.Nodes.Select(n => (n, "node")).Concat(report.Services.Select(s => (s, "service"))))
        {
            yield return
            [
                thing.Name, kind, Round(ReportFormatter.Availability(thing) * 100, 4), Minutes(thing.UpMs), Minutes(thing.DownMs),
                Minutes(thing.MaintenanceMs), Minutes(thing.OffMs), Minutes(thing.UnwatchedMs), thing.Outages, Minutes(thing.LongestMs),
                thing.Alerts, Gigabytes(thing.ReceivedBytes), Gigabytes(thing.SentBytes),
                thing.QuotaBytes == 0 ? "" : Gigabytes(thing.QuotaBytes), thing.QuotaBytes == 0 ? "" : Gigabytes(thing.CountedBytes),
            ];
        }
    }

    private IEnumerable<object[]> OutageRows()
    {
        yield return ["name", "kind", $"from ({zone.Id})", $"to ({zone.Id})", "min", "lasts", "reason"];
        foreach (var o in report.Outages)
        {
            yield return
            [
                o.Name, o.Service ? "service" : "node", ReportFormatter.Time(o.FromMs, zone), ReportFormatter.Time(o.ToMs, zone),
                Minutes(o.ToMs - o.FromMs), o.Lasts ? "yes" : "no", o.Reason,
            ];
        }

        if (report.OutagesLeftOut > 0)
        {
            yield return ["", "note", "", "", "", "", ReportFormatter.OutagesLeftOut(report)];
        }
    }

    private IEnumerable<object[]> DiskRows()
    {
        yield return ["node", "mountpoint", "used %", "used % at the start", "full on"];
        foreach (var d in report.Disks)
        {
            yield return
            [
                d.Node, d.Mountpoint, Round(d.Used * 100, 1), Round(d.Before * 100, 1),
                d.FullMs == 0 ? "" : ReportFormatter.Day(d.FullMs, zone),
            ];
        }
    }

    private static double Minutes(long ms) => Math.Round((double)ms / MinuteMs, 1);

    private static object Gigabytes(double bytes) => Round(bytes / 1e9, 3);

    private static object Round(double value, int digits) => double.IsFinite(value) ? Math.Round(value, digits) : "";

    private string Lines(IEnumerable<object[]> rows)
    {
        var text = new StringBuilder();
        foreach (var row in rows)
        {
            text.AppendJoin(decimalComma ? ';' : ',', row.Select(Cell)).Append("\r\n");
        }

        return text.ToString();
    }

    private string Cell(object value)
    {
        if (value is not string text)
        {
            var number = ((IFormattable)value).ToString(null, CultureInfo.InvariantCulture);
            return decimalComma ? number.Replace('.', ',') : number;
        }

        var plain = text is ['=' or '+' or '-' or '@' or '\t' or '\r' or '\n' or '＝' or '＋' or '－' or '＠', ..] ? "'" + text : text;
        return plain.AsSpan().IndexOfAny(";,\"\r\n\t") >= 0 ? $"\"{plain.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : plain;
    }
}
