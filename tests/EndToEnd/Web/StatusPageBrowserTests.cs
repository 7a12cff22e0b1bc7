namespace ClusterMonitor.EndToEnd.Web;

/// <summary>Tests the status page editor, incidents, reports and the server-rendered pages.</summary>
public sealed class StatusPageBrowserTests : WebUiTestBase
{
    [FactRequires("chromium")]
    public async Task An_admin_publishes_a_status_page_posts_an_incident_and_opens_a_report()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("admin");
        var logo = Path.Combine(Fleet.Folder, "logo.svg");
        await File.WriteAllTextAsync(logo, """<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"><circle r="9"/></svg>""");

        // The editor proposes a check only if the seed has loaded one when it opens.
        await WaitForExpressionAsync("fetch('api/v1/checks').then(r => r.json()).then(body => body.services.length > 0)");
        await WaitForExpressionAsync(
            "fetch('api/v1/status-pages/preview?check=sho').then(r => r.text()).then(t => t.includes('did you mean'))");
        await NavigateAsync("status-pages");
        await WaitForTextAsync("#pages", "Website: no node matches");
        await ClickAsync("#add-page");
        await TypeAsync("[name=\"$name\"]", "shop");
        await TypeAsync("[name=title]", "Example Shop");
        await (await Page.WaitForSelectorAsync("dialog [name=logo]")).UploadFileAsync(logo);
        await Page.WaitForSelectorAsync(".logo-preview");
        await TypeAsync(".component [name$=name]", "Checkout");
        await TypeAsync(".component [name$=target]", "sho");
        await WaitForTextAsync("dialog output", "did you mean shop?");
        await Page.Keyboard.TypeAsync("p");
        await WaitForExpressionAsync("document.querySelector('dialog output .status:not(.warn)')");
        await AssertAccessibleAsync();
        await SaveAsync();
        await WaitForTextAsync("#pages", "/status/shop");

        await ClickAsync("#post");
        await TypeAsync("[name=title]", "Orders are failing");
        await ClickAsync("dialog [value=Checkout]");
        await SaveAsync();
        await WaitForTextAsync("#incidents", "Ongoing");
        await AssertAccessibleAsync();

        await WaitForExpressionAsync(
            "fetch('status/shop').then(r => r.text()).then(t => t.includes('Checkout is down') && t.includes('Orders are failing'))");
        await NavigateAsync("status/shop?theme=dark");
        await WaitForTextAsync("h1", "Major outage");
        await WaitForExpressionAsync("document.querySelector('.logo').naturalWidth === 9");
        await AssertAccessibleAsync();

        await NavigateAsync("../status-pages");
        await ClickAsync("[aria-label='Resolve Orders are failing']");
        await SaveAsync();
        await WaitForTextAsync("#incidents", "Resolved");
        await ClickAsync("[aria-label='Pause shop']");
        await WaitForTextAsync("#pages", "Paused");

        // The second incident shows that the default page has been rendered since the pause.
        await ClickAsync("#post");
        await TypeAsync("[name=title]", "Slow network");
        await SaveAsync();
        await WaitForExpressionAsync(
            "fetch('status').then(r => r.text()).then(t => t.includes('Slow network') && !t.includes('Orders are failing'))");

        await NavigateAsync("reports");
        await Page.WaitForSelectorAsync("#months a");
        await AssertAccessibleAsync();
        await Task.WhenAll(Page.WaitForNavigationAsync(), ClickAsync("#months a"));
        await WaitForTextAsync("h1", " report");
        await AssertAccessibleAsync();

        await NavigateAsync("account/");
        await WaitForTextAsync("h1", "Account");
        await AssertAccessibleAsync();
        AssertNoBrowserErrors();

        await Page.EvaluateExpressionAsync("localStorage.setItem('theme', 'dark')");
        await NavigateAsync("no/such/page");
        await WaitForTextAsync("h1", "Page not found");
        await WaitForExpressionAsync("getComputedStyle(document.documentElement).colorScheme === 'dark'");
        await AssertAccessibleAsync();
    }

    [FactRequires("chromium")]
    public async Task An_incident_stays_on_the_selected_page_when_its_component_is_renamed()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("admin");
        await SendAsync("PUT", "config/status-pages/bigcorp", """{"groups": {"All": {"Website": {"check": "shop"}}}}""");
        await NavigateAsync("status-pages");
        await WaitForTextAsync("#pages", "/status/bigcorp");

        await ClickAsync("#post");
        await TypeAsync("[name=title]", "Slow portal");
        await ClickAsync("dialog [aria-label='Page bigcorp'] [value=Website]");
        await AssertAccessibleAsync();
        await SaveAsync();
        await WaitForTextAsync("#incidents", "Shown on bigcorp");

        await SendAsync("PUT", "config/status-pages/bigcorp", """{"groups": {"All": {"Portal": {"check": "shop"}}}}""");
        await NavigateAsync("status-pages");
        await ClickAsync("[aria-label='Edit Slow portal']");
        await WaitForExpressionAsync("document.querySelector('dialog [value=Portal]').checked");
        await FillAsync(("title", "Portal outage"));
        await SaveAsync();

        await WaitForExpressionAsync(
            "fetch('status/bigcorp').then(r => r.text()).then(t => t.includes('Portal outage') && t.includes('Affected: <bdi>Portal'))");
        await WaitForExpressionAsync("fetch('status.atom').then(r => r.text()).then(t => t.includes('<feed') && !t.includes('<entry'))");
        AssertNoBrowserErrors();
    }

    private async Task TypeAsync(string selector, string text) =>
        await (await Page.WaitForSelectorAsync($"dialog {selector}")).TypeAsync(text);
}
