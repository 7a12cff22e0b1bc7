using ClusterMonitor.Seed.Tests.Alerting.Notifications;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

/// <summary>Tests <c>receiver add</c> against local fake servers.</summary>
public sealed class AddReceiverCommandTests : CliTestBase
{
    private const string ExistingRules = "# mine\r\nrules.disk { metric = system.filesystem.utilization, above = 80% } # no line end";

    private readonly Queue<string> _terminalInput = new();

    [Fact]
    [LinuxOnly]
    public async Task Tests_a_receiver_that_accesses_the_seed_host_and_appends_it_to_the_rules_file()
    {
        await File.WriteAllTextAsync(Folder.RulesFile, ExistingRules);
        var feed = Path.Combine(Folder.Path, "alerts.xml");
        string[] line = ["atom", "--name", "ops", "--file", feed];

        var (code, output, error) = await AddAsync(line);

        Assert.Equal((ExitCodes.Success, ""), (code, error));
        Assert.EndsWith($"Added receiver ops to {Folder.RulesFile}; it will receive alerts\n", output, StringComparison.Ordinal);
        Assert.Contains("TEST", await File.ReadAllTextAsync(feed), StringComparison.Ordinal);
        var rules = await File.ReadAllTextAsync(Folder.RulesFile);
        Assert.StartsWith(ExistingRules + "\n", rules, StringComparison.Ordinal);
        Assert.Contains("receivers.ops already exists", (await AddAsync(line)).Error, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Failure, (await AddAsync("command", "--command", "/bin/false")).Code);
        Assert.Equal(rules, await File.ReadAllTextAsync(Folder.RulesFile));
    }

    [Fact]
    public async Task Discovers_the_Telegram_chat_from_a_message_sent_to_the_bot()
    {
        await using var telegram = new FakeTelegramServer
        {
            LongPollUpdates = """[{"update_id":1,"message":{"message_id":3,"chat":{"id":-1001234567890,"title":"ops"}}}]""",
        };
        _terminalInput.Enqueue(FakeTelegramServer.Token);

        var (code, _, error) = await AddAsync("telegram", "--url", telegram.Url);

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

        var (code, _, error) = await AddAsync("telegram", "--url", telegram.Url, "--token", FakeTelegramServer.Token);

        Assert.Equal(ExitCodes.Success, code);
        Assert.Contains($"Using chat \"ops\" ({FakeTelegramServer.ChatId})", error, StringComparison.Ordinal);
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

        Assert.Contains("--tls none", (await AddAsync(line)).Error, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Success, (await AddAsync([.. line, "--tls", "none"])).Code);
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

        var (code, _, error) = await AddAsync("telegram", "--url", telegram.Url, "--token", FakeTelegramServer.Token);

        Assert.Equal(ExitCodes.Success, code);
        Assert.Contains($"77  Ann\n{FakeTelegramServer.ChatId}  ops\n", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Saves_nothing_when_the_service_rejects_the_test_notification()
    {
        await using var telegram = new FakeTelegramServer();

        var (code, _, error) = await AddAsync("telegram", "--url", telegram.Url, "--token", "5:wrong", "--chat", "1");

        Assert.Equal(ExitCodes.Failure, code);
        Assert.Contains("401", error, StringComparison.Ordinal);
        Assert.DoesNotContain("5:wrong", error, StringComparison.Ordinal);
        Assert.Empty(await RunSuccessfullyAsync("receiver", "list", "--json"));
    }

    [Theory]
    [InlineData("discord", "--url")]
    [InlineData("email", "--server")]
    public async Task Reports_the_missing_option_when_there_is_no_terminal(string type, string option)
    {
        var (code, _, error) = await AddAsync(type);

        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains($"{option} is required", error, StringComparison.Ordinal);
    }

    private Task<(int Code, string Output, string Error)> AddAsync(params string[] line) =>
        RunAsync(["receiver", "add", .. line], _terminalInput);
}
