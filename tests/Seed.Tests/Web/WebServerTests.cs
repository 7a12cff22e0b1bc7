using System.IO.Compression;
using System.Net.Http.Json;
using System.Net.WebSockets;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Web;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>The pages of a fleet of one node, on a port of their own.</summary>
public sealed class WebServerTests : WebTestKit
{
    private const string Node = "web-1.example";

    private readonly IActorRef _door;

    public WebServerTests()
    {
        var probe = CreateTestProbe();
        ICanTell membership = probe.Ref;
        var facts = new SeedIdentity("seed-1", "127.0.0.1:4053", "1.2.3", 5, 99);
        var fleet = Sys.ActorOf(Props.Create(() => new FleetProjection(facts, membership, TimeProvider.System, null)));
        var labels = new NodeIdentity { Name = Node, Labels = { ["role"] = "</script><b>\"" } };
        fleet.Tell(new NodeStatusChanged("id-1", labels, new NodeStanding { State = AvailabilityUp }), ActorRefs.NoSender);
        var world = new RequestRouterDependencies(probe.Ref, probe.Ref, fleet, facts, "seed-1", TimeProvider.System);
        _door = Sys.ActorOf(Props.Create(() => new RequestRouter(world)));
    }

    public override Task InitializeAsync() => StartAsync(_door);

