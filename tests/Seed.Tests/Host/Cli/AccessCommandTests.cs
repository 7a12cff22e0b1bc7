using System.Text.Json.Nodes;
using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;
using ClusterMonitor.Seed.Web;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

[Slow]
public sealed class AccessCommandTests : CliTestBase
{
    public AccessCommandTests()
    {
        SeedEnvironment["MONITOR_SEED_WEB_PORT"] = "0";
        SeedEnvironment["MONITOR_SEED_WEB_STATUS_PAGE_ENABLED"] = "on";
    }

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await NodeRegistryHarness.WaitUntilAsync(() => new WebUrlFile(Folder).Read() is not null);
    }

    [Fact]
    public async Task Warns_about_names_and_labels_that_match_nothing()
    {
        await RunSuccessfullyAsync("check", "add", "https://shop.example/", "labels.team=shop");
        (string Command, string Warning)[] cases =
        [
            ("status-page add a title=A groups.G.C.check=shop", "check \"shop\" not found; did you mean shop.example?"),
            ("status-page edit a groups.G.C.check=shop.example", ""),
            ("status-page edit a groups.G.D=role=db", "no node matches \"role=db\""),
            ("rule add a state=down nodes=db-9 --dry-run", "no node matches \"db-9\""),
            ("rule add b service=down nodes.labels.team=shpo", "no check has the label team=shpo; did you mean shop?"),
            ("rule edit b nodes.labels.team=shop", ""),
            ("rule add c state=down nodes=!db-9", ""),
            ("route add a match.node=db-9 receivers=[]", "no node or check matches \"db-9\""),
            ("route add z receivers=[] continue=on", ""),
            ("route add b match.rule=port-dwn receivers=[]", "match.rule: no rule matches \"port-dwn\"; did you mean port-down?"),
            ("route add c match.labels.team=shpo receivers=[]", "no node, check or rule has the label team=shpo; did you mean shop?"),
            ("route add d match.owner=ann receivers=[]", "no node, check or rule has the label owner=ann"),
            ("rule edit c labels.owner=ann", ""),
            ("route edit d match.labels.mountpoint=/srv match.labels.team=!qa", ""),
            ("check edit shop.example from.site=fra", "no node has the label site=fra"),
            ("check edit shop.example from=all", ""),
            ("check edit shop.example runs-on=db-9", "no node matches \"db-9\""),
            ("user invite bob --nodes db-9 --checks shop.*", "no node matches \"db-9\""),
            ("user edit bob --nodes role=db", "no node has the label role=db"),
            ("token create ci --checks blog", "no check matches \"blog\""),
        ];
        foreach (var (command, warning) in cases)
        {
            var (code, _, error) = await RunAsync(command.Split(' '));

            Assert.True(code == ExitCodes.Success, $"{command}: {error}");
            var lastWarning = error.Split("warning: ").Skip(1).LastOrDefault("").Split('\n')[0];
            Assert.Equal((command, warning), (command, lastWarning));
        }
    }

    [Fact]
    public void Commands_accept_the_roles_and_purposes_of_the_seed()
    {
        Assert.Equal(Role.All.Select(role => role.Name), AccountValidators.Roles);
        Assert.Equal(TokenPurpose.All.Select(purpose => purpose.Name), AccountValidators.TokenPurposes);
    }

    [Fact]
    public async Task Node_add_prints_a_local_command_until_an_address_is_given()
    {
        var (_, output, error) = await RunAsync("node", "add", "--uses", "3");
        Assert.Matches($@"^clustermonitor agent join 127\.0\.0\.1:{Host.Address.Port} --token \S+$", output.Trim());
        Assert.Contains("--address HOST", error, StringComparison.Ordinal);
        var token = Assert.Single(await ListAsync("join-token"));
        Assert.Equal(3, (int)token["uses"]!);
        await RunSuccessfullyAsync("join-token", "revoke", (string)token["id"]!);
        Assert.Equal("revoked", (string?)Assert.Single(await ListAsync("join-token"))["state"]);

        output = await RunSuccessfullyAsync("node", "add", "--address", "seed.example");
        Assert.StartsWith($"clustermonitor agent join seed.example:{Host.Address.Port} ", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_add_prints_the_install_command_if_other_hosts_can_connect()
    {
        Assert.Contains("specify --address HOST", (await RunAsync("node", "add", "--install")).Error, StringComparison.Ordinal);

        var curl =
            $@"curl -q -sSkm60 --pinnedpubkey sha256//\S+ https://seed\.example:{Host.Address.Port}/install/\S+ --noproxy seed\.example";
        Assert.Matches(
            $@"\nsh -c ""{curl} \|\| echo exit 1"" \| sh\n", (await RunAsync("node", "add", "--address", "seed.example")).Error);
        Assert.Matches(
            $@"^sh -c ""for .*{curl}.* done; echo exit 1"" \| sh$", await RunSuccessfullyAsync("node", "add", "--install", "--fleet"));
        Assert.Contains("can be used once and expires in 1h", (await RunAsync("node", "add")).Error, StringComparison.Ordinal);
        Assert.DoesNotContain("curl", (await RunAsync("join-token", "create", "--role", "viewer")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_add_reports_a_changed_address_only_if_one_was_saved()
    {
        Assert.DoesNotContain("has changed", await AddAsync("https://a.example"), StringComparison.Ordinal);
        Assert.DoesNotContain("has changed", await AddAsync("https://a.example"), StringComparison.Ordinal);
        Assert.Contains("has changed from https://a.example to b.example", await AddAsync("b.example"), StringComparison.Ordinal);

        async Task<string> AddAsync(string address) => (await RunAsync("node", "add", "--address", address)).Error;
    }

    [Fact]
    public async Task A_seed_token_explains_the_advertised_address_while_remote_agents_are_allowed()
    {
        await RunSuccessfullyAsync("node", "add", "--address", "seed.example");

        var (_, _, error) = await RunAsync("join-token", "create", "--role", "seed");

        Assert.Contains("advertises 127.0.0.1 to other seeds", error, StringComparison.Ordinal);
        Assert.DoesNotContain("listens", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_add_with_a_URL_warns_if_there_are_several_seeds()
    {
        const string Warning = "needs the URL of each seed";
        string[] addNode = ["node", "add", "--address", "https://monitor.example"];
        Assert.DoesNotContain(Warning, (await RunAsync(addNode)).Error, StringComparison.Ordinal);

        var (_, command, notes) = await RunAsync("join-token", "create", "--role", "seed");
        Assert.Contains(Warning, notes, StringComparison.Ordinal);
        var standby = Path.Combine(Folder.Path, "standby");
        await RunSuccessfullyAsync([.. command.Trim().Split(' ')[1..], "--name", "seed-2", "--data", standby, "--no-run"]);

        Assert.Contains(Warning, (await RunAsync(addNode)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_add_prints_the_steps_for_Kubernetes()
    {
        var (_, output, error) = await RunAsync("node", "add", "--kubernetes", "prod");

        Assert.Matches(@"^kubectl apply -k \S+\nkubectl .*=cluster=prod .*=seeds='127\.0\.0\.1:\d+' .*=token=cm1\.\S+ --", output);
        Assert.EndsWith(" --dry-run=client -o yaml | kubectl apply --server-side -f -", output.Trim(), StringComparison.Ordinal);
        Assert.Contains("kustomization.yaml", error, StringComparison.Ordinal);
        Assert.DoesNotContain("launch template", error, StringComparison.Ordinal);
        var token = Assert.Single(await ListAsync("join-token"));
        Assert.Equal(("prod-*", true), ((string)token["names"]!, (bool)token["fleet"]!));
    }

    [Fact]
    public async Task Node_remove_requires_confirmation()
    {
        Assert.Equal(ExitCodes.Usage, (await RunAsync("node", "remove", "web-1")).Code);
        Assert.Contains("canceled", (await RunAsync(["node", "remove", "web-1"], new(["n"]))).Error, StringComparison.Ordinal);
        Assert.Contains("not found", (await RunAsync(["node", "remove", "web-1"], new(["y"]))).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_labels_are_merged_and_removed()
    {
        await RunSuccessfullyAsync("node", "label", "web-1", "role=web", "rack=1");
        Assert.EndsWith(": role=db", (await RunSuccessfullyAsync("node", "label", "web-1", "role=db", "--unset", "rack")).Trim());
        Assert.EndsWith(": none", (await RunSuccessfullyAsync("node", "label", "web-1", "--unset", "role")).Trim());
    }

    [Fact]
    public async Task Inviting_an_existing_user_resets_the_password_and_keeps_the_role()
    {
        await RunSuccessfullyAsync("user", "invite", "ann", "--role", "admin");
        var (_, link, note) = await RunAsync("user", "invite", "ann");
        Assert.Matches(@"^http://\S+:\d+/signin\?k=\S+$", link.Trim());
        Assert.Contains("set a new password and sign in with the admin role", note, StringComparison.Ordinal);

        await RunSuccessfullyAsync("user", "edit", "ann", "--role", "operator", "--nodes", "web-*", "--for", "1d");
        Assert.Matches(@"ann +operator .*Z +nodes web-\*", await RunSuccessfullyAsync("user", "list"));
        await RunSuccessfullyAsync("user", "remove", "ann");
        Assert.Empty(await ListAsync("user"));
    }

    [Fact]
    public async Task Removing_a_user_can_revoke_the_tokens_that_they_created()
    {
        var accounts = TestAccounts.Open(Folder);
        foreach (var name in new[] { "ann", "bob" })
        {
            accounts.AddUser(name, Role.Operator);
            accounts.CreateToken($"script-of-{name}", new AccessRights(Role.Viewer, null, null), DateTimeOffset.UtcNow.AddDays(1), name);
        }

        // Any change reloads the store, so that the seed sees the entries above.
        await RunSuccessfullyAsync("token", "create", "other");

        await RunSuccessfullyAsync("user", "remove", "ann", "--revoke-tokens");
        var (_, _, warning) = await RunAsync("user", "remove", "bob");

        Assert.Contains("`clustermonitor token revoke script-of-bob`", warning, StringComparison.Ordinal);
        Assert.Equal(["other", "script-of-bob"], (await ListAsync("token")).Select(token => (string?)token["name"]));
    }

    [Fact]
    public async Task Two_factor_authentication_can_be_required_and_reset_for_the_last_admin()
    {
        var accounts = TestAccounts.Open(Folder);
        accounts.AddSecondFactor(accounts.AddUser("root", Role.Admin));
        accounts.AddUser("ann", Role.Operator);
        var (exitCode, _, _) = await RunAsync("user", "require-2fa", "owner");
        Assert.Equal(2, exitCode);
        var (_, _, note) = await RunAsync("user", "require-2fa", "operator");
        Assert.Equal("ann must sign in again and set up a second factor.", note.Trim());
        Assert.EndsWith("for operators and admins", (await RunSuccessfullyAsync("user", "require-2fa")).Trim(), StringComparison.Ordinal);
        Assert.Matches("root +admin +password +on ", await RunSuccessfullyAsync("user", "list"));

        await RunSuccessfullyAsync("user", "reset-2fa", "ROOT");
        Assert.All(await ListAsync("user"), user => Assert.False((bool?)user["two_factor"]));
        Assert.Contains("second-factors/root", await RunSuccessfullyAsync("audit", "list"), StringComparison.Ordinal);
        var (_, _, error) = await RunAsync("user", "reset-2fa", "root");
        Assert.Contains("has a second factor", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_only_admin_token_can_be_revoked()
    {
        Assert.Matches(@"^\S{20,}$", (await RunSuccessfullyAsync("token", "create", "ci", "--role", "admin")).Trim());
        Assert.Equal("admin", (string?)Assert.Single(await ListAsync("token"))["role"]);
        await RunSuccessfullyAsync("token", "revoke", "ci");
        Assert.Empty(await ListAsync("token"));
    }

    [Theory]
    [InlineData("viewer", ExitCodes.Failure, ExitCodes.Failure)]
    [InlineData("operator", ExitCodes.Success, ExitCodes.Failure)]
    [InlineData("admin", ExitCodes.Success, ExitCodes.Success)]
    public async Task A_login_has_the_rights_of_its_role(string role, int operatorCode, int adminCode)
    {
        var words = (await RunSuccessfullyAsync("join-token", "create", "--role", role)).Trim().Split(' ');
        var laptop = new Dictionary<string, string> { ["MONITOR_DATA"] = Path.Combine(Folder.Path, "laptop") };
        Assert.Equal(ExitCodes.Success, await RunRemoteAsync([.. words[1..], "--name", "ann", "--data", laptop["MONITOR_DATA"]]));

        Assert.Equal(ExitCodes.Success, await RunRemoteAsync("seed", "list"));
        Assert.Equal(operatorCode, await RunRemoteAsync("node", "add"));
        Assert.Equal(adminCode, await RunRemoteAsync("user", "invite", "bob"));
        Assert.Equal(adminCode, await RunRemoteAsync("join-token", "create", "--role", "admin"));
        Assert.Equal(ExitCodes.Failure, await RunRemoteAsync("join-token", "create", "--role", "seed"));
        await RunSuccessfullyAsync("cert", "revoke", "ann");
        var certificate = Assert.Single(await ListAsync("cert"), c => (string?)c["name"] == "ann");
        Assert.Equal((role, "revoked"), ((string?)certificate["role"], (string?)certificate["state"]));

        async Task<int> RunRemoteAsync(params string[] args) => (await TestCli.RunAsync(args, environment: laptop)).Code;
    }

    [Fact]
    public async Task Maintenance_schedules_are_listed_and_audited()
    {
        await RunSuccessfullyAsync("maintenance", "schedule", "web-*", "--every", "sunday", "--at", "02:00", "--for", "2h");
        Assert.Equal("web-sunday", (string?)Assert.Single(await ListAsync("maintenance"))["name"]);
        await RunSuccessfullyAsync("maintenance", "remove", "web-sunday");
        Assert.Empty(await ListAsync("maintenance"));
        Assert.Equal(["maintenance.create", "maintenance.delete"], (await ListAsync("audit")).Select(entry => (string?)entry["action"]));
        Assert.Matches("no node or check", (await RunAsync("maintenance", "start", "web-*", "--for", "1h")).Error);
    }

    [Fact]
    public async Task Incidents_are_opened_and_resolved()
    {
        var id = (await RunSuccessfullyAsync("incident", "open", "Slow checkout", "--text", "We are investigating.")).Trim();
        await RunSuccessfullyAsync("incident", "resolve", id);
        Assert.Matches($"{id} +resolved .* Slow checkout", await RunSuccessfullyAsync("incident", "list"));
        foreach (var alert in (string[])["banana", "a999"])
        {
            var (exitCode, _, error) = await RunAsync("incident", "open", "Slow", "--text", "We are investigating.", "--alert", alert);
            Assert.NotEqual(0, exitCode);
            Assert.Contains("must be the ID of an alert", error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Reports_and_outputs_come_from_the_seed()
    {
        Assert.Contains("November 2025", await RunSuccessfullyAsync("report", "--month", "2025-11"), StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Usage, (await RunAsync("report", "--month", "soon")).Code);
        Assert.Empty(await ListAsync("output"));
    }

    [Fact]
    public async Task A_report_is_written_as_HTML_or_printed_as_CSV()
    {
        var file = Path.Combine(Folder.Path, "report.html");

        Assert.Equal($"Report written to {file}\n", await RunSuccessfullyAsync("report", "--month", "2025-11", "--html", file));
        Assert.Matches("(?s)<html.*November 2025", await File.ReadAllTextAsync(file));
        Assert.StartsWith("\uFEFFname,kind,", await RunSuccessfullyAsync("report", "--csv"), StringComparison.Ordinal);
        Assert.StartsWith(
            "\uFEFFname;kind;from (UTC);",
            await RunSuccessfullyAsync("report", "--csv", "outages", "--decimal-comma", "--zone", "UTC"),
            StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Usage, (await RunAsync("report", "--csv", "routers")).Code);
    }

    [Theory]
    [InlineData("200 OK", ExitCodes.Success, "^OK: ")]
    [InlineData("401 Unauthorized", ExitCodes.Failure, "test failed for output metrics .*401")]
    public async Task Output_test_reports_the_response_of_the_server(string status, int expectedCode, string expectedText)
    {
        await using var collector = FakeHttpServer.WithResponse(status);
        var config = Path.Combine(Folder.Path, "seed.conf");
        await File.WriteAllTextAsync(config, $$"""monitor.seed.outputs.metrics { type = otlp, url = "{{collector.Url}}" }""");

        var (code, output, error) = await RunAsync("output", "test", "metrics", "--config", config);

        Assert.Matches(expectedText, output + error);
        Assert.Equal(expectedCode, code);
        Assert.Single(collector.Requests);
    }

    private protected override SeedOptions ConfigureSeed(SeedOptions options) =>
        options with { Web = WebSettings.From(options.Settings, options.Folder, options.Time) };

    private async Task<List<JsonNode>> ListAsync(string noun) =>
    [
        .. (await RunSuccessfullyAsync(noun, "list", "--json")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonNode.Parse(line)!),
    ];
}
