using System.Net.Http.Json;
using System.Net.WebSockets;
using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.Tests.Alerting.Reports;
using ClusterMonitor.Seed.Tests.Api;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.Endpoints;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Tests the web server on an ephemeral port with a single node.</summary>
[Slow]
public sealed class WebServerTests : WebTestKit
{
    private const string NodeName = "web-1.example";

    private readonly IActorRef _router;

    public WebServerTests()
    {
        var probe = CreateTestProbe();
        ICanTell membership = probe.Ref;
        var seedIdentity = new SeedIdentity("seed-1", "127.0.0.1:4053", "1.2.3", 5, 99);
        var problems = TestProblems.Create();
        var fleet = Sys.ActorOf(Props.Create(() => new FleetProjection(seedIdentity, membership, TimeProvider.System, null, problems)));
        var identity = new NodeIdentity { Name = NodeName, Labels = { ["role"] = "</script><b>\"" } };
        fleet.Tell(new NodeStatusChanged("id-1", identity, new NodeStatus { State = AvailabilityUp }), ActorRefs.NoSender);
        var dependencies = new RequestRouterDependencies(probe.Ref, probe.Ref, fleet, seedIdentity, "seed-1", TimeProvider.System)
        {
            RetiredNodes = null,
            Alerts = ActorRefs.Nobody,
            Reports = ActorRefs.Nobody,
            Checks = Sys.ActorOf(Props.Create(() => new FakeChecksActor())),
            History = new EmptyNodeHistory(),
        };
        _router = Sys.ActorOf(Props.Create(() => new RequestRouter(dependencies)));
    }

    public override Task InitializeAsync() => StartAsync(_router);

