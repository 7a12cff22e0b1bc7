using ClusterMonitor.Seed.Tests.Alerts.Notify;

namespace ClusterMonitor.Seed.Tests;

/// <summary><c>Seed notify add</c>, with servers of the test's own.</summary>
public sealed class AddReceiverTests : FolderTest
{
    private const string Mine = "# mine\r\nrules.disk { metric = system.filesystem.utilization, above = 80% } # no line end";

    private readonly Queue<string> _typed = new();

    [Fact]
    public async Task A_chat_is_tried_and_written_behind_what_is_there_with_its_secret_in_a_file()
    {
        await using var telegram = new TelegramDouble();
        await File.WriteAllTextAsync(Folder.Rules, Mine);
        var line = $"telegram --name ops --token {TelegramDouble.Token} --chat {TelegramDouble.Chat} --url {telegram.Url}".Split(' ');

        var (code, output, error) = await RunAsync(line);

        Assert.Equal((ExitCodes.Done, ""), (code, error));
        Assert.EndsWith($"ops is in {Folder.Rules}, and gets alerts from now on\n", output, StringComparison.Ordinal);
        Assert.Single(telegram.Messages);
        var rules = await File.ReadAllTextAsync(Folder.Rules);
        Assert.StartsWith(Mine + "\n", rules, StringComparison.Ordinal);
        Assert.DoesNotContain(TelegramDouble.Token, rules, StringComparison.Ordinal);
        var secret = Path.Combine(Folder.Path, "ops.token");
        Assert.Equal(TelegramDouble.Token + "\n", await File.ReadAllTextAsync(secret));
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(secret) == FileModes.OwnerFile);

        // As a seed reads it.
        var receiver = ReceiverSet.Read(HoconFile.Read(Folder.Rules, _ => null).Find(["receivers"]), Pages.World()).ByName["ops"];
        Assert.Equal(DeliveryOutcome.Delivered, (await receiver.TryAsync(Pages.Of(), Pages.World())).Outcome);

