namespace ClusterMonitor.EndToEnd;

/// <summary>All pages, by each way in which a seed serves them.</summary>
public sealed class BrowserTests : ChromiumTestBase
{
    /// <summary>It takes most of the time, and finds the same by each way.</summary>
    private bool _audits;

    [FactWith("chromium")]
    public Task Whoever_was_invited_sees_the_fleet_live_and_silences_an_alert() => UseAllPagesAsync($"port = {MonitoredFleet.FreePort()}");

    [FactWith("chromium")]
    public async Task All_pages_work_over_the_seeds_own_tls()
    {
        var (certificate, key) = await CertifyAsync(Fleet.Folder);
        await UseAllPagesAsync($"port = {MonitoredFleet.FreePort()}, certificate = \"{certificate}\", key = \"{key}\"");
    }

    [FactWith("chromium nginx")]
    public async Task All_pages_work_behind_the_nginx_of_the_manual_below_a_path_and_on_another_port()
    {
        var (port, seed) = (MonitoredFleet.FreePort(), MonitoredFleet.FreePort());
        _audits = true;
        await using var nginx = await ManualNginx.StartAsync(Fleet.Folder, port, seed, await CertifyAsync(Fleet.Folder));
        await UseAllPagesAsync($"port = {seed}, address = \"https://localhost:{port}/monitor/\"");
    }

    /// <summary>A laptop whose clock is a year behind, and whose connection a firewall forgets.</summary>
    [FactWith("chromium")]
    public async Task A_page_says_that_its_line_is_silent_and_lives_again()
    {
        var seed = MonitoredFleet.FreePort();
        using var line = new BadLine(seed);
        var (certificate, key) = await CertifyAsync(Fleet.Folder);
        await StartAsync($"port = {seed}, certificate = \"{certificate}\", key = \"{key}\", address = \"https://localhost:{line.Port}/\"");
        await SignInAsync("viewer", first: "{ const now = Date.now; Date.now = () => now() - 365 * 86_400_000; }");
        await UntilAsync("document.querySelector('td.state .up')");

        line.Cut();
        await UntilAsync("document.body.classList.contains('away')");
        await UntilNextSecondAsync();
    }

    private async Task UseAllPagesAsync(string web)
    {
        await StartAsync(web);
        var agent = Fleet.StartAgent("b", "--label", "rack=a5");
        await Fleet.UntilStateAsync("b", "up");
        await SignInAsync("operator");
        await UntilAsync("document.querySelectorAll('td.state .up').length >= 2 && document.querySelector('td.rack').textContent === 'a5'");
        await UntilNextSecondAsync();

        await CheckAsync();

        // Where a long name is cut off, pointing at it tells the rest.
        await UntilAsync("[...document.querySelectorAll('td.name a')].every(link => link.title === link.textContent)");

        // To the node by the keyboard alone.
        await Page.TypeAsync("#filter", "rack=a5");
        await Page.Keyboard.PressAsync("ArrowDown");
        await Page.Keyboard.PressAsync("Enter");
        await UntilAsync("""
            document.querySelector('#name')?.textContent === 'b' && document.querySelector('#state .up') &&
              /%/.test(document.querySelector('#charts output').textContent)
            """);
        await CheckAsync();

        // A day of its charts begins where the viewer is, half an hour beside the hours of the seed.
        await Page.EmulateTimezoneAsync("Asia/Kolkata");
        Assert.Equal("Thu Dec 17 2026 00:00, Fri Dec 18 2026 00:00", await Page.EvaluateExpressionAsync<string>("""
            import(new URL('history.js', location.href)).then(({ ticksOf }) => {
              const [from, step] = [Date.UTC(2026, 11, 16, 12), 1_800_000];
              return ticksOf({ count: 90, step, from }).map(([column]) => new Date(from + column * step)).map(time => `${time.toDateString()} ${time.toTimeString().slice(0, 5)}`).join(', ');
            })
            """));

        // In the night in which clocks go back, the hour that comes twice is named once; in spring one is left out.
        await Page.EmulateTimezoneAsync("Europe/Berlin");
        Assert.Equal("01:00 02:00 03:00, 01:00 03:00 04:00", await Page.EvaluateExpressionAsync<string>("""
            import(new URL('history.js', location.href)).then(({ ticksOf }) =>
              [[Date.UTC(2026, 9, 24, 23), 240], [Date.UTC(2026, 2, 29, 0), 180]].map(([from, count]) =>
                ticksOf({ count, step: 60_000, from }).map(([, text]) => text).join(' ')).join(', '))
            """));
        await Page.EmulateTimezoneAsync("");

        await agent.KillAsync();
        await GoAsync("alerts");
        await UntilAsync("[...document.querySelectorAll('.cause')].some(cause => cause.textContent.includes('node-unreachable'))");
        await CheckAsync();
        await Page.EvaluateExpressionAsync("""
            [...document.querySelectorAll('.cause')].find(cause => cause.textContent.includes('node-unreachable'))
              .querySelectorAll('summary')[1].click()
            """);
        await Page.TypeAsync(".ask[open] input[type=text]", "moving the rack");
        await Page.ClickAsync(".ask[open] button");
        await UntilAsync("/ann: moving the rack/.test(document.querySelector('#silenced').textContent)");

        await GoAsync("events");
        await UntilAsync("""
            [...document.querySelectorAll('tbody tr')].some(event =>
              event.textContent.startsWith('b', 5) && event.textContent.includes('unreachable'))
            """);
        await UntilAsync(
            "[...document.querySelectorAll('tbody tr')].some(event => /ann.*silenced.*moving the rack/.test(event.textContent))");
        await CheckAsync();
        await UntilAsync("document.querySelector('#answer').textContent === '1 node was away, 1 service was down'");

        // What happened to a service leads to what each place sees of it.
        await Page.EvaluateExpressionAsync("[...document.querySelectorAll('td.name a')].find(link => link.textContent === 'shop').click()");
        await UntilAsync("""
            document.querySelector('#answer')?.textContent === 'The only service is down' &&
              /bad.*connection refused/.test(document.querySelector('#places').textContent)
            """);
        await CheckAsync();

        // Which node had the most, these beside each other, and the seed's own as it was: each an address.
        await GoAsync("top?range=300&metric=system.memory.utilization");
        await UntilAsync(
            "document.querySelectorAll('tbody tr').length === 2 && /memory/.test(document.querySelector('#answer').textContent)");
        await CheckAsync();
        await Page.ClickAsync("#compare");
        await UntilAsync("""
            document.querySelectorAll('.compared h3').length === 8 &&
              [...document.querySelectorAll('.compared output')].some(answer => /%/.test(answer.textContent))
            """);
        await CheckAsync();
        await Page.ClickAsync("#chosen button");
        await UntilAsync("document.querySelectorAll('.compared h3').length === 4 && location.search.split('node=').length === 2");

        await UntilAsync("fetch('status').then(answer => answer.text()).then(text => text.includes('Website is down'))");
        await GoAsync("status");
        await CheckAsync();
        await GoAsync($"report?period={DateTimeOffset.UtcNow:yyyy-MM}");
        await UntilAsync("document.querySelector('h1').textContent.startsWith('Report about')");
        await CheckAsync();
        Assert.Empty(Complaints);
    }

    private Task CheckAsync() => _audits ? AuditAsync() : FitsAsync(360);
}
