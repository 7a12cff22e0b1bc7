using System.Globalization;
using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd.Checks;

public sealed class ScrapeTargetTests : WebUiTestBase
{
    [FactRequires("prometheus-node-exporter")]
    public async Task Agents_follow_label_changes_and_scrape_after_a_restart_without_the_seed()
    {
        var url = StartExporter();
        var seed = await Fleet.StartSeedAsync();
        var config = Path.Combine(Fleet.Folder, "agent.conf");
        await File.WriteAllTextAsync(config, $"monitor.agent.applications.local {{ prometheus = \"{url}\", interval = 1h }}");
        var first = Fleet.StartAgent("web-1", "--label", "role=web", "--config", config);
        var second = Fleet.StartAgent("web-2");
        await RunAsync("application", "add", "shop", url, "--node", "role=web", "--keep", "node_load*", "interval=1s");
        await RunAsync("application", "add", "local", url, "--node", "web-1");
        await WaitForListAsync("(?s)shop +ok +1 of 1.*local: web-1: overridden by");

        await Fleet.WaitForStateAsync("web-2", "up");
        await RunAsync("node", "label", "web-2", "role=web");
        await RunAsync("node", "label", "web-1", "role=db");
        await WaitForListAsync(@"(?s)web-2 +shop +prometheus +ok.*\n2 applications");
        Assert.Contains("node_load15", await RunAsync("application", "show", "shop"), StringComparison.Ordinal);

        await Task.WhenAll(first.KillAsync(), second.KillAsync(), seed.KillAsync());
        var before = await CountScrapesAsync(url);
        Fleet.StartAgent("web-2");

        // The exporter also counts the test's own requests, and possibly one from the previous agent process.
        var ownRequests = 0;
        await Wait.ForAsync("the agent scrapes", async () => await CountScrapesAsync(url) - ++ownRequests, count => count >= before + 2);
    }

    [FactRequires("chromium prometheus-node-exporter")]
    public async Task Target_is_added_edited_and_deleted_in_the_browser()
    {
        var url = StartExporter();
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        await NavigateAsync("settings#targets");
        await WaitForTextAsync("#targets-tab .empty:not([hidden])", "No scrape targets");

        await ClickButtonAsync("Add target");
        await ClickAsync("dialog summary");
        await FillAsync(("$name", "shop"), ("prometheus", url), ("nodes", "role=web"), ("interval", "1s"));
        await AssertAccessibleAsync();
        await SaveAsync();
        await WaitForTextAsync("#targets-tab", "no node matches");

        await ClickButtonAsync("Edit");
        await FillAsync(("nodes", "seed"), ("token", "correct-horse"));
        await SaveAsync();
        await WaitForListAsync("shop +ok +1 of 1");

        // Saving other changes keeps the secret.
        await ClickButtonAsync("Edit");
        await FillAsync(("keep", "node_load*"));
        await SaveAsync();
        await WaitForTextAsync("#targets-tab", "1 of 1 node");
        await AssertAccessibleAsync();
        Assert.Contains("token = \"<secret>\"", await RunAsync("config", "export", "applications"), StringComparison.Ordinal);

        await RunAsync("application", "edit", "shop", "enabled=off");
        await NavigateAsync("alerts");
        await WaitForTextAsync("#muted", "application shop");
        await ClickButtonAsync("Unmute");
        await WaitForListAsync("shop +ok +1 of 1");
        await NavigateAsync("settings#targets");
        await WaitForTextAsync("#targets-tab", "1 of 1 node");

        await ClickAsync("#targets-tab [popovertarget]");
        await ClickButtonAsync("Delete");
        await SaveAsync();
        await WaitForListAsync("^(no|0) applications");
        AssertNoBrowserErrors();
    }

    [FactRequires("chromium prometheus-node-exporter")]
    public async Task Page_of_an_agent_without_host_metrics_omits_processes_and_changes()
    {
        var url = StartExporter();
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        var config = Path.Combine(Fleet.Folder, "agent.conf");
        await File.WriteAllTextAsync(config, $"monitor.agent {{ host-metrics = off, applications.shop.prometheus = \"{url}\" }}");
        Fleet.StartAgent("reader", "--config", config);
        await SignInAsync("operator");
        await WaitForListAsync("reader +shop +prometheus +ok");

        await NavigateAsync("node?name=reader#metrics");

        await WaitForExpressionAsync("document.querySelectorAll('#processes[hidden], [data-command=changes][hidden]').length === 2");
        AssertNoBrowserErrors();
    }

    [FactRequires("chromium")]
    public async Task Node_names_and_settings_tabs_are_readable_on_a_phone()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        Fleet.StartAgent("prod-worker-12");
        await SignInAsync("admin");
        await Page.SetViewportAsync(new() { Width = 360, Height = 700 });

        await NavigateAsync("");
        await WaitForTextAsync("#table", "prod-worker-12");
        await WaitForExpressionAsync("""
            [...document.querySelectorAll('#table .name')].every(name =>
              name.scrollHeight <= name.clientHeight && name.parentElement.scrollWidth <= name.parentElement.clientWidth)
            """);

        await NavigateAsync("settings#targets");
        await WaitForTextAsync("#targets-tab .empty:not([hidden])", "No scrape targets");
        await WaitForExpressionAsync("""
            [...document.querySelectorAll('.tabs a')].filter(tab => tab.checkVisibility()).map(tab => tab.getBoundingClientRect())
              .every((tab, i, tabs) => tab.right <= innerWidth && (i === 0 || Math.abs(tab.left - tabs[i - 1].right) >= 8))
            """);
    }

    private static async Task<int> CountScrapesAsync(string url)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var match = Regex.Match(await client.GetStringAsync(new Uri(url)), @"handler_requests_total\{code=""200""\} (?<count>\d+)");
        return int.Parse(match.Groups["count"].Value, CultureInfo.InvariantCulture);
    }

    private string StartExporter()
    {
        var port = MonitoredFleet.GetFreePort();
        Fleet.Start(
            "prometheus-node-exporter", $"--web.listen-address=127.0.0.1:{port}", "--collector.disable-defaults", "--collector.loadavg");
        return $"http://localhost:{port}/metrics";
    }

    private Task<string> WaitForListAsync(string pattern) =>
        Wait.ForAsync($"the list matches {pattern}", () => RunAsync("application", "list"), text => Regex.IsMatch(text, pattern));

    private async Task<string> RunAsync(params string[] args) => (await Fleet.RunCommandAsync(args)).GetOutputOrThrow();
}
