using System.Security.Cryptography;
using PuppeteerSharp;

namespace ClusterMonitor.EndToEnd.Access;

/// <summary>Tests a web UI that is open to the LAN without a configured certificate.</summary>
public sealed class LanAccessTests : WebUiTestBase
{
    private const string Password = "correct horse battery staple";

    [FactRequires("chromium")]
    public async Task An_alert_is_acknowledged_on_a_phone_from_the_link_in_its_notification()
    {
        var links = new TaskCompletionSource<string>();
        await using var chat = new FakeHttpServer((request, _) =>
        {
            if (request.Body.Contains("db is down", StringComparison.Ordinal))
            {
                links.TrySetResult(request.Json.GetProperty("link").GetString()!);
            }

            return ("200 OK", "");
        });

        // The public host keeps the test on the loopback interface.
        var port = MonitoredFleet.GetFreePort();
        await StartAsync($"host = \"0.0.0.0\", port = {port}", "monitor.seed.public-host = \"127.0.0.1\"");
        await SignInAsync("admin");
        await SendAsync("PUT", "config/users/bob", $$"""{"role": "operator", "password": "{{Password}}"}""");
        await SendAsync("PUT", "config/receivers/chat", $$"""{"type": "webhook", "url": "{{chat.Url}}"}""");
        await SendAsync("PUT", "config/checks/db", """{"tcp": "127.0.0.1:1", "every": "1s"}""");
        var link = await links.Task.WaitAsync(Wait.DefaultTimeout);
        Assert.StartsWith($"https://127.0.0.1:{port}/alerts?id=", link, StringComparison.Ordinal);

        await ClearSessionAsync();
        await Page.SetViewportAsync(new ViewPortOptions { Width = 360, Height = 700, IsMobile = true, HasTouch = true });
        await Page.GoToAsync(link);
        await FillAsync(("name", "bob"), ("password", Password));
        await ClickButtonAsync("Sign in");
        await WaitForTextAsync("#alerts tbody", "db is down");
        await ClickButtonAsync("Acknowledge");
        await SaveAsync();
        await WaitForTextAsync("#alerts tbody", "Acknowledged by bob");
        await AssertNoOverflowAsync(360);
    }

    [Fact]
    public async Task An_address_of_another_host_is_reported_while_monitoring_continues()
    {
        // RFC 5737 reserves this address for documentation.
        var config = Path.Combine(Fleet.Folder, "seed.conf");
        await File.WriteAllTextAsync(config, "monitor.seed.web { host = \"192.0.2.123\", port = 0 }");
        var seed = await Fleet.StartHostedSeedAsync("--config", config);

        await seed.WaitForOutputAsync("set monitor.seed.web.host to an address of this host");
        await Wait.ForAsync(
            "the warning",
            () => Fleet.RunSeedCommandAsync("dashboard", "frame"),
            output => output.Contains("the web UI is unavailable", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_log_has_the_fingerprint_of_the_certificate_and_responses_have_no_HSTS_header()
    {
        var port = MonitoredFleet.GetFreePort();
        var config = Path.Combine(Fleet.Folder, "seed.conf");
        await File.WriteAllTextAsync(config, $"monitor.seed.web {{ host = \"0.0.0.0\", port = {port} }}");
        var seed = await Fleet.StartHostedSeedAsync("--config", config);
        await seed.WaitForOutputAsync("Web UI at https://");

        var hash = "";
        using var handler = new HttpClientHandler
        {
            ServerCertificateCustomValidationCallback = (_, certificate, _, _) =>
            {
                hash = certificate!.GetCertHashString(HashAlgorithmName.SHA256);
                return true;
            },
        };
        using var client = new HttpClient(handler);
        using var response = await client.GetAsync(new Uri($"https://127.0.0.1:{port}/signin"));

        Assert.False(response.Headers.Contains("Strict-Transport-Security"));
        await seed.WaitForOutputAsync($"fingerprint {string.Join(':', hash.Chunk(2).Select(pair => new string(pair)))}");
    }
}
