
namespace ClusterMonitor.Seed.Tests.Host.Cli;

[Slow]
public sealed class EntryCommandTests : CliTestBase
{
    private const string DiskRule = "filesystem-nearly-full";

    [Fact]
    public async Task Adds_edits_pauses_and_removes_a_check()
    {
        var added = await RunSuccessfullyAsync("check", "add", "https://shop.example/", "headers.Authorization=Bearer hunter2");
        Assert.Equal("Added check shop.example. Run `clustermonitor check show shop.example` to see its state\n", added);
        await AssertFailsAsync("check add https://shop.example/cart", ExitCodes.Failure, "clustermonitor check edit shop.example");

        await RunSuccessfullyAsync("check", "edit", "shop.example", "every=30s");
        var shown = await RunSuccessfullyAsync("check", "show", "shop.example");
        Assert.Matches("(?s)<secret>.*30s", shown);
        Assert.DoesNotContain("hunter2", shown, StringComparison.Ordinal);

        await RunSuccessfullyAsync("maintenance", "start", "shop.example", "--for", "1h", "--reason", "Upgrade");
        Assert.Matches("active .* Upgrade", await RunSuccessfullyAsync("maintenance", "list"));

        await RunSuccessfullyAsync("check", "pause", "shop.example");
        Assert.Matches(@"shop\.example +paused +https://shop\.example/", await RunSuccessfullyAsync("check", "list"));
        Assert.Equal("paused", (await GetJsonAsync("check list")).GetProperty("state").GetString());
        await AssertFailsAsync("check test shop.example", ExitCodes.Failure, "check resume shop.example");
        await RunSuccessfullyAsync("check", "resume", "shop.example");
        Assert.Equal(30, (await GetJsonAsync("check list")).GetProperty("interval_s").GetInt32());

        await AssertFailsAsync("check remove shop.exmaple", ExitCodes.Failure, "did you mean shop.example?");
        await RunSuccessfullyAsync("check", "remove", "shop.example");
        Assert.Empty(await RunSuccessfullyAsync("check", "list", "--json"));
    }

    [Fact]
    public async Task Checks_are_cloned_grouped_filtered_and_changed_together()
    {
        await RunSuccessfullyAsync("check", "add", "https://shop.example/", "--name", "a", "title=The shop", "headers.X-Key=hidden");
        await AssertFailsAsync("check clone a b", ExitCodes.Usage, "secrets are not copied; add headers.X-Key=VALUE");
        await RunSuccessfullyAsync("check", "clone", "a", "b", "headers.X-Key=other");
        await RunSuccessfullyAsync("check", "add", "db.example:5432", "--name", "c", "labels.env=test");
        await RunSuccessfullyAsync("check", "label", "a", "b", "env=prod", "--group", "Web shop");

        Assert.Equal("Paused check a\nPaused check b\n", await RunSuccessfullyAsync("check", "pause", "--filter", "group=\"web shop\""));
        Assert.Contains("quote it", await RunSuccessfullyAsync("check", "list", "--filter", "group=Web shop"), StringComparison.Ordinal);
        Assert.Matches(@"\nb +paused +Web shop[^\n]*\n$", await RunSuccessfullyAsync("check", "list", "--filter", "env=prod state:paused"));
        await AssertFailsAsync("check resume a missing b", ExitCodes.Failure, "missing");
        Assert.Empty(await RunSuccessfullyAsync("check", "list", "--filter", "state:paused", "--json"));

        await AssertFailsAsync("check remove --filter type=http", ExitCodes.Usage, "--yes");
        await RunSuccessfullyAsync("check", "remove", "--filter", "!env=test", "--yes");
        Assert.Equal("test", (await GetJsonAsync("check list")).GetProperty("labels").GetProperty("env").GetString());
    }

    [Theory]
    [InlineData("text=!Fatal error", "use not-text")]
    [InlineData("body=a", "sent with a GET request")]
    public async Task A_check_setting_that_is_probably_a_mistake_is_reported_once(string setting, string warning)
    {
        var (code, _, error) = await RunAsync("check", "add", "https://shop.example/", setting);
        Assert.Equal(ExitCodes.Success, code);
        Assert.Contains(warning, error, StringComparison.Ordinal);
        Assert.Empty((await RunAsync("check", "pause", "shop.example")).Error);
    }

