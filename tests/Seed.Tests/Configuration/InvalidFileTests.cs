using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Checks.Definitions;
using ClusterMonitor.Seed.Configuration.Mirroring;
using ClusterMonitor.Seed.Configuration.Store;

namespace ClusterMonitor.Seed.Tests.Configuration;

/// <summary>Tests config files that are invalid and have no usable valid version.</summary>
public sealed class InvalidFileTests : ConfigTestBase
{
    private const string Webhook = """type = webhook, url = "https://chat.example/hook" """;

    [Theory]
    [InlineData("core { snmp = sw, community = ${?COMMUNITY} }")]
    [InlineData("core { snmp = sw, community = ${COMMUNITY}, labels.a = x-${OTHER} }")]
    [InlineData("core = [1]")]
    public void Invalid_check_does_not_stop_the_others(string invalid)
    {
        File.WriteAllText(Folder.ChecksFile, $"db = ${{?DB}}db.example\n{invalid}\nshop = shop.example");
        var file = CreateChecksFile();

        Assert.Equal(["db", "shop"], ReloadInvalid(file));
        Assert.Equal(["db", "shop"], Service.List("checks").Items.Select(item => item.Name));
        Assert.False(file.IsComplete);
        Assert.StartsWith(
            $"checks.conf is invalid (its entries are in effect, except core): {Folder.ChecksFile}:2:", Assert.Single(file.Problems));

        File.WriteAllText(Folder.ChecksFile, "shop = shop.example");
        Assert.Null(file.ReloadIfChanged());
        Assert.Single(file.ReloadIfChanged()!);
        Assert.Empty(file.Problems);
    }

    [Fact]
    public void Valid_checks_of_the_stored_version_are_used_if_the_file_cannot_be_parsed()
    {
        File.WriteAllText(Folder.ChecksFile, "core { snmp = sw, community = ${?COMMUNITY} }\nshop = shop.example");
        var stored = new SharedFile(FileBundle.Read(Folder.ChecksFile, _ => "public", out _)!.Files, []);
        Store.Update("a", _ => [new(SharedFile.Kind, SharedFile.ChecksName, stored.Serialize())]);
        File.WriteAllText(Folder.ChecksFile, "oops {");
        var file = CreateChecksFile();

        Assert.Equal(["shop"], ReloadInvalid(file));
        Assert.Equal("the last valid version is in effect, except core", file.Effect);
    }

    [Fact]
    public void File_that_cannot_be_parsed_and_skipped_stored_entries_are_problems()
    {
        File.WriteAllText(Folder.ChecksFile, "oops {");
        Store.Update("test", _ => [new("checks", "a", "png = a"), new("checks", "b", "{"), new("routes", "c", "receivers = gone")]);
        var (checks, rules) = (CreateChecksFile(), CreateRulesFile());

        Assert.Empty(ReloadInvalid(checks));
        rules.ReloadIfChanged();

        Assert.Collection(
            checks.Problems,
            problem => Assert.StartsWith("checks.conf is invalid (none of its entries are in effect): ", problem),
            problem => Assert.Matches(@"^the stored entry checks/a is skipped: .* \(and 1 more\)$", problem));
        Assert.Equal(["the stored entry routes/c is skipped: unknown receivers: gone"], rules.Problems);

        Delete("routes", "c");
        rules.ReloadIfChanged();
        Assert.Empty(rules.Problems);
    }

    [Fact]
    public void Invalid_entries_in_the_rules_file_do_not_stop_the_others()
    {
        File.WriteAllText(Folder.RulesFile, $$"""
            rules { mine.state = down, typo.stat = down, filesystem-full.above = much, node-left.enabled = off }
            receivers { chat { {{Webhook}} }, pager { type = webhook, url = ${PAGER_URL} } }
            routes = [
              { match.rule = a, receivers = pager }
              { match.rule = b, receivers = [pager, chat], escalate = [{ receivers = pager }] }
              { match.rule = c, receivers = chat }
            ]
            grouping.wait = soon
            """);
        var file = CreateRulesFile();

        Assert.Throws<HoconException>(file.ReloadIfChanged);
        var rules = file.ReloadIfChanged()!;

        Assert.Null(file.ReloadIfChanged());
        Assert.NotNull(rules.Find("mine"));
        Assert.Null(rules.Find("node-left"));
        Assert.Equal(DefaultRules.RuleSet.Find("filesystem-full")!.Definition, rules.Find("filesystem-full")!.Definition);
        Assert.Equal(["chat"], rules.Channels.ByName.Keys);
        Assert.Equal(
            ["b chat", "c chat"], rules.Routes.Select(r => $"{r.Rule.All[0]} {string.Join(',', r.Steps.SelectMany(s => s.Receivers))}"));
        Assert.Equal(
            ["grouping", "receivers.pager", "route 1", "rules.filesystem-full", "rules.typo"],
            file.Effect.Split("except ")[1].Split(", ").Order(StringComparer.Ordinal));
        Assert.Contains("cannot resolve ${PAGER_URL}", Assert.Single(file.Problems));
        Assert.Equal("chat", Assert.Single(Service.List("receivers").Items).Name);
    }

    [Theory]
    [InlineData("snmp = sw, community = s3cret", "core.community")]
    [InlineData("snmp = sw, user = ann, auth-password = s3cret-value, enabled = off", "core.auth-password")]
    [InlineData("""http = "https://a.example/", headers.Authorization = s3cret""", "core.headers.Authorization")]
    public void Exported_placeholder_is_rejected_and_does_not_override_the_stored_check(string body, string path)
    {
        Put("checks", "core", body);
        File.WriteAllText(Folder.ChecksFile, Service.Export("checks").Text);

        var error = Assert.Throws<HoconException>(CreateChecksFile().Read);

        Assert.StartsWith($"{path} is the placeholder <secret>", error.Problem);
        Assert.Contains("<secret>", File.ReadAllLines(Folder.ChecksFile)[error.Origin.Line - 1]);
        Assert.Equal(ConfigItemSource.Store, Service.Get("checks", "core").Source);
    }

    private static IEnumerable<string> ReloadInvalid(ChecksFile file)
    {
        Assert.Throws<HoconException>(file.ReloadIfChanged);
        return file.ReloadIfChanged()!.Select(check => check.Name);
    }
}
