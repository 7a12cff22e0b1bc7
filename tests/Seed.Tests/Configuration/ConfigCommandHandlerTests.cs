using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Configuration.Store;
using ClusterMonitor.Seed.Tests.Notifications;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class ConfigCommandHandlerTests : AkkaTestKit
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly DataFolder _folder = new(Directory.CreateTempSubdirectory("setup-").FullName);
    private readonly IActorRef _handler;
    private readonly TestProbe _peers;

    public ConfigCommandHandlerTests()
    {
        _peers = CreateTestProbe();
        _handler = CreateHandler(HoconObject.Empty);
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        Directory.Delete(_folder.Path, recursive: true);
    }

    [Fact]
    public void Appends_a_rule_without_changing_existing_content_and_rejects_a_duplicate()
    {
        const string ExistingRules = "# mine\r\nrules.disk { metric = system.filesystem.utilization, above = 80% } # no line end";
        File.WriteAllText(_folder.RulesFile, ExistingRules);
        var response = Ask<OperatorDone>(new KeepRule
        {
            Name = "cpu-high",
            Rule = "metric = system.cpu.utilization, above = \"90%\", for = 1m",
            Who = "ann@desk",
            Remark = "twice\nyesterday",
        });
        Assert.Contains($"Added rule cpu-high to {_folder.RulesFile}; the rule is now active", response.Text, StringComparison.Ordinal);
        var text = File.ReadAllText(_folder.RulesFile);
        Assert.StartsWith(ExistingRules + "\n", text, StringComparison.Ordinal);
        Assert.Contains("added by ann@desk from the dashboard: twice yesterday\nrules.cpu-high {", text, StringComparison.Ordinal);
        Assert.Equal("90%", Assert.IsType<HoconScalar>(HoconFile.Read(_folder.RulesFile, _ => null).Find("rules.cpu-high.above")).Text);

        Assert.Contains(
            "rules.cpu-high already exists",
            GetRejectionText(new KeepRule { Name = "cpu-high", Rule = "metric = a, above = 1" }),
            StringComparison.Ordinal);
        Assert.Equal(text, File.ReadAllText(_folder.RulesFile));
    }

    [Fact]
    public void Forwards_a_rule_to_peer_seeds_and_reports_unreachable_ones()
    {
        var request = new KeepRule { Name = "cpu-high", Rule = "metric = system.cpu.utilization, above = 1", Who = "ann@desk" };
        _handler.Tell(new SeedsKnown { Others = { new SeedPlace { Name = "b" }, new SeedPlace { Name = "c" } } });
        _handler.Tell(new PeerConnected("b"));
        _handler.Tell(new PeerConnected("c"));
        _handler.Tell(new PeerDisconnected("c"));
        var text = Ask<OperatorDone>(request).Text;
        Assert.Contains("Replicated to b. Cannot reach c; copy the change manually", text, StringComparison.Ordinal);
        Assert.Equal(request, _peers.ExpectMsg<SendToPeers>(Timeout).Message);
    }

    [Fact]
    public void Saves_a_rule_from_a_peer_seed_without_forwarding_it()
    {
        _handler.Tell(new PeerMessage("b", new KeepRule { Name = "cpu-high", Rule = "metric = a, above = 1", Who = "ann@desk" }));
        _handler.Tell(new PeerMessage("b", new KeepRule { Name = "cpu-high", Rule = "metric = a, above = 2", Who = "ann@desk" }));
        AwaitAssert(
            () => Assert.Equal(
                "1", Assert.IsType<HoconScalar>(HoconFile.Read(_folder.RulesFile, _ => null).Find("rules.cpu-high.above")).Text),
            Timeout);
        _peers.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
    }

    [Fact]
    public async Task Webhook_error_includes_the_status_code_but_not_the_response_text()
    {
        await using var server = FakeHttpServer.WithResponse("403 Inner words", "INNER-42");
        var webhook = $"type = webhook, url = \"{server.Url}/\"";
        var error = GetRejectionText(new TestReceiver { Name = "chat", Receiver = webhook });
        Assert.EndsWith("server returned HTTP 403", error, StringComparison.Ordinal);
        await File.WriteAllTextAsync(_folder.RulesFile, $"receivers.own {{ {webhook} }}");
        Assert.EndsWith("server returned HTTP 403", GetRejectionText(new TestReceiver { Name = "own" }), StringComparison.Ordinal);
        Assert.Equal(2, server.Requests.Count);

        // A saved receiver must also omit the response body, because delivery errors are displayed with alerts.
        Ask<OperatorDone>(new KeepReceiver { Name = "chat", Receiver = webhook, Who = "ann@desk" });
        var rules = HoconFile.Read(_folder.RulesFile, _ => null);
        var receivers = ReceiverSet.Read(rules.Find(["receivers"]), NotificationTestData.CreateDependencies());
        var delivery = await receivers.ByName["chat"].TrySendAsync(
            TestNotificationFactory.Create("chat", TimeProvider.System, new Random(1)), NotificationTestData.CreateDependencies());
        Assert.Equal("server returned HTTP 403", delivery.Reason);
    }

    [Theory]
    [InlineData("type = webhook, url = \"http://127.0.0.1:PORT/\"")]
    [InlineData("type = ntfy, url = \"http://localhost:PORT/\", topic = a")]
    [InlineData("type = email, server = \"127.0.0.1:PORT\", tls = none, from = \"a@b.test\", to = \"a@b.test\"")]
    public async Task Applies_the_check_egress_policy_to_a_submitted_receiver(string receiver)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK");
        var port = new Uri(server.Url).Port.ToString(System.Globalization.CultureInfo.InvariantCulture);
        var config = HoconReader.Read("monitor.agent.checks = [10.0.0.0/8]", "test");
        var handler = CreateHandler(config);
        var request = new TestReceiver { Name = "it", Receiver = receiver.Replace("PORT", port, StringComparison.Ordinal) };
        var rejection = await handler.Ask<QueryRefused>(request, Timeout);
        Assert.Contains("monitor.agent.checks", rejection.Text, StringComparison.Ordinal);
        Assert.Empty(server.Requests);
    }

    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void Preserves_the_encoding_of_the_rules_file(string encoding)
    {
        File.WriteAllText(_folder.RulesFile, "# Größe\r\n", Encoding.GetEncoding(encoding));
        Ask<OperatorDone>(new KeepRule { Name = "cpu-high", Rule = "metric = system.cpu.utilization, above = 1", Remark = "Größe" });
        Assert.StartsWith("# Größe\r\n\n# ", File.ReadAllText(_folder.RulesFile), StringComparison.Ordinal);
        Assert.NotNull(HoconFile.Read(_folder.RulesFile, _ => null).Find("rules.cpu-high"));
    }

    [Theory]
    [InlineData("metric = system.cpu.utilization, above = plenty", "above")]
    [InlineData("metric = ${HOME}, above = 1", "HOME")]
    [InlineData("include \"/etc/passwd\"", "include")]
    [InlineData("{", "")]
    public void Rejects_an_invalid_rule_without_writing_the_file(string rule, string expectedError)
    {
        Assert.Contains(expectedError, GetRejectionText(new KeepRule { Name = "odd", Rule = rule }), StringComparison.Ordinal);
        Assert.False(File.Exists(_folder.RulesFile));
    }

    [Fact]
    public void Writes_to_the_target_when_the_rules_file_is_a_symbolic_link()
    {
        var targetPath = Path.Combine(_folder.Path, "mine.conf");
        File.WriteAllText(targetPath, "# mine\n");
        File.CreateSymbolicLink(_folder.RulesFile, targetPath);
        Ask<OperatorDone>(new KeepRule { Name = "cpu-high", Rule = "metric = system.cpu.utilization, above = 1" });
        Assert.Contains("rules.cpu-high", File.ReadAllText(targetPath), StringComparison.Ordinal);
        Assert.Equal(targetPath, new FileInfo(_folder.RulesFile).LinkTarget);
    }

    [Fact]
    public void Reports_an_error_and_leaves_the_file_unchanged_when_a_rule_cannot_be_appended()
    {
        const string BracedRules = "{ rules.disk { metric = system.filesystem.utilization, above = 80% } }\n";
        File.WriteAllText(_folder.RulesFile, BracedRules);
        var rejection = GetRejectionText(new KeepRule { Name = "cpu-high", Rule = "metric = system.cpu.utilization, above = 1" });
        Assert.Contains("rules.conf:4", rejection, StringComparison.Ordinal);
        Assert.DoesNotContain("proposed", rejection, StringComparison.Ordinal);
        Assert.Equal(BracedRules, File.ReadAllText(_folder.RulesFile));
    }

    [Fact]
    public void Does_not_modify_a_rules_file_with_a_syntax_error()
    {
        File.WriteAllText(_folder.RulesFile, "rules {");
        Assert.Contains(
            "rules.conf",
            GetRejectionText(new KeepRule { Name = "cpu-high", Rule = "metric = system.cpu.utilization, above = 1" }),
            StringComparison.Ordinal);
        Assert.Equal("rules {", File.ReadAllText(_folder.RulesFile));
    }

    [Fact]
    public void Tests_a_receiver_both_before_and_after_it_is_saved()
    {
        const string UnreachableWebhook = "type = webhook, url = \"http://127.0.0.1:1/x\"";
        Assert.Contains(
            "127.0.0.1", GetRejectionText(new TestReceiver { Name = "ops", Receiver = UnreachableWebhook }), StringComparison.Ordinal);
        Assert.False(File.Exists(_folder.RulesFile));
        Ask<OperatorDone>(new KeepReceiver { Name = "ops", Receiver = UnreachableWebhook });
        Assert.Contains("127.0.0.1", GetRejectionText(new TestReceiver { Name = "ops" }), StringComparison.Ordinal);
        Assert.Contains("receiver boss not found", GetRejectionText(new TestReceiver { Name = "boss" }), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("type = command, command = [\"/bin/sh\"]")]
    [InlineData("type = atom, file = \"/etc/cron.d/x\"")]
    [InlineData("type = webhook, url = \"file:/etc/shadow\"")]
    [InlineData("type = webhook, url = \"https://x.example\", authorization = \"env:TOKEN\"")]
    [InlineData("type = email, to = \"a@example.org\", from = \"b@example.org\", server = \"x.example\", tls-ca = \"/etc/shadow\"")]
    public void Rejects_remote_receivers_that_run_commands_or_access_files_or_secrets(string receiver)
    {
        GetRejectionText(new KeepReceiver { Name = "ops", Receiver = receiver });
        GetRejectionText(new TestReceiver { Name = "ops", Receiver = receiver });
        Assert.False(File.Exists(_folder.RulesFile));
    }

    [Fact]
    public void Rejects_token_requests_with_an_operator_role_an_excessive_lifetime_or_no_CA()
    {
        Assert.Contains("Seed token create", GetRejectionText(new MakeToken { Role = "operator", ForMs = 1000 }), StringComparison.Ordinal);
        Assert.Contains(
            "at most 30 days", GetRejectionText(new MakeToken { ForMs = long.MaxValue / 100_000_000 }), StringComparison.Ordinal);
        Assert.Contains("not a seed data directory", GetRejectionText(new MakeToken { ForMs = 1000 }), StringComparison.Ordinal);
    }

    private IActorRef CreateHandler(HoconObject config)
    {
        var settings = SettingsLoader.Load(new Dictionary<string, string>(), config);
        var dependencies = new ConfigCommandDependencies(
            _folder, settings, _folder.RulesFile, _ => null, TimeProvider.System, new Random(1))
        {
            Peers = _peers.Ref,
            Config = StaticConfigSource.Empty,
        };
        return Sys.ActorOf(Props.Create(() => new ConfigCommandHandler(dependencies)));
    }

    private string GetRejectionText(object request) => Ask<QueryRefused>(request).Text;

    private T Ask<T>(object request) => _handler.Ask<T>(request, Timeout).GetAwaiter().GetResult();
}