    [Fact]
    public async Task A_community_adds_a_device_and_is_never_shown_or_sent_to_another_address()
    {
        await RunSuccessfullyAsync("check", "add", "switch.example", "community=0123456");
        var shown = await RunSuccessfullyAsync("check", "show", "switch.example");
        Assert.Matches("(?s)snmp switch.example:161.*<secret>", shown);
        Assert.DoesNotContain("123456", shown, StringComparison.Ordinal);

        var (code, _, error) = await RunAsync("check", "edit", "switch.example", "snmp=other.example");
        Assert.NotEqual(ExitCodes.Success, code);
        Assert.Contains("snmp has changed", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("check add shop.example/cart", "must start with https://")]
    [InlineData("check add switch.example comunity=public", "did you mean community?")]
    [InlineData("check add snmp://switch.example", "missing credentials")]
    [InlineData("check add https://shop.example/ community=public", "unknown key")]
    [InlineData("device add switch.example", "clustermonitor check add")]
    [InlineData("check add https://shop.example/ every=often", "every")]
    [InlineData("check add https://shop.example/ every", "KEY=VALUE")]
    [InlineData("check add https://shop.example/ from=[a", "invalid list or object for from")]
    [InlineData("rule edit filesystem-nearly-full", "nothing to change")]
    [InlineData("rule edit filesystem-nearly-full above=lots --node db-1", "overrides.db-1.above")]
    [InlineData("rule edit filesystem-nearly-full --unset above", "already has its default value")]
    [InlineData("route add all receivers=nobody", "receivers")]
    [InlineData("receiver add slack", "--url is required")]
    [InlineData("config set checks shop every=1s", "missing check target")]
    public Task Invalid_values_exit_with_the_usage_code(string line, string expected) => AssertFailsAsync(line, ExitCodes.Usage, expected);

    [Fact]
    public async Task Entries_in_a_file_are_read_only()
    {
        await File.WriteAllTextAsync(Folder.ChecksFile, "\nshop = \"https://shop.example/\"\n");

        await AssertFailsAsync("check edit shop every=30s", ExitCodes.Failure, "checks.conf:2 and is read-only");
    }

    [Theory]
    [InlineData("db-1.example.org", "no node matches \"db-1.example.org\"")]
    [InlineData("role=db", "no node has the label role=db")]
    public async Task Writes_and_removes_an_override(string nodes, string warning)
    {
        var (code, _, error) = await RunAsync("rule", "edit", DiskRule, "above=95%", "--node", nodes);

        Assert.Equal((ExitCodes.Success, $"clustermonitor: warning: {warning}\n"), (code, error));
        var body = (await GetJsonAsync($"rule show {DiskRule}")).GetProperty("body");
        Assert.Equal("90%", body.GetProperty("above").GetString());
        Assert.Equal("95%", body.GetProperty("overrides").GetProperty(nodes).GetProperty("above").GetString());

        await RunSuccessfullyAsync("rule", "remove", DiskRule, "--node", nodes);
        Assert.Equal("default", (await GetJsonAsync($"rule show {DiskRule}")).GetProperty("source").GetString());
    }

    [Fact]
    public async Task Pauses_and_resumes_a_default_rule()
    {
        await RunSuccessfullyAsync("rule", "pause", DiskRule);
        Assert.Matches($"{DiskRule} +paused +warning +A file system .* 90% full .*modified", await RunSuccessfullyAsync("rule", "list"));

        await RunSuccessfullyAsync("rule", "resume", DiskRule);
        await RunSuccessfullyAsync("rule", "edit", DiskRule, "above=50%", "--dry-run");
        Assert.Matches(@"\n\d+ unused rules: .*filesystem", await RunSuccessfullyAsync("rule", "list"));
        Assert.Matches(
            $"{DiskRule} +enabled +no data +warning .* > 90% .* default", await RunSuccessfullyAsync("rule", "list", "--expressions"));
        await AssertFailsAsync($"rule remove {DiskRule}", ExitCodes.Failure, $"rule pause {DiskRule}");
    }

    [Fact]
    public async Task An_override_can_select_a_paused_check_by_label()
    {
        await RunSuccessfullyAsync("check", "add", "https://shop.example/", "labels.team=shop", "enabled=false");
        await RunSuccessfullyAsync("rule", "add", "outage", "service=down");

        var (code, _, error) = await RunAsync("rule", "edit", "outage", "for=5m", "--node", "team=shop");

        Assert.Equal((ExitCodes.Success, ""), (code, error));
        Assert.DoesNotContain("team=shop", (await RunAsync("rule", "validate")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Validates_a_rules_file_together_with_the_stored_entries()
    {
        await RunSuccessfullyAsync("rule", "add", "stored", "state=down", "nodes=db-9");
        var file = Path.Combine(Folder.Path, "draft.conf");
        await File.WriteAllTextAsync(file, "rules.hot { metric = system.cpu.utilization, above = 90% }");

        var (code, output, error) = await RunAsync("rule", "validate", file);

        Assert.Equal(ExitCodes.Success, code);
        Assert.Matches(@"draft\.conf: \d+ rules, no receivers", output);
        Assert.Contains("rules.stored.nodes: no node matches \"db-9\"", error, StringComparison.Ordinal);

        await File.WriteAllTextAsync(file, "rules.hot { metric = system.cpu.utilization, above = lots }");
        (code, _, error) = await RunAsync("rule", "validate", file);

        Assert.Equal(ExitCodes.Failure, code);
        Assert.Matches(@"draft\.conf:1:\d+.*rules\.hot\.above", error);
    }

    [Fact]
    public async Task Adds_and_tests_a_rule_with_a_metric_shorthand()
    {
        await RunSuccessfullyAsync("rule", "add", "hot", "metric=cpu", "above=90%", "for=5m");

        Assert.Equal("system.cpu.utilization", (await GetJsonAsync("rule show hot")).GetProperty("body").GetProperty("metric").GetString());
        Assert.Matches("^hot would have fired 0 times", await RunSuccessfullyAsync("rule", "test", "hot", "above=10%"));
        Assert.Matches("^node-left would have fired", await RunSuccessfullyAsync("rule", "test", "node-left"));
    }

    [Fact]
    public async Task A_stored_rule_cannot_have_a_metric_shorthand()
    {
        var (code, _, error) = await RunAsync("config", "set", "rules", "hot", "metric = cpu, above = 95");

        Assert.NotEqual(ExitCodes.Success, code);
        Assert.Contains("must be a full name, such as system.cpu.utilization", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_metric_shorthand_replaces_the_series_filter_of_the_previous_metric()
    {
        await RunSuccessfullyAsync("rule", "add", "busy", "metric=rx", "above=90MB");
        Assert.True((await GetJsonAsync("rule show busy")).GetProperty("body").TryGetProperty("sum", out _));
        Assert.Matches("^busy would have fired 0 times", await RunSuccessfullyAsync("rule", "test", "busy", "metric=memory", "above=90%"));

        await RunSuccessfullyAsync("rule", "edit", "busy", "metric=load", "above=4");

        var body = (await GetJsonAsync("rule show busy")).GetProperty("body");
        Assert.Contains("load", body.GetProperty("metric").GetString(), StringComparison.Ordinal);
        Assert.Equal(["above", "metric"], body.EnumerateObject().Select(setting => setting.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Derives_the_name_of_a_check_from_its_host()
    {
        (string Address, string Name)[] checks =
            [("::1", "ipv6--1"), ("[::1]:8080", "ipv6--1"), ("2001:db8::1", "2001-db8--1"), ("https://www.shop.example/", "shop.example")];
        foreach (var (address, name) in checks)
        {
            Assert.StartsWith($"Added check {name}.", await RunSuccessfullyAsync("check", "add", address), StringComparison.Ordinal);
            await RunSuccessfullyAsync("check", "remove", name);
        }
    }

    [Fact]
    public async Task Tests_a_receiver_before_saving_it_and_keeps_its_secret()
    {
        await using var slack = FakeHttpServer.WithResponse("200 OK", "ok");
        var url = $"{slack.Url.TrimEnd('/')}/hunter2";

        var output = await RunSuccessfullyAsync("receiver", "add", "slack", "--name", "chat", "--url", url);
        Assert.Single(slack.Requests);
        await AssertFailsAsync($"receiver add slack --name chat --url {url}", ExitCodes.Failure, "receiver edit chat");
        output += await RunSuccessfullyAsync("receiver", "edit", "chat", "timeout=10s");
        output += await RunSuccessfullyAsync("receiver", "test", "chat");
        output += await RunSuccessfullyAsync("receiver", "show", "chat");
        output += await RunSuccessfullyAsync("receiver", "list", "--json");

        Assert.Equal(2, slack.Requests.Count);
        Assert.DoesNotContain("hunter2", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Does_not_save_a_receiver_that_fails_the_test()
    {
        await using var slack = FakeHttpServer.WithResponse("404 Not Found", "no_service");

        await AssertFailsAsync($"receiver add slack --url {slack.Url}", ExitCodes.Failure, "--no-test");

        Assert.Empty(await RunSuccessfullyAsync("receiver", "list", "--json"));
    }

    [Fact]
    public async Task Prompts_only_if_a_required_option_is_missing()
    {
        var input = new Queue<string>(["http://localhost/hook"]);
        var email = "receiver add email --to a@shop.example,b@shop.example --server localhost --tls none --no-test".Split(' ');

        Assert.Equal(ExitCodes.Success, (await RunAsync(email, input)).Code);
        Assert.Equal(ExitCodes.Success, (await RunAsync(["receiver", "add", "slack", "--no-test"], input)).Code);

        Assert.Empty(input);
        var body = (await GetJsonAsync("receiver show email")).GetProperty("body");
        Assert.Equal("localhost:25", body.GetProperty("server").GetString());
        Assert.Equal("monitor@seed-1", body.GetProperty("from").GetString());
        Assert.Equal(2, body.GetProperty("to").GetArrayLength());
    }

    [Fact]
    public async Task Prompts_for_the_OAuth_client_instead_of_a_password()
    {
        var input = new Queue<string>(["app", "hunter2-secret"]);
        var email = "receiver add email --to a@shop.example --server localhost --oauth-token-url https://localhost/token --no-test";

        Assert.Equal(ExitCodes.Success, (await RunAsync(email.Split(' '), input)).Code);

        var body = (await GetJsonAsync("receiver show email")).GetProperty("body");
        Assert.Equal("app", body.GetProperty("oauth-client-id").GetString());
        Assert.Equal("<secret>", body.GetProperty("oauth-client-secret").GetString());
    }

    [Fact]
    public async Task Adds_every_type_of_receiver()
    {
        string[] lines =
        [
            "webhook --url URL", "mattermost --url URL", "discord --url URL", "teams --url URL", "ntfy --topic ops --url URL",
            $"twilio --account AC{new string('a', 32)} --token t --from +15005550006 --to +4930123456 --url URL",
            "matrix --url URL --token t --room !r:example.org", "gotify --url URL --token t", "pagerduty --key k --url URL",
            "pushover --token t --user u --url URL", "opsgenie --key k --url URL", "irc --server localhost --to #ops --no-test",
            "telegram --token 1:t --chat 1 --url URL --no-test", "command --command /bin/true", "apprise --key k --url URL",
            "webhook --name slack-hook --format slack --url URL", """webhook --name own-hook --body {"text":"{{message}}"} --url URL""",
            "apprise --name stateless --urls pbul://token --url URL", "pushover --name urgent --token t --user u --emergency on --url URL",
        ];
        await using var server = FakeHttpServer.WithResponse("200 OK", "{}");

        foreach (var line in lines)
        {
            await RunSuccessfullyAsync(["receiver", "add", .. line.Replace("URL", server.Url, StringComparison.Ordinal).Split(' ')]);
        }

        Assert.Equal(lines.Length, (await RunSuccessfullyAsync("receiver", "list", "--json")).Count(c => c == '\n'));
    }

    [Fact]
    public async Task Manages_routes_and_status_pages_and_prints_warnings()
    {
        await RunSuccessfullyAsync("receiver", "add", "slack", "--url", "http://localhost/hook", "--no-test");
        var (_, _, error) = await RunAsync("route", "add", "urgent", "match.severity=critical", "receivers=[slack]");
        Assert.Contains("warning: added the route default-route", error, StringComparison.Ordinal);
        await RunSuccessfullyAsync("route", "edit", "urgent", "--unset", "match.severity", "order=5");
        Assert.Matches(@"urgent +enabled +5 +all alerts +\[slack\] +store", await RunSuccessfullyAsync("route", "list"));

        await RunSuccessfullyAsync("status-page", "add", "shop", "title=Our shop", "groups.Shop.Web site.check=shop.example");
        Assert.Matches("shop +published +Our shop +/status/shop", await RunSuccessfullyAsync("status-page", "list"));
        Assert.Equal("shop", (await GetJsonAsync("config list status-pages")).GetProperty("name").GetString());
    }

    [Fact]
    public async Task A_remote_viewer_can_read_but_not_change_entries()
    {
        var login = (await RunSuccessfullyAsync("join-token", "create", "--role", "viewer")).Trim().Split(' ');
        string[] remote = ["--data", Path.Combine(Folder.Path, "laptop")];
        await RunSuccessfullyAsync([.. login[1..], .. remote]);

        var (code, _, error) = await RunAsync(["rule", "pause", DiskRule, .. remote]);

        Assert.Equal(ExitCodes.Failure, code);
        Assert.Contains("operator", error, StringComparison.Ordinal);
        Assert.Matches($"{DiskRule} +enabled", await RunSuccessfullyAsync(["rule", "list", "--expressions", .. remote]));
    }

    private async Task<JsonElement> GetJsonAsync(string line) =>
        JsonElement.Parse(await RunSuccessfullyAsync([.. line.Split(' '), "--json"]));

    private async Task AssertFailsAsync(string line, int expectedCode, string expectedError)
    {
        var (code, _, error) = await RunAsync(line.Split(' '));

        Assert.Contains(expectedError, error, StringComparison.Ordinal);
        Assert.Equal(expectedCode, code);
    }
}
