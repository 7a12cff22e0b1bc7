using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd.Web;

/// <summary>Tests the node page and its charts.</summary>
public sealed class NodePageTests : ChromiumTestBase
{
    [FactRequires("chromium")]
    public async Task Shows_charts_the_processes_of_a_past_second_and_stale_values()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        var agent = Fleet.StartAgent("b", "--label", "rack=a5");
        await Fleet.WaitForStateAsync("b", "up");
        await SignInAsync("operator");
        await Page.SetViewportAsync(new() { Width = 1280, Height = 800 });

        await NavigateAsync("node?name=missing");
        await WaitForExpressionAsync("document.querySelector('#unknown')?.checkVisibility()");
        await AssertNoOverflowAsync(360);

        // Earlier releases gave the range in seconds.
        await NavigateAsync("node?name=b&range=5m");
        await WaitForExpressionAsync("""
            document.querySelector('#state.ok') && document.querySelector('#labels').textContent === 'rack=a5' &&
              document.querySelector('[name=range]:checked').value === '5m' &&
              /%/.test(document.querySelector('#charts output')?.textContent) && document.querySelector('#processes tbody tr')
            """);
        await AssertAccessibleAsync();
        await VerifyZoomAsync();
        await VerifyPinningAsync();
        await VerifyProcessListAsync();
        await VerifyMetricPickerAsync();
        await VerifyTimeTicksAsync();
        await VerifySeedClockAsync();
        await VerifyTopConsumersAsync();

