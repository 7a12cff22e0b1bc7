using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Tests.Configuration;

namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

public sealed class ChannelCatalogTests : ConfigTestBase
{
    /// <summary>Has the fields with which each service confirms a message.</summary>
    private const string SuccessResponse = """
        {"ok":true,"status":1,"id":"1","sid":"SM1","event_id":"$1","requestId":"1","dedup_key":"1","result":{"message_id":1}}
        """;

    private static readonly string[] CommonKeys = ["type", "timeout", "enabled", "restricted", "quiet", "zone", "report"];

    private readonly ChannelDependencies _dependencies = NotificationTestData.CreateDependencies(("SECRET", "123:abc"));

    public static TheoryData<string> Types => [.. ChannelCatalog.Types.Keys];

    [Theory]
    [MemberData(nameof(Types))]
    public void Catalog_lists_exactly_the_keys_that_the_channel_accepts(string type)
    {
        var error = Assert.Throws<HoconException>(() => Read(type, "unknown-key = 1"));

        var accepted = error.Problem.Split("valid keys: ")[1].TrimEnd(')').Split(", ").Except(CommonKeys);
        Assert.Equal(accepted, ChannelCatalog.Types[type].Fields.Select(field => field.Key).Order(StringComparer.Ordinal));
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void Required_fields_choices_and_defaults_match_the_channel(string type) =>
        Assert.All(ChannelCatalog.Types[type].Fields, field =>
        {
            if (!field.IsOptional)
            {
                Assert.Contains(
                    field.Key, Assert.Throws<HoconException>(() => Read(type, "", omit: field.Key)).Problem, StringComparison.Ordinal);
            }

            foreach (var value in field.Choices.Select(choice => choice.Value).Append(field.Default).Where(value => value.Length > 0))
            {
                Assert.Single(Read(type, $"{field.Key} = \"{value}\"").ByName);
            }
        });

    [Theory]
    [MemberData(nameof(Types))]
    public void Api_hides_exactly_the_fields_that_are_marked_as_secret(string type) =>
        Assert.All(ChannelCatalog.Types[type].Fields.Where(field => field.Type != FieldType.Map), field =>
        {
            var body = HoconReader.Read($"type = {type}, url = \"https://service.example\"", "test");
            Assert.Equal(field.IsSecret, Service.FindKind("receivers")!.IsSecret(body, [field.Key]));
        });

    [Theory]
    [MemberData(nameof(Types))]
    [LinuxOnly]
    public async Task Channel_delivers_alerts_with_extreme_values(string type)
    {
        await using var http = FakeHttpServer.WithResponse("200 OK", SuccessResponse);
        await using var server = new ScriptedServer(type == "irc" ? ServeIrcAsync : session => SmtpScript.AcceptMailAsync(session));
        var destination = type switch
        {
            "email" => $"server = \"127.0.0.1:{server.Port}\", tls = none",
            "irc" => $"server = \"127.0.0.1:{server.Port}\", tls = off, lines = 2, idle-timeout = 0s",
            "atom" => "",
            "command" => "command = /bin/cat",
            _ => $"url = \"{http.Url}\"",
        };
        var alerts = ExtremeValues.All.Select((value, i) =>
            new AlertInfo(NotificationTestData.CreateAlert($"a{i}", text: Quantity.Format(value, "s"))) { Value = value, Unit = "s" });

        var delivery = await Read(type, destination).ByName["test"].TrySendToFirstAsync(
            NotificationTestData.Create(alerts: [.. alerts]), _dependencies);

        Assert.Equal((DeliveryOutcome.Delivered, ""), (delivery.Outcome, delivery.Reason));
    }

    private static async Task ServeIrcAsync(ScriptedServer.ScriptedConnection session)
    {
        while (await session.ReceiveAsync() is var line && !line.StartsWith("QUIT", StringComparison.Ordinal))
        {
            await session.SendAsync(line.Split(' ', 2) switch
            {
                ["USER", _] => ":server 001 monitor :Welcome\r\n:server 376 monitor :End of MOTD\r\n",
                ["PING", var token] => $":server PONG server {token}\r\n",
                _ => "",
            });
        }
    }

    private ReceiverSet Read(string type, string extra, string omit = "")
    {
        var required = ChannelCatalog.Types[type].Fields.Where(field => !field.IsOptional && field.Key != omit)
            .Select(field => $"{field.Key} = {System.Text.Json.JsonSerializer.Serialize(GetExample(type, field))}");
        var text = $"test {{ type = {type}\n{string.Join('\n', required)}\n{extra} }}";
        return ReceiverSet.Read(HoconReader.Read(text, "test"), _dependencies);
    }

    private string GetExample(string type, FieldDefinition field) => (type, field.Key) switch
    {
        _ when field.IsSecret => "env:SECRET",
        (_, "url") => "https://service.example",
        (_, "file") => Path.Combine(Folder.Path, "file"),
        (_, "command") => Path.Combine(Folder.Path, "notify.exe"),
        ("email", "from" or "to") => "ops@shop.example",
        ("twilio", "from" or "to") => "+4930123456",
        (_, "account") => "AC" + new string('0', 32),
        (_, "room") => "!abc:example.org",
        (_, "chat") => "123",
        _ => "example",
    };
}
