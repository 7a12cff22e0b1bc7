namespace ClusterMonitor.EndToEnd.Web;

public sealed class RenameBrowserTests : WebUiTestBase
{
    [FactRequires("chromium")]
    public async Task An_admin_is_shown_what_selects_the_old_name_before_the_rename()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        Fleet.StartAgent("web-1");
        await Fleet.WaitForStateAsync("web-1", "up");
        await Fleet.RunSeedCommandAsync(
            "maintenance", "schedule", "web-*", "--every", "sunday", "--at", "02:00", "--for", "1h");
        await SignInAsync("admin");
        await NavigateAsync("node?name=web-1");
        await WaitForExpressionAsync("document.title.includes('web-1')");

        await ClickAsync("[popovertarget=node-menu]");
        await ClickAsync("[data-command=rename]");
        await FillAsync(("name", "seed"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog .error", "is in use");
        await AssertAccessibleAsync();

        await FillAsync(("name", "shop"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog li", "selects web-1 but not shop");
        await Fleet.WaitForStateAsync("web-1", "up");
        await AssertAccessibleAsync();
        await AssertNoOverflowAsync(360);

        await Task.WhenAll(Page.WaitForNavigationAsync(), ClickAsync("dialog .primary"));
        await WaitForExpressionAsync("location.search === '?name=shop' && document.title.includes('shop')");
        await Fleet.WaitForStateAsync("shop", "up");

        // The open page follows a rename by another user.
        await Task.WhenAll(Page.WaitForNavigationAsync(), Fleet.RunSeedCommandAsync("node", "rename", "shop", "store"));
        await WaitForExpressionAsync("location.search === '?name=store' && document.title.includes('store')");
    }
}
