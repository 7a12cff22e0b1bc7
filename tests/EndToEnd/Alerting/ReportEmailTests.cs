using System.Text;
using MimeKit;

namespace ClusterMonitor.EndToEnd.Alerting;

/// <summary>Sends a report through a real Postfix server, and opens the message in the browser.</summary>
public sealed class ReportEmailTests : WebUiTestBase
{
    [FactRequires($"chromium {PostfixServer.Variable}")]
    public async Task A_receiver_from_the_web_UI_gets_a_readable_report_with_CSV_attachments()
    {
        var address = PostfixServer.CreateRecipient();
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await Fleet.WaitForStateAsync("seed", "up");
        await SignInAsync("admin");
        await NavigateAsync("settings");
        await ClickAsync("main > .notice button");
        await FillAsync(("server", PostfixServer.RelayAddress), ("from", "monitor@mail.test"), ("to", address), ("tls", "none"));
        await Page.EvaluateExpressionAsync("document.querySelector('[name=\"report.every\"]').closest('details').open = true");
        await FillAsync(("report.every", "month"));
        await ClickAsync("[name='report.decimal-comma']");
        await SaveAsync();
        await WaitForTextAsync("tbody .tag", "Reports");
        AssertNoBrowserErrors();

        await Fleet.RunSeedCommandAsync("report", "--month", $"{DateTimeOffset.UtcNow:yyyy-MM}", "--to", "email");
        var text = await Wait.ForAsync("the report arrives", FindReport, report => report is not null);
        using var mail = await MimeMessage.LoadAsync(new MemoryStream(Encoding.UTF8.GetBytes(text!)));

        using var nodes = new StreamReader(mail.Attachments.OfType<MimePart>().First().Content!.Open());
        Assert.Matches("(?m)^(node;)?seed;", await nodes.ReadToEndAsync());
        Page = await OpenPageAsync();
        await Page.SetContentAsync(mail.HtmlBody);
        await WaitForTextAsync("h1", " report");
        await WaitForTextAsync("td", "seed");
        await AssertAccessibleAsync();

        string? FindReport() =>
            PostfixServer.ReadMailbox(address).FirstOrDefault(message => message.Contains("text/csv", StringComparison.Ordinal));
    }
}
