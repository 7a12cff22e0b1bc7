using System.IO.Pipelines;
using System.Net.Security;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using ClusterMonitor.Seed.Web;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Tests the TLS and reverse proxy settings used to serve the web UI to other hosts.</summary>
public sealed class WebSettingsTests : WebTestKit
{
    [Theory]
    [InlineData(true, "127.0.0.1")]
    [InlineData(true, "::ffff:10.0.0.2")]
    [InlineData(false, "10.0.0.3")]
    [InlineData(false, "::ffff:10.0.0.3")]
    [InlineData(true, "::ffff:10.42.7.1")]
    [InlineData(false, "10.43.0.1")]
    [InlineData(true, "fd00::7")]
    [InlineData(false, "fd01::7")]
    [InlineData(true, "::ffff:10.0.0.9")]
    public void Trusts_only_loopback_and_configured_proxies(bool isProxy, string remoteAddress)
    {
        string[] proxies = ["10.0.0.2", "10.42.0.0/16", "fd00::/64", "::ffff:10.0.0.9"];
        var settings = new WebSettings(IPAddress.Any, 0, null, [.. proxies.Select(WebSettings.ParseProxy)]);
        Assert.Equal(isProxy, settings.IsTrustedProxy(IPAddress.Parse(remoteAddress)));
    }