    [Theory]
    [InlineData("/")]
    [InlineData("/node?name=web-1.example")]
    [InlineData("/alerts")]
    [InlineData("/metrics")]
    [InlineData("/live")]
    [InlineData("/api/v1/nodes")]
    [InlineData("/api/v1/nodes/web-1.example")]
    [InlineData("/api/v1/nodes/look.css")]
    public async Task Nobody_sees_anything_of_the_fleet_without_an_invitation(string path)
    {
        using var answer = await Http.GetAsync(At(path));
        Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
        Assert.Equal("Bearer", Assert.Single(answer.Headers.WwwAuthenticate).Scheme);
        Assert.DoesNotContain("seed-1", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_API_of_a_drained_seed_says_so_instead_of_timing_out()
    {
        SignIn();
        await _door.GracefulStop(TimeSpan.FromSeconds(30));
        using var response = await Http.GetAsync(At($"/api/v1/nodes/{Node}"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Contains("drained", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_link_opens_the_pages_to_the_browser_that_used_it()
    {
        Invite(Guests);

        // A messenger that looks at the link first leaves it whole.
        using var preview = await Http.GetAsync(At("/signin?k=link"));
        Assert.Equal(HttpStatusCode.OK, preview.StatusCode);
        using var signed = await Http.PostAsync(At("/signin"), new FormUrlEncodedContent([new("k", "link")]));
        Assert.Equal(HttpStatusCode.SeeOther, signed.StatusCode);

        // Whatever the browser's clock says, it keeps the cookie for a day.
        var cookie = Assert.Single(signed.Headers.GetValues("Set-Cookie"));
        Assert.Contains("; httponly", cookie, StringComparison.Ordinal);
        Assert.Contains("; max-age=86", cookie, StringComparison.Ordinal);
        Assert.DoesNotContain("expires", cookie, StringComparison.Ordinal);
        using var page = await Http.GetAsync(At("/"));
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
        using var again = await Http.PostAsync(At("/signin"), new FormUrlEncodedContent([new("k", "link")]));
        Assert.Equal(HttpStatusCode.Forbidden, again.StatusCode);
        Assert.Contains("signed in already, as viewer", await again.Content.ReadAsStringAsync(), StringComparison.Ordinal);

        using var other = new HttpClient();
        using var late = await other.PostAsync(At("/signin"), new FormUrlEncodedContent([new("k", "link")]));
        Assert.Equal(HttpStatusCode.Forbidden, late.StatusCode);
        Assert.Contains("prints another one", await late.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_browser_stays_signed_in_when_a_proxy_adds_a_token_of_its_own()
    {
        Invite(Guests);
        using var signed = await Http.PostAsync(At("/signin"), new FormUrlEncodedContent([new("k", "link")]));
        Http.DefaultRequestHeaders.Authorization = new("Bearer", "of-the-proxy");
        using var page = await Http.GetAsync(At("/"));
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
    }

    [Theory]
    [InlineData("Authorization", "bearer SECRET")]
    [InlineData("Authorization", "BEARER  SECRET")]
    [InlineData("Cookie", "clustermonitor=SECRET")]
    [InlineData("Cookie", "clustermonitor-0123abcd=of-another-seed; strange; other=\"x y\"; clustermonitor-4567=SECRET")]
    public async Task A_secret_is_known_as_browsers_and_scripts_write_it(string header, string value)
    {
        using var plain = new HttpClient(new HttpClientHandler { UseCookies = false });
        plain.DefaultRequestHeaders.TryAddWithoutValidation(
            header, value.Replace("SECRET", Token(isOperator: false), StringComparison.Ordinal));
        using var page = await plain.GetAsync(At("/"));
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
    }

    [Fact]
    public async Task A_viewer_may_look_and_an_operator_may_act()
    {
        SignIn();
        using var refused = await Http.PostAsJsonAsync(At("/api/v1/alerts/a1/silence"), new { @for = "2h", why = "new disks" });
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);

        SignIn(isOperator: true);
        using var unread = await Http.PostAsJsonAsync(At("/api/v1/alerts/a1/silence"), new { @for = "soon" });
        Assert.Equal(HttpStatusCode.BadRequest, unread.StatusCode);
        Assert.Contains("30m", await unread.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_site_can_neither_act_nor_listen_through_a_browser_that_is_signed_in()
    {
        SignIn(isOperator: true);
        using var request = new HttpRequestMessage(HttpMethod.Post, At("/api/v1/alerts/a1/acknowledge"))
        {
            Content = JsonContent.Create(new { why = "" }),
        };
        request.Headers.Add("Origin", "https://elsewhere.example");
        using var refused = await Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);

        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Origin", "https://elsewhere.example");
        socket.Options.SetRequestHeader("Authorization", Http.DefaultRequestHeaders.Authorization!.ToString());
        await Assert.ThrowsAsync<WebSocketException>(() => socket.ConnectAsync(Live(), CancellationToken.None));
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/look.css")]
    [InlineData("/metrics")]
    [InlineData("/api/v1/nodes")]
    [InlineData("/api/v1/openapi.json")]
    public async Task Head_is_answered_like_get_without_the_body(string path)
    {
        SignIn();
        using var whole = await Http.GetAsync(At(path));
        using var head = await Http.SendAsync(new HttpRequestMessage(HttpMethod.Head, At(path)));
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (whole.StatusCode, head.StatusCode));
        Assert.Equal(whole.Content.Headers.ContentType, head.Content.Headers.ContentType);
        Assert.Empty(await head.Content.ReadAsByteArrayAsync());
    }

    [Theory]
    [InlineData("TAG", HttpStatusCode.NotModified)]
    [InlineData("W/TAG", HttpStatusCode.NotModified)]
    [InlineData("\"other\", W/TAG", HttpStatusCode.NotModified)]
    [InlineData("*", HttpStatusCode.NotModified)]
    [InlineData("\"other\"", HttpStatusCode.OK)]
    [InlineData("what is this", HttpStatusCode.OK)]
    public async Task A_page_that_the_browser_has_is_not_sent_again(string known, HttpStatusCode expected)
    {
        using var first = await Http.GetAsync(At("/look.css"));
        using var request = new HttpRequestMessage(HttpMethod.Get, At("/look.css"));
        request.Headers.TryAddWithoutValidation("If-None-Match", known.Replace("TAG", first.Headers.ETag!.Tag, StringComparison.Ordinal));
        using var second = await Http.SendAsync(request);
        Assert.Equal(expected, second.StatusCode);
        Assert.Equal("Accept-Encoding", second.Headers.Vary.ToString());
    }

    [Theory]
    [InlineData("gzip", true)]
    [InlineData("br, GZIP;q=0.5", true)]
    [InlineData("*", true)]
    [InlineData("gzip;q=0, *", false)]
    [InlineData("gzip;q=0", false)]
    [InlineData("br", false)]
    public async Task Answers_are_packed_for_those_who_can_unpack_them(string accepted, bool isPacked)
    {
        using var plain = new HttpClient(new HttpClientHandler { AutomaticDecompression = DecompressionMethods.None });
        plain.DefaultRequestHeaders.TryAddWithoutValidation("Accept-Encoding", accepted);
        using var answer = await plain.GetAsync(At("/look.css"));
        Assert.Equal(isPacked ? ["gzip"] : [], answer.Content.Headers.ContentEncoding);
    }

    [Fact]
    public async Task A_page_gets_a_new_second_when_it_has_drawn_the_last()
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", $"Bearer {Token(isOperator: false)}");
        await socket.ConnectAsync(Live(), CancellationToken.None);
        var first = await AskAsync(socket, "fleet");
        Assert.Equal(Node, first.GetProperty("name")[0].GetString());
        Assert.Equal("role=</script><b>\"", first.GetProperty("labels")[0].GetString());
        var second = await AskAsync(socket, "fleet");
        Assert.True(second.GetProperty("time").GetInt64() > first.GetProperty("time").GetInt64());
    }

    [Fact]
    public async Task The_501st_live_page_takes_the_place_of_the_one_that_was_silent_for_longest()
    {
        var (pages, secret) = (new List<ClientWebSocket>(), Token(isOperator: false));
        try
        {
            for (var i = 0; i <= 500; i++)
            {
                pages.Add(new ClientWebSocket());
                pages[i].Options.SetRequestHeader("Authorization", $"Bearer {secret}");
                await pages[i].ConnectAsync(Live(), CancellationToken.None);
                if (i == 1)
                {
                    // The first page speaks after the second has come.
                    await AskAsync(pages[0], "time");
                }
            }

            var answer = await pages[1].ReceiveAsync(new byte[9], CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(1));
            Assert.Equal((WebSocketMessageType.Close, 1013), (answer.MessageType, (int)pages[1].CloseStatus!));
            await AskAsync(pages[0], "time");
            await AskAsync(pages[500], "time");
        }
        finally
        {
            pages.ForEach(p => p.Dispose());
        }
    }

    [Fact]
    public async Task A_question_that_is_too_long_is_refused_by_its_own_code()
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", $"Bearer {Token(isOperator: false)}");
        await socket.ConnectAsync(Live(), CancellationToken.None);
        await socket.SendAsync(new byte[2_000], WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        await socket.ReceiveAsync(new byte[9], CancellationToken.None);
        Assert.Equal(WebSocketCloseStatus.MessageTooBig, socket.CloseStatus);

        SignIn();
        using var plain = await Http.GetAsync(At("/live"));
        Assert.Equal((HttpStatusCode.UpgradeRequired, "websocket"), (plain.StatusCode, plain.Headers.Upgrade.ToString()));
    }

    [Fact]
    public async Task A_page_of_another_version_is_told_to_reload()
    {
        SignIn();
        Assert.Contains($"data-version=\"{ProgramContext.Version}\"", await Http.GetStringAsync(At("/alerts")), StringComparison.Ordinal);
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", Http.DefaultRequestHeaders.Authorization!.ToString());
        await socket.ConnectAsync(new Uri(Live(), "?version=0.0.1&ask=alerts"), CancellationToken.None);
        var answer = await socket.ReceiveAsync(new byte[9], CancellationToken.None);
        Assert.Equal((WebSocketMessageType.Close, WebSocketCloseStatus.PolicyViolation), (answer.MessageType, socket.CloseStatus));
        Assert.Contains("reload", socket.CloseStatusDescription, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(431, 20_000, 10)]
    [InlineData(414, 10, 5_000)]
    [InlineData(200, 1_000, 3_000)]
    public async Task Whoever_asks_too_much_gets_a_short_answer(int status, int header, int query)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, At("/look.css?" + new string('q', query)));
        request.Headers.Add("X-Long", new string('h', header));
        using var answer = await Http.SendAsync(request);
        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Fact]
    public async Task Whoever_sends_his_words_one_by_one_is_not_waited_for()
    {
        using var slow = new TcpClient();
        await slow.ConnectAsync(IPAddress.Loopback, Server!.Address.Port);
        var begun = "POST /signin HTTP/1.1\r\nHost: localhost\r\n"u8
            + "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: 99\r\n\r\nk"u8;
        await slow.GetStream().WriteAsync(begun.ToArray());
        using var answer = new StreamReader(slow.GetStream());
        Assert.Equal("HTTP/1.1 408 Request Timeout", await answer.ReadLineAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData(
        "POST /signin HTTP/1.1\r\nHost: localhost\r\n"
            + "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: 9999\r\n\r\nk=")]
    public async Task Strangers_who_ask_nothing_or_slowly_keep_nobody_out(string begun)
    {
        var silent = new List<TcpClient>();
        try
        {
            for (var i = 0; i < 1_000; i++)
            {
                silent.Add(new TcpClient());
                await silent[i].ConnectAsync(IPAddress.Loopback, Server!.Address.Port);
                await silent[i].GetStream().WriteAsync(Encoding.ASCII.GetBytes(begun));
            }

            using var answer = await Http.GetAsync(At("/look.css"));
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);

            // Who was silent for longest made place.
            Assert.Equal(0, await ReadAsync(silent[0]));
        }
        finally
        {
            silent.ForEach(s => s.Dispose());
        }

        static async Task<int> ReadAsync(TcpClient client)
        {
            try
            {
                return await client.GetStream().ReadAsync(new byte[1]);
            }
            catch (IOException)
            {
                return 0;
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
    public async Task Strange_addresses_are_refused_in_words(string path)
    {
        SignIn();
        using var answer = await Http.GetAsync(new Uri(
            Server!.Address.GetLeftPart(UriPartial.Authority) + path,
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }));
        Assert.InRange((int)answer.StatusCode, 400, 499);
    }

    [Theory]
    [InlineData("10.0.0.9")]
    [InlineData("0.0.0.0")]
    [InlineData("::")]
    public void Nothing_is_open_beyond_this_machine_without_encryption(string host)
    {
        var settings = SettingsLoader.Load(
            new Dictionary<string, string>(StringComparer.Ordinal) { ["MONITOR_SEED_WEB_HOST"] = host }, Hocon.HoconObject.Empty);
        var error = Assert.Throws<UserError>(void () => WebSettings.From(settings));
        Assert.Contains("monitor.seed.web.certificate", error.Message, StringComparison.Ordinal);
    }

    private Uri Live() => new UriBuilder(At("/live")) { Scheme = "ws" }.Uri;

    private static async Task<JsonElement> AskAsync(ClientWebSocket socket, string question)
    {
        await socket.SendAsync(Encoding.UTF8.GetBytes(question), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        using var message = new MemoryStream();
        var buffer = new byte[4096];
        ValueWebSocketReceiveResult part;
        do
        {
            part = await socket.ReceiveAsync(buffer.AsMemory(), CancellationToken.None);
            message.Write(buffer, 0, part.Count);
        }
        while (!part.EndOfMessage);
        message.Position = 0;
        await using var unpacked = new GZipStream(message, CompressionMode.Decompress);
        return await JsonSerializer.DeserializeAsync<JsonElement>(unpacked);
    }
}
