using ClusterMonitor.Seed.Tests.Alerting.Notifications;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

/// <summary>Tests <c>Seed notify add</c> against local fake servers.</summary>
public sealed class AddReceiverCommandTests : DataFolderTestBase
{
    private const string ExistingRules = "# mine\r\nrules.disk { metric = system.filesystem.utilization, above = 80% } # no line end";

    private readonly Queue<string> _terminalInput = new();

    [Fact]
    public async Task Tests_the_receiver_appends_it_to_the_rules_and_stores_the_secret_in_a_file()
    {
        await using var telegram = new FakeTelegramServer();
        await File.WriteAllTextAsync(Folder.RulesFile, ExistingRules);
        var line = $"telegram --name ops --token {FakeTelegramServer.Token} --chat {FakeTelegramServer.ChatId} --url {telegram.Url}".Split(
            ' ');

        var (code, output, error) = await RunAsync(line);

        Assert.Equal((ExitCodes.Success, ""), (code, error));
        Assert.EndsWith($"Added receiver ops to {Folder.RulesFile}; it will receive alerts\n", output, StringComparison.Ordinal);
        Assert.Single(telegram.Messages);
        var rules = await File.ReadAllTextAsync(Folder.RulesFile);
        Assert.StartsWith(ExistingRules + "\n", rules, StringComparison.Ordinal);
        Assert.DoesNotContain(FakeTelegramServer.Token, rules, StringComparison.Ordinal);
        var secretPath = Path.Combine(Folder.Path, "ops.token");
        Assert.Equal(FakeTelegramServer.Token + "\n", await File.ReadAllTextAsync(secretPath));
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(secretPath) == FileModes.OwnerFile);

        // Load the receiver the same way the seed does.
        var receiver = ReceiverSet.Read(
            HoconFile.Read(Folder.RulesFile, _ => null).Find(["receivers"]), NotificationTestData.CreateDependencies()).ByName["ops"];
        Assert.Equal(
            DeliveryOutcome.Delivered,
            (await receiver.TrySendAsync(NotificationTestData.Create(), NotificationTestData.CreateDependencies())).Outcome);

