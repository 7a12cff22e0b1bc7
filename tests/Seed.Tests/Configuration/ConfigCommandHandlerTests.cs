using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;
using Google.Protobuf;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class ConfigCommandHandlerTests : ConfigTestBase
{
    private readonly List<ReceiverTested> _tests = [];

    private static readonly Caller ApiAdmin = new("ann", Role.Admin, "token");

    [Fact]
    public void Stores_a_maintenance_schedule_and_rejects_a_duplicate()
    {
        var request = new SaveMaintenance { Name = "weekly", Maintenance = "days = sunday" };

        Assert.StartsWith("Added maintenance weekly; the ", Handler.Save(request, Operator).Text, StringComparison.Ordinal);
        Assert.Equal("otto", Service.Get("maintenance", "weekly").Author);
        Assert.Equal(QueryRefusal.Conflict, Assert.Throws<ConfigError>(() => Handler.Save(request, Operator)).Reason);
        Assert.False(File.Exists(Folder.RulesFile));
    }

    [Theory]
    [InlineData("metric = system.cpu.utilization, above = plenty", "above")]
    [InlineData("metric = ${HOME}, above = 1", "HOME")]
    [InlineData("include \"other.conf\"", "include")]
    [InlineData("{", "")]
    public void Rejects_an_invalid_rule(string rule, string expectedError)
    {
        var error = PutInvalid("rules", "odd", rule, Operator);
        Assert.Contains(expectedError, error.Message, StringComparison.Ordinal);
        Assert.Empty(Store.Current.GetAll("rules"));
    }

    [Fact]
    public void Removes_a_maintenance_schedule_from_the_store_or_the_file()
    {
        File.WriteAllText(Folder.RulesFile, "maintenance.weekly.days = sunday\n");
        Handler.Save(new SaveMaintenance { Name = "monthly", Maintenance = "days = 15, reason = updates" }, Operator);
        Assert.Equal(["updates", ""], CreateRulesFile().Read().MaintenanceSchedules.Select(schedule => schedule.Reason));

        Handler.Save(new SaveMaintenance { Name = "monthly" }, Operator);
        Handler.Save(new SaveMaintenance { Name = "weekly", User = "otto" }, Operator);
        Assert.Empty(CreateRulesFile().Read().MaintenanceSchedules);
        Assert.EndsWith("removed by otto\nmaintenance.weekly = null\n", File.ReadAllText(Folder.RulesFile), StringComparison.Ordinal);
        Assert.Equal(
            QueryRefusal.NotFound,
            Assert.Throws<ConfigError>(() => Handler.Save(new SaveMaintenance { Name = "weekly" }, Operator)).Reason);

        Handler.Save(new SaveMaintenance { Name = "weekly", Maintenance = "days = monday" }, Operator);
        Assert.Single(CreateRulesFile().Read().MaintenanceSchedules);
    }

    [Fact]
    public async Task Keeps_the_result_of_a_test_until_the_receiver_changes()
    {
        await using var failing = FakeHttpServer.WithResponse("500 Error");
        await using var working = FakeHttpServer.WithResponse("200 OK");
        Put("receivers", "chat", $"type = webhook, url = \"{failing.Url}/\"");
        await GetTestErrorAsync("chat");
        await TestAsync("chat", $"type = webhook, url = \"{working.Url}/\"", Operator);
        Assert.Equal("failed", GetResult());

        Put("receivers", "chat", $"type = webhook, url = \"{working.Url}/\"");
        Assert.Equal("", GetResult());
        await TestAsync("chat", "", Operator);
        Assert.Equal("delivered", GetResult());

        string GetResult() => Receivers.List(disabledOnly: false, Operator).Items[0].TestResult;
    }

    [Fact]
    public async Task A_test_that_reaches_only_some_recipients_fails_and_names_the_others()
    {
        await using var server = new FakeHttpServer((request, _) => (request.Form["To"] == "+4930222" ? "400 No" : "201 Created", "{}"));
        var sms = $"type = twilio, url = \"{server.Url}\", account = AC{new string('a', 32)}, token = s3cret, from = monitor";

        var error = await GetTestErrorAsync("sms", $"{sms}, to = [\"+4930111\", \"+4930222\"]");
        var done = (CommandSucceeded)await TestAsync("sms", $"{sms}, to = \"+4930111\"", Operator);

        Assert.EndsWith("): +4930222: server returned HTTP 400; accepted for +4930111", error, StringComparison.Ordinal);
        Assert.Equal($"Test notification accepted: SMS to +4930111 via {server.Url}", done.Text);
        Assert.Empty(_tests);

        Put("receivers", "sms", $"{sms}, to = [\"+4930111\", \"+4930222\"]", Operator);
        await GetTestErrorAsync("sms");
        Assert.Equal([new ReceiverTested { Receiver = "sms", Recipients = { "+4930111" } }], _tests);
    }

    [Fact]
    public async Task Webhook_error_includes_the_status_code_but_not_the_response_text()
    {
        await using var server = FakeHttpServer.WithResponse("403 Inner words", "INNER-42");
        var webhook = $"type = webhook, url = \"{server.Url}/\"";
        Assert.Equal("test notification failed (JSON webhook): server returned HTTP 403", await GetTestErrorAsync("chat", webhook));
        await File.WriteAllTextAsync(Folder.RulesFile, $"receivers.own {{ {webhook} }}");
        Assert.EndsWith("server returned HTTP 403", await GetTestErrorAsync("own"), StringComparison.Ordinal);
        Assert.Equal(2, server.Requests.Count);

        // A saved receiver must also omit the response body, because delivery errors are displayed with alerts.
        Put("receivers", "chat", webhook, Operator);
        var delivery = await CreateRulesFile().Read().Channels.ByName["chat"].TrySendAsync(
            TestNotificationFactory.Create("chat", "mon-1", TimeProvider.System, new Random(1)), NotificationTestData.CreateDependencies());
        Assert.Equal("server returned HTTP 403", delivery.Reason);
    }

    [Theory]
    [InlineData("type = webhook, url = \"http://127.0.0.1:PORT/\"")]
    [InlineData("type = ntfy, url = \"http://localhost:PORT/\", topic = a")]
    [InlineData("type = email, server = \"127.0.0.1:PORT\", tls = none, from = \"a@b.test\", to = \"a@b.test\"")]
    [InlineData("""
        type = email, server = "127.0.0.1:PORT", from = "a@b.test", to = "a@b.test"
        oauth-token-url = "http://127.0.0.1:PORT/token", oauth-client-id = app, oauth-client-secret = s3cret
        """)]
    [InlineData("type = irc, server = \"127.0.0.1:PORT\", tls = off, to = ann")]
    public async Task Applies_the_check_egress_policy_to_the_receiver_of_an_operator(string receiver)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK");
        SettingsText = "monitor.agent.checks = [10.0.0.0/8]";
        var port = new Uri(server.Url).Port.ToString(CultureInfo.InvariantCulture);

        var error = await GetTestErrorAsync("it", receiver.Replace("PORT", port, StringComparison.Ordinal));

        Assert.Contains("monitor.agent.checks", error, StringComparison.Ordinal);
        Assert.Empty(server.Requests);
    }

    [Fact]
    public async Task Admin_can_test_a_loopback_webhook_with_its_secrets_before_and_after_it_is_saved()
    {
        await using var server = FakeHttpServer.WithResponse("200 OK");
        SettingsText = "monitor.agent.checks = [10.0.0.0/8]";
        var webhook = $"type = webhook, url = \"{server.Url}/hook\", authorization = \"Bearer abc\"";

        await TestAsync("ops", webhook, Admin);
        Assert.Empty(Store.Current.GetAll("receivers"));
        Put("receivers", "ops", webhook, Admin);
        await TestAsync("ops", "", Operator);
        await TestAsync("ops", Service.Get("receivers", "ops").Body, Admin);

        Assert.Equal(Enumerable.Repeat(("/hook", "Bearer abc"), 3), server.Requests.Select(r => (r.Target, r.Headers["Authorization"])));
        Assert.Contains("receiver boss not found", await GetTestErrorAsync("boss"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("type = command, command = [\"/opt/notify\"]")]
    [InlineData("type = atom, file = \"/missing/feed.xml\"")]
    [InlineData("type = webhook, url = \"file:/missing/url\"")]
    [InlineData("type = webhook, url = \"https://x.example\", authorization = \"env:TOKEN\"")]
    [InlineData("type = email, to = \"a@example.org\", from = \"b@example.org\", server = \"x.example\", tls-ca = \"/missing/ca.pem\"")]
    public async Task Rejects_remote_receivers_that_run_commands_or_access_files_or_secrets(string receiver)
    {
        Assert.Throws<ConfigError>(() => Put("receivers", "ops", receiver, Admin));
        await Assert.ThrowsAsync<ConfigError>(() => TestAsync("ops", receiver, Admin));
        Assert.Empty(Store.Current.GetAll("receivers"));
    }

    [Theory]
    [InlineData("operator", 1000, typeof(UserError), "join-token create")]
    [InlineData("", long.MaxValue / 100_000_000, typeof(ConfigError), "at most 30 days")]
    [InlineData("", 1000, typeof(UserError), "not a seed data directory")]
    public async Task Rejects_token_requests_with_an_operator_role_an_excessive_lifetime_or_no_CA(
        string role, long lifetimeMs, Type errorType, string text)
    {
        var settings = SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty);
        var error = await Assert.ThrowsAsync(errorType, () =>
            new CreateJoinTokenHandler(Folder, settings, new ClockMonitor(TimeProvider.System))
                .CreateAsync(new CreateJoinToken { Role = role, ForMs = lifetimeMs }, ApiAdmin));
        Assert.Contains(text, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_joined_seed_rejects_a_token_request_with_a_conflict_that_names_the_CA_seed()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        await File.WriteAllTextAsync(Folder.JoinedSeedFile, "");
        SeedRosterStore.Write(
            Folder.SeedListFile,
            SeedRoster.Empty with { Seeds = [new KnownSeed("alpha", [new HostPort("alpha.example", 4053)])] },
            FileModes.GroupFile);
        var handler = new CreateJoinTokenHandler(
            Folder, SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty), new ClockMonitor(TimeProvider.System));

        var error = await Assert.ThrowsAsync<ConfigError>(() => handler.CreateAsync(new CreateJoinToken { ForMs = 1000 }, ApiAdmin));

        Assert.Equal(QueryRefusal.Conflict, error.Reason);
        Assert.StartsWith("only seed alpha ", error.Message, StringComparison.Ordinal);
    }

    private Task<IMessage> TestAsync(string name, string receiver, Caller caller) =>
        Handler.TestAsync(new TestReceiver { Name = name, Receiver = receiver }, caller, _tests.Add);

    private async Task<string> GetTestErrorAsync(string name, string receiver = "") =>
        (await Assert.ThrowsAsync<UserError>(() => TestAsync(name, receiver, Operator))).Message;
}
