using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>Formats a report as plain text for terminals and mail clients that do not render HTML.</summary>
/// <param name="width">The number of columns of the terminal, or null for mail and pipes.</param>
internal sealed class ReportTextWriter(ReportResponse report, ReportPeriod period, int maxRows, int? width = null)
{
    private const int MaxCellLength = 60;

    private readonly StringBuilder _builder = new();
    private readonly ReportSections _sections = new(report, maxRows);

    private TimeZoneInfo Zone => period.Zone;

    private bool HasHeadings => width is not null;

    public string Write()
    {
        _builder.Append($"{period.Name} report\n");
        AppendSentence(ReportFormatter.FormatRange(report, Zone));
        _builder.Append('\n');
        AppendSummary("node", report.Nodes);
        AppendSummary("check", report.Checks);
        foreach (var note in _sections.GetNotes(Zone))
        {
            AppendSentence(note);
        }

        AppendTable("Availability", _sections.Downtime, [Value("NAME"), Value("DOWN"), Value("AVAILABLE", 1), Value("OUTAGES", 2)], t =>
            [
                t.Name, Describe("down", ReportFormatter.FormatDuration(t.DownMs)),
                ReportFormatter.GetAvailability(t).Format(),
                HasHeadings ? $"{t.Outages:N0}" : ReportFormatter.FormatCount(t.Outages, "outage"),
            ]);
        AppendTable("Longest outages", _sections.Outages, [Value("NAME"), Value("FROM"), Value("LENGTH"), Text("REASON", 1)], o =>
            [
                o.Name,
                ReportFormatter.FormatShortTime(o.FromMs, Zone),
                ReportFormatter.FormatDuration(o.ToMs - o.FromMs) + (o.IsOngoing ? ", ongoing" : ""),
                o.Reason,
            ]);
        AppendTable("Alerts", _sections.Rules, [Value("RULE"), Value("SEVERITY"), Value("ALERTS"), Value("LONGEST", 1)], r =>
            [r.Rule, ((Severity)r.Severity).ToName(), $"{r.Alerts:N0}", Describe("longest", ReportFormatter.FormatDuration(r.LongestMs))]);
        AppendTable("Disk forecast", _sections.Disks, [Value("NODE"), Value("MOUNT"), Value("USED"), Value("FULL")], d =>
            [
                d.Node, d.Mountpoint, $"{d.Used:0%}",
                Describe("full:", ReportFormatter.FormatDiskFullDate(d, Zone)),
            ]);
        if (_sections.HasQuotas)
        {
            AppendTable("Traffic quotas", _sections.Traffic, [Value("NODE"), Value("TRAFFIC"), Value("USED")], n =>
                [
                    n.Name, $"{ReportFormatter.FormatBytes(n.CountedBytes)} of {ReportFormatter.FormatBytes(n.QuotaBytes)}",
                    double.IsNaN(n.CountedBytes) ? "" : $"{n.CountedBytes / n.QuotaBytes:0%}",
                ]);
        }
        else
        {
            AppendTable("Top nodes by traffic", _sections.Traffic, [Value("NODE"), Value("RECEIVED"), Value("SENT")], n =>
                [
                    n.Name,
                    Describe("received", ReportFormatter.FormatBytes(n.ReceivedBytes)),
                    Describe("sent", ReportFormatter.FormatBytes(n.SentBytes)),
                ]);
        }

        return _builder.ToString();
    }

    /// <summary>Without headings, a value needs a word that says what it is.</summary>
    private string Describe(string label, string value) => HasHeadings ? value : $"{label} {value}";

    private void AppendSummary(string singularNoun, IReadOnlyList<ReportedSubject> subjects)
    {
        if (subjects.Count > 0)
        {
            var availability = ReportFormatter.GetAvailability(subjects).Format(" available");
            AppendSentence($"{availability}: {ReportFormatter.FormatTotals(subjects, singularNoun)}");
        }
    }

    private void AppendSentence(string text) => AppendLines(width is null ? [text] : LineFitter.Wrap(text, width.Value));

    private void AppendLines(IEnumerable<string> lines)
    {
        foreach (var line in lines)
        {
            _builder.Append(line).Append('\n');
        }
    }

    private void AppendTable<T>(string title, (IReadOnlyList<T> Rows, int More) table, OutputColumn[] columns, Func<T, string[]> getCells)
    {
        if (table.Rows.Count == 0)
        {
            return;
        }

        _builder.Append($"\n{title}\n");
        var rows = table.Rows.Select(r => Array.ConvertAll(getCells(r), c => TextSanitizer.ToSingleLine(c, MaxCellLength))).ToList();
        AppendLines(new OutputTable(columns, rows) { HasHeadings = HasHeadings, Indent = 2 }.Format(new OutputFormat(width)).Lines);
        if (table.More > 0)
        {
            _builder.Append(CultureInfo.InvariantCulture, $"  and {table.More:N0} more\n");
        }
    }
}
