namespace ClusterMonitor.EndToEnd;

/// <summary>Tests every page of the web UI over HTTP, over TLS and behind a reverse proxy.</summary>
public sealed class BrowserTests : ChromiumTestBase
{
    /// <summary>The audit dominates the run time and does not depend on the transport, so only one test enables it.</summary>
    private bool _runAccessibilityAudit;

    [FactRequires("chromium")]
    public Task Invited_operator_can_view_live_data_and_silence_an_alert() => VisitAllPagesAsync($"port = {MonitoredFleet.GetFreePort()}");

    [FactRequires("chromium")]
    public async Task Serves_all_pages_over_TLS()
    {
        var (certificate, key) = await CreateCertificateAsync(Fleet.Folder);
        await VisitAllPagesAsync($"port = {MonitoredFleet.GetFreePort()}, certificate = \"{certificate}\", key = \"{key}\"");
    }

    [FactRequires("chromium nginx")]
    public async Task Serves_all_pages_behind_the_documented_nginx_config_with_a_path_prefix()
    {
        var (port, seedPort) = (MonitoredFleet.GetFreePort(), MonitoredFleet.GetFreePort());
        _runAccessibilityAudit = true;
        await using var nginx = await NginxProxy.StartAsync(Fleet.Folder, port, seedPort, await CreateCertificateAsync(Fleet.Folder));
        await VisitAllPagesAsync($"port = {seedPort}, address = \"https://localhost:{port}/monitor/\"");
    }

    /// <summary>Simulates a client whose clock is one year behind and whose connection is silently dropped by a firewall.</summary>
    [FactRequires("chromium")]
    public async Task Shows_the_disconnected_state_and_reconnects_when_the_connection_is_silently_dropped()
    {
        var seedPort = MonitoredFleet.GetFreePort();
        using var proxy = new FaultInjectingProxy(seedPort);
        var (certificate, key) = await CreateCertificateAsync(Fleet.Folder);
        await StartAsync(
            $"port = {seedPort}, certificate = \"{certificate}\", key = \"{key}\", address = \"https://localhost:{proxy.Port}/\"");
        await SignInAsync("viewer", initScript: "{ const now = Date.now; Date.now = () => now() - 365 * 86_400_000; }");
        await WaitForExpressionAsync("document.querySelector('td.state .up')");

        proxy.BlackholeConnections();
        await WaitForExpressionAsync("document.body.classList.contains('away')");
        await WaitForLiveUpdateAsync();
    }

