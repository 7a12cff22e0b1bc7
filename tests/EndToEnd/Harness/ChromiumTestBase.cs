using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Deque.AxeCore.Commons;
using PuppeteerSharp;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>Base class for web UI tests that use Debian's Chromium against a seed with one failing check.</summary>
public abstract class ChromiumTestBase : IAsyncLifetime
{
    private string _configPath = "";
    private IBrowser? _browser;
    private ProgramRun? _seed;

    private protected MonitoredFleet Fleet { get; } = new();

    /// <summary>Script errors and console errors, including Content Security Policy violations.</summary>
    protected ConcurrentQueue<string> BrowserErrors { get; } = new();

    /// <summary>The most recently signed-in page.</summary>
    protected IPage Page { get; set; } = null!;

    /// <summary>Selects the full browser. The headless shell needs less CPU time, but has no tabs to bring to the front.</summary>
    protected bool RequiresTabs { get; set; }

    public virtual Task InitializeAsync() => Task.CompletedTask;

    public virtual async Task DisposeAsync()
    {
        await (_browser?.DisposeAsync() ?? default);
        await Fleet.DisposeAsync();
    }

    /// <summary>Starts the seed and the browser.</summary>
    /// <param name="webConfig">The contents of the <c>monitor.seed.web</c> config section.</param>
    /// <param name="otherConfig">Additional lines of the seed's config file.</param>
    protected async Task StartAsync(string webConfig, string otherConfig = "")
    {
        _configPath = Path.Combine(Fleet.Folder, "seed.conf");
        await File.WriteAllTextAsync(_configPath, $$"""
            monitor.seed.web { {{webConfig}}, status-page { enabled = on, groups { Shop { Website = "rack=a5" } } } }
            {{otherConfig}}
            """);

        // The URL is wider than any viewport, which exercises text wrapping.
        var address = $"http://127.0.0.1:{MonitoredFleet.GetFreePort()}/{new string('x', 250)}";
        Directory.CreateDirectory(Fleet.Data);
        await File.WriteAllTextAsync(Path.Combine(Fleet.Data, "checks.conf"), $$"""shop { http = "{{address}}", every = 1s }""");
        await StartOrRestartSeedAsync();
        await LaunchBrowserAsync();
    }

    protected async Task StartOrRestartSeedAsync()
    {
        if (_seed is not null)
        {
            await _seed.StopAsync();
        }

        _seed = await Fleet.StartHostedSeedAsync("--config", _configPath);
        await _seed.WaitForOutputAsync("Web UI at");
    }

    protected async Task LaunchBrowserAsync()
    {
        var headlessShell = RequiresTabs ? null : FactRequiresAttribute.FindExecutable("chromium-headless-shell");
        _browser = await Puppeteer.LaunchAsync(new LaunchOptions
        {
            ExecutablePath = headlessShell ?? FactRequiresAttribute.FindExecutable("chromium"),
            Args = ["--no-sandbox", "--ignore-certificate-errors", "--disable-gpu"],
            UserDataDir = Path.Combine(Fleet.Folder, "browser"),
            Timeout = (int)Wait.DefaultTimeout.TotalMilliseconds,
        });
    }

    /// <summary>Creates an invitation and uses it to sign in on a new page.</summary>
    /// <param name="role">Either <c>viewer</c> or <c>operator</c>.</param>
    /// <param name="initScript">A script to run before the page's own scripts.</param>
    protected async Task SignInAsync(string role, string initScript = "")
    {
        var inviteLink = await Fleet.RunSeedCommandAsync("user", "invite", "ann", "--role", role);
        Page = await OpenPageAsync(initScript);
        await Page.GoToAsync(inviteLink.Trim());
        await Page.ClickAsync("button");
        await WaitForExpressionAsync("document.querySelector('#avatar')?.textContent");
    }

    /// <summary>Leaves the page before deleting the cookies, because its next poll would otherwise be rejected and log an error.</summary>
    protected async Task ClearSessionAsync()
    {
        var cookies = await Page.GetCookiesAsync();
        await Page.GoToAsync("about:blank");
        await Page.DeleteCookieAsync(cookies);
        Assert.Empty(await Page.GetCookiesAsync([.. cookies.Select(cookie => $"https://{cookie.Domain}{cookie.Path}")]));
    }

