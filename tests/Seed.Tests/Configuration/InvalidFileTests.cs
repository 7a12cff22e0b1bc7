using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Configuration.Mirroring;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.Alerting;

namespace ClusterMonitor.Seed.Tests.Configuration;

/// <summary>Tests config files that are invalid.</summary>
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

        var checks = ReloadInvalidChecks();

        Assert.Equal(["db", "shop"], checks.Enabled.Select(check => check.Name));
        Assert.Equal(["db", "shop"], Service.List("checks").Items.Select(item => item.Name));
        Assert.False(checks.IsComplete);
        Assert.StartsWith(
            $"checks.conf is invalid (its entries are in effect, except core): {Folder.ChecksFile}:2:",
            Assert.Single(checks.Problems).Text);

        File.WriteAllText(Folder.ChecksFile, "shop = shop.example");
        checks = Files.Reload().Checks;
        Assert.Single(checks.Enabled);
        Assert.Empty(checks.Problems);
    }

    [Fact]
    public void Invalid_edit_adds_its_valid_checks_and_keeps_everything_else()
    {
        File.WriteAllText(Folder.ChecksFile, "broken = a.example\nchanged = a.example\nremoved = a.example");
        Files.Reload();

        foreach (var (text, source) in new[]
        {
            ("added = b.example\nbroken.htpp = b.example\nchanged = b.example", "checks.conf (broken)"), ("oops {", "checks.conf"),
        })
        {
            File.WriteAllText(Folder.ChecksFile, text);
            var checks = ReloadInvalidChecks();

            Assert.Equal(
                ["added b.example", "broken a.example", "changed a.example", "removed a.example"],
                checks.Enabled.Select(check => $"{check.Name} {check.Host}"));
            Assert.Equal(["added", "broken", "changed", "removed"], Service.List("checks").Items.Select(item => item.Name));
            Assert.Equal(source, checks.Problems[0].Source);
            Assert.True(checks.IsComplete);
        }
    }

    [Fact]
    public void Invalid_edit_adds_its_valid_rules_and_keeps_everything_else()
    {
        File.WriteAllText(
            Folder.RulesFile,
            $"rules {{ old.state = down, node-left.enabled = off, swap-storm.for = 7m }}, receivers.chat {{ {Webhook} }}");
        Files.Reload();

        File.WriteAllText(Folder.RulesFile, "rules { added.state = down, memory-full.enabled = off, swap-storm.for = soon }");
        var (rules, _, problems) = Files.Reload().Rules;

        Assert.Equal(["added", "old"], new[] { "added", "old", "node-left", "memory-full" }.Where(name => rules.Find(name) is not null));
        Assert.Equal(420_000, rules.Find("swap-storm")!.ForMs);
        Assert.Equal(["chat"], rules.Channels.ByName.Keys);
        Assert.Equal("rules.conf (rules.swap-storm)", Assert.Single(problems).Source);
        Assert.Equal(
            ["added", "memory-full", "node-left", "old", "swap-storm"],
            Service.List("rules").Items.Where(item => item.Source == ConfigItemSource.File).Select(item => item.Name));
    }

    [Fact]
    public void Problems_are_limited_and_hide_secrets()
    {
        File.WriteAllLines(Folder.ChecksFile, Enumerable.Range(0, 30).Select(i => $"c{i}.http = \"ftp://a.example/?token=s3cret\""));

        var checks = ReloadInvalidChecks();

        Assert.Empty(checks.Enabled);
        Assert.Equal(11, checks.Problems.Count);
        Assert.EndsWith("(and 19 more)", checks.Problems[^1].Text);
        Assert.All(checks.Problems, problem => Assert.DoesNotContain("s3cret", problem.Text));
    }

    [Fact]
    public void Valid_checks_of_the_stored_version_are_used_if_the_file_cannot_be_parsed()
    {
        File.WriteAllText(Folder.ChecksFile, "core { snmp = sw, community = ${?COMMUNITY} }\nshop = shop.example");
        var stored = new SharedFile(FileBundle.Read(Folder.ChecksFile, _ => "public", out _)!.Files, []);
        Store.Update("a", _ => [new(SharedFile.Kind, SharedFile.ChecksName, stored.Serialize())]);
        File.WriteAllText(Folder.ChecksFile, "oops {");

        var checks = ReloadInvalidChecks();

        Assert.Equal(["shop"], checks.Enabled.Select(check => check.Name));
        Assert.Equal("the last valid version is in effect, except core", checks.File.Effect);
    }

    [Fact]
    public void File_that_cannot_be_parsed_and_skipped_stored_entries_are_problems()
    {
        File.WriteAllText(Folder.ChecksFile, "oops {");
        Store.Update("test", _ => [new("checks", "a", "png = a"), new("checks", "b", "{"), new("routes", "c", "receivers = gone")]);

        var (rules, checks) = Files.Reload();

        Assert.Empty(checks.Enabled);
        Assert.Collection(
            checks.Problems,
            problem => Assert.StartsWith("checks.conf is invalid (none of its entries are in effect): ", problem.Text),
            problem => Assert.StartsWith("the stored entry checks/a is skipped: ", problem.Text),
            problem => Assert.Equal("checks/b", problem.Source));
        Assert.Equal([new("routes/c", "the stored entry routes/c is skipped: unknown receivers: gone")], rules.Problems);

        Delete("routes", "c");
        Assert.Empty(Files.Current.Rules.Problems);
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

        var (rules, file, problems) = Files.Reload().Rules;

        Assert.NotNull(rules.Find("mine"));
        Assert.Null(rules.Find("node-left"));
        Assert.Equal(DefaultRules.RuleSet.Find("filesystem-full")!.Definition, rules.Find("filesystem-full")!.Definition);
        Assert.Equal(["chat"], rules.Channels.ByName.Keys);
        Assert.Equal(
            ["b chat", "c chat"], rules.Routes.Select(r => $"{r.Rule.All[0]} {string.Join(',', r.Steps.SelectMany(s => s.Receivers))}"));
        Assert.Equal(
            ["grouping", "receivers.pager", "route 1", "rules.filesystem-full", "rules.typo"],
            file.Effect.Split("except ")[1].Split(", ").Order(StringComparer.Ordinal));
        Assert.Contains("cannot resolve ${PAGER_URL}", problems.Single(p => p.Source == "rules.conf (receivers.pager)").Text);
        Assert.Equal("chat", Assert.Single(Service.List("receivers").Items).Name);
    }

    [Theory]
    [InlineData("snmp = sw, community = s3cret", "core.community")]
    [InlineData("snmp = sw, user = ann, auth-password = s3cret-value, enabled = off", "core.auth-password")]
    [InlineData("""http = "https://a.example/", headers.Authorization = s3cret""", "core.headers.Authorization")]
    public void Exported_placeholder_is_rejected_and_does_not_override_the_stored_check(string body, string path)
    {
        Put("checks", "core", body);
        File.WriteAllText(Folder.ChecksFile, Service.Export("checks").Text["checks.".Length..]);

        var error = Assert.Throws<HoconException>(CreateChecksFile().Read);

        Assert.StartsWith($"{path} is the placeholder <secret>", error.Problem);
        Assert.Contains("<secret>", File.ReadAllLines(Folder.ChecksFile)[error.Origin.Line - 1]);
        Assert.Equal(ConfigItemSource.Store, Service.Get("checks", "core").Source);
    }

    private LoadedChecks ReloadInvalidChecks()
    {
        var checks = Files.Reload().Checks;
        Assert.NotNull(checks.File.Error);
        return checks;
    }
}
