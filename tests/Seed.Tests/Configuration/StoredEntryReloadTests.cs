using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Configuration.Mirroring;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.Alerting;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class StoredEntryReloadTests : ConfigTestBase
{
    private const string Webhook = """type = webhook, url = "https://chat.example/hook" """;

    [Fact]
    public void Default_rule_can_be_overridden_disabled_and_reset()
    {
        Put("rules", "filesystem-full", "above = 80%, overrides.db-1.above = 99%");
        var rule = FindRule()!;
        Assert.Equal((0.8, 0.99), (GetThreshold(rule, "web-1"), GetThreshold(rule, "db-1")));

        Put("rules", "filesystem-full", "enabled = off");
        Assert.Null(FindRule());

        Assert.Equal(ConfigItemSource.Default, Delete("rules", "filesystem-full").Item.Source);
        Assert.Equal(0.97, GetThreshold(FindRule()!, "db-1"));
        Assert.Equal(QueryRefusal.Conflict, Assert.Throws<ConfigError>(() => Delete("rules", "filesystem-full")).Reason);

        Rule? FindRule() => Files.Current.Rules.RuleSet.Find("filesystem-full");

        static double GetThreshold(Rule rule, string node) =>
            ((ThresholdCondition)rule.ResolveFor(node, new Dictionary<string, string>())!.Condition).Threshold;
    }

    [Fact]
    public void Routes_of_the_file_come_first_and_stored_routes_are_sorted_by_order_and_name()
    {
        Put("receivers", "chat", Webhook);
        Assert.Equal<string>(["chat"], Assert.Single(CreateRulesFile().ReadOrDefault().Routes).Steps[0].Receivers);

        File.WriteAllText(Folder.RulesFile, "routes = [{ match.rule = file-1, receivers = chat }]");
        Put("routes", "a", "order = 1, match.rule = a, receivers = chat");
        Put("routes", "c", "match.rule = c, receivers = chat");
        Put("routes", "b", "match.rule = b, receivers = chat");

        string[] expected = ["file-1", "b", "c", "a"];
        Assert.Equal(expected, CreateRulesFile().Read().Routes.Select(route => route.Rule.All[0]));
        Assert.Equal(expected, Service.List("routes").Items.Select(item => item.Name));
    }

    [Fact]
    public void Invalid_rules_file_keeps_its_last_content_and_does_not_block_stored_entries()
    {
        File.WriteAllText(Folder.RulesFile, "rules.from-file.state = down");
        Files.Reload();
        File.WriteAllText(Folder.RulesFile, "rules {");
        Files.Reload();

        Put("rules", "stored", "state = down");
        var rules = Files.Current.Rules;

        Assert.NotNull(rules.RuleSet.Find("from-file"));
        Assert.NotNull(rules.RuleSet.Find("stored"));
        Assert.Contains(Folder.RulesFile, rules.File.ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public void Files_that_are_invalid_at_startup_are_replaced_by_their_last_valid_version()
    {
        var include = Path.Combine(Folder.Path, "team.conf");
        File.WriteAllText(include, $"receivers.chat {{ {Webhook} }}");
        File.WriteAllText(Folder.RulesFile, "include \"team\"\ninclude \"later\"");
        File.WriteAllText(Folder.ChecksFile, "shop = shop.example");
        Share(SharedFile.RulesName, Folder.RulesFile);
        Share(SharedFile.ChecksName, Folder.ChecksFile);
        foreach (var path in new[] { include, Path.Combine(Folder.Path, "later.conf"), Folder.ChecksFile })
        {
            File.WriteAllText(path, "oops {");
        }

        var (rules, checks) = Files.Reload();

        Assert.NotNull(rules.File.Error);
        Assert.NotNull(checks.File.Error);
        Assert.Equal(["chat"], rules.RuleSet.Channels.ByName.Keys);
        Assert.Equal("shop", Assert.Single(checks.Enabled).Name);
        Assert.Equal(["chat", "shop"], Service.List("receivers").Items.Concat(Service.List("checks").Items).Select(item => item.Name));
        Assert.Throws<HoconException>(CreateRulesFile().Read);

        void Share(string name, string path) => Store.Update(
            "a", _ => [new(SharedFile.Kind, name, new SharedFile(FileBundle.Read(path, _ => null, out var _)!.Files, []).Serialize())]);
    }

    [Fact]
    public void Rules_file_becomes_valid_when_the_receiver_of_its_route_is_stored()
    {
        File.WriteAllText(Folder.RulesFile, "routes = [{ receivers = chat }]");
        Assert.NotNull(Files.Reload().Rules.File.Error);

        Put("receivers", "chat", Webhook);
        var rules = Files.Reload().Rules;

        Assert.Null(rules.File.Error);
        Assert.False(Assert.Single(rules.RuleSet.Routes).IsDefault);
    }

    [Fact]
    public void Stored_route_keeps_its_other_receivers_when_one_is_removed_from_the_file()
    {
        Put("receivers", "chat", Webhook);
        Store.Update("test", _ => [new("routes", "all", "receivers = [chat, gone]")]);

        var rules = Files.Reload().Rules.RuleSet;

        var route = Assert.Single(rules.Routes);
        Assert.False(route.IsDefault);
        Assert.Equal("chat", Assert.Single(Assert.Single(route.Steps).Receivers));
        Assert.Contains("routes/all ignores unknown receivers: gone", rules.Warnings);
    }

    [Fact]
    public void Invalid_or_shadowed_entry_is_skipped_with_a_warning()
    {
        Store.Update("test", _ =>
        [
            new("rules", "corrupt", "{"), new("rules", "shadowed", "state = up"), new("rules", "valid", "state = down"),
            new("routes", "orphan", "receivers = gone"),
        ]);
        File.WriteAllText(Folder.RulesFile, "rules.shadowed { state = down, severity = info }");

        var rules = CreateRulesFile().Read();

        Assert.NotNull(rules.Find("valid"));
        Assert.Equal(Severity.Info, rules.Find("shadowed")!.Severity);
        Assert.Collection(
            rules.Warnings,
            warning => Assert.Contains("rules/corrupt is skipped", warning, StringComparison.Ordinal),
            warning => Assert.Contains("rules/shadowed is ignored", warning, StringComparison.Ordinal),
            warning => Assert.Contains("routes/orphan is skipped", warning, StringComparison.Ordinal));
        Assert.Equal(ConfigItemSource.File, Delete("rules", "shadowed").Item.Source);
        Assert.Null(Delete("rules", "corrupt").Item);
    }

    [Fact]
    public void Stored_checks_are_applied_while_the_checks_file_is_invalid()
    {
        File.WriteAllText(Folder.ChecksFile, "shop {");
        Files.Reload();

        Put("checks", "db", "ping = db.example");
        var checks = Files.Current.Checks;
        Assert.Equal("db", Assert.Single(checks.Enabled).Name);
        Assert.False(checks.IsComplete);
        Assert.NotNull(checks.File.Error);

        File.WriteAllText(Folder.ChecksFile, "shop = shop.example");
        checks = Files.Reload().Checks;
        Assert.Equal(["db", "shop"], checks.Enabled.Select(check => check.Name));
        Assert.Equal(("", true), (checks.File.ErrorMessage, checks.IsComplete));
    }

    [Fact]
    public void Cost_of_a_change_grows_at_most_linearly_and_unchanged_entries_are_not_parsed_again()
    {
        var small = MeasureAllocations(200, 50);
        var large = MeasureAllocations(1_999, 500);

        Assert.InRange(large, 1, 10 * small);

        long MeasureAllocations(int checkCount, int ruleCount)
        {
            Store.Update("test", _ =>
            [
                .. Enumerable.Range(0, checkCount).Select(i => new ConfigChange("checks", $"c{i}", $"ping = host-{i}.example")),
                .. Enumerable.Range(0, ruleCount).Select(i => new ConfigChange("rules", $"r{i}", $"metric = custom, above = {i}")),
            ]);
            var before = Change();
            var start = GC.GetAllocatedBytesForCurrentThread();
            var after = Change();
            var allocated = GC.GetAllocatedBytesForCurrentThread() - start;
            Assert.Same(before.Check, after.Check);
            Assert.Same(before.Rule, after.Rule);
            return allocated;
        }

        (object Check, object Rule) Change()
        {
            Put("checks", "changed", "ping = a.example");
            Put("rules", "changed", "state = down");
            var (rules, checks) = Files.Current;
            return (checks.Enabled[0], rules.RuleSet.Find("r0")!);
        }
    }
}