        var again = await RunAsync(line);
        Assert.Contains("there is receivers.ops already", again.Error, StringComparison.Ordinal);
        Assert.Equal((2, rules), (telegram.Messages.Count, await File.ReadAllTextAsync(Folder.Rules)));
    }

    [Fact]
    public async Task The_chat_is_that_in_which_somebody_writes_to_the_bot()
    {
        await using var telegram = new TelegramDouble
        {
            Updates = """[{"update_id":1,"message":{"message_id":3,"chat":{"id":-1001234567890,"title":"ops"}}}]""",
        };
        _typed.Enqueue(TelegramDouble.Token);

        var (code, _, error) = await RunAsync("telegram", "--url", telegram.Url);

        Assert.Equal(ExitCodes.Done, code);
        Assert.Contains("Token of the bot", error, StringComparison.Ordinal);
        Assert.Equal(TelegramDouble.Chat, Assert.Single(telegram.Messages).Body.GetProperty("chat_id").GetString());
    }

    [Fact]
    public async Task Messages_from_before_the_prompt_are_ignored_and_the_chat_is_named()
    {
        await using var telegram = new TelegramDouble
        {
            Queued = """[{"update_id":7,"message":{"message_id":1,"chat":{"id":77,"first_name":"Stranger"}}}]""",
            Updates = """[{"update_id":8,"message":{"message_id":3,"chat":{"id":-1001234567890,"title":"ops"}}}]""",
        };

        var (code, _, error) = await RunAsync("telegram", "--url", telegram.Url, "--token", TelegramDouble.Token);

        Assert.Equal(ExitCodes.Done, code);
        Assert.Contains($"Using the chat \"ops\" ({TelegramDouble.Chat})", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Slack_is_a_type_and_its_typed_url_is_not_called_a_variable()
    {
        await using var slack = HttpDouble.Always("200 OK", "ok");

        var (code, output, _) = await RunAsync("slack", "--url", slack.Url);

        Assert.Equal(ExitCodes.Done, code);
        Assert.StartsWith("delivered: slack to the given url, ", output, StringComparison.Ordinal);
        Assert.StartsWith("*TEST: ", slack.Seen.Single().Json.GetProperty("text").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mail_relay_without_tls_is_added_with_the_option_that_the_error_names()
    {
        await using var relay = new ScriptedServer(async talk =>
        {
            await talk.SayAsync("220 relay\r\n");
            for (var inData = false; ;)
            {
                var line = await talk.HearAsync();
                inData = inData ? line != "." : line == "DATA";
                await talk.SayAsync(line == "DATA" ? "354 go on\r\n" : inData ? "" : "250 ok\r\n");
            }
        });
        string[] line = ["email", "--server", $"127.0.0.1:{relay.Port}", "--from", "monitor@example.org", "--to", "ops@example.org"];

        Assert.Contains("--tls none", (await RunAsync(line)).Error, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Done, (await RunAsync([.. line, "--tls", "none"])).Code);
    }

    [Fact]
    public async Task Of_several_chats_the_person_takes_one()
    {
        await using var telegram = new TelegramDouble
        {
            Updates = """
                [{"update_id":1,"message":{"message_id":3,"chat":{"id":77,"first_name":"Ann"}}},
                 {"update_id":2,"my_chat_member":{"chat":{"id":-1001234567890,"title":"ops"}}}]
                """,
        };
        _typed.Enqueue(TelegramDouble.Chat);

        var (code, _, error) = await RunAsync("telegram", "--url", telegram.Url, "--token", TelegramDouble.Token);

        Assert.Equal(ExitCodes.Done, code);
        Assert.Contains($"77  Ann\n{TelegramDouble.Chat}  ops\n", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_the_service_refuses_is_written_nowhere()
    {
        await using var telegram = new TelegramDouble();

        var (code, _, error) = await RunAsync("telegram", "--url", telegram.Url, "--token", "5:wrong", "--chat", "1");

        Assert.Equal(ExitCodes.Failed, code);
        Assert.Contains("Unauthorized", error, StringComparison.Ordinal);
        Assert.DoesNotContain("5:wrong", error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(Folder.Path));
    }

    [Theory]
    [InlineData("discord", "--url")]
    [InlineData("email", "--server")]
    public async Task Without_a_terminal_the_missing_option_is_named(string type, string option)
    {
        var (code, _, error) = await RunAsync(type);

        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains($"needs {option}", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("webhook --format slack --url URL")]
    [InlineData("twilio --account ACaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa --token t --from +15005550006 --to +4930123456 --url URL")]
    [InlineData("mattermost --url URL")]
    [InlineData("ntfy --topic ops --url URL")]
    [InlineData("discord --url URL")]
    [InlineData("teams --url URL")]
    [InlineData("matrix --url URL --token t --room !r:example.org")]
    [InlineData("gotify --url URL --token t")]
    [InlineData("pushover --token t --user u --emergency on --url URL")]
    [InlineData("pagerduty --key k --url URL")]
    [InlineData("opsgenie --key k --url URL")]
    [InlineData("atom --file FOLDER/alerts.xml")]
    [InlineData("command --command /bin/true")]
    public async Task Every_type_can_be_added_by_a_script(string line)
    {
        await using var server = HttpDouble.Always("200 OK", "{}");
        var words = line.Replace("URL", server.Url, StringComparison.Ordinal).Replace("FOLDER", Folder.Path, StringComparison.Ordinal);

        var (code, _, error) = await RunAsync(words.Split(' '));

        Assert.Equal((ExitCodes.Done, ""), (code, error));
        Assert.Equal(line.Contains("URL", StringComparison.Ordinal) ? 1 : 0, server.Seen.Count);
    }

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] line) =>
        Quiet.SeedAsync(["notify", "add", .. line, "--data", Folder.Path], _typed);
}