        var secondRun = await RunAsync(line);
        Assert.Contains("receivers.ops already exists", secondRun.Error, StringComparison.Ordinal);
        Assert.Equal((2, rules), (telegram.Messages.Count, await File.ReadAllTextAsync(Folder.RulesFile)));
    }

    [Fact]
    public async Task Discovers_the_Telegram_chat_from_a_message_sent_to_the_bot()
    {
        await using var telegram = new FakeTelegramServer
        {
            LongPollUpdates = """[{"update_id":1,"message":{"message_id":3,"chat":{"id":-1001234567890,"title":"ops"}}}]""",
        };
        _terminalInput.Enqueue(FakeTelegramServer.Token);

        var (code, _, error) = await RunAsync("telegram", "--url", telegram.Url);

        Assert.Equal(ExitCodes.Success, code);
        Assert.Contains("Bot token", error, StringComparison.Ordinal);
        Assert.Equal(FakeTelegramServer.ChatId, Assert.Single(telegram.Messages).Body.GetProperty("chat_id").GetString());
    }

    [Fact]
    public async Task Ignores_Telegram_messages_sent_before_the_prompt_and_prints_the_chat_name()
    {
        await using var telegram = new FakeTelegramServer
        {
            QueuedUpdates = """[{"update_id":7,"message":{"message_id":1,"chat":{"id":77,"first_name":"Stranger"}}}]""",
            LongPollUpdates = """[{"update_id":8,"message":{"message_id":3,"chat":{"id":-1001234567890,"title":"ops"}}}]""",
        };

        var (code, _, error) = await RunAsync("telegram", "--url", telegram.Url, "--token", FakeTelegramServer.Token);

        Assert.Equal(ExitCodes.Success, code);
        Assert.Contains($"Using chat \"ops\" ({FakeTelegramServer.ChatId})", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Adds_a_Slack_receiver_without_describing_its_URL_as_a_variable()
    {
        await using var slack = FakeHttpServer.WithResponse("200 OK", "ok");

        var (code, output, _) = await RunAsync("slack", "--url", slack.Url);

        Assert.Equal(ExitCodes.Success, code);
        Assert.Matches(@"^Notification delivered in \d+\.\ds: Slack webhook at the provided url", output);
        Assert.StartsWith("*TEST: ", slack.Requests.Single().Json.GetProperty("text").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Adds_an_SMTP_relay_without_TLS_using_the_option_suggested_by_the_error()
    {
        await using var relay = new ScriptedServer(async session =>
        {
            await session.SendAsync("220 relay\r\n");
            for (var inData = false; ;)
            {
                var line = await session.ReceiveAsync();
                inData = inData ? line != "." : line == "DATA";
                await session.SendAsync(line == "DATA" ? "354 go on\r\n" : inData ? "" : "250 ok\r\n");
            }
        });
        string[] line = ["email", "--server", $"127.0.0.1:{relay.Port}", "--from", "monitor@example.org", "--to", "ops@example.org"];

        Assert.Contains("--tls none", (await RunAsync(line)).Error, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Success, (await RunAsync([.. line, "--tls", "none"])).Code);
    }

    [Fact]
    public async Task Prompts_for_a_choice_when_there_are_several_Telegram_chats()
    {
        await using var telegram = new FakeTelegramServer
        {
            LongPollUpdates = """
                [{"update_id":1,"message":{"message_id":3,"chat":{"id":77,"first_name":"Ann"}}},
                 {"update_id":2,"my_chat_member":{"chat":{"id":-1001234567890,"title":"ops"}}}]
                """,
        };
        _terminalInput.Enqueue(FakeTelegramServer.ChatId);

        var (code, _, error) = await RunAsync("telegram", "--url", telegram.Url, "--token", FakeTelegramServer.Token);

        Assert.Equal(ExitCodes.Success, code);
        Assert.Contains($"77  Ann\n{FakeTelegramServer.ChatId}  ops\n", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Writes_no_files_when_the_service_rejects_the_test_notification()
    {
        await using var telegram = new FakeTelegramServer();

        var (code, _, error) = await RunAsync("telegram", "--url", telegram.Url, "--token", "5:wrong", "--chat", "1");

        Assert.Equal(ExitCodes.Failure, code);
        Assert.Contains("Unauthorized", error, StringComparison.Ordinal);
        Assert.DoesNotContain("5:wrong", error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(Folder.Path));
    }

    [Theory]
    [InlineData("discord", "--url")]
    [InlineData("email", "--server")]
    public async Task Reports_the_missing_option_when_there_is_no_terminal(string type, string option)
    {
        var (code, _, error) = await RunAsync(type);

        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains($"{option} is required", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("webhook --format slack --url URL")]
    [InlineData("twilio --account ACaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa --token t --from +15005550006 --to +4930123456 --url URL")]
    [InlineData("mattermost --url URL")]
    [InlineData("ntfy --topic ops --url URL")]
    [InlineData("discord --url URL")]
    [InlineData("teams --url URL")]
    [InlineData("matrix --url URL --token t --room !r:example.org")]
    [InlineData("apprise --urls pbul://token --url URL")]
    [InlineData("webhook --body {\"text\":\"{{message}}\"} --url URL")]
    [InlineData("gotify --url URL --token t")]
    [InlineData("pushover --token t --user u --emergency on --url URL")]
    [InlineData("pagerduty --key k --url URL")]
    [InlineData("opsgenie --key k --url URL")]
    [InlineData("atom --file FOLDER/alerts.xml")]
    [InlineData("command --command /bin/true")]
    [LinuxOnly]
    public async Task Adds_each_receiver_type_non_interactively(string line)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", "{}");
        var commandLine = line.Replace("URL", server.Url, StringComparison.Ordinal)
            .Replace("FOLDER", Folder.Path, StringComparison.Ordinal);

        var (code, _, error) = await RunAsync(commandLine.Split(' '));

        Assert.Equal((ExitCodes.Success, ""), (code, error));
        Assert.Equal(line.Contains("URL", StringComparison.Ordinal) ? 1 : 0, server.Requests.Count);
    }

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] line) =>
        TestCli.RunSeedAsync(["notify", "add", .. line, "--data", Folder.Path], _terminalInput);
}
