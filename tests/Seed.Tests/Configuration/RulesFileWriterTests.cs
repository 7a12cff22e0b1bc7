using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class RulesFileWriterTests : ConfigTestBase
{
    [Fact]
    public void Appends_a_rule_without_changing_existing_content_and_rejects_a_duplicate()
    {
        const string ExistingRules = "# mine\r\nrules.disk { metric = system.filesystem.utilization, above = 80% } # no line end";
        File.WriteAllText(Folder.RulesFile, ExistingRules);
        AddRule("twice\nyesterday");
        var text = File.ReadAllText(Folder.RulesFile);
        Assert.StartsWith(ExistingRules + "\n", text, StringComparison.Ordinal);
        Assert.Contains("# twice yesterday\nrules.cpu-high {", text, StringComparison.Ordinal);
        Assert.Equal("90%", Assert.IsType<HoconScalar>(HoconFile.Read(Folder.RulesFile, _ => null).Find("rules.cpu-high.above")).Text);

        Assert.Contains("rules.cpu-high already exists", Assert.Throws<UserError>(() => AddRule()).Message, StringComparison.Ordinal);
        Assert.Equal(text, File.ReadAllText(Folder.RulesFile));
    }

    [Fact]
    public void Rejects_the_name_of_a_stored_entry()
    {
        Put("rules", "cpu-high", "state = down");
        Assert.Contains("rules/cpu-high already exists", Assert.Throws<UserError>(() => AddRule()).Message, StringComparison.Ordinal);
        Assert.False(File.Exists(Folder.RulesFile));
    }

    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void Preserves_the_encoding_of_the_rules_file(string encoding)
    {
        File.WriteAllText(Folder.RulesFile, "# Größe\r\n", Encoding.GetEncoding(encoding));
        AddRule("Größe");
        Assert.StartsWith("# Größe\r\n\n# ", File.ReadAllText(Folder.RulesFile), StringComparison.Ordinal);
        Assert.NotNull(HoconFile.Read(Folder.RulesFile, _ => null).Find("rules.cpu-high"));
    }

    [Fact]
    [LinuxOnly]
    public void Writes_to_the_target_when_the_rules_file_is_a_symbolic_link()
    {
        var targetPath = Path.Combine(Folder.Path, "mine.conf");
        File.WriteAllText(targetPath, "# mine\n");
        File.CreateSymbolicLink(Folder.RulesFile, targetPath);
        AddRule();
        Assert.Contains("rules.cpu-high", File.ReadAllText(targetPath), StringComparison.Ordinal);
        Assert.Equal(targetPath, new FileInfo(Folder.RulesFile).LinkTarget);
    }

    [Theory]
    [InlineData("{ rules.disk { metric = system.filesystem.utilization, above = 80% } }\n", "rules.conf:4")]
    [InlineData("rules {", "rules.conf")]
    public void Reports_an_error_and_leaves_the_file_unchanged_when_a_rule_cannot_be_appended(string content, string location)
    {
        File.WriteAllText(Folder.RulesFile, content);
        var error = Assert.Throws<HoconException>(() => AddRule()).Message;
        Assert.Contains(location, error, StringComparison.Ordinal);
        Assert.DoesNotContain("proposed", error, StringComparison.Ordinal);
        Assert.Equal(content, File.ReadAllText(Folder.RulesFile));
    }

    private void AddRule(string comment = "") =>
        new RulesFileWriter(Folder.RulesFile, _ => null, NotificationTestData.CreateDependencies(), Store)
            .Add("rules", "cpu-high", HoconReader.Read("metric = system.cpu.utilization, above = 90%", "rule"), comment);
}