    protected async Task<IPage> OpenPageAsync(string initScript = "")
    {
        var page = await _browser!.NewPageAsync();
        page.DefaultTimeout = (int)Wait.DefaultTimeout.TotalMilliseconds;
        page.PageError += (_, e) => BrowserErrors.Enqueue(e.Message);
        page.Console += (_, e) =>
        {
            if (e.Message.Type == ConsoleType.Error && !IsExpectedApiFailure(e.Message))
            {
                BrowserErrors.Enqueue($"{e.Message.Text} ({e.Message.Location?.URL})");
            }
        };
        await page.EvaluateExpressionOnNewDocumentAsync(initScript);
        return page;
    }

    /// <summary>
    /// Pages poll the API, so a request can arrive just after its entry was deleted or its session ended, or while the seed is busy or
    /// restarting. Pages handle these responses, but Chromium logs them.
    /// </summary>
    private static bool IsExpectedApiFailure(ConsoleMessage message) =>
        message.Location?.URL?.Contains("/api/v1/", StringComparison.Ordinal) == true
        && Regex.IsMatch(message.Text, "^Failed to load resource: (net::|.* status of (401|404|502|503|504) )");

    // Assert.Empty would truncate the messages.
    protected void AssertNoBrowserErrors() => Assert.True(BrowserErrors.IsEmpty, string.Join('\n', BrowserErrors));

    /// <summary>Navigates to a path relative to the current page.</summary>
    protected Task NavigateAsync(string path) => Page.GoToAsync(new Uri(new Uri(Page.Url), path).ToString());

    protected async Task WaitForExpressionAsync(string expression, IPage? targetPage = null)
    {
        var page = targetPage ?? Page;
        try
        {
            await page.WaitForExpressionAsync(expression);
        }
        catch (WaitTaskTimeoutException)
        {
            var text = await page.EvaluateExpressionAsync<string>("document.body.innerText");
            Assert.Fail($"Timed out waiting for {expression}\n{string.Join('\n', BrowserErrors)}\n{text}");
        }
    }

    /// <summary>Waits until the page is connected and the displayed time advances.</summary>
    protected async Task WaitForLiveUpdateAsync()
    {
        var previousTime = await Page.EvaluateExpressionAsync<string>("document.querySelector('#clock time').textContent");
        await WaitForExpressionAsync(
            $"!document.body.classList.contains('offline') && document.querySelector('#clock time').textContent !== '{previousTime}'");
    }

    /// <summary>Asserts that the page does not overflow horizontally at each viewport width, in pixels.</summary>
    protected async Task AssertNoOverflowAsync(params int[] widths)
    {
        foreach (var width in widths)
        {
            await Page.SetViewportAsync(new ViewPortOptions { Width = width, Height = 700 });
            Assert.Equal((width, 0), (width, await Page.EvaluateExpressionAsync<int>("document.documentElement.scrollWidth - innerWidth")));
        }

        await Page.SetViewportAsync(new ViewPortOptions { Width = 1280, Height = 800 });
    }

    /// <summary>Creates a self-signed certificate for localhost and returns the paths of the PEM files.</summary>
    internal static async Task<(string Certificate, string Key)> CreateCertificateAsync(string folder)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(9));
        var files = (Certificate: Path.Combine(folder, "site.pem"), Key: Path.Combine(folder, "site.key"));
        await File.WriteAllTextAsync(files.Certificate, certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(files.Key, key.ExportPkcs8PrivateKeyPem());
        return files;
    }

    /// <summary>
    /// Asserts that axe reports no violations in the light and dark color schemes, and that the page does not overflow on a 360 px phone or
    /// at 200% zoom.
    /// </summary>
    protected async Task AssertAccessibleAsync()
    {
        await Page.EvaluateExpressionAsync(new BundledAxeScriptProvider().GetScript());
        foreach (var colorScheme in new[] { "light", "dark" })
        {
            await Page.EmulateMediaFeaturesAsync(
                [new MediaFeatureValue { MediaFeature = MediaFeature.PrefersColorScheme, Value = colorScheme }]);
            Assert.Equal("", await Page.EvaluateExpressionAsync<string>("""
                axe.run().then(found => found.violations.map(rule => `${rule.id}: ${rule.nodes.map(node => node.html)}`).join('\n'))
                """));
        }

        await AssertNoOverflowAsync(360, 640);
    }
}
