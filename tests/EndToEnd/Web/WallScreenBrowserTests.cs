namespace ClusterMonitor.EndToEnd.Web;

public sealed class WallScreenBrowserTests : WebUiTestBase
{
    private const string Dashboard = """
        {"title": "Shop", "description": "PADDING", "links": [{"title": "<img src=x>", "url": "javascript:alert(1)"}], "panels": [
          {"type": "stat", "title": "<i>Answer</i>", "targets": [{"expr": "vector(42)"}]},
          {"type": "timeseries", "title": "Orders", "targets": [{"expr": "orders_total or vector(1)", "legendFormat": "<b>all</b>"}]}]}
        """;

    /// <summary>Lets the test advance the page's clock, cut its connection, and pretend that the seed was upgraded.</summary>
    private const string FaultScript = """
        const [realFetch, realNow] = [fetch, performance.now.bind(performance)];
        Object.assign(window, { skewMs: 0, isOffline: false, isUpgraded: false });
        performance.now = () => realNow() + skewMs;
        window.fetch = async (...args) => {
          const response = isOffline ? await Promise.reject(new TypeError('offline')) : await realFetch(...args);
          return isUpgraded ? new Response(response.body, { headers: { 'Wall-Build': 'next' } }) : response;
        };
        """;

    [FactRequires("chromium")]
    public async Task An_uploaded_dashboard_is_shown_on_a_wall_screen_until_its_link_is_revoked()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        await ImportAsync();

        await WaitForTextAsync("#status-line", " up");
        await ClickButtonAsync("Wall screen");
        await FillAsync(("$name", "lobby"), ("range", "5m"));
        await ClickButtonAsync("Create link");
        await WaitForTextAsync("dialog pre", "wall#");
        var url = await Page.EvaluateExpressionAsync<string>("document.querySelector('dialog pre').textContent");
        Assert.Matches(@"lobby +shop +5m", await Fleet.RunSeedCommandAsync("wall", "list"));
        await ClearSessionAsync();

        Page = await OpenPageAsync(FaultScript);
        await Page.GoToAsync(url);
        await WaitForTextAsync("#panels", "<b>all</b>");
        await WaitForTextAsync("#status-line", " up");
        await WaitForTextAsync(".values", "42");
        Assert.True(await Page.EvaluateExpressionAsync<bool>("!document.querySelector('nav, a[href], #panels i, #panels b')"));
        await AssertNoOverflowAsync(360, 1920);
        AssertNoBrowserErrors();

        await Page.EvaluateExpressionAsync("isOffline = true");
        await WaitForTextAsync("#outage", "The seed is not responding");
        await WaitForExpressionAsync("(skewMs += 60000, document.querySelector('#outage').checkVisibility())");
        await Page.EvaluateExpressionAsync("isOffline = false");
        await WaitForExpressionAsync("!document.querySelector('#outage').checkVisibility()");

        await Task.WhenAll(Page.WaitForNavigationAsync(), Page.EvaluateExpressionAsync("isUpgraded = true"));
        await WaitForTextAsync(".values", "42");

        await Fleet.RunSeedCommandAsync("wall", "revoke", "lobby");
        await WaitForTextAsync("#outage", "has been revoked");
        Assert.Equal(0, await Page.EvaluateExpressionAsync<int>("document.querySelector('#panels').childElementCount"));
    }

    private async Task ImportAsync()
    {
        // The padding exceeds the default limit of a request body.
        var path = Path.Combine(Fleet.Folder, "shop.json");
        await File.WriteAllTextAsync(path, Dashboard.Replace("PADDING", new string('x', 100_000), StringComparison.Ordinal));
        await NavigateAsync("boards");
        await WaitForTextAsync("tbody", "Fleet");
        await ClickButtonAsync("Import from Grafana");
        var rules = Path.Combine(Fleet.Folder, "rules.yml");
        await File.WriteAllTextAsync(rules, "groups: []");
        await (await Page.WaitForSelectorAsync("dialog [name=jobs]")).TypeAsync("api=shop");
        await (await Page.WaitForSelectorAsync("dialog input[type=file]")).UploadFileAsync(rules, path);
        await WaitForTextAsync(".import-report", "no query selects job");
        await WaitForTextAsync(".import-report", "dropped links: <img src=x> javascript:alert(1)");
        await WaitForTextAsync(".import-report", "1 metric that no node reports");
        await AssertAccessibleAsync();
        Assert.DoesNotContain("shop", await Fleet.RunSeedCommandAsync("board", "list"), StringComparison.Ordinal);

        await Task.WhenAll(Page.WaitForNavigationAsync(), ClickAsync("dialog .primary"));
        await WaitForTextAsync("#panels", "<i>Answer</i>");
    }
}
