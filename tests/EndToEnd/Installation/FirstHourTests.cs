using System.Globalization;
using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd.Installation;

/// <summary>Sets up a new monitor in the browser, over TLS and without running any command on the seed.</summary>
public sealed partial class FirstHourTests : WebUiTestBase
{
    private const string SmtpServerVariable = "MONITOR_TEST_SMTP";
    private const string Password = "correct horse battery";

    [FactRequires($"chromium {SmtpServerVariable}")]
    public async Task A_new_admin_sets_up_monitoring_and_is_notified_of_an_outage()
    {
        var smtp = FactRequiresAttribute.GetServerSettings(SmtpServerVariable);
        var (smtpAddress, smtpCertificate, mailbox) = (smtp[0], smtp[1], Path.Combine(smtp[2], "new"));
        await LaunchBrowserAsync();
        Page = await OpenPageAsync();
        await Page.GoToAsync(await StartSeedAsync(trustedCertificate: smtpCertificate));
        await FillAsync(("name", "ann"), ("password", Password), ("confirm", Password));
        await ClickButtonAsync("Create admin");

        await WaitForTextAsync("#setup", "Allow remote agents");
        await ClickButtonAsync("Create command for the seed host");
        await WaitForTextAsync(".command pre", "clustermonitor agent join ");
        var command = (await Page.EvaluateExpressionAsync<string>("document.querySelector('.command pre').textContent")).Split(' ');
        Fleet.Start(
            Programs.NodeAgent, [.. command[1..], "--data", Path.Combine(Fleet.Folder, "web-1"), "--name", "web-1"]);
        await WaitForTextAsync(".step.done", "web-1 connected");

        // Other tests share the mailbox.
        var check = $"shop-{Guid.NewGuid():N}";
        await using (var website = FakeHttpServer.WithResponse("200 OK"))
        {
            await ClickButtonAsync("Add check");
            await FillAsync(("$name", check), ("http", $"{website.Url}/"), ("every", "1s"));
            await SaveAsync();

            await ClickButtonAsync("Add receiver");
            await FillAsync(("$name", "ops"), ("type", "email"), ("server", smtpAddress), ("from", "monitor@mail.test"));
            await FillAsync(("to", "ops@mail.test"), ("user", "monitor"), ("password", "open sesame"));
            await SaveAsync();
            await NavigateAsync("checks");
            await WaitForTextAsync("h1", "1 check up");
        }

        await Wait.ForAsync(
            "the mail about the outage arrives",
            () => Directory.Exists(mailbox) ? Directory.GetFiles(mailbox).Select(File.ReadAllText).ToList() : [],
            mails => mails.Exists(
                mail => mail.Contains(check, StringComparison.Ordinal) && mail.Contains("CRITICAL", StringComparison.Ordinal)));

        await NavigateAsync("rule?name=filesystem-nearly-full&node=web-1");
        await FillAsync(("$overrides.0.$threshold", "95"));
        await ClickAsync("#save");
        await WaitForTextAsync("tbody", "filesystem-nearly-full");
        Assert.Equal(
            """{"overrides":{"web-1":{"above":"95%"}}}""",
            await Page.EvaluateExpressionAsync<string>("fetch('api/v1/config/rules/filesystem-nearly-full').then(r => r.text())"));

        await NavigateAsync("status-pages");
        await ClickAsync("#add-page");
        await FillAsync(("$name", "shop"), ("title", "Example Shop"));
        await Page.TypeAsync(".component [name$=name]", "Website");
        await Page.TypeAsync(".component [name$=target]", check);
        await SaveAsync();
        await WaitForExpressionAsync(
            "fetch('status/shop', { credentials: 'omit' }).then(r => r.text()).then(text => text.includes('Website is down'))");

        await NavigateAsync("settings#users");
        await ClickAsync("#users-tab header button");
        await FillAsync(("name", "vic"), ("nodes", "web-1"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog .command", "/signin?k=");
        var invitation = await Page.EvaluateExpressionAsync<string>("document.querySelector('dialog .command pre').textContent");
        await ClearSessionAsync();
        await Page.GoToAsync(invitation);
        await FillAsync(("password", Password), ("confirm", Password));
        await Page.Keyboard.PressAsync("Enter");
        await WaitForExpressionAsync("[...document.querySelectorAll('#table a.name')].map(link => link.textContent).join() === 'web-1'");
        await NavigateAsync("checks");
        await WaitForTextAsync("h1", "No checks");
    }

    [GeneratedRegex(@"To create one, open (\S+)")]
    private static partial Regex FirstAdminLinkRegex();

    /// <summary>Starts a seed that has only its web certificate configured, and returns the link from its log.</summary>
    private async Task<string> StartSeedAsync(string trustedCertificate)
    {
        var (certificate, key) = await CreateCertificateAsync(Fleet.Folder);
        var config = Path.Combine(Fleet.Folder, "seed.conf");
        await File.WriteAllTextAsync(
            config, $$"""monitor.seed.web { port = {{MonitoredFleet.GetFreePort()}}, certificate = "{{certificate}}", key = "{{key}}" }""");
        var seed = Fleet.Start(
            "env",
            [
                $"SSL_CERT_FILE={trustedCertificate}", .. Programs.GetCommand(Programs.Seed), "--headless", "--config", config,
                "--port", Fleet.Port.ToString(CultureInfo.InvariantCulture), "--data", Fleet.Data, "--name", "seed",
            ]);
        var link = await Wait.ForAsync("the link is logged", () => FirstAdminLinkRegex().Match(seed.Transcript), match => match.Success);
        return link.Groups[1].Value;
    }
}
