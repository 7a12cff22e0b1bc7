namespace ClusterMonitor.EndToEnd.Access;

public sealed class ProxySessionTests : ChromiumTestBase
{
    [FactRequires("chromium nginx")]
    public async Task An_open_page_goes_to_the_sign_in_of_a_proxy_whose_session_has_expired()
    {
        var (port, seedPort) = (MonitoredFleet.GetFreePort(), MonitoredFleet.GetFreePort());
        var marker = Path.Combine(Fleet.Folder, "expired");
        var signInUrl = $"http://localhost:{port}/login";
        Fleet.Track(await NginxProxy.StartAsync(
            Fleet.Folder,
            $$"""
            listen 127.0.0.1:{{port}};
            default_type text/plain;
            if ($uri = /login) { return 200 'Proxy sign-in'; }
            if (-f {{marker}}) { return 302 {{signInUrl}}; }
            """,
            [seedPort]));
        await StartAsync($"port = {seedPort}, address = \"http://127.0.0.1:{port}/monitor/\"");
        await SignInAsync("viewer", """
            window.WebSocket = class extends WebSocket { constructor(url) { super(url); window.lastSocket = this; } };
            """);
        await WaitForLiveUpdateAsync();

        await File.WriteAllTextAsync(marker, "");
        Assert.Equal(401, await Page.EvaluateExpressionAsync<int>("""
            import(new URL(document.querySelector('script[type=module]').src.replace(/pages\/.*/, 'lib/api.js')))
              .then(api => api.get('alerts')).catch(error => error.status)
            """));
        await Page.EvaluateExpressionAsync("lastSocket.close()");

        await WaitForExpressionAsync("document.body?.innerText.includes('Proxy sign-in')");
    }
}
