using PuppeteerSharp;

namespace ClusterMonitor.EndToEnd.Access;

public sealed class OidcTests : ChromiumTestBase
{
    private RunningProgram _provider = null!;
    private string _providerUrl = "";

    [FactRequires("chromium nginx node MONITOR_TEST_OIDC")]
    public async Task Signs_in_mapped_users_and_refuses_others_behind_nginx_with_a_path_prefix()
    {
        var address = await StartAsync(isProxiedSeedJoined: false);
        var page = await OpenPageAsync();

        await SignInAsync(page, address, "eve");
        await WaitForExpressionAsync("document.body.innerText.includes('Groups: eve-group. The provider did not mark eve@')", page);

        await page.Client.SendAsync("Network.clearBrowserCookies");
        await SignInAsync(page, address, "bob");
        await WaitForExpressionAsync("document.querySelector('#avatar')?.textContent", page);
        Assert.Matches("bob +operator", await Fleet.RunSeedCommandAsync("user", "list"));

        await page.EvaluateExpressionAsync("document.querySelector('form[action=signout]').submit()");
        await WaitForExpressionAsync("document.querySelector('a[href=signin-sso]')", page);
        await ClickAsync(page, "a[href*=id_token_hint]");
        await ClickAsync(page, "button[name=logout]");
        Assert.Equal(401, (int)(await page.GoToAsync(address)).Status);
        await ClickAsync(page, "a[href^=signin-sso]");
        Assert.NotNull(await page.QuerySelectorAsync("[name=login]"));
    }

    [FactRequires("chromium nginx node MONITOR_TEST_OIDC")]
    public async Task Signing_out_at_the_provider_ends_the_session()
    {
        var address = await StartAsync(isProxiedSeedJoined: false);
        var page = await OpenPageAsync();
        await SignInAsync(page, address, "bob");

        await page.GoToAsync($"{_providerUrl}/session/end");
        await ClickAsync(page, "button[name=logout]");
        await _provider.WaitForOutputAsync(" END");
        var request = _provider.Output.Split('\n').Single(line => line.StartsWith("POST ", StringComparison.Ordinal)).Split(' ');

        Assert.Equal(200, (int)(await page.GoToAsync(address + "account")).Status);
        Assert.Equal(200, await page.EvaluateFunctionAsync<int>(
            "(url, body) => fetch(url, { method: 'POST', body: new URLSearchParams(body), credentials: 'omit' }).then(r => r.status)",
            request[1],
            request[2]));
        Assert.Equal(401, (int)(await page.GoToAsync(address + "account")).Status);
    }

    [FactRequires("chromium nginx node MONITOR_TEST_OIDC")]
    public async Task A_joined_seed_offers_the_same_sign_in_and_opens_the_requested_page()
    {
        var address = await StartAsync(isProxiedSeedJoined: true);
        var page = await OpenPageAsync();
        await Wait.ForAsync(
            "the joined seed offers single sign-on",
            async () => await (await page.GoToAsync(address)).TextAsync(),
            html => html.Contains("signin-sso", StringComparison.Ordinal));

        await SignInAsync(page, address + "account?from=test#sessions", "bob");

        await WaitForExpressionAsync("document.body.innerText.includes('Signed in as bob')", page);
        Assert.Equal(address + "account?from=test#sessions", page.Url);
    }

    private static async Task SignInAsync(IPage page, string address, string name)
    {
        await page.GoToAsync(address);
        await ClickAsync(page, "a[href^=signin-sso]");
        await page.TypeAsync("[name=login]", name);
        await page.TypeAsync("[name=password]", "password");
        await ClickAsync(page, "button");
        await ClickAsync(page, "button");
    }

    private static Task ClickAsync(IPage page, string selector) => Task.WhenAll(page.WaitForNavigationAsync(), page.ClickAsync(selector));

    /// <returns>The public URL of the web UI.</returns>
    private async Task<string> StartAsync(bool isProxiedSeedJoined)
    {
        var (port, seedPort, providerPort) = (MonitoredFleet.GetFreePort(), MonitoredFleet.GetFreePort(), MonitoredFleet.GetFreePort());
        var address = $"https://localhost:{port}/monitor/";
        _providerUrl = $"https://localhost:{providerPort}";
        var tls = await CreateCertificateAsync(Fleet.Folder);
        var secretPath = Path.Combine(Fleet.Folder, "secret");
        await File.WriteAllTextAsync(secretPath, "secret");
        Fleet.Track(await NginxProxy.StartAsync(Fleet.Folder, port, seedPort, tls));
        _provider = Fleet.Start(
            "node",
            Path.Combine(RepositoryPaths.Root, "tests", "EndToEnd", "Access", "oidc-provider.mjs"),
            FactRequiresAttribute.GetServerSettings("MONITOR_TEST_OIDC")[0],
            $"{providerPort}",
            tls.Certificate,
            tls.Key,
            address);
        await StartAsync($$"""
            port = {{(isProxiedSeedJoined ? 0 : seedPort)}}, address = "{{address}}"
            sign-in {
              provider = "{{_providerUrl}}", client = monitor, secret = "file:{{secretPath}}"
              tls-ca = "{{tls.Certificate}}", operators = [bob-group], viewers = ["bob@example.org", "eve@example.org"]
            }
            """);
        await _provider.WaitForOutputAsync("listening");
        if (isProxiedSeedJoined)
        {
            // A seed on another host has neither file.
            File.Delete(secretPath);
            File.Delete(tls.Certificate);
            await Fleet.JoinSeedAsync(
                "b",
                $$"""monitor.seed { host = "127.0.0.1", port = {{MonitoredFleet.GetFreePort()}}, web.port = {{seedPort}} }""",
                "--no-agent");
        }

        return address;
    }
}
