using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Reports;

/// <summary>A report as plain text, for terminals and for mail readers that show no HTML. Pure.</summary>
internal sealed class ReportText(ReportAnswer report, ReportPeriod period, int most)
{
    private const int LongestCell = 60;

    private readonly StringBuilder _text = new();
    private readonly ReportParts _parts = new(report, most);

    private TimeZoneInfo Zone => period.Zone;

    public string Write()
    {
        _text.Append($"Report about {period.Name}\n");
        _text.Append($"{ReportFormatter.Range(report, Zone)}\n\n");
        Summary("node", report.Nodes);
        Summary("service", report.Services);
        foreach (var remark in _parts.Remarks(Zone))
        {
            _text.Append(remark).Append('\n');
        }

        List("Availability", _parts.Down, t =>
            [
                t.Name, $"down {ReportFormatter.Length(t.DownMs)}", ReportFormatter.Percent(ReportFormatter.Availability(t)),
                ReportFormatter.Count(t.Outages, "outage"),
            ]);
        List("Longest outages", _parts.Outages, o =>
            [o.Name, ReportFormatter.ShortTime(o.FromMs, Zone), ReportFormatter.Length(o.ToMs - o.FromMs) + (o.Lasts ? ", and on" : ""), o.Reason]);
        List("Alerts", _parts.Rules, r =>
            [r.Rule, ((Severity)r.Severity).Word(), $"{r.Alerts:N0}", $"longest {ReportFormatter.Length(r.LongestMs)}"]);
        List("Disks that fill", _parts.Disks, d =>
            [
                d.Node, d.Mountpoint, $"{d.Used:0%}",
                $"full: {ReportFormatter.Full(d, Zone)}",
            ]);
        if (_parts.HasQuotas)
        {
            List("Traffic against the quota", _parts.Traffic, n =>
                [
                    n.Name, $"{ReportFormatter.Bytes(n.CountedBytes)} of {ReportFormatter.Bytes(n.QuotaBytes)}",
                    double.IsNaN(n.CountedBytes) ? "" : $"{n.CountedBytes / n.QuotaBytes:0%}",
                ]);
        }
        else
        {
            List("Most traffic", _parts.Traffic, n =>
                [n.Name, $"received {ReportFormatter.Bytes(n.ReceivedBytes)}", $"sent {ReportFormatter.Bytes(n.SentBytes)}"]);
        }

        return _text.ToString();
    }

    private void Summary(string what, IReadOnlyList<ReportedThing> things)
    {
        if (things.Count > 0)
        {
            _text.Append($"{ReportFormatter.Percent(ReportFormatter.Availability(things))} available: {ReportFormatter.Counts(things, what)}\n");
        }
    }

    private void List<T>(string title, (IReadOnlyList<T> Rows, int More) list, Func<T, string[]> cells)
    {
        if (list.Rows.Count == 0)
        {
            return;
        }

        _text.Append($"\n{title}\n");
        var rows = list.Rows.Select(r => Array.ConvertAll(cells(r), c => TextSanitizer.Line(c, LongestCell))).ToList();
        var widths = rows[0].Select((_, i) => rows.Max(r => r[i].Length)).ToArray();
        foreach (var row in rows)
        {
            _text.Append("  ").Append(string.Join("  ", row.Select((c, i) => c.PadRight(widths[i]))).TrimEnd()).Append('\n');
        }

        if (list.More > 0)
        {
            _text.Append(CultureInfo.InvariantCulture, $"  and {list.More:N0} more\n");
        }
    }
}
