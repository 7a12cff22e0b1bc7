namespace ClusterMonitor.EndToEnd.Web;

/// <summary>Tests the settings page and the audit log.</summary>
public sealed class SettingsBrowserTests : WebUiTestBase
{
    private const string RouteNames = "[...document.querySelectorAll('#routes-tab td > b')].map(name => name.textContent).join()";

    [FactRequires("chromium")]
    public async Task The_email_form_tests_and_saves_OAuth_settings()
    {
        await using var tokenEndpoint = FakeHttpServer.WithResponse("401 Unauthorized", """{"error":"invalid_client"}""");
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("admin");
        await NavigateAsync("settings");
        await WaitForTextAsync("main > .notice", "Nobody will be notified");
        await ClickAsync("main > .notice button");
        await FillAsync(("server", new Uri(tokenEndpoint.Url).Authority), ("from", "monitor@mail.test"), ("to", "ops@mail.test"));
        await FillAsync(("tls", "starttls"));
        await Page.EvaluateExpressionAsync("document.querySelector('[name=oauth-token-url]').closest('details').open = true");
        await FillAsync(("oauth-token-url", $"{tokenEndpoint.Url}/token"), ("oauth-client-id", "app"), ("oauth-client-secret", "s3cret"));

        await ClickAsync("dialog footer [data-needs]");

        await WaitForTextAsync("dialog", "server returned HTTP 401 (invalid_client)");
        Assert.Equal("s3cret", Assert.Single(tokenEndpoint.Requests).Form["client_secret"]);
        await SaveAsync();
        Assert.Equal(
            "<secret>",
            await Page.EvaluateExpressionAsync<string>(
                "fetch('api/v1/config/receivers/email').then(r => r.json()).then(body => body['oauth-client-secret'])"));
    }

    [FactRequires("chromium")]
    public async Task Deleting_a_user_revokes_their_tokens_and_the_audit_log_names_the_changes()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("admin");
        await SendAsync("PUT", "config/users/bob", """{"role": "admin", "password": "correct horse"}""");
        await SendAsync("PUT", "config/tokens/script");
        await SendAsync("PUT", "config/checks/nightly", """{"push": "on", "every": "1d"}""");
        await SendAsync("PUT", "config/checks/nightly", """{"push": "on", "every": "1d", "enabled": false}""");
        await NavigateAsync("audit?node=nightly");
        await WaitForTextAsync("tbody", "Paused check nightly");

        await NavigateAsync("settings#users");
        await ClickAsync("[aria-label='More actions for ann']");
        await ClickAsync("#users-tab :popover-open button:last-child");
        await WaitForTextAsync("dialog", "Also revoke the API tokens that ann created: script");
        await AssertAccessibleAsync();
        await ClickAsync("dialog .primary");

        await Wait.ForAsync("the deletion of ann", () => ListAsync("user"), users => !users.Contains("ann", StringComparison.Ordinal));
        Assert.DoesNotContain("script", await ListAsync("token"), StringComparison.Ordinal);