    [Theory]
    [InlineData("10.0.0.0/33")]
    [InlineData("10.42/16")]
    [InlineData("proxy.example")]
    public void Rejects_an_invalid_proxy(string text) =>
        Assert.Contains($"\"{text}\"", Assert.Throws<UserError>(() => WebSettings.ParseProxy(text)).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Sets_a_Secure_cookie_behind_a_TLS_terminating_proxy()
    {
        var address = new Uri("https://monitor.example/monitor/");
        await using var server = await StartAsync(new WebSettings(IPAddress.Loopback, 0, null, []) { PublicUrl = address });
        Invite(Users);

        // A proxy may forward the path with or without its prefix. The Origin header contains the public address of the proxy.
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(server.Address, "/monitor/signin"))
        {
            Content = new FormUrlEncodedContent([new("k", "link")]),
        };
        request.Headers.Add("Origin", "https://monitor.example");
        request.Headers.Add("X-Forwarded-Proto", "https");
        request.Headers.Add("X-Forwarded-Host", "monitor.example");
        using var signIn = await Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.SeeOther, signIn.StatusCode);
        Assert.Contains("secure", Assert.Single(signIn.Headers.GetValues("Set-Cookie")), StringComparison.OrdinalIgnoreCase);
        using var withPrefix = await Http.GetAsync(new Uri(server.Address, "/monitor/look.css"));
        using var withoutPrefix = await Http.GetAsync(new Uri(server.Address, "/look.css"));
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (withPrefix.StatusCode, withoutPrefix.StatusCode));
        using var redirect = await Http.GetAsync(new Uri(server.Address, "/monitor"));
        Assert.Equal("/monitor/", redirect.Headers.Location?.ToString());
    }

    [Fact]
    [LinuxOnly]
    public async Task Serves_a_renewed_certificate_with_its_intermediate_chain()
    {
        using var rootKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var intermediateKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var root = CreateCaRequest("root", rootKey)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(9));
        using var intermediate = CreateCaRequest("middle", intermediateKey)
            .Create(root, DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(8), [1])
            .CopyWithPrivateKey(intermediateKey);

        // Kubernetes updates a mounted secret by pointing a symbolic link at a new directory.
        var (certificate, key) = (CreateSymlink("site.pem"), CreateSymlink("site.key"));
        Renew(2);
        await using var server = await StartAsync(new WebSettings(IPAddress.Loopback, 0, (certificate, key), []));
        Assert.Equal("02", await GetServedSerialAsync());
        Renew(3);
        Assert.Equal("03", await GetServedSerialAsync());

        // Simulate a partially written certificate file.
        await File.WriteAllTextAsync(certificate, "-----BEGIN CERT");
        Assert.Equal("03", await GetServedSerialAsync());

        string CreateSymlink(string name) =>
            File.CreateSymbolicLink(Path.Combine(Folder.Path, name), Path.Combine("..data", name)).FullName;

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
            using var site = request.Create(intermediate, DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(7), [serial]);
            File.WriteAllText(key, siteKey.ExportPkcs8PrivateKeyPem());
            File.WriteAllText(certificate, $"{site.ExportCertificatePem()}\n{intermediate.ExportCertificatePem()}\n");
        }

        // The client trusts only the root CA, so the server must send the intermediate certificate.
        async Task<string> GetServedSerialAsync()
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
                    RemoteCertificateValidationCallback = (_, serverCertificate, _, errors) =>
                    {
                        serial = serverCertificate!.GetSerialNumberString();
                        return errors == SslPolicyErrors.None;
                    },
                },
            };
            using var client = new HttpClient(handler);
            using var response = await client.GetAsync(new UriBuilder(server.Address) { Host = "localhost", Path = "/look.css" }.Uri);
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            return serial;
        }
    }

    [Fact]
    [LinuxOnly]
    public async Task Serves_plain_HTTP_on_the_TLS_port_to_local_clients()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var site = CreateCaRequest("localhost", key)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(9));
        var (certificate, keyFile) = (Path.Combine(Folder.Path, "site.pem"), Path.Combine(Folder.Path, "site.key"));
        await File.WriteAllTextAsync(certificate, site.ExportCertificatePem());
        await File.WriteAllTextAsync(keyFile, key.ExportPkcs8PrivateKeyPem());
        await using var server = await StartAsync(new WebSettings(IPAddress.Loopback, 0, (certificate, keyFile), []));
        using var response = await Http.GetAsync(new UriBuilder(server.Address) { Scheme = "http", Path = "/look.css" }.Uri);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Theory]
    [InlineData("GET", "text/html,application/xhtml+xml", "307 Temporary Redirect\r\nLocation: https://seed:4080/node?name=web-1\r\n")]
    [InlineData("GET", "*/*", "400 Bad Request")]
    [InlineData("HEAD", "*/*", "400 Bad Request")]
    [InlineData("POST", "text/html,application/xhtml+xml", "400 Bad Request")]
    public async Task Remote_plain_HTTP_is_redirected_only_for_a_browser(string method, string accept, string expected)
    {
        var request = $"{method} /node?name=web-1 HTTP/1.1\r\nHost: seed:4080\r\nAccept: {accept}\r\n\r\n";
        using var response = new MemoryStream();
        await using var connection = new DefaultConnectionContext
        {
            RemoteEndPoint = IPEndPoint.Parse("192.0.2.1:50000"),
            Transport = new DuplexPipe(PipeReader.Create(new MemoryStream(Encoding.ASCII.GetBytes(request))), PipeWriter.Create(response)),
        };
        ConnectionDelegate serve = _ => throw new InvalidOperationException("The request must not be served.");

        await HttpsRedirectMiddleware.OnConnectionAsync(connection, serve, serve);

        Assert.StartsWith($"HTTP/1.1 {expected}", Encoding.ASCII.GetString(response.ToArray()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    [LinuxOnly]
    public async Task WebSockets_work_over_TLS_with_HTTP_1_1_and_HTTP_2(string version)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var site = CreateCaRequest("localhost", key)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(9));
        var (certificate, keyFile) = (Path.Combine(Folder.Path, "site.pem"), Path.Combine(Folder.Path, "site.key"));
        await File.WriteAllTextAsync(certificate, site.ExportCertificatePem());
        await File.WriteAllTextAsync(keyFile, key.ExportPkcs8PrivateKeyPem());
        await using var server = await StartAsync(new WebSettings(IPAddress.Loopback, 0, (certificate, keyFile), []));
        using var handler = new SocketsHttpHandler { SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true } };
        using var client = new HttpMessageInvoker(handler);
        using var socket = new ClientWebSocket();
        socket.Options.HttpVersion = Version.Parse(version);
        socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        socket.Options.SetRequestHeader("Authorization", $"Bearer {CreateToken(isOperator: false)}");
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
    [InlineData(true, "https://intranet.example:8443", "intranet.example", "https")] // nginx $host omits the port
    [InlineData(true, "https://intranet.example:8443", "127.0.0.1:4080", "")]
    [InlineData(false, "https://monitor.example:8443", "monitor.example", "https")]
    [InlineData(false, "https://intranet.example:9000", "intranet.example", "https")]
    [InlineData(false, "http://monitor.example", "monitor.example", "https")]
    [InlineData(false, "http://intranet.example", "intranet.example", "")]
    [InlineData(false, "https://monitor.example.evil.example", "monitor.example", "https")]
    [InlineData(false, "null", "monitor.example", "https")]
    public async Task Accepts_POST_requests_only_from_the_same_origin(bool isSameOrigin, string origin, string host, string scheme)
    {
        var address = new Uri("https://intranet.example:8443/monitor/");
        await using var server = await StartAsync(new WebSettings(IPAddress.Loopback, 0, null, []) { PublicUrl = address });
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(server.Address, "/signin"));
        request.Headers.Host = host;
        request.Headers.Add("Origin", origin);
        request.Headers.TryAddWithoutValidation("X-Forwarded-Proto", scheme);
        using var response = await Http.SendAsync(request);
        Assert.Contains(
            isSameOrigin ? "This link is invalid, has expired or has already been used" : "Cross-origin request blocked",
            await response.Content.ReadAsStringAsync(),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_browser_can_be_signed_in_to_two_seeds_on_the_same_host()
    {
        var other = new DataFolder(Path.Combine(Folder.Path, "other"));
        var otherUsers = TestAccounts.Open(other);
        var settings = new WebSettings(IPAddress.Loopback, 0, null, []);
        await using var first = await StartAsync(settings);
        await using var second = await WebServer.StartAsync(
            settings, ActorRefs.Nobody, otherUsers, AuditLog, TimeProvider.System, statusPage: null, NullLogger<WebServer>.Instance);
        foreach (var (server, users) in new[] { (first, Users), (second, otherUsers) })
        {
            Invite(users);
            using var signIn = await Http.PostAsync(new Uri(server.Address, "/signin"), new FormUrlEncodedContent([new("k", "link")]));
            Assert.Equal(HttpStatusCode.SeeOther, signIn.StatusCode);
        }

        using var firstResponse = await Http.GetAsync(new Uri(first.Address, "/alerts"));
        using var secondResponse = await Http.GetAsync(new Uri(second.Address, "/alerts"));
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (firstResponse.StatusCode, secondResponse.StatusCode));
    }

    [Fact]
    public async Task The_web_server_starts_as_soon_as_its_port_is_free()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var settings = new WebSettings(IPAddress.Loopback, ((IPEndPoint)other.LocalEndpoint).Port, null, []);
        var messages = Channel.CreateUnbounded<string>();
        var logger = new TestLogger<WebServerStarter>(message => messages.Writer.TryWrite(message));
        await using var starter = new WebServerStarter(
            () => StartAsync(settings), settings, Folder, TimeProvider.System, TimeSpan.FromMilliseconds(20), logger);
        await starter.StartAsync(CancellationToken.None);
        Assert.Contains("monitor.seed.web.port", await messages.Reader.ReadAsync(), StringComparison.Ordinal);
        Assert.Equal(0, messages.Reader.Count);
        Assert.Null(starter.ListeningUrl);
        other.Stop();
        var address = new Uri($"http://127.0.0.1:{settings.Port}/");
        Assert.StartsWith($"Web UI at {address};", await messages.Reader.ReadAsync(), StringComparison.Ordinal);
        Assert.Equal(settings.GetBaseUrl(settings.Port), starter.ListeningUrl);
        using var response = await Http.GetAsync(new Uri(address, "/look.css"));
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task An_unexpected_error_at_startup_is_reported_and_retried()
    {
        var settings = new WebSettings(IPAddress.Loopback, 0, null, []);
        var problems = Channel.CreateUnbounded<string>();
        var attempts = 0;
        await using var starter = new WebServerStarter(
            () => attempts++ == 0 ? throw new InvalidOperationException("broken") : StartAsync(settings),
            settings,
            Folder,
            TimeProvider.System,
            TimeSpan.FromMilliseconds(20),
            NullLogger<WebServerStarter>.Instance)
        {
            ReportProblem = text => problems.Writer.TryWrite(text),
        };
        await starter.StartAsync(CancellationToken.None);

        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        Assert.Equal("the web UI is unavailable: broken", await problems.Reader.ReadAsync(timeout.Token));
        Assert.Equal("", await problems.Reader.ReadAsync(timeout.Token));
    }

    private Task<WebServer> StartAsync(WebSettings settings) =>
        WebServer.StartAsync(
            settings, ActorRefs.Nobody, Users, AuditLog, TimeProvider.System, statusPage: null, NullLogger<WebServer>.Instance);

    private static CertificateRequest CreateCaRequest(string name, ECDsa key)
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(
            certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