        await agent.KillAsync();
        await WaitForExpressionAsync("/stale, .* ago/.test(document.querySelector('#processes.stale header')?.textContent)");
        await VerifyLastMinutesAsync();
        await VerifyProgramChartsAsync();
        AssertNoBrowserErrors();
    }

    /// <summary>Swap space belongs to the whole host, so the agent reads the kernel files of a server that uses 12 of 32 GiB.</summary>
    [FactRequires("chromium")]
    public async Task Swap_in_use_is_charted_and_can_be_filtered_on()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        var config = Path.Combine(Fleet.Folder, "agent.conf");
        var root = Path.Combine(RepositoryPaths.Root, "tests/NodeAgent.Tests/Fixtures/server-4.14");
        await File.WriteAllTextAsync(config, $"monitor.agent.root = \"{root}\"");
        Fleet.StartAgent("b", "--config", config);
        await Fleet.WaitForStateAsync("b", "up");
        await SignInAsync("operator");

        // Only visible charts are loaded.
        await Page.SetViewportAsync(new() { Width = 1280, Height = 3000 });
        await NavigateAsync("node?name=b&range=5m");
        await WaitForExpressionAsync("""
            [...document.querySelectorAll('#charts .chart')].some(chart =>
              /^Swap.*used\s*12(\.0)? GiB.*free\s*20(\.0)? GiB/s.test(chart.innerText))
            """);

        await NavigateAsync("./?filter=swap>37 swap<39");
        await WaitForExpressionAsync("[...document.querySelectorAll('#table tbody .name')].map(name => name.textContent).join() === 'b'");
        await NavigateAsync("./?filter=b swap>39");
        await WaitForExpressionAsync("/No nodes match/.test(document.querySelector('main').innerText)");
        AssertNoBrowserErrors();
    }

    private async Task VerifyProcessListAsync()
    {
        await Page.ClickAsync("#tabs [href='#processes']");
        await WaitForExpressionAsync("document.querySelector('#process-list tbody a')?.checkVisibility()");
        await Page.ClickAsync("#process-list [data-sort=memory] button");
        await Page.SelectAsync("#process-list select", Environment.UserName);
        await WaitForExpressionAsync($$"""
            location.search.includes('sort=memory&user=') && document.querySelector('#process-list [aria-sort]').textContent === 'Memory' &&
              [...document.querySelectorAll('#process-list tbody tr')].every(row => row.cells[2].textContent === '{{Environment.UserName}}')
            """);
        await AssertAccessibleAsync();
        await Page.ClickAsync("#tabs [href='#metrics']");
    }

    private async Task VerifyProgramChartsAsync()
    {
        await WaitForExpressionAsync("document.querySelector('#processes tbody a')");
        await Page.EvaluateExpressionAsync("document.querySelector('#processes tbody a').click()");
        await WaitForExpressionAsync("document.querySelectorAll('#charts a[href*=\"query=avg_over_time\"]').length === 2");
    }

    /// <summary>The default range of an hour is shortened to the age of the node, and ends at its last sample.</summary>
    private async Task VerifyLastMinutesAsync()
    {
        await NavigateAsync("node?name=b");
        await WaitForExpressionAsync("""
            Promise.all([
              import(new URL('../charts/range.js', document.querySelector('script[type=module]').src)).then(range => range.getRange()),
              fetch('api/v1/nodes/b').then(response => response.json()),
            ]).then(([{ from, to, step, isLive }, { node }]) =>
              !isLive && to - from <= 600_000 && Math.abs(to - Date.parse(node.last_sample)) <= step)
            """);
        await WaitForExpressionAsync("document.querySelector('.plot .line')?.getAttribute('d').includes('L')");
        await Page.ClickAsync("label:has([name=range][value='1h'])");
        await WaitForExpressionAsync("location.search.includes('range=1h')");
    }

    private async Task VerifyTopConsumersAsync()
    {
        await File.WriteAllTextAsync(
            Path.Combine(Fleet.Data, "rules.conf"),
            "rules.any-memory { metric = system.memory.utilization, attributes { state = used }, above = 0, for = 1s }");
        await WaitForExpressionAsync(
            "/^When it fired: peak memory: .*iB/.test(document.querySelector('#alerts .evidence')?.textContent)");
    }

    private async Task VerifyZoomAsync()
    {
        var plot = await (await Page.QuerySelectorAsync(".plot")).BoundingBoxAsync();
        await Page.Mouse.MoveAsync(plot.X + 100, plot.Y + 50);
        await Page.Mouse.DownAsync();
        await Page.Mouse.MoveAsync(plot.X + 200, plot.Y + 50);
        await Page.Mouse.UpAsync();
        await WaitForExpressionAsync("location.search.includes('from=') && !document.querySelector('[name=range]:checked')");
        await Page.EvaluateExpressionAsync("history.back()");
        await WaitForExpressionAsync("document.querySelector('[name=range]:checked')?.value === '5m'");
    }

    private async Task VerifyPinningAsync()
    {
        // The pinned second must be one for which the agent has reported processes.
        await WaitForExpressionAsync("document.querySelector('.plot .line')?.getAttribute('d').split('L').length > 5");
        await Page.FocusAsync(".plot");
        await Page.Keyboard.PressAsync("End");
        await Page.Keyboard.PressAsync("Enter");
        await WaitForExpressionAsync("document.body.classList.contains('past')");

        // People type a UTC offset without escaping its plus sign.
        await Page.GoToAsync(Regex.Replace(Page.Url, "(at=[^&]*)Z", "$1+00:00"));
        await WaitForExpressionAsync("""
            document.querySelector('#processes tbody tr') && document.querySelector('.plot .cursor') &&
              document.querySelector('#processes header span').textContent === `at ${document.querySelector('#clock time').textContent}`
            """);
        await Page.Keyboard.PressAsync("Escape");
        await WaitForExpressionAsync("!location.search.includes('at=')");
    }

    private async Task VerifyMetricPickerAsync()
    {
        await Page.ClickAsync("[data-command=addChart]");
        await WaitForExpressionAsync("document.querySelector('dialog[open]')");
        await Page.Keyboard.TypeAsync("system.uptime");
        await Page.Keyboard.PressAsync("Enter");
        await WaitForExpressionAsync("""
            location.search.includes('chart=system.uptime') &&
              /\d/.test(document.querySelector('[data-added="system.uptime"] output')?.textContent) &&
              document.querySelector('[data-added="system.uptime"] a').search === '?metric=system.uptime&node=b'
            """);
    }

    /// <summary>The client clock is off by one hour, and the node page is the first page that the tab loads.</summary>
    private async Task VerifySeedClockAsync()
    {
        foreach (var hours in new[] { -1, 1 })
        {
            await using var page = await OpenPageAsync($"{{ const now = Date.now; Date.now = () => now() + {hours} * 3_600_000; }}");
            await page.GoToAsync(new Uri(new Uri(Page.Url), "node?name=b&range=5m").ToString());
            await WaitForExpressionAsync("document.querySelector('.plot .line')?.getAttribute('d').includes('L')", page);
            await WaitForExpressionAsync(
                "import(new URL('../charts/range.js', document.querySelector('script[type=module]').src)).then(range => "
                    + $"Math.abs(range.getRange().to - Date.now() + {hours} * 3_600_000) < 60_000)",
                page);
        }

        await Page.BringToFrontAsync();
    }

    private async Task VerifyTimeTicksAsync()
    {
        // Day ticks start at midnight in the browser's time zone, even with a half-hour offset.
        Assert.Equal("Thu Dec 17 2026 00:00, Fri Dec 18 2026 00:00", await GetTicksAsync(
            "Asia/Kolkata", "2026-12-16T12:00Z", "2026-12-18T09:00Z", 150, "new Date(tick.value).toString().slice(0, 21)"));

        // The repeated hour at the end of daylight saving time is labeled once, and the skipped hour at its start is omitted.
        Assert.Equal("01:00, 02:00, 03:00", await GetTicksAsync("Europe/Berlin", "2026-10-24T23:00Z", "2026-10-25T02:59Z", 300));
        Assert.Equal("01:00, 03:00, 04:00", await GetTicksAsync("Europe/Berlin", "2026-03-29T00:00Z", "2026-03-29T02:59Z", 300));

        async Task<string> GetTicksAsync(string timeZone, string from, string to, int width, string projection = "tick.label")
        {
            await Page.EmulateTimezoneAsync(timeZone);
            return await Page.EvaluateExpressionAsync<string>($"""
                import(new URL('js/charts/axes.js', location.href)).then(axes =>
                  axes.getTimeTicks(Date.parse('{from}'), Date.parse('{to}'), {width}).map(tick => {projection}).join(', '))
                """);
        }
    }
}