        Task<string> ListAsync(string noun) => Wait.ForSuccessAsync(() => Fleet.RunCommandAsync(noun, "list", "--json"));
    }

    [FactRequires("chromium")]
    public async Task An_admin_manages_receivers_routes_users_tokens_and_retention()
    {
        await using var webhook = FakeHttpServer.WithResponse("200 OK");
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("admin");
        await NavigateAsync("settings");

        await WaitForTextAsync("main > .notice", "Nobody will be notified");
        await ClickAsync("main > .notice button");
        await ClickAsync("dialog .primary");
        await WaitForExpressionAsync("document.querySelectorAll('dialog [aria-invalid]').length === 3");
        await FillAsync(("type", "webhook"));
        await WaitForExpressionAsync("document.querySelector('[name=\"$name\"]').value === 'webhook'");
        await FillAsync(("$name", "chat"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog", "Webhook URL is required.");
        await FillAsync(("url", $"{webhook.Url}/hook"));
        await ClickAsync("dialog footer [data-needs]");
        await WaitForTextAsync("dialog", "Test notification delivered");
        Assert.Equal("test", Assert.Single(webhook.Requests).Json.GetProperty("kind").GetString());
        await AssertAccessibleAsync();
        await SaveAsync();
        await WaitForExpressionAsync("!document.querySelector('main > .notice')");
        await WaitForExpressionAsync($"document.querySelector('#receivers-tab').textContent.includes('{webhook.Url}/<secret>')");
        await ClickAsync("[aria-label='chat enabled']");
        await WaitForTextAsync("main > .notice", "Nobody will be notified: receiver chat is paused");
        await AssertAccessibleAsync();

        await ClickAsync("[href='#routes']");
        await AddRouteAsync(("$name", "web"), ("match.node", "web-*"));
        await WaitForExpressionAsync($"{RouteNames} === 'web,other-alerts'");
        await ClickAsync("[aria-label='More actions for other-alerts']");
        await ClickAsync(".menu:popover-open .item");
        await WaitForExpressionAsync($"{RouteNames} === 'other-alerts,web'");

        await ClickAsync("[href='#users']");
        await ClickAsync("#users-tab header button");
        await FillAsync(("name", "vic"), ("nodes", "web-1"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog .command", "/signin?k=");
        await Page.Keyboard.PressAsync("Escape");
        await WaitForTextAsync("#users-tab", "Nodes: web-1");

        await ClickAsync("[href='#tokens']");
        await ClickAsync("#tokens-tab header button");
        await FillAsync(("$name", "scraper"), ("purpose", "metrics"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog .command", "Copy");
        await Page.Keyboard.PressAsync("Escape");
        await WaitForTextAsync("#tokens-tab", "Read metrics");

        await ClickAsync("[href='#general']");
        await ClickAsync("[aria-label='Edit Retention']");
        await FillAsync(("keep-raw", "2h"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog", "Save again to confirm");
        await SaveAsync();
        await WaitForTextAsync("#shared-settings", "Raw samples: 2h");

        await Page.EvaluateExpressionAsync(
            """
            import(new URL('../lib/config.js', document.querySelector('script[type=module]').src)).then(async config => {
              await config.toggleEnabled('receivers', (await config.listEntries('receivers'))[0]);
              dispatchEvent(new Event('focus'));
            })
            """);
        await WaitForExpressionAsync("!document.querySelector('main > .notice')");

        await NavigateAsync("audit?action=receiver.test");
        await WaitForTextAsync("#summary", "1 entry");
        await WaitForTextAsync("tbody", "Tested receiver chat");
        await AssertAccessibleAsync();
        AssertNoBrowserErrors();
    }

    [FactRequires("chromium")]
    public async Task A_route_with_times_uses_the_local_time_zone_and_its_gaps_are_reported()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("admin");
        await Page.EmulateTimezoneAsync("Asia/Tokyo");
        await using var webhook = FakeHttpServer.WithResponse("200 OK");
        await SendAsync("PUT", "config/receivers/chat", $$"""{ "type": "webhook", "url": "{{webhook.Url}}" }""");
        await NavigateAsync("settings#routes");

        await ClickAsync("#routes-tab header button");
        await ClickAsync("dialog summary");
        await ClickAsync("dialog [value=catch-all]");
        await FillAsync(("$name", "office"), ("match.days", "monday to friday"), ("match.from", "09:00"), ("match.to", "17:00"));
        await ClickAsync("dialog [value=chat]");
        await AssertAccessibleAsync();
        await SaveAsync();
        await WaitForTextAsync("#on-call tr", "09:00 Asia/Tokyo\tchat");
        await WaitForTextAsync("#on-call tr:has(.warn)", "17:00 Asia/Tokyo");
        await WaitForTextAsync("main > .notice", "Nobody will be notified");
        await WaitForExpressionAsync("document.querySelector('#toasts .warn')");

        await AddRouteAsync(("$name", "rest"));
        await WaitForExpressionAsync("!document.querySelector('main > .notice, #on-call .warn, #toasts .warn')");
        AssertNoBrowserErrors();
    }

    [FactRequires("chromium")]
    public async Task The_last_scheduled_backup_is_shown_with_its_size()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}", "monitor.seed.backup.directory = backups");
        await SignInAsync("admin");
        await NavigateAsync("settings#general");

        await Page.EvaluateExpressionAsync("setInterval(() => dispatchEvent(new Event('settingschange')), 1000)");
        await WaitForTextAsync("#seeds .status.ok", "iB");
        await WaitForExpressionAsync("document.querySelector('#seeds footer').hidden");
        AssertNoBrowserErrors();
    }

    [FactRequires("chromium")]
    public async Task Cluster_members_are_listed_with_their_last_heartbeat()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        Fleet.StartAgent("web-1");
        await SignInAsync("admin");
        await NavigateAsync("settings#general");

        await Page.EvaluateExpressionAsync("setInterval(() => dispatchEvent(new Event('settingschange')), 1000)");
        await WaitForExpressionAsync(@"/SeedUp.*web-1.*\dAgentUp\d+:\d+/.test(document.querySelector('#members tbody').textContent)");
        await Page.SetViewportAsync(new() { Width = 360, Height = 700 });
        await WaitForExpressionAsync(@"/web-1\s+Agent · [\d.:]+\s+Up/.test(document.querySelector('#members tbody').innerText)");
        await AssertNoOverflowAsync(360);
        AssertNoBrowserErrors();
    }

    private async Task AddRouteAsync(params (string Name, string Value)[] values)
    {
        await ClickAsync("#routes-tab header button");
        await FillAsync(values);
        await ClickAsync("dialog [value=chat]");
        await SaveAsync();
    }
}
