namespace ClusterMonitor.EndToEnd;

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
            await WaitForTextAsync("#silences", text);
        }

        await ClickAsync("[aria-label='Unmute rule cpu-sustained']");
        await WaitForExpressionAsync("!document.querySelector('#silences').innerText.includes('cpu-sustained')");

        // The alert shows that an agent is ready to run checks.
        await WaitForTextAsync("#alerts", "is down");
        await NavigateAsync("checks");
        await ClickButtonAsync("Add check");
        await FillAsync(("$name", "Shop search"), ("http", "127.0.0.1:1"));
        await ClickButtonAsync("Test");
        await WaitForTextAsync("dialog .form-notice", "Passed from 0 of");
        await SaveAsync();
        await WaitForTextAsync("main", "Shop-search");

        await NavigateAsync("containers?kind=jobs");
        await WaitForTextAsync("#workloads", "backup Push");

        await NavigateAsync("rules");
        await WaitForTextAsync("#unused summary", "printer");
        AssertNoBrowserErrors();
    }
}
