using ClusterMonitor.Seed.Tests.Alerting;
using ClusterMonitor.Seed.Tests.Configuration;

namespace ClusterMonitor.Seed.Tests.Common.Health;

public sealed class ConfigProblemTests : ConfigTestBase
{
    private const string Webhook = """type = webhook, url = "https://chat.example/hook" """;

    [Theory]
    [InlineData("checks", "a = a.example", "a = other.example, b.htp = b.example")]
    [InlineData("receivers", $"receivers.a {{ {Webhook} }}", "receivers.b.type = gotfy")]
    [InlineData("routes", "routes = [{ receivers = [] }]", "routes = [{ receivers = gone }, { receivers = [] }]")]
    public void Invalid_file_is_listed_with_its_last_valid_entries(string kind, string valid, string invalid)
    {
        var path = kind == "checks" ? Folder.ChecksFile : Folder.RulesFile;
        File.WriteAllText(path, invalid);
        Assert.Equal(kind == "receivers" ? 0 : 1, Service.List(kind).Items.Count);

        File.WriteAllText(path, valid);
        Files.Reload();
        var expected = Assert.Single(Service.List(kind).Items);

        File.WriteAllText(path, invalid);
        Assert.Equal(expected, Assert.Single(Service.List(kind).Items));
    }

    [Fact]
    public void File_is_listed_when_a_stored_receiver_makes_it_valid()
    {
        File.WriteAllText(Folder.RulesFile, "routes = [{ receivers = chat }]");
        Assert.Empty(Service.List("routes").Items);

        Put("receivers", "chat", Webhook);

        Assert.Equal("file-1", Assert.Single(Service.List("routes").Items).Name);
    }

    [Fact]
    public void Stored_route_with_an_unknown_receiver_has_a_problem()
    {
        File.WriteAllText(Folder.RulesFile, $"receivers.pager {{ {Webhook} }}");
        Put("receivers", "chat", Webhook);
        Put("routes", "a", "receivers = pager");
        Put("routes", "b", "receivers = chat, escalate = [{ receivers = pager }]");
        Put("routes", "c", "receivers = []");
        Assert.All(Service.List("routes").Items, item => Assert.Empty(item.Problem));

        File.Delete(Folder.RulesFile);

        Assert.Equal(
            ["skipped: unknown receivers: pager", "ignores unknown receivers: pager", ""],
            Service.List("routes").Items.Select(item => item.Problem));
        Assert.Equal("skipped: unknown receivers: pager", Service.Get("routes", "a").Problem);
        Assert.Equal(2, CreateRulesFile().ReadOrDefault().Routes.Length);
    }

    [Fact]
    public void Stored_route_whose_receiver_is_invalid_is_skipped()
    {
        Store.Update("test", _ => [new("receivers", "chat", "type = gotfy"), new("routes", "a", "receivers = chat")]);

        Assert.Equal("skipped: unknown receivers: chat", Service.Get("routes", "a").Problem);
    }

    [Theory]
    [InlineData("""headers.X-Id = "a\r\nX-Other: b" """, "headers.X-Id")]
    [InlineData("""response-headers.X-Id = "a\n" """, "response-headers.X-Id")]
    public void Check_header_with_a_line_break_is_rejected(string header, string field)
    {
        var error = PutInvalid("checks", "a", $"http = \"https://a.example/\", {header}");

        Assert.Equal(field, error.Field);
        Assert.Contains("must not contain a line break", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""http = "https://a.example/", headers."Authorization: Bearer s3cret" = "" """, "headers")]
    [InlineData("""http = "https://a.example/", response-headers."X\ns3cret" = [a]""", "response-headers")]
    [InlineData("snmp = sw, user = ann, auth-protocol = s3cret", "auth-protocol")]
    public void Misplaced_secret_is_rejected_without_being_repeated(string body, string field)
    {
        var error = PutInvalid("checks", "a", body);

        Assert.Equal(field, error.Field);
        Assert.DoesNotContain("s3cret", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"\"", "got an empty string")]
    [InlineData("\"a\\nb\"", "got a string with a line break")]
    [InlineData("[a]", "got a list")]
    public void Invalid_receiver_string_is_explained(string account, string expected) =>
        Assert.Contains(expected, PutInvalid("receivers", "a", $"type = twilio, account = {account}").Message, StringComparison.Ordinal);
}
