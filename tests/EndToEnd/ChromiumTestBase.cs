using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Deque.AxeCore.Commons;
using PuppeteerSharp;
using PuppeteerSharp.Media;

namespace ClusterMonitor.EndToEnd;

/// <summary>The pages of a seed whose only service is down, in Debian's chromium.</summary>
public abstract class ChromiumTestBase : IAsyncLifetime
{
    private string _settings = "";
    private IBrowser? _browser;

    private protected MonitoredFleet Fleet { get; } = new();

    /// <summary>What the browser complained of: errors of scripts, and what the content policy refused.</summary>
    protected ConcurrentQueue<string> Complaints { get; } = new();

    /// <summary>The page that was signed in last.</summary>
    protected IPage Page { get; private set; } = null!;

    public virtual Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await (_browser?.DisposeAsync() ?? default);
        await Fleet.DisposeAsync();
    }

    /// <summary>Starts the seed and the browser.</summary>
    /// <param name="web">Settings of the pages.</param>
    protected async Task StartAsync(string web)
    {
        _settings = Path.Combine(Fleet.Folder, "seed.conf");
        await File.WriteAllTextAsync(
            _settings, $$"""monitor.seed.web { {{web}}, public { enabled = on, groups { Shop { Website = "rack=a5" } } } }""");
        var seed = await Fleet.StartSeedAsync("--config", _settings);
        await seed.UntilSaysAsync("Pages for browsers at");

        // Its address is longer than any screen is wide.
        var address = $"http://127.0.0.1:{MonitoredFleet.FreePort()}/{new string('x', 250)}";
        await File.WriteAllTextAsync(Path.Combine(Fleet.Data, "checks.conf"), $$"""shop { http = "{{address}}", every = 1s }""");
        _browser = await Puppeteer.LaunchAsync(new LaunchOptions
        {
            ExecutablePath = FactWithAttribute.PathOf("chromium"),
            Args = ["--no-sandbox", "--ignore-certificate-errors"],
            UserDataDir = Path.Combine(Fleet.Folder, "browser"),
            Timeout = (int)Wait.Patience.TotalMilliseconds,
        });
    }

    /// <summary>Opens a page by an invitation.</summary>
    /// <param name="role"><c>viewer</c> or <c>operator</c>.</param>
    /// <param name="first">A script that runs before those of the pages.</param>
    protected async Task SignInAsync(string role, string first = "")
    {
        var link = await Fleet.SeedAsync("web", "invite", "ann", "--role", role, "--config", _settings);
        Page = await OpenAsync(first);
        await Page.GoToAsync(link.Trim());
        await Page.ClickAsync("button");
        await UntilAsync("document.querySelector('#answer')");
    }

    protected async Task<IPage> OpenAsync(string first = "")
    {
        var page = await _browser!.NewPageAsync();
        page.DefaultTimeout = (int)Wait.Patience.TotalMilliseconds;
        page.PageError += (_, e) => Complaints.Enqueue(e.Message);
        page.Console += (_, e) =>
        {
            if (e.Message.Type == ConsoleType.Error)
            {
                Complaints.Enqueue(e.Message.Text);
            }
        };
        await page.EvaluateExpressionOnNewDocumentAsync(first);
        return page;
    }

    /// <summary>Opens another page of the seed, by its path.</summary>
    protected Task GoAsync(string path) => Page.GoToAsync(new Uri(new Uri(Page.Url), path).ToString());

    protected async Task UntilAsync(string holds, IPage? on = null)
    {
        var page = on ?? Page;
        try
        {
            await page.WaitForExpressionAsync(holds);
        }
        catch (WaitTaskTimeoutException)
        {
            var text = await page.EvaluateExpressionAsync<string>("document.body.innerText");
            Assert.Fail($"{holds} does not become true.\n{string.Join('\n', Complaints)}\n{text}");
        }
    }

    /// <summary>Waits for another second: the page is live.</summary>
    protected async Task UntilNextSecondAsync()
    {
        var second = await Page.EvaluateExpressionAsync<string>("document.querySelector('#now time').textContent");
        await UntilAsync(
            $"!document.body.classList.contains('away') && document.querySelector('#now time').textContent !== '{second}'");
    }

    /// <summary>Nothing is cut off in windows of these widths.</summary>
    protected async Task FitsAsync(params int[] widths)
    {
        foreach (var width in widths)
        {
            await Page.SetViewportAsync(new ViewPortOptions { Width = width, Height = 700 });
            Assert.Equal((width, 0), (width, await Page.EvaluateExpressionAsync<int>("document.documentElement.scrollWidth - innerWidth")));
        }

        await Page.SetViewportAsync(new ViewPortOptions { Width = 1280, Height = 800 });
    }

    /// <summary>Makes a certificate for localhost.</summary>
    protected static async Task<(string Certificate, string Key)> CertifyAsync(string folder)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        using var site = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(9));
        var files = (Certificate: Path.Combine(folder, "site.pem"), Key: Path.Combine(folder, "site.key"));
        await File.WriteAllTextAsync(files.Certificate, site.ExportCertificatePem());
        await File.WriteAllTextAsync(files.Key, key.ExportPkcs8PrivateKeyPem());
        return files;
    }

    /// <summary>
    /// Everybody can use it: axe finds nothing, light and dark, and nothing is cut off on a phone of 360 px or with a zoom of 200 %.
    /// </summary>
    protected async Task AuditAsync()
    {
        await Page.EvaluateExpressionAsync(new BundledAxeScriptProvider().GetScript());
        foreach (var colours in new[] { "light", "dark" })
        {
            await Page.EmulateMediaFeaturesAsync(
                [new MediaFeatureValue { MediaFeature = MediaFeature.PrefersColorScheme, Value = colours }]);
            Assert.Equal("", await Page.EvaluateExpressionAsync<string>("""
                axe.run().then(found => found.violations.map(rule => `${rule.id}: ${rule.nodes.map(node => node.html)}`).join('\n'))
                """));
        }

        await FitsAsync(360, 640);
    }
}
