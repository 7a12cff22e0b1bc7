namespace ClusterMonitor.EndToEnd.Web;

/// <summary>Tests the lists that combine several features, and the test of an unsaved check.</summary>
public sealed class CombinedListsTests : WebUiTestBase
{
    [FactRequires("chromium")]
    public async Task An_operator_tests_a_draft_and_finds_jobs_unused_rules_and_everything_muted()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        await SendAsync("PUT", "config/checks/backup", """{"push": true, "every": "1d"}""");
        await SendAsync("PUT", "config/rules/cpu-sustained", """{"enabled": false}""");
        await SendAsync("PUT", "config/rules/swap-storm", """{"overrides": {"db-1": {"enabled": false}}}""");
        await SendAsync("PUT", "config/routes/drop", """{"match": {"rule": "job-short"}, "receivers": []}""");
        await SendAsync("POST", "nodes/backup/maintenance", """{"for": "2h", "why": "new tapes"}""");

        await NavigateAsync("alerts");
        foreach (var text in new[] { "new tapes", "when resumed", "off for db-1", "the route has no receiver" })
        {
            await WaitForTextAsync("#muted", text);
        }

        await ClickAsync("[aria-label='Unmute rule cpu-sustained']");
        await WaitForExpressionAsync("!document.querySelector('#muted').innerText.includes('cpu-sustained')");

        // The alert shows that an agent is ready to run checks.
        await WaitForTextAsync("#alerts", "is down");
        await NavigateAsync("checks");
        await ClickButtonAsync("Add check");
        await FillAsync(("$name", "Shop search"), ("http", "http://127.0.0.1:1"));
        await ClickButtonAsync("Test");
        await WaitForTextAsync("dialog .form-notice", "Passed from 0 of");
        await FillAsync(("http", "http://127.0.0.1:1/search"));
        await WaitForExpressionAsync("!document.querySelector('dialog .form-notice')");
        await SaveAsync();
        await WaitForTextAsync("main", "Shop-search");

        await NavigateAsync("containers?kind=jobs");
        await WaitForTextAsync("#workloads", "backup Push");
        await SendAsync("PUT", "config/checks/export", """{"push": true, "every": "1d", "enabled": false}""");
        await WaitForTextAsync("#workloads", "Paused");

        await NavigateAsync("rules");
        await WaitForTextAsync("#unused summary", "printer");
        AssertNoBrowserErrors();

        await NavigateAsync("checks");
        await ClickButtonAsync("Add check");
        await FillAsync(("http", "127.0.0.1:1"));
        await ClickButtonAsync("Test");
        await WaitForTextAsync("dialog", "must start with https:// or http://");
    }

    [FactRequires("chromium")]
    public async Task A_check_is_found_by_title_and_muted_independently_of_a_node_with_the_same_name()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        var token = await Fleet.CreateTokenAsync("agent");
        var agent = Fleet.Start(
            Programs.NodeAgent,
            ["agent", "join", Fleet.Address, "--token", token, "--data", Path.Combine(Fleet.Folder, "db"), "--name", "db"]);
        await SendAsync("PUT", "config/checks/db", """{"push": true, "every": "1d", "title": "Nightly dump"}""");
        await Fleet.WaitForStateAsync("db", "up");

        await NavigateAsync("checks?name=db");
        await ClickButtonAsync("Start maintenance");
        await SaveAsync();
        await SendAsync("POST", "nodes/db/maintenance", """{"for": "2h"}""");
        await NavigateAsync("alerts");
        await ClickAsync("[aria-label='Unmute check db']");
        await WaitForExpressionAsync("!document.querySelector('#muted').innerText.includes('check db')");
        await ClickAsync("[aria-label='Unmute node db']");
        await WaitForTextAsync("#muted", "Nothing is muted");

        await Page.EvaluateExpressionAsync("document.querySelector('#open-search').click()");
        await WaitForExpressionAsync("document.querySelector('dialog.search')");
        await Page.Keyboard.TypeAsync("nightly dump");
        await WaitForExpressionAsync("document.querySelector('#search-result-0')?.getAttribute('href') === 'checks?name=db'");

        await agent.KillAsync();
        await NavigateAsync("./");
        await WaitForExpressionAsync("document.querySelector('[data-count=nodes_down]').textContent === '1 down'");
        await NavigateAsync("containers?kind=jobs");
        await WaitForTextAsync("#summary", "1 node did not respond");
        AssertNoBrowserErrors();
    }
}
