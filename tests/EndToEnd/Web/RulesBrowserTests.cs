namespace ClusterMonitor.EndToEnd.Web;

/// <summary>Tests the rule list and the rule page.</summary>
public sealed class RulesBrowserTests : WebUiTestBase
{
    [FactRequires("chromium")]
    public async Task An_operator_creates_overrides_pauses_resets_and_deletes_rules()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");

        await NavigateAsync("rule?name=filesystem-nearly-full&node=db-1.example");
        await WaitForExpressionAsync("document.activeElement.name === '$overrides.0.$threshold'");
        await Page.Keyboard.TypeAsync("95");
        await WaitForExpressionAsync("document.querySelector('.override [name$=clear]').placeholder === '92%'");
        await Page.ClickAsync("#save");
        await WaitForTextAsync("#warnings", "no node matches");
        await SaveRuleAsync();
        Assert.Equal("""{"overrides":{"db-1.example":{"above":"95%"}}}""", await GetRuleAsync("filesystem-nearly-full"));
        await WaitForTextAsync("tbody", "Default Modified");
        await AssertAccessibleAsync();

        await NavigateAsync("rule?metric=system.memory.utilization");
        await WaitForExpressionAsync("document.querySelector('[name=\"$name\"]')?.value === 'mem-above-90'");
        await FillAsync(("$name", "memory"));
        await FillAsync(("$threshold", "0"));
        await FillAsync(("average", "2s"));
        await WaitForExpressionAsync("document.querySelector('[name=for]').value === ''");
        await WaitForBacktestToFireAsync();
        await Page.WaitForSelectorAsync("#backtest .band");
        await AssertAccessibleAsync();
        AssertNoBrowserErrors();

        await FillAsync(("$name", "memory!"));
        await WaitForTextAsync(".field:has([name='$name']) .error", "Name: must be 1 to 64 ASCII letters");
        await FillAsync(("$name", "memory"), ("clear", "50"));
        await WaitForTextAsync(".field:has([name=clear]) .error", "Resolve below: must be at or below the threshold");
        await FillAsync(("clear", "0"));
        await FillAsync(("for", "60"));
        await WaitForTextAsync(".field:has([name=for]) .error", "must include a unit, such as 60s");
        await FillAsync(("for", "60s"));
        await FillAsync(("metric", "no_such_metric"));
        await Page.ClickAsync("#save");
        await WaitForTextAsync("#warnings", "has not been saved yet");
        await FillAsync(("metric", "cpu"));
        await SaveRuleAsync();
        Assert.Matches(@"system\.cpu\.utilization.*""60s""", await GetRuleAsync("memory"));

        await NavigateAsync("rules?source=store");
        await ClickAsync("[aria-label='Enable memory']");
        await WaitForTextAsync("#toasts", "Rule memory paused.");
        Assert.Contains("\"enabled\":false", await GetRuleAsync("memory"), StringComparison.Ordinal);

        foreach (var name in new[] { "memory", "filesystem-nearly-full" })
        {
            await NavigateAsync($"rule?name={name}");
            await ClickAsync("#delete");
            await Task.WhenAll(Page.WaitForNavigationAsync(), ClickAsync("dialog .primary"));
        }

        await ClickAsync("label:has([value=store])");
        await WaitForTextAsync(".empty", "No rules match");
    }

    [FactRequires("chromium")]
    public async Task An_operator_creates_and_edits_a_log_rule_and_sees_that_it_is_not_evaluated()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");

        await NavigateAsync("rule");
        await FillAsync(("$name", "errors"));
        await Page.SelectAsync("[name='$type']", "log");
        await FillAsync(("log", "[error] <b>"), ("in", "shop.service"));
        await AssertAccessibleAsync();
        await SaveRuleAsync();
        await NavigateAsync("rule?name=errors");
        await FillAsync(("$threshold", "10"), ("within", "1h"));
        await WaitForExpressionAsync("document.querySelector('[name=for]').value === ''");
        await SaveRuleAsync();

        await WaitForTextAsync("tbody", "The log shop.service has more than 10 lines with \"[error] <b>\" within 1 h");
        await WaitForTextAsync("tbody", "1 unknown");
    }

    [FactRequires("chromium")]
    public async Task An_operator_alerts_on_the_number_of_nodes_without_writing_a_query()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        await WaitForSamplesAsync();

        await NavigateAsync("rule");
        await FillAsync(("for", "0s"));
        await Page.SelectAsync("[name='$type']", "query");
        await Page.SelectAsync("[name='$template']", "Nodes up");
        await AssertAccessibleAsync();
        await SaveRuleAsync();

        await WaitForTextAsync("tbody", "The number of nodes up is less than 3");
        await ClickAsync("label:has([value=expressions])");
        await WaitForTextAsync("tbody", "sum(clustermonitor_node_up) < 3");
        await NavigateAsync("alerts");
        await WaitForTextAsync("main", "number of nodes up is 1 (threshold 3)");
    }

    [FactRequires("chromium")]
    public async Task A_save_waits_for_the_query_that_the_seed_builds_from_the_last_key()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        await NavigateAsync("rule");
        await FillAsync(("$name", "errors"));
        await Page.SelectAsync("[name='$type']", "query");
        await Page.SelectAsync("[name='$template']", "Error ratio");

        // Both events occur in one task, so the response cannot arrive between them. The unknown metric causes a warning.
        await Page.EvaluateExpressionAsync("""
            const field = document.querySelector('[name="$errors"]');
            field.value = 'status=5*';
            field.dispatchEvent(new Event('input', { bubbles: true }));
            document.querySelector('#save').click();
            """);
        await WaitForTextAsync("#warnings", "has not been saved yet");
        await SaveRuleAsync();

        Assert.Contains("5.*", await GetRuleAsync("errors"), StringComparison.Ordinal);
    }

    private Task WaitForSamplesAsync() => WaitForExpressionAsync("""
        fetch('api/v1/top?metric=system.memory.utilization{state=used}').then(r => r.json()).then(top => top.entries?.length > 0)
        """);

    /// <summary>The first samples of a new seed can arrive after the backtest has run, and only a change starts another one.</summary>
    private async Task WaitForBacktestToFireAsync()
    {
        await WaitForSamplesAsync();
        await ClickAsync("label:has([value='1h'])");
        await WaitForTextAsync(".verdict", "Would have fired once on 1 node");
    }

    private Task<string> GetRuleAsync(string name) =>
        Page.EvaluateExpressionAsync<string>($"fetch('api/v1/config/rules/{name}').then(response => response.text())");

    private Task SaveRuleAsync() => Task.WhenAll(Page.WaitForNavigationAsync(), Page.ClickAsync("#save"));
}
