namespace ClusterMonitor.EndToEnd.Web;

/// <summary>Tests every page of the web UI over HTTP, over TLS and behind a reverse proxy.</summary>
public sealed class BrowserTests : WebUiTestBase
{
    /// <summary>The audit dominates the run time and does not depend on the transport, so only one test enables it.</summary>
    private bool _runAccessibilityAudit;

    [FactRequires("chromium")]
    public Task A_viewer_sees_every_page_without_controls_or_errors() =>
        VisitAllPagesAsync("viewer", $"port = {MonitoredFleet.GetFreePort()}");

    [FactRequires("chromium")]
    public async Task Serves_all_pages_over_TLS()
    {
        var (certificate, key) = await CreateCertificateAsync(Fleet.Folder);
        await VisitAllPagesAsync("operator", $"port = {MonitoredFleet.GetFreePort()}, certificate = \"{certificate}\", key = \"{key}\"");
    }

    [FactRequires("chromium nginx")]
    public async Task Serves_all_pages_behind_the_documented_nginx_config_with_a_path_prefix()
    {
        var (port, seedPort) = (MonitoredFleet.GetFreePort(), MonitoredFleet.GetFreePort());
        _runAccessibilityAudit = true;
        await using var nginx = await NginxProxy.StartAsync(Fleet.Folder, port, seedPort, await CreateCertificateAsync(Fleet.Folder));
        await VisitAllPagesAsync("admin", $"port = {seedPort}, address = \"https://localhost:{port}/monitor/\"");
    }

    /// <summary>Simulates a client whose clock is one year behind and whose connection is silently dropped by a firewall.</summary>
    [FactRequires("chromium")]
    public async Task Reconnects_after_a_silently_dropped_connection_and_after_the_tab_was_frozen()
    {
        RequiresTabs = true;
        var seedPort = MonitoredFleet.GetFreePort();
        using var proxy = new FaultInjectingProxy(seedPort);
        var (certificate, key) = await CreateCertificateAsync(Fleet.Folder);
        await StartAsync(
            $"port = {seedPort}, certificate = \"{certificate}\", key = \"{key}\", address = \"https://localhost:{proxy.Port}/\"");
        await SignInAsync("viewer", initScript: "{ const now = Date.now; Date.now = () => now() - 365 * 86_400_000; }");
        await WaitForExpressionAsync("document.querySelector('#table .status.ok')");

        proxy.BlackholeConnections();
        await WaitForTextAsync("#clock", "Reconnecting");
        await WaitForLiveUpdateAsync();

        var otherPage = await OpenPageAsync();
        await otherPage.BringToFrontAsync();
        var cdpSession = await Page.CreateCDPSessionAsync();
        await cdpSession.SendAsync("Page.setWebLifecycleState", new { state = "frozen" });
        await cdpSession.SendAsync("Page.setWebLifecycleState", new { state = "active" });
        await otherPage.CloseAsync();
        await Page.BringToFrontAsync();
        await WaitForLiveUpdateAsync();
    }

    private async Task VisitAllPagesAsync(string role, string webConfig)
    {
        await StartAsync(webConfig);
        var agent = Fleet.StartAgent("b", "--label", "rack=a5");
        await Fleet.WaitForStateAsync("b", "up");
        await SignInAsync(role);
        await WaitForExpressionAsync("document.querySelectorAll('#table .status.ok').length === 2");
        await WaitForLiveUpdateAsync();
        await VerifyPageAsync();

        await NavigateAsync("node?name=b&range=5m");
        await WaitForTextAsync(".legend output", "%");
        await WaitForTextAsync("#facts", "Member state");
        await VerifyPageAsync();

        // The top nodes view and the explorer keep their state in the URL.
        await NavigateAsync("top?range=5m&metric=system.memory.utilization");
        await WaitForExpressionAsync("document.querySelectorAll('tbody tr').length === 2");
        await WaitForTextAsync("h1", "Memory");
        await VerifyPageAsync();
        await ClickAsync("#compare");
        await WaitForExpressionAsync("document.querySelectorAll('.chart:first-child .legend output').length === 2");
        await VerifyPageAsync();
        await NavigateAsync("explorer?node=b");
        await WaitForExpressionAsync("document.querySelectorAll('.chart:first-child .legend output').length === 1");

        if (role != "viewer")
        {
            await SendAsync("POST", "jobs/backup", """{"exit_code": 3, "duration": "12m", "output": "no space left"}""");
            await NavigateAsync("containers?kind=jobs");
            await WaitForExpressionAsync("/backup.*Failed .3.*12 min.*no space left/s.test(document.querySelector('tbody').textContent)");
            await VerifyPageAsync();
        }

        await agent.KillAsync();
        (string Path, string Selector, string Text)[] pages =
        [
            ("alerts", "#alerts tbody", "shop is down"),
            ("checks", "#checks tbody", "shop"),
            ("checks?name=shop", "#locations", "connection refused"),
            ("events", "tbody", "shop"),
            ("events?show=all", "tbody", "Unreachable"),
            ("containers", "main", "containers"),
            ("rules", "tbody", "filesystem-nearly-full"),
            ("status-pages", "#pages", "/status"),
            ("reports", "#months", $"{DateTimeOffset.UtcNow:yyyy}"),
            ("settings", "main", "Each receiver sends alerts"),
            ("audit", "h1", "Audit log"),
            ("account", "main", "ann"),
            ($"report?period={DateTimeOffset.UtcNow:yyyy-MM}", "h1", " report"),
        ];
        foreach (var (path, selector, text) in pages)
        {
            await NavigateAsync(path);
            await WaitForTextAsync(selector, text);
            await VerifyPageAsync();
        }

        await WaitForExpressionAsync("fetch('status.json').then(response => response.text()).then(text => text.includes('\"down\"'))");
        await NavigateAsync("status");
        await VerifyPageAsync();
        AssertNoBrowserErrors();

        async Task VerifyPageAsync()
        {
            if (role == "viewer")
            {
                Assert.Equal("", await Page.EvaluateExpressionAsync<string>("""
                    [...document.querySelectorAll('main :is(button, .btn)')].filter(control => control.checkVisibility())
                      .map(control => control.textContent.trim())
                      .filter(text => /^(Add(?! chart)|Edit|Delete|Pause|Ack|Mute( matching|$)|New|Post)/.test(text)).join()
                    """));
            }

            await (_runAccessibilityAudit ? AssertAccessibleAsync() : AssertNoOverflowAsync(360));
            if (_runAccessibilityAudit)
            {
                await AssertKeyboardAccessibleAsync();
            }
        }
    }
}
