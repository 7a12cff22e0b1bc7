using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd.Alerting;

/// <summary>Tests that the web UI, the commands and the metrics report what a receiver has accepted.</summary>
public sealed class DeliveryTests : WebUiTestBase
{
    private volatile bool _isPagerDown = true;

    [FactRequires("chromium")]
    public async Task A_failing_receiver_is_shown_as_retrying_until_it_accepts_the_alert()
    {
        await using var chat = FakeHttpServer.WithResponse("200 OK");
        await using var pager = new FakeHttpServer((_, _) => _isPagerDown ? ("500 Error", new string('x', 300)) : ("200 OK", ""));
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        await SendAsync("PUT", "config/receivers/chat", $$"""{"type": "webhook", "url": "{{chat.Url}}"}""");
        await SendAsync("PUT", "config/receivers/pager", $$"""{"type": "webhook", "url": "{{pager.Url}}"}""");
        await SendAsync("PUT", "config/checks/db", """{"tcp": "127.0.0.1:1", "every": "1s"}""");

        // Wait for this alert first, because the page's filter can also match the alert about the failing receiver.
        await Wait.ForAsync(
            "both deliveries",
            () => Fleet.RunSeedCommandAsync("alert", "list"),
            alerts => Regex.IsMatch(alerts, @"db is down.* \[pager: retrying since .*; chat: delivered at "));

        // The host's own alerts depend on the machine that runs the test.
        const string AlertsPage = "alerts?filter=service-down+db+down";
        await NavigateAsync(AlertsPage);
        await WaitForTextAsync("#alerts .status.ok", "chat: delivered at");
        await WaitForTextAsync("#alerts .status.crit", "pager: retrying since");
        await WaitForTextAsync("#alerts .delivery", "HTTP 500");
        await AssertNoOverflowAsync(360, 800, 1440);
        await AssertAccessibleAsync();

        await NavigateAsync("settings#receivers");
        await WaitForTextAsync("#receivers-tab .status.crit", "Failing since");
        await WaitForTextAsync("#receivers-tab", "Owed: ");
        await AssertNoOverflowAsync(360, 800, 1440);
        var metrics = await Page.EvaluateExpressionAsync<string>("fetch('metrics').then(response => response.text())");
        Assert.Contains("clustermonitor_receiver_failing{receiver=\"chat\"} 0\n", metrics, StringComparison.Ordinal);
        Assert.Contains("clustermonitor_receiver_failing{receiver=\"pager\"} 1\n", metrics, StringComparison.Ordinal);
        var receivers = await Fleet.RunSeedCommandAsync("receiver", "list");
        Assert.Matches(@"chat +enabled .* delivered [\d:]+.*\npager +failing .* failing since [\d:]+; owed: \d+ alert", receivers);
        var json = await Fleet.RunSeedCommandAsync("receiver", "list", "--json");
        Assert.Matches("\"delivery\":.\"name\":\"pager\",\"last_delivery\":null,\"error\":\"[^\"]*HTTP 500", json);

        _isPagerDown = false;
        await SendAsync("POST", "receivers/pager/test");
        await NavigateAsync(AlertsPage);
        await WaitForTextAsync("#alerts .status.ok", "pager: delivered at");

        await SendAsync("DELETE", "config/checks/db");
        await Wait.ForAsync(
            "the delivery of the recovery",
            () => Fleet.RunSeedCommandAsync("alert", "list", "--since", "1h"),
            alerts => Regex.IsMatch(alerts, @"db is down.*chat: resolution delivered at "));
        await NavigateAsync($"{AlertsPage}&state=resolved");
        await WaitForTextAsync("#alerts .status.ok", "chat: resolution delivered at");
        await AssertNoOverflowAsync(360, 800, 1440);
        Assert.Empty(BrowserErrors);
    }
}