    [Theory]
    [InlineData("/")]
    [InlineData("/node?name=web-1.example")]
    [InlineData("/alerts")]
    [InlineData("/metrics")]
    [InlineData("/live")]
    [InlineData("/api/v1/nodes")]
    [InlineData("/api/v1/nodes/web-1.example")]
    [InlineData("/api/v1/nodes/look.css")]
    public async Task Returns_401_without_cluster_data_for_anonymous_requests(string path)
    {
        using var response = await Http.GetAsync(GetUrl(path));
        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
        Assert.Equal("Bearer", Assert.Single(response.Headers.WwwAuthenticate).Scheme);
        Assert.DoesNotContain("seed-1", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Returns_503_instead_of_timing_out_when_the_seed_is_drained()
    {
        SignIn();
        await Pipeline!.GracefulStop(TimeSpan.FromSeconds(30));
        using var response = await Http.GetAsync(GetUrl($"/api/v1/nodes/{NodeName}"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Contains("draining", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sign_in_link_authenticates_only_the_first_browser_that_submits_it()
    {
        Invite(Users);

        // A link preview in a chat application must not consume the link.
        using var preview = await Http.GetAsync(GetUrl("/signin?k=link"));
        Assert.Equal(HttpStatusCode.OK, preview.StatusCode);
        using var signIn = await Http.PostAsync(GetUrl("/signin"), new FormUrlEncodedContent([new("k", "link")]));
        Assert.Equal(HttpStatusCode.SeeOther, signIn.StatusCode);

        // The cookie uses Max-Age so that its one-day lifetime does not depend on the browser clock.
        var cookie = Assert.Single(signIn.Headers.GetValues("Set-Cookie"));
        Assert.Contains("; httponly", cookie, StringComparison.Ordinal);
        Assert.Contains("; max-age=86", cookie, StringComparison.Ordinal);
        Assert.DoesNotContain("expires", cookie, StringComparison.Ordinal);
        using var page = await Http.GetAsync(GetUrl("/"));
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
        using var repeated = await Http.PostAsync(GetUrl("/signin"), new FormUrlEncodedContent([new("k", "link")]));
        Assert.Equal(HttpStatusCode.Forbidden, repeated.StatusCode);
        Assert.Contains("already signed in with the viewer role", await repeated.Content.ReadAsStringAsync(), StringComparison.Ordinal);

        using var otherClient = new HttpClient();
        using var reused = await otherClient.PostAsync(GetUrl("/signin"), new FormUrlEncodedContent([new("k", "link")]));
        Assert.Equal(HttpStatusCode.Forbidden, reused.StatusCode);
        Assert.Contains("To get a new link", await reused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cookie_authentication_works_when_a_proxy_adds_its_own_bearer_token()
    {
        Invite(Users);
        using var signIn = await Http.PostAsync(GetUrl("/signin"), new FormUrlEncodedContent([new("k", "link")]));
        Http.DefaultRequestHeaders.Authorization = new("Bearer", "of-the-proxy");
        using var page = await Http.GetAsync(GetUrl("/"));
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
    }

    [Theory]
    [InlineData("Authorization", "bearer SECRET")]
    [InlineData("Authorization", "BEARER  SECRET")]
    [InlineData("Cookie", "clustermonitor=SECRET")]
    [InlineData("Cookie", "clustermonitor-0123abcd=of-another-seed; strange; other=\"x y\"; clustermonitor-4567=SECRET")]
    public async Task Accepts_common_variants_of_the_Authorization_and_Cookie_headers(string headerLength, string value)
    {
        using var plain = new HttpClient(new HttpClientHandler { UseCookies = false });
        plain.DefaultRequestHeaders.TryAddWithoutValidation(
            headerLength, value.Replace("SECRET", CreateToken(isOperator: false), StringComparison.Ordinal));
        using var page = await plain.GetAsync(GetUrl("/"));
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
    }

    [Fact]
    public async Task Write_requests_require_the_operator_role()
    {
        SignIn();
        using var forbidden = await Http.PostAsJsonAsync(GetUrl("/api/v1/alerts/a1/silence"), new { @for = "2h", why = "new disks" });
        Assert.Equal(HttpStatusCode.Forbidden, forbidden.StatusCode);

        SignIn(isOperator: true);
        using var invalid = await Http.PostAsJsonAsync(GetUrl("/api/v1/alerts/a1/silence"), new { @for = "soon" });
        Assert.Equal(HttpStatusCode.BadRequest, invalid.StatusCode);
        Assert.Contains("30m", await invalid.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/api/v1/alerts/a1/silence")]
    [InlineData("/api/v1/nodes/web-1/maintenance")]
    public async Task Rejects_a_duration_without_a_unit(string path)
    {
        SignIn(isOperator: true);
        using var response = await Http.PostAsJsonAsync(GetUrl(path), new { @for = "30" });
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains("must include a unit, such as 30s, 30m", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0", 0)]
    [InlineData("30ms", 30)]
    public void Accepts_zero_and_durations_with_a_unit(string text, long expectedMs) =>
        Assert.Equal(expectedMs, ApiRequest.ParseDurationMs("for", text));

    [Fact]
    public async Task Rejects_cross_origin_posts_and_WebSocket_connections()
    {
        SignIn(isOperator: true);
        using var request = new HttpRequestMessage(HttpMethod.Post, GetUrl("/api/v1/alerts/a1/acknowledge"))
        {
            Content = JsonContent.Create(new { why = "" }),
        };
        request.Headers.Add("Origin", "https://elsewhere.example");
        using var forbidden = await Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.Forbidden, forbidden.StatusCode);

        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Origin", "https://elsewhere.example");
        socket.Options.SetRequestHeader("Authorization", Http.DefaultRequestHeaders.Authorization!.ToString());
        await Assert.ThrowsAsync<WebSocketException>(() => socket.ConnectAsync(GetLiveUrl(), CancellationToken.None));
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/look.css")]
    [InlineData("/checks")]
    [InlineData("/metrics")]
    [InlineData("/api/v1/nodes")]
    [InlineData("/api/v1/openapi.json")]
    public async Task HEAD_returns_the_same_status_and_content_type_as_GET_without_a_body(string path)
    {
        SignIn();
        using var get = await Http.GetAsync(GetUrl(path));
        using var head = await Http.SendAsync(new HttpRequestMessage(HttpMethod.Head, GetUrl(path)));
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (get.StatusCode, head.StatusCode));
        Assert.Equal(get.Content.Headers.ContentType, head.Content.Headers.ContentType);
        Assert.Empty(await head.Content.ReadAsByteArrayAsync());
    }

    [Theory]
    [InlineData("TAG", HttpStatusCode.NotModified)]
    [InlineData("W/TAG", HttpStatusCode.NotModified)]
    [InlineData("\"other\", W/TAG", HttpStatusCode.NotModified)]
    [InlineData("*", HttpStatusCode.NotModified)]
    [InlineData("\"other\"", HttpStatusCode.OK)]
    [InlineData("what is this", HttpStatusCode.OK)]
    public async Task Returns_304_only_when_If_None_Match_matches_the_ETag(string ifNoneMatch, HttpStatusCode expected)
    {
        using var first = await Http.GetAsync(GetUrl("/look.css"));
        using var request = new HttpRequestMessage(HttpMethod.Get, GetUrl("/look.css"));
        request.Headers.TryAddWithoutValidation(
            "If-None-Match", ifNoneMatch.Replace("TAG", first.Headers.ETag!.Tag, StringComparison.Ordinal));
        using var second = await Http.SendAsync(request);
        Assert.Equal(expected, second.StatusCode);
        Assert.Equal("Accept-Encoding", second.Headers.Vary.ToString());
    }

    [Fact]
    public async Task Only_assets_of_the_running_build_are_cached_without_revalidation()
    {
        SignIn();
        using var page = await Http.GetAsync(GetUrl("/"));
        var path = (await page.Content.ReadAsStringAsync()).Split('"').Single(part => part.EndsWith("/nodes.js", StringComparison.Ordinal));
        using var current = await Http.GetAsync(GetUrl("/" + path));
        using var other = await Http.GetAsync(GetUrl("/assets/0123456789ab/js/pages/nodes.js"));

        Assert.True(page.Headers.CacheControl!.NoCache);
        Assert.Equal(TimeSpan.FromDays(365), current.Headers.CacheControl!.MaxAge);
        Assert.True(other.Headers.CacheControl!.NoCache);
        Assert.Equal(await current.Content.ReadAsStringAsync(), await other.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("gzip", true)]
    [InlineData("br, GZIP;q=0.5", true)]
    [InlineData("*", true)]
    [InlineData("gzip;q=0, *", false)]
    [InlineData("gzip;q=0", false)]
    [InlineData("br", false)]
    public async Task Compresses_responses_only_when_Accept_Encoding_allows_gzip(string acceptEncoding, bool isCompressed)
    {
        using var plain = new HttpClient(new HttpClientHandler { AutomaticDecompression = DecompressionMethods.None });
        plain.DefaultRequestHeaders.TryAddWithoutValidation("Accept-Encoding", acceptEncoding);
        using var response = await plain.GetAsync(GetUrl("/look.css"));
        Assert.Equal(isCompressed ? ["gzip"] : [], response.Content.Headers.ContentEncoding);
    }

    [Fact]
    public async Task Each_live_request_returns_a_newer_frame()
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", $"Bearer {CreateToken(isOperator: false)}");
        await socket.ConnectAsync(GetLiveUrl(), CancellationToken.None);
        var first = await RequestFrameAsync(socket, "fleet");
        Assert.Equal(NodeName, first.GetProperty("name")[0].GetString());
        Assert.Equal("role=</script><b>\"", first.GetProperty("labels")[0].GetString());
        var second = await RequestFrameAsync(socket, "fleet");
        Assert.True(second.GetProperty("time").GetInt64() > first.GetProperty("time").GetInt64());
    }

    [Fact]
    public async Task The_501st_WebSocket_evicts_the_least_recently_active_connection()
    {
        var (sockets, secret) = (new List<ClientWebSocket>(), CreateToken(isOperator: false));
        var receives = new List<Task<WebSocketReceiveResult>>();
        try
        {
            for (var i = 0; i <= 500; i++)
            {
                sockets.Add(new ClientWebSocket());
                sockets[i].Options.SetRequestHeader("Authorization", $"Bearer {secret}");
                await sockets[i].ConnectAsync(GetLiveUrl(), CancellationToken.None);
                if (i == 1)
                {
                    // Activity on the first connection makes the second one the least recently active.
                    await RequestFrameAsync(sockets[0], "time");
                    receives.AddRange(sockets.Select(ReceiveAsync));
                }
                else if (i > 1)
                {
                    receives.Add(ReceiveAsync(sockets[i]));
                }
            }

            var response = await receives[1].WaitAsync(TimeSpan.FromMinutes(1));
            Assert.Equal((WebSocketMessageType.Close, 1013), (response.MessageType, (int)sockets[1].CloseStatus!));
            foreach (var i in (int[])[0, 500])
            {
                await sockets[i].SendAsync("time"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
                Assert.Equal(WebSocketMessageType.Binary, (await receives[i].WaitAsync(TimeSpan.FromMinutes(1))).MessageType);
            }
        }
        finally
        {
            foreach (var p in sockets)
            {
                p.Dispose();
            }
        }

        // A socket answers pings only while it is reading, and the server closes one that does not answer.
        static Task<WebSocketReceiveResult> ReceiveAsync(ClientWebSocket socket) =>
            socket.ReceiveAsync(new ArraySegment<byte>(new byte[9]), CancellationToken.None);
    }

    [Fact]
    public async Task An_oversized_WebSocket_message_closes_with_MessageTooBig()
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", $"Bearer {CreateToken(isOperator: false)}");
        await socket.ConnectAsync(GetLiveUrl(), CancellationToken.None);
        await socket.SendAsync(new byte[2_000], WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        await socket.ReceiveAsync(new byte[9], CancellationToken.None);
        Assert.Equal(WebSocketCloseStatus.MessageTooBig, socket.CloseStatus);

        SignIn();
        using var plain = await Http.GetAsync(GetUrl("/live"));
        Assert.Equal((HttpStatusCode.UpgradeRequired, "websocket"), (plain.StatusCode, plain.Headers.Upgrade.ToString()));
    }

    [Fact]
    public async Task A_client_with_a_different_version_is_disconnected_with_a_reload_hint()
    {
        SignIn();
        Assert.Contains(
            $"data-version=\"{ProgramContext.Version}\"", await Http.GetStringAsync(GetUrl("/alerts")), StringComparison.Ordinal);
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", Http.DefaultRequestHeaders.Authorization!.ToString());
        await socket.ConnectAsync(new Uri(GetLiveUrl(), "?version=0.0.1&ask=alerts"), CancellationToken.None);
        var response = await socket.ReceiveAsync(new byte[9], CancellationToken.None);
        Assert.Equal((WebSocketMessageType.Close, WebSocketCloseStatus.PolicyViolation), (response.MessageType, socket.CloseStatus));
        Assert.Contains("reload", socket.CloseStatusDescription, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(431, 20_000, 10)]
    [InlineData(414, 10, 8_200)]
    [InlineData(200, 10, 8_100)]
    [InlineData(200, 1_000, 3_000)]
    public async Task Enforces_the_header_size_and_URL_length_limits(int status, int headerLength, int queryLength)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, GetUrl("/look.css?" + new string('q', queryLength)));
        request.Headers.Add("X-Long", new string('h', headerLength));
        using var response = await Http.SendAsync(request);
        Assert.Equal(status, (int)response.StatusCode);
    }

    [Fact]
    public async Task Returns_408_when_the_request_body_stalls()
    {
        using var slowClient = new TcpClient();
        await slowClient.ConnectAsync(IPAddress.Loopback, Server!.Address.Port);
        var partialRequest = "POST /signin HTTP/1.1\r\nHost: localhost\r\n"u8
            + "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: 99\r\n\r\nk"u8;
        await slowClient.GetStream().WriteAsync(partialRequest.ToArray());
        using var response = new StreamReader(slowClient.GetStream());
        Assert.Equal("HTTP/1.1 408 Request Timeout", await response.ReadLineAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData(
        "POST /signin HTTP/1.1\r\nHost: localhost\r\n"
            + "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: 9999\r\n\r\nk=")]
    public async Task Idle_or_slow_connections_do_not_block_other_clients(string partialRequest)
    {
        var idleClients = new List<TcpClient>();
        try
        {
            for (var i = 0; i < 1_000; i++)
            {
                idleClients.Add(new TcpClient());
                await idleClients[i].ConnectAsync(IPAddress.Loopback, Server!.Address.Port);
                await idleClients[i].GetStream().WriteAsync(Encoding.ASCII.GetBytes(partialRequest));
            }

            using var response = await Http.GetAsync(GetUrl("/look.css"));
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);

            // The connection that was idle the longest has been evicted, unless its request body timed out while the others connected.
            string?[] expected = partialRequest.Length == 0 ? [null] : [null, "HTTP/1.1 408 Request Timeout"];
            Assert.Contains(await ReadStatusLineAsync(idleClients[0]), expected);
        }
        finally
        {
            foreach (var s in idleClients)
            {
                s.Dispose();
            }
        }

        static async Task<string?> ReadStatusLineAsync(TcpClient client)
        {
            try
            {
                using var reader = new StreamReader(client.GetStream());
                return await reader.ReadLineAsync();
            }
            catch (IOException)
            {
                return null;
            }
        }
    }

    [Theory]
    [InlineData("/%00")]
    [InlineData("/..%2f..%2fetc/passwd")]
    [InlineData("/api/v1/nodes/nobody")]
    [InlineData("/api/v1/nodes/%F0%9F%92%A9%0d%0aX: y")]
    [InlineData("/api/v1/nodes/web-1.example/history?metric=%7B%7D%7B&since=-1&step=9999999d")]
    [InlineData("/api/v1/top?metric=&count=99999999999")]
    [InlineData("/api/v1/events?since=0000&node=%FF%FE")]
    [InlineData("/api/v1/nodes?at=9999-99-99")]
    [InlineData("//signin?k=%C0%80")]
    public async Task Returns_4xx_for_malformed_URLs(string path)
    {
        SignIn();
        using var response = await Http.GetAsync(new Uri(
            Server!.Address.GetLeftPart(UriPartial.Authority) + path,
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }));
        Assert.InRange((int)response.StatusCode, 400, 499);
    }
}
