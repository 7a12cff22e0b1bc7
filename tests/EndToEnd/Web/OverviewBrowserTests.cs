namespace ClusterMonitor.EndToEnd.Web;

/// <summary>Tests the first run, the node list and the dialogs that change a node.</summary>
public sealed class OverviewBrowserTests : WebUiTestBase
{
    private const string Names = "[...document.querySelectorAll('#table a.name')].map(link => link.textContent)";

    [FactRequires("chromium")]
    public async Task An_admin_gets_the_steps_for_Kubernetes()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("admin");
        await ClickAsync(".join-options summary");
        await ClickButtonAsync("Kubernetes");
        await ClickButtonAsync("Create install commands");
        await WaitForExpressionAsync("document.querySelector('dialog').textContent.includes('Cluster is required')");
        await Page.TypeAsync("dialog input", "prod");
        await ClickButtonAsync("Create install commands");

        await WaitForExpressionAsync("/=cluster=prod .*=token=cm1/.test(document.querySelector('dialog .command pre')?.textContent)");
        await AssertAccessibleAsync();
    }

    [FactRequires("chromium")]
    public async Task The_nodes_are_on_the_first_screen_of_a_phone_despite_many_problems()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        const string Rule = "{ metric = system.memory.utilization, attributes { state = used }, above = 0, for = 1s }";
        await File.WriteAllLinesAsync(Path.Combine(Fleet.Data, "rules.conf"), Enumerable.Range(1, 5).Select(i => $"rules.m{i} {Rule}"));
        await SignInAsync("viewer");
        await Page.SetViewportAsync(new() { Width = 360, Height = 640 });
        await NavigateAsync("./");
        await WaitForExpressionAsync("/[3-9] more problems/.test(document.querySelector('#problems').innerText)");

        Assert.True(await Page.EvaluateExpressionAsync<bool>("""
            document.querySelector('#table a.name').getBoundingClientRect().bottom <
              document.querySelector('.dock').getBoundingClientRect().top
            """));
    }

    [FactRequires("chromium")]
    public async Task Allowing_remote_agents_shows_the_install_command()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("admin");
        await WaitForExpressionAsync("document.querySelector('#setup [name=address]')");
        await Page.EvaluateExpressionAsync("document.querySelector('#setup [name=address]').value = 'seed.example'");
        await ClickButtonAsync("Allow remote agents");

        await WaitForExpressionAsync("/^sh.*curl .*seed.example.*cm1.* sh$/.test(document.querySelector('.command pre')?.textContent)");
        await AssertAccessibleAsync();
        await ClickAsync(".join-options summary");
        await ClickButtonAsync("Fleet tokens");
        await WaitForExpressionAsync("document.querySelector('dialog').textContent.includes('no active fleet tokens')");
        await ClickButtonAsync("Create fleet token");
        await WaitForExpressionAsync("document.querySelector('dialog').textContent.includes('echo Retrying')");
    }

    [FactRequires("chromium")]
    public async Task An_admin_creates_and_revokes_a_fleet_token_that_agents_join_with_at_startup()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("admin");
        await ClickAsync(".join-options summary");
        await ClickButtonAsync("Fleet tokens");
        await WaitForExpressionAsync("document.querySelector('dialog')?.textContent.includes('no active fleet tokens')");
        await Page.ClickAsync("dialog input[type=checkbox]");
        await Page.Keyboard.PressAsync("Tab");
        await Page.Keyboard.TypeAsync("shop");
        await ClickButtonAsync("Create fleet token");
        await WaitForExpressionAsync("document.querySelector('dialog tbody tr')?.textContent.includes('pool shop')");
        await AssertAccessibleAsync();

        var config = Path.Combine(Fleet.Folder, "fleet.conf");
        File.WriteAllText(config, await Page.EvaluateExpressionAsync<string>("document.querySelector('dialog .command pre').textContent"));
        await StartAgent("b").WaitForOutputAsync("Joined the cluster as b");

        await Page.ClickAsync("dialog tbody button");
        await WaitForExpressionAsync("document.querySelectorAll('dialog').length === 2");
        await Page.EvaluateExpressionAsync("document.querySelectorAll('dialog form')[1].requestSubmit()");
        await WaitForExpressionAsync("document.querySelector('dialog').textContent.includes('no active fleet tokens')");
        await StartAgent("c").WaitForOutputAsync("has been revoked");

        RunningProgram StartAgent(string name) =>
            Fleet.Start(Programs.NodeAgent, "--config", config, "--data", Path.Combine(Fleet.Folder, name), "--name", name);
    }

    [FactRequires("chromium")]
    public async Task An_admin_adds_labels_finds_and_removes_a_node()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("admin");

        await WaitForExpressionAsync("document.querySelector('#setup [name=address]')");
        await AssertAccessibleAsync();
        await ClickButtonAsync("Create command for the seed host");
        await WaitForExpressionAsync("document.querySelector('.command pre')?.textContent.startsWith('clustermonitor agent ')");
        var token = (await Page.EvaluateExpressionAsync<string>("document.querySelector('.command pre').textContent")).Split(' ')[^1];
        var data = Path.Combine(Fleet.Folder, "b");
        var agent = Fleet.Start(
            Programs.NodeAgent, "agent", "join", Fleet.Address, "--token", token, "--data", data, "--name", "b", "--label", "rack=a5");
        await WaitForExpressionAsync("document.querySelector('.step.done')?.textContent.includes('b connected')");
        await ClickButtonAsync("Skip");

        await WaitForExpressionAsync("document.querySelectorAll('#table .status.ok').length === 2");
        await WaitForExpressionAsync("document.querySelector('[data-count=checks_down]').textContent === '1 down'");
        await WaitForExpressionAsync("document.querySelector('#table .tag').textContent === 'rack=a5'");
        await WaitForLiveUpdateAsync();
        await AssertAccessibleAsync();

        // Long names may be truncated, so the tooltip must contain the full name.
        await WaitForExpressionAsync("[...document.querySelectorAll('#table a.name')].every(link => link.title === link.textContent)");

        await OpenDialogAsync("openLabelsDialog");
        await Page.TypeAsync("dialog textarea", "rack=b7\nrole=db");
        await ClickButtonAsync("Save labels");
        await WaitForExpressionAsync("!document.querySelector('dialog')");
        await Page.TypeAsync(".filter input", "rack=b7 role=db");
        await WaitForExpressionAsync($"{Names}.join() === 'b'");
        await Page.Keyboard.PressAsync("ArrowDown");
        await WaitForExpressionAsync("document.activeElement.getAttribute('href') === 'node?name=b'");

        await NavigateAsync("./?filter=security>0");
        await WaitForExpressionAsync("document.querySelector('#empty').innerText.startsWith('Invalid filter: unknown field')");

        await NavigateAsync("./?group=role#map");
        await WaitForExpressionAsync("document.querySelector('#map h2')?.textContent === 'role=db · 1'");
        await NavigateAsync("./");
        await Page.ClickAsync("#open-search");
        await WaitForExpressionAsync("document.querySelector('dialog.search')");
        await Page.Keyboard.TypeAsync("role=db");
        await WaitForExpressionAsync("document.querySelector('[aria-selected=true]')?.getAttribute('href') === 'node?name=b'");
        await Page.Keyboard.PressAsync("Escape");

        await agent.KillAsync();
        await WaitForExpressionAsync(
            $"{Names}[0] === 'b' && document.querySelector('tr.down .badge') && /^b is (unreachable|down)/.test(document.title)");
        await WaitForExpressionAsync("document.querySelector('[data-count=nodes_down]').textContent === '1 down'");
        Assert.DoesNotMatch(@" for \d", await Page.EvaluateExpressionAsync<string>("document.querySelector('tr.down .why').title"));

        // This event triggers every poll. The outage bars and the alert timeline must not reuse the data from before the outage.
        await Page.EvaluateExpressionAsync("setInterval(() => dispatchEvent(new Event('clockjump')), 2000)");
        await WaitForExpressionAsync("document.querySelector('#day .crit')?.title.includes(': b ')");
        await WaitForExpressionAsync("document.querySelector('.timeline .crit')");
        await OpenDialogAsync("openRemoveNodeDialog");
        await ClickButtonAsync("Remove node");
        await WaitForExpressionAsync("document.querySelector('dialog [aria-invalid]')");
        await Page.TypeAsync("dialog input", "b");
        await ClickButtonAsync("Remove node");
        await WaitForExpressionAsync($"{Names}.length === 1");
        Assert.Contains("revoked", await Fleet.RunSeedCommandAsync("cert", "list"), StringComparison.Ordinal);
        AssertNoBrowserErrors();
    }

    [FactRequires("chromium")]
    public async Task A_retired_node_is_listed_with_a_link_to_its_history()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("admin");
        var token = await Fleet.CreateTokenAsync("agent");
        var agent = Fleet.Start(
            Programs.NodeAgent,
            ["agent", "join", Fleet.Address, "--token", token, "--data", Path.Combine(Fleet.Folder, "web-1"), "--name", "web-1"]);
        await Fleet.WaitForStateAsync("web-1", "up");
        await NavigateAsync("node?name=web-1");
        await agent.KillAsync();
        await WaitForExpressionAsync("/unreachable|down/i.test(document.querySelector('#state').textContent)");

        await Page.EvaluateExpressionAsync("document.querySelector('[data-command=retire]').click()");
        await WaitForExpressionAsync("document.querySelector('dialog[open]')");
        await ClickButtonAsync("Retire");
        await WaitForExpressionAsync("document.querySelector('#retired a')?.textContent === 'web-1'");
        await Page.ClickAsync("#retired a");

        await WaitForExpressionAsync("document.title.startsWith('web-1') && document.querySelector('#charts > *')");
        AssertNoBrowserErrors();
    }

    [FactRequires("chromium")]
    public async Task Labels_apply_to_the_marked_nodes_that_match_the_filter()
    {
        const string Labels = "[...document.querySelectorAll('#table .tag')].map(tag => tag.textContent).join()";
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("admin");
        var token = await Fleet.CreateTokenAsync("agent");
        Fleet.Start(
            Programs.NodeAgent,
            ["agent", "join", Fleet.Address, "--token", token, "--data", Path.Combine(Fleet.Folder, "web-1"), "--name", "web-1"]);
        await Fleet.WaitForStateAsync("web-1", "up");
        await NavigateAsync("./");
        await WaitForExpressionAsync($"{Names}.length === 2");

        await ClickAsync("#mark-all");
        await WaitForTextAsync("#selection", "2 nodes marked");
        await ClickButtonAsync("Labels");
        await FillAsync(("labels", "env=prod, team=shop"));
        await WaitForTextAsync("dialog", "web-1");
        await AssertAccessibleAsync();
        await SaveAsync();
        await WaitForExpressionAsync($"{Labels} === 'env=prod,team=shop,env=prod,team=shop'");

        await ClickButtonAsync("Start maintenance");
        await SaveAsync();
        await WaitForTextAsync("#details", "2 nodes in maintenance");

        await Page.TypeAsync(".filter input", "web-1 !version:99");
        await WaitForTextAsync("#selection", "1 node marked");
        await WaitForExpressionAsync("document.querySelector('#table td.version').checkVisibility()");
        await ClickButtonAsync("Labels");
        await FillAsync(("unset", "team"));
        await SaveAsync();
        await NavigateAsync("./?sort=name");
        await WaitForExpressionAsync($"{Labels}.split(',').sort().join() === 'env=prod,env=prod,team=shop'");
        AssertNoBrowserErrors();
    }

    [FactRequires("chromium")]
    public async Task Columns_can_be_chosen_on_a_phone()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("viewer");
        await Page.SetViewportAsync(new() { Width = 360, Height = 700 });

        await ClickButtonAsync("Columns");
        await ClickAsync("#columns-menu [value=full]");

        await WaitForTextAsync("#table thead", "Full in");
        await NavigateAsync("./?columns=os,kernel,cores,ram,updates,reboot,full");
        await WaitForTextAsync("#table thead", "Kernel");
        await AssertNoOverflowAsync(360, 640);
        AssertNoBrowserErrors();
    }

    [FactRequires("chromium")]
    public async Task Comparing_the_top_nodes_keeps_the_metric()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("viewer");
        await WaitForExpressionAsync("fetch('api/v1/top?metric=system.cpu.load_average.1m&since=5m').then(response => response.ok)");

        await NavigateAsync("top?metric=system.cpu.load_average.1m&range=5m");

        await WaitForExpressionAsync(
            "document.querySelector('#compare').getAttribute('href')?.includes('explorer?metric=system.cpu.load_average.1m')");
    }

    private async Task OpenDialogAsync(string function)
    {
        await Page.EvaluateExpressionAsync(
            $"void import(new URL('../nodes/manage.js', document.querySelector('script[type=module]').src)).then(m => m.{function}('b'))");
        await WaitForExpressionAsync("document.querySelector('dialog[open]')");
    }
}
