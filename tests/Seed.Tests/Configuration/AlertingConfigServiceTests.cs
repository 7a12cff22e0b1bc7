using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Tests.Alerting;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class AlertingConfigServiceTests : ConfigTestBase
{
    [Fact]
    public void Missing_files_result_in_the_default_rules_and_no_checks()
    {
        var (rules, checks) = Files.Reload();

        Assert.Contains(rules.RuleSet.Rules, r => r.Name == "node-unreachable");
        Assert.Contains(rules.RuleSet.Rules, r => r.Name == "filesystem-full-soon" && r.Condition is TrendCondition);
        Assert.Empty(rules.RuleSet.Receivers);
        Assert.Empty(checks.Enabled);
        Assert.True(checks.IsComplete);
        Assert.Same(rules, Files.Reload().Rules);
        Assert.Same(checks, Files.Reload().Checks);
    }

    [Fact]
    public void A_file_applies_only_after_it_stops_changing()
    {
        File.WriteAllText(Folder.RulesFile, "receivers.push { type = ntfy, topic = x }");
        File.WriteAllText(Folder.ChecksFile, "shop = shop.example");
        Files.Poll();
        var before = Files.Current;
        Assert.Single(before.Rules.RuleSet.Receivers);
        Assert.Single(before.Checks.Enabled);

        File.WriteAllText(Folder.RulesFile, "");
        File.WriteAllText(Folder.ChecksFile, "");
        Files.Poll();
        Assert.Equal(before, Files.Current);

        File.WriteAllText(Folder.RulesFile, "receivers { push { type = ntfy, topic = x }, pull { type = ntfy, topic = y } }");
        File.WriteAllText(Folder.ChecksFile, "shop = shop.example\ndb = db.example");
        Files.Poll();
        Assert.Equal(before, Files.Current);

        Files.Poll();
        Assert.Equal((2, 2), (Files.Current.Rules.RuleSet.Receivers.Count, Files.Current.Checks.Enabled.Count));
    }

    [Fact]
    public void A_request_during_a_write_does_not_change_the_checks_or_their_last_valid_version()
    {
        File.WriteAllText(Folder.ChecksFile, "shop = shop.example");
        var before = Files.Reload().Checks;

        File.WriteAllText(Folder.ChecksFile, "");
        Assert.Empty(Service.List("checks").Items);
        Assert.Same(before, Files.Current.Checks);

        File.WriteAllText(Folder.ChecksFile, "oops {");
        Assert.Equal("shop", Assert.Single(Files.Reload().Checks.Enabled).Name);
    }

    [Fact]
    public void The_snapshot_is_read_without_accessing_the_files()
    {
        File.WriteAllText(Folder.RulesFile, "rules.mine.state = down");
        Files.Poll();
        File.Delete(Folder.RulesFile);

        Put("rules", "stored", "state = down");

        Assert.NotNull(Files.Current.Rules.RuleSet.Find("mine"));
        Assert.NotNull(Files.Current.Rules.RuleSet.Find("stored"));
    }

    [Fact]
    public void A_change_to_an_included_file_applies()
    {
        File.WriteAllText(Folder.ChecksFile, "include \"team\"");
        Assert.Empty(Files.Reload().Checks.Enabled);

        File.WriteAllText(Path.Combine(Folder.Path, "team.conf"), "shop = shop.example");

        Assert.Equal("shop", Assert.Single(Files.Reload().Checks.Enabled).Name);
    }

    [Fact]
    [LinuxOnly]
    public void The_definition_of_a_receiver_changes_with_its_secret_file()
    {
        var secret = Path.Combine(Folder.Path, "token");
        File.WriteAllText(secret, "old");
        File.WriteAllText(Folder.RulesFile, $"receivers.push {{ type = ntfy, topic = x, token = \"file:{secret}\" }}");
        var before = Files.Reload().Rules;
        Assert.Same(before, Files.Reload().Rules);

        File.WriteAllText(secret, "newer");
        var after = Files.Reload().Rules;

        Assert.NotEqual(before.RuleSet.Channels.ByName["push"].Definition, after.RuleSet.Channels.ByName["push"].Definition);
        Assert.Same(after, Files.Reload().Rules);
    }

    [Fact]
    public void An_unexpected_exception_is_reported_and_keeps_the_previous_rules()
    {
        var channels = new ChannelDependencies(TimeProvider.System, _ => throw new NotSupportedException());
        var config = new AlertingConfigService(Folder.RulesFile, Folder.ChecksFile, channels, Store);
        var problems = TestProblems.Create();
        var loop = problems.CreateLoop("config reload");
        WriteAndPoll("rules.first.state = down");

        WriteAndPoll("rules.second.state = ${STATE}");
        Assert.Contains("internal error (NotSupportedException)", problems.GetWarning(), StringComparison.Ordinal);
        Assert.NotNull(config.LastLoaded!.Rules.RuleSet.Find("first"));

        WriteAndPoll("rules.corrected.state = down");
        Assert.Empty(problems.GetAll());
        Assert.NotNull(config.Current.Rules.RuleSet.Find("corrected"));

        void WriteAndPoll(string text)
        {
            File.WriteAllText(Folder.RulesFile, text);
            loop.RunOnce(config.Poll);
            loop.RunOnce(config.Poll);
        }
    }

    [Fact]
    public void An_unrelated_stored_change_does_not_reload_an_invalid_file()
    {
        File.WriteAllText(Folder.RulesFile, "rules {");
        var before = Files.Reload().Rules;

        Put("checks", "db", "ping = db.example");

        Assert.Same(before, Files.Reload().Rules);
    }
}
