namespace ClusterMonitor.EndToEnd.Checks;

/// <summary>Tests the checks pages, and through the check editor the behavior that all forms share.</summary>
public sealed class ChecksPageTests : WebUiTestBase
{
    [FactRequires("chromium")]
    public async Task An_operator_adds_edits_pauses_and_deletes_a_check_without_losing_input()
    {
        await using var website = FakeHttpServer.WithResponse("200 OK");
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");

        // The check from checks.conf is read-only.
        await NavigateAsync("checks?name=shop");
        await WaitForTextAsync("#locations", "connection refused");
        await WaitForTextAsync("#configuration", "checks.conf:1");
        await WaitForTextAsync("#outages", "Ongoing");
        await WaitForExpressionAsync(
            "document.querySelector('.bars .crit') && !document.querySelector('#buttons').innerText.includes('Edit')");
        await AssertAccessibleAsync();

        await NavigateAsync("checks?filter=status:down");
        await WaitForTextAsync("#checks .empty", "Invalid filter: unknown field");

        await NavigateAsync("checks");
        await ClickButtonAsync("Add check");
        await FillAsync(("$name", "blog"), ("http", $"{website.Url}/"), ("every", "often"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog .error", "Interval: must be a duration");
        await AssertAccessibleAsync();
        await FillAsync(("every", "1s"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("#status", "Up");
        await ClickButtonAsync("Test");
        await WaitForTextAsync("dialog", "OK");
        await ClickButtonAsync("Close");
        await NavigateAsync("checks?name=blog&range=5m");
        await WaitForExpressionAsync("/\\d m?s/.test(document.querySelector('#charts .legend output')?.textContent)");

        // Someone else changes the check, and then the session ends, while the form is open.
        await ClickButtonAsync("Edit");
        await FillAsync(("every", "2s"));
        await SendAsync("PUT", "config/checks/blog", $$"""{"http": "{{website.Url}}/", "every": "9s"}""");
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog .form-notice", "\"every\": \"9s\"");
        var cookies = await Page.GetCookiesAsync();
        await Page.DeleteCookieAsync(cookies);
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog .form-notice", "Your session has expired");
        await Page.SetCookieAsync(cookies);
        await SaveAsync();
        await WaitForTextAsync("#description", "every 2 s");

        await ClickButtonAsync("Pause");
        await WaitForTextAsync("#status", "Paused");
        await NavigateAsync("checks?state=paused");
        await WaitForExpressionAsync("[...document.querySelectorAll('#checks tbody tr')].map(row => row.dataset.name).join() === 'blog'");
        await ClickButtonAsync("blog");
        await ClickButtonAsync("Delete");
        await ClickButtonAsync("Delete check");
        await WaitForTextAsync("[data-view=all]", "1");
        await AssertAccessibleAsync();
        Assert.All(BrowserErrors, error => Assert.Matches("status of (400|401|404|412)", error));
    }

    [FactRequires("chromium")]
    public async Task An_import_is_confirmed_and_the_audit_log_lists_what_it_created()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        var path = Path.Combine(Fleet.Folder, "config.yaml");
        await File.WriteAllTextAsync(path, """endpoints: [{ name: blog, url: "http://127.0.0.1:1/", conditions: ["[STATUS] == 200"] }]""");
        await NavigateAsync("checks");
        await WaitForTextAsync("#checks", "shop");

        await Page.EvaluateExpressionAsync("document.querySelector('#import-gatus').click()");
        await (await Page.WaitForSelectorAsync("dialog input[type=file]")).UploadFileAsync(path);
        await WaitForTextAsync(".import-report", "This is a dry run");
        await SaveAsync();

        await WaitForTextAsync("body", "Import complete: blog created.");
        await NavigateAsync("audit?action=config.import");
        await WaitForTextAsync("tbody", "Imported from gatus");
        await WaitForTextAsync("tbody", "created checks/blog");
    }

    [FactRequires("chromium")]
    public async Task A_scoped_operator_pauses_and_retimes_a_check_that_runs_from_any_node()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");
        var body = """{"http": "http://127.0.0.1:1/?k=1", "status": [200, 204], "headers": {"X-Key": "a"}, "labels": {"team": "web"}}""";
        await SendAsync("PUT", "config/checks/blog", body);
        await Wait.ForSuccessAsync(() => Fleet.RunCommandAsync("user", "edit", "ann", "--nodes", "web-*", "--checks", "team=web"));
        await NavigateAsync("checks?name=blog");

        await ClickButtonAsync("Edit");
        await FillAsync(("every", "20s"));
        await SaveAsync();
        await WaitForTextAsync("#description", "every 20 s");

        await ClickButtonAsync("Edit");
        await FillAsync(("warn-slower-than", "2s"));
        await Page.EvaluateExpressionAsync("document.querySelector('dialog details').open = true");
        await FillAsync(("locations", "all"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("dialog .error", "Run from: must list the names of nodes in your scope");
        await ClickButtonAsync("Cancel");

        await ClickButtonAsync("Pause");
        await WaitForTextAsync("#status", "Paused");
    }

    [FactRequires("chromium")]
    public async Task An_operator_adds_a_push_check_copies_it_and_pauses_its_group()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");

        await NavigateAsync("checks");
        await ClickButtonAsync("Add check");
        await FillAsync(("check-type", "push"), ("$name", "backup"), ("every", "1d"));
        await WaitForExpressionAsync("![...document.querySelectorAll('dialog button')].some(b => b.textContent === 'Test' && !b.hidden)");
        await ClickAsync("dialog summary");
        await FillAsync(("group", "Nightly jobs"));
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("#push", "api/push/");
        await Page.EvaluateExpressionAsync("fetch(document.querySelector('#push pre').textContent.split(' ').at(-1)).then(() => 0)");
        await WaitForTextAsync("#status", "Up");
        await AssertAccessibleAsync();
        await ClickButtonAsync("Duplicate");
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("h1", "backup-copy");

        await NavigateAsync("checks");
        await ClickAsync("#groups button");
        await WaitForTextAsync("[data-view=all]", "2");
        await ClickAsync("#select-all");
        await AssertAccessibleAsync();
        await ClickButtonAsync("Pause");
        await SaveAsync();
        await WaitForTextAsync("[data-view=paused]", "2");
    }

    [FactRequires("chromium snmpd")]
    public async Task An_operator_adds_a_device_and_opens_its_node()
    {
        await using var device = await SnmpDevice.StartAsync();
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");

        await NavigateAsync("checks");
        await ClickButtonAsync("Add check");
        await FillAsync(("check-type", "snmp"), ("$name", "switch-1"), ("snmp", device.Address), ("snmp-version", "3"), ("every", "2s"));
        await FillAsync(("user", "monitor"), ("auth-protocol", "sha256"), ("auth-password", "secret-1"), ("privacy-password", "secret-2"));
        await AssertAccessibleAsync();
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("#locations", "polled");
        await WaitForExpressionAsync("!document.body.innerHTML.includes('secret-1')");

        await NavigateAsync("node?name=switch-1");
        await WaitForTextAsync("main", SnmpDevice.Description);
    }
}
