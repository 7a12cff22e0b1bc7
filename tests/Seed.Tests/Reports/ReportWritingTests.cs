using ClusterMonitor.Seed.Alerts.Notify.Words;
using ClusterMonitor.Seed.Reports;
using MimeKit;

namespace ClusterMonitor.Seed.Tests.Reports;

public sealed class ReportWritingTests
{
    /// <summary>Gmail cuts a mail off after 102 KB of HTML.</summary>
    private const int MostOfGmail = 102_000;

    [Fact]
    public void Page_and_table_say_how_many_outages_the_table_omits()
    {
        var report = Samples.Report();
        report.OutagesLeftOut = 1_234;
        var page = ReportMail.Page(report, Samples.Berlin);
        Assert.Contains("omits 1,234", page, StringComparison.Ordinal);
        Assert.DoesNotContain("in the tables for spreadsheets", page, StringComparison.Ordinal);
        Assert.Contains("omits 1,234", new ReportSheets(report, Samples.Berlin).Write(ReportSheets.Outages), StringComparison.Ordinal);
    }

    [Fact]
    public void A_mail_has_text_a_page_and_sheets_and_is_not_cut_off_by_mail_readers()
    {
        var report = Samples.Report(nodes: 1_000, name: "a-node-with-a-rather-long-name-{0}.datacentre.example");
        var written = ReportMail.Write(report, TimeZoneInfo.Utc);
        var notification = new Notification(
            "report-2026-11/boss", "boss", NotificationKind.Report, Severity.Info, "", [], DateTimeOffset.UnixEpoch)
        {
            Report = written,
        };
        using var bytes = new MemoryStream();
        MailMessage.Of(notification, "monitor@example.org", ["boss@example.org"]).WriteTo(bytes);
        bytes.Position = 0;
        var mail = MimeMessage.Load(bytes);

        Assert.StartsWith("Report about November 2026: 99.9", mail.Subject, StringComparison.Ordinal);
        Assert.Contains("Longest outages", mail.TextBody, StringComparison.Ordinal);
        Assert.InRange(Encoding.UTF8.GetByteCount(mail.HtmlBody!), 5_000, MostOfGmail);
        Assert.DoesNotContain("<img", mail.HtmlBody, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("<script", mail.HtmlBody, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("://", mail.HtmlBody, StringComparison.Ordinal);
        Assert.Equal(
            ["nodes-2026-11.csv", "outages-2026-11.csv", "disks-2026-11.csv"],
            mail.Attachments.Select(a => a.ContentDisposition!.FileName));
        using var sheet = new MemoryStream();
        ((MimePart)mail.Attachments.First()).Content!.DecodeTo(sheet);
        Assert.Equal([0xEF, 0xBB, 0xBF], sheet.ToArray()[..3]);
        Assert.Equal(1_002, Encoding.UTF8.GetString(sheet.ToArray()).Count(c => c == '\n'));
    }

    [Theory]
    [InlineData("=cmd|' /C calc'!A0", "'=cmd|' /C calc'!A0")]
    [InlineData("+1", "'+1")]
    [InlineData("-2+3", "'-2+3")]
    [InlineData("@SUM(A1)", "'@SUM(A1)")]
    [InlineData("a \"b\", c", "\"a \"\"b\"\", c\"")]
    [InlineData("\t=1", "\"'\t=1\"")]
    [InlineData("Größe", "Größe")]
    public void A_text_stays_a_text_in_spreadsheets(string reason, string cell)
    {
        var report = Samples.Report(nodes: 3);
        report.Outages[0].Reason = reason;
        var row = new ReportSheets(report, Samples.Berlin).Write(ReportSheets.Outages).Split("\r\n")[1];
        Assert.EndsWith($",no,{cell}", row, StringComparison.Ordinal);
    }

    [Fact]
    public void Numbers_are_those_of_the_readers_country()
    {
        var report = Samples.Report(nodes: 3);
        var (plain, comma) = (new ReportSheets(report, Samples.Berlin), new ReportSheets(report, Samples.Berlin, decimalComma: true));
        var (one, other) = (plain.Write(ReportSheets.Nodes), comma.Write(ReportSheets.Nodes));
        Assert.Contains('.', one.Split("\r\n")[3].Split(',')[2]);
        Assert.Equal(one.Split("\r\n")[3].Split(',').Select(c => c.Replace('.', ',')), other.Split("\r\n")[3].Split(';'));
    }

    [Fact]
    public void Names_are_text_on_the_page()
    {
        var report = Samples.Report(nodes: 3);
        report.Outages[0].Reason = "<script>alert(1)</script> & \"so\"";
        var page = ReportMail.Page(report, TimeZoneInfo.Utc);
        Assert.Contains("&lt;script&gt;alert(1)&lt;/script&gt; &amp; &quot;so&quot;", page, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, "100%")]
    [InlineData(0.99999, "99.999%")]
    [InlineData(0.9999999, "99.9999%")]
    [InlineData(0.99995, "99.995%")]
    [InlineData(0.9995, "99.95%")]
    [InlineData(0.5, "50.00%")]
    [InlineData(double.NaN, "–")]
    public void Only_all_of_the_time_is_100_percent(double share, string text) => Assert.Equal(text, ReportFormatter.Percent(share));
}
