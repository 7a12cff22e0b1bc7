namespace ClusterMonitor.EndToEnd.Collectors;

public sealed class ChangesTests : WebUiTestBase
{
    [FactRequires("chromium")]
    public async Task A_failed_job_is_shown_from_its_alert_and_its_node()
    {
        const string Expected = "job backup failed with exit code 3";
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        Fleet.StartAgent("db-1");
        await Fleet.WaitForStateAsync("db-1", "up");
        await SignInAsync("operator");
        await SendAsync("POST", "jobs/backup", """{"node": "db-1", "exit_code": 3}""");

        await NavigateAsync("alerts?filter=backup");
        await WaitForTextAsync("#alerts tbody", "backup");
        await Page.Keyboard.TypeAsync("jW");
        await WaitForTextAsync("dialog .changes", Expected);
        await AssertAccessibleAsync();

        await NavigateAsync("node?name=db-1");

        // The agent reads the package log of the host, so add the package events to the response instead.
        await Page.EvaluateExpressionAsync("""
            const originalFetch = fetch;
            window.fetch = async (url, options) => {
              const response = await originalFetch(url, options);
              if (!String(url).includes('/changes')) return response;
              const changes = await response.json();
              const packages = ['libc6', 'nginx'].map(name => ({ time: changes.to, kind: 'package', text: `package ${name} upgraded` }));
              return Response.json({ ...changes, events: [...packages, ...changes.events.filter(event => event.kind !== 'package')] });
            };
            """);
        await ClickAsync("[data-command=changes]");
        await WaitForTextAsync("dialog .changes", Expected);
        await WaitForTextAsync("dialog .changes summary", "2 package changes");
        await ClickAsync("dialog .changes summary");
        await WaitForTextAsync("dialog .changes details[open]", "package nginx upgraded");
        await AssertNoOverflowAsync(360);
    }
}
