namespace ClusterMonitor.EndToEnd.Web;

public sealed class BoardsBrowserTests : WebUiTestBase
{
    [FactRequires("chromium")]
    public async Task An_operator_charts_a_metric_and_turns_it_into_a_panel_and_a_rule()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");

        // The suggestions are requested only while typing, so the seed's agent must have reported the metric first.
        await WaitForExpressionAsync("""
            fetch('api/v1/explorer/completions?field=metric&prefix=context+sw&since=5m')
              .then(response => response.text()).then(text => text.includes('system.linux.context_switches'))
            """);
        await NavigateAsync("explorer?range=5m");
        await Page.TypeAsync("#metric", "context sw");
        await WaitForTextAsync("[role=option][aria-selected=true]", "system.linux.context_switches");
        await Page.Keyboard.PressAsync("Enter");
        await Page.TypeAsync("#combine", "sum\n");
        await WaitForTextAsync("#summary", "sum");
        await WaitForExpressionAsync("document.querySelector('#query').value.startsWith('sum(rate(system_linux_context_switches_total')");
        await AssertAccessibleAsync();
        await AssertNoOverflowAsync(360, 1440);

        await ClickAsync(".enlarge");
        await WaitForExpressionAsync("document.querySelector('.chart:popover-open') !== null");
        await Page.Keyboard.PressAsync("Escape");
        await ClickButtonAsync("Add to board");
        await FillAsync(("name", "mine"));
        await Task.WhenAll(Page.WaitForNavigationAsync(), ClickAsync("dialog .primary"));
        await WaitForTextAsync("#panels", "system.linux.context_switches, sum");

        await NavigateAsync("explorer?metric=cpu&combine=max");
        await WaitForTextAsync("figcaption", "New rule");
        await Task.WhenAll(Page.WaitForNavigationAsync(), ClickAsync("figcaption a"));
        await WaitForExpressionAsync(
            "document.querySelector('[name=query]')?.value === 'max(avg_over_time(system_cpu_utilization_ratio[5m]))'");
        AssertNoBrowserErrors();
    }

    [FactRequires("chromium")]
    public async Task An_evaluation_error_in_the_explorer_is_visible_on_a_phone()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        await Page.SetViewportAsync(new() { Width = 360, Height = 560 });
        await NavigateAsync("explorer?query=" + Uri.EscapeDataString(
            "vector(1) + on() (label_replace(vector(1), 'a', '1', 'c', '') or label_replace(vector(1), 'a', '2', 'c', ''))"));

        await WaitForTextAsync("#problem", "duplicate series");
        await WaitForExpressionAsync("document.querySelector('#problem').getBoundingClientRect().bottom <= innerHeight + 1");
        AssertNoBrowserErrors();
    }

    [FactRequires("chromium")]
    public async Task An_operator_copies_a_built_in_board_and_changes_its_panels()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        await NavigateAsync("boards");
        await WaitForTextAsync("tbody", "Fleet");
        await AssertAccessibleAsync();

        await ClickAsync("[aria-label='Duplicate Fleet']");
        await WaitForTextAsync("dialog", "Duplicate board fleet");
        await FillAsync(("$name", "mine"));
        await Task.WhenAll(Page.WaitForNavigationAsync(), ClickAsync("dialog .primary"));
        await WaitForExpressionAsync("document.querySelector('.values strong')?.textContent === '1'");
        await AssertAccessibleAsync();
        await AssertNoOverflowAsync(360, 1440);
        AssertNoBrowserErrors();

        await ClickButtonAsync("Add panel");
        await FillAsync(("title", "<i>Answer</i>"), ("type", "value"), ("queries.0.query", "vector(42"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync(".field:has([name='queries.0.query']) .error", "is invalid");
        await FillAsync(("queries.0.query", "vector(42)"));
        await SaveAsync();
        await WaitForTextAsync("#panels > :last-child", "<i>Answer</i>");
        await Page.EvaluateExpressionAsync("document.querySelector('#panels > :last-child').scrollIntoView()");
        await WaitForTextAsync("#panels > :last-child", "42");

        await ClickButtonAsync("Edit panels");
        await WaitForExpressionAsync("""
            new Set([...document.querySelectorAll('#actions .btn')].map(button => getComputedStyle(button).color)).size === 2
            """);

        // The second click of a double click must not send a request, which would be rejected.
        await Page.EvaluateExpressionAsync("""
            for (const detail of [1, 2]) {
              document.querySelector('#panels > :last-child .edit:nth-child(2)').dispatchEvent(new MouseEvent('click', { detail }));
            }
            """);
        await WaitForTextAsync("#panels > :nth-last-child(2)", "<i>Answer</i>");
        await WaitForExpressionAsync("document.activeElement.matches('#panels > :nth-last-child(2) .edit:nth-child(2)')");
        Assert.DoesNotContain(BrowserErrors, error => error.Contains("status of 412", StringComparison.Ordinal));

        await Page.EvaluateExpressionAsync("scrollTo(0, 0)");
        await WaitForExpressionAsync("document.querySelector('#panels .plot').parentElement.querySelector('.legend output')");
        await Page.ClickAsync("#panels .plot");
        await WaitForExpressionAsync("/node\\?name=.*at=.*#processes/.test(document.querySelector('.moment a')?.href)");
        await ClickButtonAsync("What changed");
        await WaitForTextAsync("dialog", "What changed");

        Assert.Matches(@"(?s)<i>Answer</i>.*\b42\b", await Fleet.RunSeedCommandAsync("board", "show", "mine"));

        await NavigateAsync("board?name=@endpoint&var=node=a&var=application=b");
        await WaitForTextAsync("h1", "Prometheus endpoint");
        Assert.False(await Page.EvaluateExpressionAsync<bool>("document.querySelector('#wall').checkVisibility()"));
    }

    [FactRequires("chromium")]
    public async Task Commands_warn_about_new_mistakes_in_a_board_and_unknown_values()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");

        var warnings = await GetWarningsAsync("config", "set", "boards", "mine", """panels = [{ query = "up{a='$first'}" }]""");
        Assert.Contains("no variable $first", warnings, StringComparison.Ordinal);
        warnings = await GetWarningsAsync("config", "set", "boards", "mine", """panels = [{ query = "up{a='$first',b='$second'}" }]""");
        Assert.Contains("no variable $second", warnings, StringComparison.Ordinal);
        Assert.DoesNotContain("$first", warnings, StringComparison.Ordinal);

        Assert.Contains("has no option", await GetWarningsAsync("board", "show", "fleet", "--var", "node=x"), StringComparison.Ordinal);
        Assert.Contains("patterns", await GetWarningsAsync("wall", "create", "fleet", "--var", "node=web-*"), StringComparison.Ordinal);

        async Task<string> GetWarningsAsync(params string[] args) => (await Fleet.RunCommandAsync(args)).Error;
    }
}
