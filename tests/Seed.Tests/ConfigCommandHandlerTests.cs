using ClusterMonitor.Seed.Setup;
using ClusterMonitor.Seed.Tests.Alerts.Notify;

namespace ClusterMonitor.Seed.Tests;

public sealed class ConfigCommandHandlerTests : TestKit
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly DataFolder _folder = new(Directory.CreateTempSubdirectory("setup-").FullName);
    private readonly IActorRef _desk;
    private readonly TestProbe _peers;

    public ConfigCommandHandlerTests()
    {
        _peers = CreateTestProbe();
        _desk = Desk(HoconObject.Empty);
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        Directory.Delete(_folder.Path, recursive: true);
    }

    [Fact]
    public void A_rule_is_written_behind_what_stands_there_and_no_byte_of_that_changes()
    {
        const string Mine = "# mine\r\nrules.disk { metric = system.filesystem.utilization, above = 80% } # no line end";
        File.WriteAllText(_folder.Rules, Mine);
        var done = Ask<OperatorDone>(new KeepRule
        {
            Name = "cpu-high",
            Rule = "metric = system.cpu.utilization, above = \"90%\", for = 1m",
            Who = "ann@desk",
            Remark = "twice\nyesterday",
        });
        Assert.Contains("cpu-high is active", done.Text, StringComparison.Ordinal);
        var text = File.ReadAllText(_folder.Rules);
        Assert.StartsWith(Mine + "\n", text, StringComparison.Ordinal);
        Assert.Contains("ann@desk by the dashboard: twice yesterday\nrules.cpu-high {", text, StringComparison.Ordinal);
        Assert.Equal("90%", Assert.IsType<HoconScalar>(HoconFile.Read(_folder.Rules, _ => null).Find("rules.cpu-high.above")).Text);

        Assert.Contains(
            "there is rules.cpu-high already",
            Refused(new KeepRule { Name = "cpu-high", Rule = "metric = a, above = 1" }),
            StringComparison.Ordinal);
        Assert.Equal(text, File.ReadAllText(_folder.Rules));
    }

    [Fact]
    public void Other_seeds_keep_the_same_and_who_is_away_is_named()
    {
        var keep = new KeepRule { Name = "cpu-high", Rule = "metric = system.cpu.utilization, above = 1", Who = "ann@desk" };
        _desk.Tell(new SeedsKnown { Others = { new SeedPlace { Name = "b" }, new SeedPlace { Name = "c" } } });
        _desk.Tell(new PeerAppeared("b"));
        _desk.Tell(new PeerAppeared("c"));
        _desk.Tell(new PeerLost("c"));
        var text = Ask<OperatorDone>(keep).Text;
        Assert.Contains("b keeps it too. c can't be reached: copy it there", text, StringComparison.Ordinal);
        Assert.Equal(keep, _peers.ExpectMsg<ToPeers>(Patience).Message);
    }

    [Fact]
    public void What_another_seed_was_told_is_written_here_and_told_no_further()
    {
        _desk.Tell(new PeerMessage("b", new KeepRule { Name = "cpu-high", Rule = "metric = a, above = 1", Who = "ann@desk" }));
        _desk.Tell(new PeerMessage("b", new KeepRule { Name = "cpu-high", Rule = "metric = a, above = 2", Who = "ann@desk" }));
        AwaitAssert(
            () => Assert.Equal("1", Assert.IsType<HoconScalar>(HoconFile.Read(_folder.Rules, _ => null).Find("rules.cpu-high.above")).Text),
            Patience);
        _peers.ExpectNoMsg(TimeSpan.FromMilliseconds(200));
    }

    [Fact]
    public async Task Whoever_tries_a_webhook_reads_the_status_and_not_what_the_server_says()
    {
        await using var server = HttpDouble.Always("403 Inner words", "INNER-42");
        var webhook = $"type = webhook, url = \"{server.Url}/\"";
        var sent = Refused(new TestReceiver { Name = "chat", Receiver = webhook });
        Assert.EndsWith("the server answered 403", sent, StringComparison.Ordinal);
        await File.WriteAllTextAsync(_folder.Rules, $"receivers.own {{ {webhook} }}");
        Assert.EndsWith("the server answered 403", Refused(new TestReceiver { Name = "own" }), StringComparison.Ordinal);
        Assert.Equal(2, server.Seen.Count);

        // Nor when it is kept: its trouble is shown with alerts.
        Ask<OperatorDone>(new KeepReceiver { Name = "chat", Receiver = webhook, Who = "ann@desk" });
        var rules = HoconFile.Read(_folder.Rules, _ => null);
        var kept = ReceiverSet.Read(rules.Find(["receivers"]), Pages.World());
        var delivery = await kept.ByName["chat"].TryAsync(TestNotification.For("chat", TimeProvider.System, new Random(1)), Pages.World());
        Assert.Equal("the server answered 403", delivery.Why);
    }

    [Theory]
    [InlineData("type = webhook, url = \"http://127.0.0.1:PORT/\"")]
    [InlineData("type = ntfy, url = \"http://localhost:PORT/\", topic = a")]
    [InlineData("type = email, server = \"127.0.0.1:PORT\", tls = none, from = \"a@b.test\", to = \"a@b.test\"")]
    public async Task A_receiver_that_is_sent_goes_nowhere_that_checks_of_this_machine_may_not_go(string receiver)
    {
        await using var server = HttpDouble.Always("200 OK");
        var port = new Uri(server.Url).Port.ToString(System.Globalization.CultureInfo.InvariantCulture);
        var block = HoconReader.Read("monitor.agent.checks = [10.0.0.0/8]", "test");
        var desk = Desk(block);
        var test = new TestReceiver { Name = "it", Receiver = receiver.Replace("PORT", port, StringComparison.Ordinal) };
        var refused = await desk.Ask<QueryRefused>(test, Patience);
        Assert.Contains("monitor.agent.checks", refused.Text, StringComparison.Ordinal);
        Assert.Empty(server.Seen);
    }

    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void A_file_goes_on_in_the_letters_in_which_it_was_saved(string encoding)
    {
        File.WriteAllText(_folder.Rules, "# Größe\r\n", Encoding.GetEncoding(encoding));
        Ask<OperatorDone>(new KeepRule { Name = "cpu-high", Rule = "metric = system.cpu.utilization, above = 1", Remark = "Größe" });
        Assert.StartsWith("# Größe\r\n\n# ", File.ReadAllText(_folder.Rules), StringComparison.Ordinal);
        Assert.NotNull(HoconFile.Read(_folder.Rules, _ => null).Find("rules.cpu-high"));
    }

    [Theory]
    [InlineData("metric = system.cpu.utilization, above = plenty", "above")]
    [InlineData("metric = ${HOME}, above = 1", "HOME")]
    [InlineData("include \"/etc/passwd\"", "include")]
    [InlineData("{", "")]
    public void A_rule_that_means_nothing_changes_nothing(string rule, string complaint)
    {
        Assert.Contains(complaint, Refused(new KeepRule { Name = "odd", Rule = rule }), StringComparison.Ordinal);
        Assert.False(File.Exists(_folder.Rules));
    }

    [Fact]
    public void A_file_that_lies_elsewhere_is_written_there()
    {
        var mine = Path.Combine(_folder.Path, "mine.conf");
        File.WriteAllText(mine, "# mine\n");
        File.CreateSymbolicLink(_folder.Rules, mine);
        Ask<OperatorDone>(new KeepRule { Name = "cpu-high", Rule = "metric = system.cpu.utilization, above = 1" });
        Assert.Contains("rules.cpu-high", File.ReadAllText(mine), StringComparison.Ordinal);
        Assert.Equal(mine, new FileInfo(_folder.Rules).LinkTarget);
    }

    [Fact]
    public void What_can_not_be_added_is_told_and_changes_nothing()
    {
        const string Braces = "{ rules.disk { metric = system.filesystem.utilization, above = 80% } }\n";
        File.WriteAllText(_folder.Rules, Braces);
        var refused = Refused(new KeepRule { Name = "cpu-high", Rule = "metric = system.cpu.utilization, above = 1" });
        Assert.Contains("rules.conf:4", refused, StringComparison.Ordinal);
        Assert.DoesNotContain("proposed", refused, StringComparison.Ordinal);
        Assert.Equal(Braces, File.ReadAllText(_folder.Rules));
    }

    [Fact]
    public void A_broken_file_is_left_for_its_owner_to_mend()
    {
        File.WriteAllText(_folder.Rules, "rules {");
        Assert.Contains(
            "rules.conf",
            Refused(new KeepRule { Name = "cpu-high", Rule = "metric = system.cpu.utilization, above = 1" }),
            StringComparison.Ordinal);
        Assert.Equal("rules {", File.ReadAllText(_folder.Rules));
    }

    [Fact]
    public void A_receiver_is_tried_before_it_is_kept()
    {
        const string Nobody = "type = webhook, url = \"http://127.0.0.1:1/x\"";
        Assert.Contains("127.0.0.1", Refused(new TestReceiver { Name = "ops", Receiver = Nobody }), StringComparison.Ordinal);
        Assert.False(File.Exists(_folder.Rules));
        Ask<OperatorDone>(new KeepReceiver { Name = "ops", Receiver = Nobody });
        Assert.Contains("127.0.0.1", Refused(new TestReceiver { Name = "ops" }), StringComparison.Ordinal);
        Assert.Contains("there is no receiver", Refused(new TestReceiver { Name = "boss" }), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("type = command, command = [\"/bin/sh\"]")]
    [InlineData("type = atom, file = \"/etc/cron.d/x\"")]
    [InlineData("type = webhook, url = \"file:/etc/shadow\"")]
    [InlineData("type = webhook, url = \"https://x.example\", authorization = \"env:TOKEN\"")]
    [InlineData("type = email, to = \"a@example.org\", from = \"b@example.org\", server = \"x.example\", tls-ca = \"/etc/shadow\"")]
    public void Over_a_link_nobody_runs_programs_or_reads_secrets(string receiver)
    {
        Refused(new KeepReceiver { Name = "ops", Receiver = receiver });
        Refused(new TestReceiver { Name = "ops", Receiver = receiver });
        Assert.False(File.Exists(_folder.Rules));
    }

    [Fact]
    public void A_token_is_for_machines_and_lookers_and_needs_the_authority()
    {
        Assert.Contains("Seed token create", Refused(new MakeToken { Role = "operator", ForMs = 1000 }), StringComparison.Ordinal);
        Assert.Contains("up to 30 days", Refused(new MakeToken { ForMs = long.MaxValue / 100_000_000 }), StringComparison.Ordinal);
        Assert.Contains("no seed's data folder", Refused(new MakeToken { ForMs = 1000 }), StringComparison.Ordinal);
    }

    private IActorRef Desk(HoconObject block)
    {
        var settings = SettingsLoader.Load(new Dictionary<string, string>(), block);
        var needs = new SetupDependencies(_folder, settings, _folder.Rules, _ => null, TimeProvider.System, new Random(1))
        {
            Peers = _peers.Ref,
        };
        return Sys.ActorOf(Props.Create(() => new ConfigCommandHandler(needs)));
    }

    private string Refused(object order) => Ask<QueryRefused>(order).Text;

    private T Ask<T>(object order) => _desk.Ask<T>(order, Patience).GetAwaiter().GetResult();
}
