using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Reports;
using MimeKit;

namespace ClusterMonitor.Seed.Tests.Alerting.Reports;

public sealed class ReportRenderingTests
{
    /// <summary>Gmail clips messages with more than 102 KB of HTML.</summary>
    private const int GmailMaxHtmlBytes = 102_000;

    [Fact]
    public void Html_and_csv_state_the_number_of_omitted_outages()
    {
        var report = ReportTestData.CreateReport();
        report.OutagesLeftOut = 1_234;
        var html = ReportRenderer.RenderHtml(report, ReportTestData.Berlin);
        Assert.Contains("1,234 omitted", html, StringComparison.Ordinal);
        Assert.DoesNotContain("in the CSV export", html, StringComparison.Ordinal);
        Assert.Contains(
            "1,234 omitted",
            new ReportCsvWriter(report, ReportTestData.Berlin).Write(ReportCsvWriter.OutagesTableName),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Email_has_text_html_and_csv_parts_and_stays_below_the_Gmail_limit()
    {
        var report = ReportTestData.CreateReport(nodes: 1_000, nameFormat: "a-node-with-a-rather-long-name-{0}.datacentre.example");
        var rendered = ReportRenderer.RenderEmail(report, TimeZoneInfo.Utc);
        var notification = new Notification(
            "report-2026-11/boss", "boss", NotificationKind.Report, Severity.Info, "", [], DateTimeOffset.UnixEpoch)
        {
            Report = rendered,
        };
        using var bytes = new MemoryStream();
        EmailMessageBuilder.Create(notification, "monitor@example.org", ["boss@example.org"]).WriteTo(bytes);
        bytes.Position = 0;
        var mail = MimeMessage.Load(bytes);

        Assert.StartsWith("November 2026 report: 99.9", mail.Subject, StringComparison.Ordinal);
        Assert.Contains("Longest outages", mail.TextBody, StringComparison.Ordinal);
        Assert.InRange(Encoding.UTF8.GetByteCount(mail.HtmlBody!), 5_000, GmailMaxHtmlBytes);
        Assert.DoesNotContain("<img", mail.HtmlBody, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("<script", mail.HtmlBody, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("://", mail.HtmlBody, StringComparison.Ordinal);
        Assert.Equal(
            ["nodes-2026-11.csv", "outages-2026-11.csv", "disks-2026-11.csv"],
            mail.Attachments.Select(a => a.ContentDisposition!.FileName));
        using var csv = new MemoryStream();
        ((MimePart)mail.Attachments.First()).Content!.DecodeTo(csv);
        Assert.Equal([0xEF, 0xBB, 0xBF], csv.ToArray()[..3]);
        Assert.Equal(1_002, Encoding.UTF8.GetString(csv.ToArray()).Count(c => c == '\n'));
    }

    [Theory]
    [InlineData("=cmd|' /C calc'!A0", "'=cmd|' /C calc'!A0")]
    [InlineData("+1", "'+1")]
    [InlineData("-2+3", "'-2+3")]
    [InlineData("@SUM(A1)", "'@SUM(A1)")]
    [InlineData("a \"b\", c", "\"a \"\"b\"\", c\"")]
    [InlineData("\t=1", "\"'\t=1\"")]
    [InlineData("Größe", "Größe")]
    public void Csv_escapes_formulas_and_special_characters(string reason, string cell)
    {
        var report = ReportTestData.CreateReport(nodes: 3);
        report.Outages[0].Reason = reason;
        var row = new ReportCsvWriter(report, ReportTestData.Berlin).Write(ReportCsvWriter.OutagesTableName).Split("\r\n")[1];
        Assert.EndsWith($",no,{cell},240", row, StringComparison.Ordinal);
    }

    [Fact]
    public void Csv_uses_decimal_commas_and_semicolons_when_configured()
    {
        var report = ReportTestData.CreateReport(nodes: 3);
        var (pointSheets, commaSheets) = (new ReportCsvWriter(report, ReportTestData.Berlin),
            new ReportCsvWriter(report, ReportTestData.Berlin, useDecimalComma: true));
        var (pointCsv, commaCsv) = (pointSheets.Write(ReportCsvWriter.NodesTableName), commaSheets.Write(ReportCsvWriter.NodesTableName));
        Assert.Contains('.', pointCsv.Split("\r\n")[3].Split(',')[2]);
        Assert.Equal(pointCsv.Split("\r\n")[3].Split(',').Select(c => c.Replace('.', ',')), commaCsv.Split("\r\n")[3].Split(';'));
    }

    [Fact]
    public void Html_encodes_untrusted_text()
    {
        var report = ReportTestData.CreateReport(nodes: 3);
        report.Outages[0].Reason = "<script>alert(1)</script> & \"so\"";
        var html = ReportRenderer.RenderHtml(report, TimeZoneInfo.Utc);
        Assert.Contains("&lt;script&gt;alert(1)&lt;/script&gt; &amp; &quot;so&quot;", html, StringComparison.Ordinal);
    }
}
