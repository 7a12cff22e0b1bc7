namespace ClusterMonitor.EndToEnd.Web;

/// <summary>Tests the alerts page and the events page while a check is failing.</summary>
public sealed class AlertsPageTests : WebUiTestBase
{
    private const string ShopRow =
        "[...document.querySelectorAll('#alerts tr[data-id]')].find(row => row.innerText.includes('shop is down'))";

    [FactRequires("chromium")]
    public async Task A_truncated_list_counts_and_searches_all_alerts()
    {
        var metrics = Directory.CreateDirectory(Path.Combine(Fleet.Folder, "metrics")).FullName;
        var series = Enumerable.Range(0, 2_500).Select(i => $"queue_length{{queue=\"q{i:0000}\"}} 1");
        await File.WriteAllLinesAsync(Path.Combine(metrics, "queues.prom"), series);
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}", $"monitor.agent.metrics-textfiles = [\"{metrics}\"]");
        await SignInAsync("operator");
        await SendAsync("PUT", "config/rules/backlog", """{"metric": "queue_length", "above": 0, "for": "1s"}""");

        await NavigateAsync("alerts?filter=backlog&group=rule");
        await WaitForTextAsync("[data-category=firing]", "2,500");
        await WaitForTextAsync("#omitted", "500 more alerts not shown");

