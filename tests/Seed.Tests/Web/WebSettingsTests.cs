using System.Net.Security;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Web;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Certificates and proxies: how pages are served beyond the seed's machine.</summary>
public sealed class WebSettingsTests : WebTestKit
{
    [Theory]
    [InlineData(true, "127.0.0.1")]
    [InlineData(true, "::ffff:10.0.0.2")]
    [InlineData(false, "10.0.0.3")]
    [InlineData(false, "::ffff:10.0.0.3")]
    public void Only_proxies_that_are_named_are_believed(bool isProxy, string from) =>
        Assert.Equal(isProxy, new WebSettings(IPAddress.Any, 0, null, [IPAddress.Parse("10.0.0.2")]).IsProxy(IPAddress.Parse(from)));

    [Fact]
    public async Task Behind_a_proxy_that_encrypts_the_cookie_is_for_encrypted_pages_alone()
    {
        var address = new Uri("https://monitor.example/monitor/");
        await using var server = await StartAsync(new WebSettings(IPAddress.Loopback, 0, null, []) { Address = address });
        Invite(Guests);

        // A proxy may pass the path on whole, or without the part that is its own; and the page that asks is the one that it was asked for.
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(server.Address, "/monitor/signin"))
        {
            Content = new FormUrlEncodedContent([new("k", "link")]),
        };
        request.Headers.Add("Origin", "https://monitor.example");
        request.Headers.Add("X-Forwarded-Proto", "https");
        request.Headers.Add("X-Forwarded-Host", "monitor.example");
        using var signed = await Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.SeeOther, signed.StatusCode);
        Assert.Contains("secure", Assert.Single(signed.Headers.GetValues("Set-Cookie")), StringComparison.OrdinalIgnoreCase);
        using var whole = await Http.GetAsync(new Uri(server.Address, "/monitor/look.css"));
        using var without = await Http.GetAsync(new Uri(server.Address, "/look.css"));
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (whole.StatusCode, without.StatusCode));
        using var slash = await Http.GetAsync(new Uri(server.Address, "/monitor"));
        Assert.Equal("/monitor/", slash.Headers.Location?.ToString());
    }

    [Fact]
    public async Task A_renewed_certificate_is_served_with_those_between_it_and_its_root()
    {
        using var rootKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var middleKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var root = Authority("root", rootKey).CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(9));
        using var middle = Authority("middle", middleKey)
            .Create(root, DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(8), [1])
            .CopyWithPrivateKey(middleKey);

        // As Kubernetes renews a secret: another folder takes the place of the one that a link leads to.
        var (certificate, key) = (Link("site.pem"), Link("site.key"));
        Renew(2);
        await using var server = await StartAsync(new WebSettings(IPAddress.Loopback, 0, (certificate, key), []));
        Assert.Equal("02", await SerialAsync());
        Renew(3);
        Assert.Equal("03", await SerialAsync());

        // As a client writes a file that is not whole yet.
        await File.WriteAllTextAsync(certificate, "-----BEGIN CERT");
        Assert.Equal("03", await SerialAsync());

        string Link(string name) => File.CreateSymbolicLink(Path.Combine(Folder.Path, name), Path.Combine("..data", name)).FullName;

        void Renew(byte serial)
        {
            var data = Path.Combine(Folder.Path, "..data");
            Directory.CreateDirectory(Path.Combine(Folder.Path, $"version-{serial}"));
            File.Delete(data);
            File.CreateSymbolicLink(data, $"version-{serial}");
            using var siteKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest("CN=localhost", siteKey, HashAlgorithmName.SHA256);
            var names = new SubjectAlternativeNameBuilder();
            names.AddDnsName("localhost");
            request.CertificateExtensions.Add(names.Build());
            using var site = request.Create(middle, DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(7), [serial]);
            File.WriteAllText(key, siteKey.ExportPkcs8PrivateKeyPem());
            File.WriteAllText(certificate, $"{site.ExportCertificatePem()}\n{middle.ExportCertificatePem()}\n");
        }

        // A client that knows the root alone.
        async Task<string> SerialAsync()
        {
            var serial = "";
            using var handler = new SocketsHttpHandler
            {
                SslOptions = new SslClientAuthenticationOptions
                {
                    CertificateChainPolicy = new X509ChainPolicy
                    {
                        TrustMode = X509ChainTrustMode.CustomRootTrust,
                        CustomTrustStore = { root },
                        RevocationMode = X509RevocationMode.NoCheck,
                        DisableCertificateDownloads = true,
                    },
                    RemoteCertificateValidationCallback = (_, shown, _, errors) =>
                    {
                        serial = shown!.GetSerialNumberString();
                        return errors == SslPolicyErrors.None;
                    },
                },
            };
            using var client = new HttpClient(handler);
            using var answer = await client.GetAsync(new UriBuilder(server.Address) { Host = "localhost", Path = "/look.css" }.Uri);
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
            return serial;
        }
    }

    [Fact]
    public async Task Who_leaves_out_https_is_sent_to_the_encrypted_address()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var site = Authority("localhost", key).CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(9));
        var (certificate, keyFile) = (Path.Combine(Folder.Path, "site.pem"), Path.Combine(Folder.Path, "site.key"));
        await File.WriteAllTextAsync(certificate, site.ExportCertificatePem());
        await File.WriteAllTextAsync(keyFile, key.ExportPkcs8PrivateKeyPem());
        await using var server = await StartAsync(new WebSettings(IPAddress.Loopback, 0, (certificate, keyFile), []));
        var plain = new UriBuilder(server.Address) { Scheme = "http", Path = "/node", Query = "name=web-1" }.Uri;
        using var asked = await Http.GetAsync(plain);
        Assert.Equal(new UriBuilder(plain) { Scheme = "https" }.Uri, asked.Headers.Location);
        using var sent = await Http.PostAsync(plain, new StringContent("x"));
        Assert.Equal(HttpStatusCode.BadRequest, sent.StatusCode);
        Assert.Contains("https://", await sent.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Over_own_tls_a_viewer_gets_live_data_by_each_version_of_http(string version)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var site = Authority("localhost", key).CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(9));
        var (certificate, keyFile) = (Path.Combine(Folder.Path, "site.pem"), Path.Combine(Folder.Path, "site.key"));
        await File.WriteAllTextAsync(certificate, site.ExportCertificatePem());
        await File.WriteAllTextAsync(keyFile, key.ExportPkcs8PrivateKeyPem());
        await using var server = await StartAsync(new WebSettings(IPAddress.Loopback, 0, (certificate, keyFile), []));
        using var handler = new SocketsHttpHandler { SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true } };
        using var client = new HttpMessageInvoker(handler);
        using var socket = new ClientWebSocket();
        socket.Options.HttpVersion = Version.Parse(version);
        socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        socket.Options.SetRequestHeader("Authorization", $"Bearer {Token(isOperator: false)}");
        socket.Options.SetRequestHeader("Origin", server.Address.ToString().TrimEnd('/'));
        await socket.ConnectAsync(new UriBuilder(server.Address) { Scheme = "wss", Path = "/live" }.Uri, client, CancellationToken.None);
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);
        Assert.Equal(WebSocketCloseStatus.NormalClosure, socket.CloseStatus);
    }

    [Theory]
    [InlineData(true, "https://monitor.example:8443", "monitor.example:8443", "https")]
    [InlineData(true, "https://monitor.example", "monitor.example:443", "https")]
    [InlineData(true, "https://monitor.example", "monitor.example", "")]
    [InlineData(true, "http://localhost:4080", "localhost:4080", "")]
    [InlineData(true, "https://intranet.example:8443", "intranet.example", "https")] // as nginx's $host has it, without the port
    [InlineData(true, "https://intranet.example:8443", "127.0.0.1:4080", "")]
    [InlineData(false, "https://monitor.example:8443", "monitor.example", "https")]
    [InlineData(false, "https://intranet.example:9000", "intranet.example", "https")]
    [InlineData(false, "http://monitor.example", "monitor.example", "https")]
    [InlineData(false, "http://intranet.example", "intranet.example", "")]
    [InlineData(false, "https://monitor.example.evil.example", "monitor.example", "https")]
    [InlineData(false, "null", "monitor.example", "https")]
    public async Task Only_pages_of_the_seed_itself_make_a_browser_act(bool isOwn, string origin, string host, string scheme)
    {
        var address = new Uri("https://intranet.example:8443/monitor/");
        await using var server = await StartAsync(new WebSettings(IPAddress.Loopback, 0, null, []) { Address = address });
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(server.Address, "/signin"));
        request.Headers.Host = host;
        request.Headers.Add("Origin", origin);
        request.Headers.TryAddWithoutValidation("X-Forwarded-Proto", scheme);
        using var answer = await Http.SendAsync(request);
        Assert.Contains(
            isOwn ? "This link has been used" : "Another page asked for this",
            await answer.Content.ReadAsStringAsync(),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_browser_is_signed_in_at_two_seeds_of_a_host()
    {
        var other = new DataFolder(Path.Combine(Folder.Path, "other"));
        other.Create(other.Seed);
        var others = new WebUserStore(other, TimeProvider.System);
        var settings = new WebSettings(IPAddress.Loopback, 0, null, []);
        await using var first = await StartAsync(settings);
        await using var second = await WebServer.StartAsync(settings, ActorRefs.Nobody, others, TimeProvider.System);
        foreach (var (server, guests) in new[] { (first, Guests), (second, others) })
        {
            Invite(guests);
            using var signed = await Http.PostAsync(new Uri(server.Address, "/signin"), new FormUrlEncodedContent([new("k", "link")]));
            Assert.Equal(HttpStatusCode.SeeOther, signed.StatusCode);
        }

        using var atFirst = await Http.GetAsync(new Uri(first.Address, "/alerts"));
        using var atSecond = await Http.GetAsync(new Uri(second.Address, "/alerts"));
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (atFirst.StatusCode, atSecond.StatusCode));
    }

    [Fact]
    public async Task Pages_open_as_soon_as_their_port_is_free()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var settings = new WebSettings(IPAddress.Loopback, ((IPEndPoint)other.LocalEndpoint).Port, null, []);
        var (warned, opened) = (new TaskCompletionSource<string>(), new TaskCompletionSource<WebServer>());
        await using var pages = new WebServerStarter(
            () => StartAsync(settings), TimeProvider.System, TimeSpan.FromMilliseconds(20), opened.SetResult, warned.SetResult);
        Assert.Contains("monitor.seed.web.port", await warned.Task, StringComparison.Ordinal);
        Assert.False(opened.Task.IsCompleted);
        other.Stop();
        using var answer = await Http.GetAsync(new Uri((await opened.Task).Address, "/look.css"));
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    private Task<WebServer> StartAsync(WebSettings settings) =>
        WebServer.StartAsync(settings, ActorRefs.Nobody, Guests, TimeProvider.System);

    private static CertificateRequest Authority(string name, ECDsa key)
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(
            certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }
}