    private async Task VisitAllPagesAsync(string webConfig)
    {
        await StartAsync(webConfig);
        var agent = Fleet.StartAgent("b", "--label", "rack=a5");
        await Fleet.WaitForStateAsync("b", "up");
        await SignInAsync("operator");
        await WaitForExpressionAsync(
            "document.querySelectorAll('td.state .up').length >= 2 && document.querySelector('td.rack').textContent === 'a5'");
        await WaitForLiveUpdateAsync();

        await VerifyPageAsync();

        // Long names may be truncated, so the tooltip must contain the full name.
        await WaitForExpressionAsync("[...document.querySelectorAll('td.name a')].every(link => link.title === link.textContent)");

        // Navigate to the node using only the keyboard.
        await Page.TypeAsync("#filter", "rack=a5");
        await Page.Keyboard.PressAsync("ArrowDown");
        await Page.Keyboard.PressAsync("Enter");
        await WaitForExpressionAsync("""
            document.querySelector('#name')?.textContent === 'b' && document.querySelector('#state .up') &&
              /%/.test(document.querySelector('#charts output').textContent)
            """);
        await VerifyPageAsync();

        // Day ticks start at midnight in the browser's time zone, even with a half-hour offset.
        await Page.EmulateTimezoneAsync("Asia/Kolkata");
        Assert.Equal("Thu Dec 17 2026 00:00, Fri Dec 18 2026 00:00", await Page.EvaluateExpressionAsync<string>("""
            import(new URL('history.js', location.href)).then(({ ticksOf }) => {
              const [from, step] = [Date.UTC(2026, 11, 16, 12), 1_800_000];
              return ticksOf({ count: 90, step, from }).map(([column]) => new Date(from + column * step)).map(time => `${time.toDateString()} ${time.toTimeString().slice(0, 5)}`).join(', ');
            })
            """));

        // The repeated hour at the end of daylight saving time is labeled once, and the skipped hour at its start is omitted.
        await Page.EmulateTimezoneAsync("Europe/Berlin");
        Assert.Equal("01:00 02:00 03:00, 01:00 03:00 04:00", await Page.EvaluateExpressionAsync<string>("""
            import(new URL('history.js', location.href)).then(({ ticksOf }) =>
              [[Date.UTC(2026, 9, 24, 23), 240], [Date.UTC(2026, 2, 29, 0), 180]].map(([from, count]) =>
                ticksOf({ count, step: 60_000, from }).map(([, text]) => text).join(' ')).join(', '))
            """));
        await Page.EmulateTimezoneAsync("");

        await agent.KillAsync();
        await NavigateAsync("alerts");
        await WaitForExpressionAsync(
            "[...document.querySelectorAll('.cause')].some(cause => cause.textContent.includes('node-unreachable'))");
        await VerifyPageAsync();
        await Page.EvaluateExpressionAsync("""
            [...document.querySelectorAll('.cause')].find(cause => cause.textContent.includes('node-unreachable'))
              .querySelectorAll('summary')[1].click()
            """);
        await Page.TypeAsync(".ask[open] input[type=text]", "moving the rack");
        await Page.ClickAsync(".ask[open] button");
        await WaitForExpressionAsync("/ann: moving the rack/.test(document.querySelector('#silenced').textContent)");

        await NavigateAsync("events");
        await WaitForExpressionAsync("""
            [...document.querySelectorAll('tbody tr')].some(event =>
              event.textContent.startsWith('b', 5) && event.textContent.includes('unreachable'))
            """);
        await WaitForExpressionAsync(
            "[...document.querySelectorAll('tbody tr')].some(event => /ann.*silenced.*moving the rack/.test(event.textContent))");
        await VerifyPageAsync();

        // The node goes from unreachable to down after down-after, which can elapse during this test.
        await WaitForExpressionAsync(
            "/^1 node was (unreachable|down), 1 check was down$/.test(document.querySelector('#answer').textContent)");

        // A check event links to the per-location results.
        await Page.EvaluateExpressionAsync("[...document.querySelectorAll('td.name a')].find(link => link.textContent === 'shop').click()");
        await WaitForExpressionAsync("""
            document.querySelector('#answer')?.textContent === '1 check is down' &&
              /failed.*connection refused/.test(document.querySelector('#places').textContent)
            """);
        await VerifyPageAsync();

        // The top nodes view and the comparison view keep their state in the URL.
        await NavigateAsync("top?range=300&metric=system.memory.utilization");
        await WaitForExpressionAsync(
            "document.querySelectorAll('tbody tr').length === 2 && /memory/.test(document.querySelector('#answer').textContent)");
        await VerifyPageAsync();
        await Page.ClickAsync("#compare");
        await WaitForExpressionAsync("""
            document.querySelectorAll('.compared h3').length === 8 &&
              [...document.querySelectorAll('.compared output')].some(answer => /%/.test(answer.textContent))
            """);
        await VerifyPageAsync();
        await Page.ClickAsync("#chosen button");
        await WaitForExpressionAsync(
            "document.querySelectorAll('.compared h3').length === 4 && location.search.split('node=').length === 2");

        await WaitForExpressionAsync("fetch('status').then(answer => answer.text()).then(text => text.includes('Website is down'))");
        await NavigateAsync("status");
        await VerifyPageAsync();
        await NavigateAsync($"report?period={DateTimeOffset.UtcNow:yyyy-MM}");
        await WaitForExpressionAsync("document.querySelector('h1').textContent.endsWith(' report')");
        await VerifyPageAsync();
        Assert.Empty(BrowserErrors);
    }

    private Task VerifyPageAsync() => _runAccessibilityAudit ? AssertAccessibleAsync() : AssertNoOverflowAsync(360);
}