        // The heading also counts the host's own alerts.
        await WaitForTextAsync("h1", "2,5");
        await NavigateAsync("alerts?filter=queue%3Dq24&group=rule");
        await WaitForTextAsync("tr.group", "100 alerts");
        await WaitForExpressionAsync("document.querySelector('#omitted').hidden");
        await NavigateAsync("rules?filter=backlog");
        await WaitForTextAsync("tbody", "2,500 firing");
        await WaitForTextAsync("td.evaluated", ":");
        Assert.Empty(BrowserErrors);
    }

    [FactRequires("chromium")]
    public async Task The_link_of_each_group_shows_its_alerts_while_they_fire_and_after_they_resolve()
    {
        const string HasBothRows = "document.querySelectorAll('#alerts tr[data-id]').length === 2";
        await using var server = FakeHttpServer.WithResponse("200 OK");
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        foreach (var name in (string[])["pager", "chat"])
        {
            await SendAsync("PUT", $"config/receivers/{name}", $$"""{"type": "webhook", "url": "{{server.Url}}"}""");
            await SendAsync(
                "PUT",
                $"config/routes/{name}",
                $$"""{"match": {"node": "db-*"}, "receivers": "{{name}}", "continue": true, "add-catch-all": false}""");
        }

        await SendAsync("PUT", "config/checks/db-1", """{"tcp": "127.0.0.1:1", "every": "1s"}""");
        await SendAsync("PUT", "config/checks/db-2", """{"tcp": "127.0.0.1:1", "every": "1s"}""");
        await WaitForExpressionAsync(
            "fetch('api/v1/alerts?filter=db-').then(r => r.json()).then(body => body.alerts.filter(alert => alert.incident).length === 2)");

        // An alert names only its newest group, which was opened right after the other one.
        var newest = await Page.EvaluateExpressionAsync<int>(
            "fetch('api/v1/alerts?filter=db-1').then(r => r.json()).then(body => Number(body.alerts[0].incident.slice(1)))");
        string[] groupIds = [$"i{newest - 1}", $"i{newest}"];
        foreach (var id in groupIds)
        {
            await NavigateAsync($"alerts?id={id}");
            await WaitForTextAsync("#linked", $"Showing only {id}.");
            await WaitForTextAsync(".bulk output", "2 selected");
        }

        await SendAsync("DELETE", "config/checks/db-1");
        await SendAsync("DELETE", "config/checks/db-2");
        foreach (var id in groupIds)
        {
            await NavigateAsync($"alerts?id={id}");
            await WaitForTextAsync("#linked", $"{id} is resolved.");
            await WaitForExpressionAsync(HasBothRows);
            await NavigateAsync($"alerts?state=resolved&filter={id}");
            await WaitForExpressionAsync(HasBothRows);
        }

        AssertNoBrowserErrors();
    }

    [FactRequires("chromium")]
    public async Task An_operator_acknowledges_mutes_and_schedules_maintenance()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        await SendAsync("PUT", "config/checks/db", """{"tcp": "127.0.0.1:1", "every": "1s"}""");

        // The host's own alerts depend on the machine that runs the test.
        await NavigateAsync("alerts?filter=service-down&group=rule");
        await WaitForTextAsync("tr.group", "2 alerts");
        await ClickAsync("tr.group input");
        await Page.Keyboard.PressAsync("a");
        await WaitForExpressionAsync("document.querySelectorAll('#alerts [aria-label^=Unacknowledge]').length === 2");
        await AssertAccessibleAsync();
        await ClickButtonAsync("Unacknowledge");
        await WaitForExpressionAsync("document.querySelectorAll('#alerts [aria-label^=Unacknowledge]').length === 1");

        // A link from a notification shows and selects its alert.
        var id = await Page.EvaluateExpressionAsync<string>($"{ShopRow}.dataset.id");
        await NavigateAsync($"alerts?id={id}");
        await ClickButtonAsync("Mute");
        await FillAsync(("for", "soon"), ("why", "moving <b>the</b> rack"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog .error", "must be a duration such as 30m or 2h");
        await FillAsync(("for", "3d"));
        await SaveAsync();
        await WaitForTextAsync("#muted", "moving <b>the</b> rack (ann)");
        await WaitForTextAsync("#alerts", "Muted until");
        await WaitForTextAsync("#alerts", "Not sent: muted by ann");
        await AssertNoOverflowAsync(360, 640, 800, 1100);
        await ClickAsync("#muted [aria-label^='Edit mute'] + button");
        await WaitForExpressionAsync("!document.querySelector('#muted').innerText.includes('rack')");

        await ClickButtonAsync("Mute matching alerts");
        await FillAsync(("node", "typo"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog .form-notice", "matches no active alerts");
        await FillAsync(("node", "D?"), ("rule", "service-*"));
        await WaitForTextAsync("dialog", "Matches 1 active alert on db");
        await SaveAsync();
        await NavigateAsync("alerts?state=silenced");
        await WaitForTextAsync("#alerts", "db is down");

        await ClickButtonAsync("Add schedule");
        await FillAsync(("$name", "updates"), ("nodes", "web-*"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog", "Enter a start time");
        await FillAsync(("from", "02:00"), ("for", "2h"));
        await SaveAsync();

        // Saving without edits must keep a selector in its short form.
        await SendAsync("PUT", "config/maintenance/updates", """{"nodes": "zz*", "from": "02:00", "for": "1m"}""");
        await NavigateAsync("alerts");
        await ClickAsync("[aria-label='Edit updates']");
        await SaveAsync();
        Assert.Contains(
            "zz*",
            await Page.EvaluateExpressionAsync<string>("fetch('api/v1/config/maintenance/updates').then(response => response.text())"),
            StringComparison.Ordinal);
        await NavigateAsync("alerts");
        await ClickButtonAsync("Pause");
        await WaitForTextAsync("#schedules", "Paused");

        await SendAsync("DELETE", "config/checks/db");
        await NavigateAsync("alerts?state=resolved");
        await WaitForTextAsync("#alerts tbody .name", "db");

        await NavigateAsync("events");
        await WaitForTextAsync("tbody", "connection refused");
        Assert.False(await Page.EvaluateExpressionAsync<bool>("document.querySelector('tbody').innerText.includes('db is down')"));
        await Page.Keyboard.PressAsync("e");
        await WaitForTextAsync("tbody", "db is down");
        await WaitForTextAsync("h1", "Outages affected 2 checks");
        await WaitForTextAsync("tbody", "moving <b>the</b> rack");
        await AssertAccessibleAsync();
        Assert.All(BrowserErrors, error => Assert.Contains("status of 400", error, StringComparison.Ordinal));
    }
}
