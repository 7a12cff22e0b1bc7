using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Notifications;
using ClusterMonitor.Seed.Tests.Configuration;

namespace ClusterMonitor.Seed.Tests.Notifications;

public sealed class ChannelCatalogTests : ConfigTestBase
{
    private static readonly string[] CommonKeys = ["type", "timeout", "enabled", "restricted", "quiet", "zone", "report"];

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
                Assert.Single(Read(type, $"{field.Key} = {value}").ByName);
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

    private ReceiverSet Read(string type, string extra, string omit = "")
    {
        var required = ChannelCatalog.Types[type].Fields.Where(field => !field.IsOptional && field.Key != omit)
            .Select(field => $"{field.Key} = {System.Text.Json.JsonSerializer.Serialize(GetExample(type, field))}");
        var text = $"test {{ type = {type}\n{string.Join('\n', required)}\n{extra} }}";
        return ReceiverSet.Read(HoconReader.Read(text, "test"), NotificationTestData.CreateDependencies());
    }

    private string GetExample(string type, FieldDefinition field) => (type, field.Key) switch
    {
        _ when field.IsSecret => "env:SECRET",
        (_, "url") => "https://service.example",
        (_, "file" or "command") => Path.Combine(Folder.Path, "file"),
        ("email", "from" or "to") => "ops@shop.example",
        ("twilio", "from" or "to") => "+4930123456",
        (_, "account") => "AC" + new string('0', 32),
        (_, "room") => "!abc:example.org",
        (_, "chat") => "123",
        _ => "example",
    };
}
