using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outbound;
using ClusterMonitor.Seed.Configuration.Mirroring;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.Alerting;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.Configuration;

[LinuxOnly]
public sealed class UnreadableConfigTests : ConfigTestBase
{
    private const string Receiver = "receivers.push { type = ntfy, topic = x }";

    public UnreadableConfigTests()
    {
        Directory.CreateDirectory(EtcPath);
        Directory.CreateDirectory(Folder.SeedDirectory);
    }

    private string EtcPath => Path.Combine(Folder.Path, "etc");

    [Theory]
    [InlineData("")]
    [InlineData("include \"team\"")]
    public void A_file_in_an_inaccessible_directory_stays_in_effect_even_after_a_restart(string include)
    {
        var path = Write("rules.conf", include.Length > 0 ? include : Receiver);
        Write("team.conf", Receiver);
        var config = Start(path);

        WhileInaccessible(() =>
        {
            Synchronize(path, config);
            AssertReceiverIsKept(config.Reload().Rules, $"{path}: cannot read file");
            AssertReceiverIsKept(Start(path).Current.Rules, $"{path}: cannot read file");
        });

        Assert.Empty(config.Reload().Rules.Problems);
    }

    [Fact]
    public void An_inaccessible_include_stays_in_effect()
    {
        Write("team.conf", Receiver);
        File.WriteAllText(Folder.RulesFile, "include \"etc/team.conf\"");
        var config = Start(Folder.RulesFile);

        WhileInaccessible(() => AssertReceiverIsKept(config.Reload().Rules, "team.conf: cannot read file"));
    }

    [Fact]
    public void A_link_without_a_target_stays_in_effect()
    {
        var target = Write("rules.conf", Receiver);
        File.CreateSymbolicLink(Folder.RulesFile, target);
        var config = Start(Folder.RulesFile);

        File.Delete(target);

        AssertReceiverIsKept(config.Reload().Rules, $"it is a symbolic link to {target}, which does not exist");
    }

    [Fact]
    public void An_inaccessible_secret_keeps_its_value_and_is_reported()
    {
        var path = Write("token", "s3cret");
        File.WriteAllText(Folder.RulesFile, $"receivers.push {{ type = ntfy, topic = x, token = \"file:{path}\" }}");
        var config = Start(Folder.RulesFile);

        WhileInaccessible(() =>
        {
            AssertReceiverIsKept(config.Reload().Rules, $"cannot read secret file {path}");
            Assert.Equal("s3cret", SecretFileCache.Read(new Secret($"file:{path}"), _ => null));
        });

        Assert.Empty(config.Reload().Rules.Problems);
    }

    [Theory]
    [InlineData("rules.conf", false)]
    [InlineData("rules.conf", true)]
    [InlineData("team.conf", false)]
    [InlineData("team.conf", true)]
    public void A_file_that_disappears_with_its_entries_is_reported_until_it_exists_again(string name, bool isRestarted)
    {
        var path = Write("rules.conf", "include \"team\"");
        Write("team.conf", Receiver);
        var config = Start(path);

        File.Delete(Path.Combine(EtcPath, name));
        config = isRestarted ? Start(path) : config;

        var rules = config.Reload().Rules;
        Assert.Empty(rules.RuleSet.Receivers);
        Assert.Contains($"{name} is missing, which removes receiver push", Assert.Single(rules.Problems).Text, StringComparison.Ordinal);

        Write(name, "");
        Assert.Empty(config.Reload().Rules.Problems);
    }

    [Theory]
    [InlineData("shop = shop.example", 1)]
    [InlineData("# No checks", 0)]
    public void A_deleted_checks_file_is_reported_only_if_it_had_checks(string text, int expectedCount)
    {
        File.WriteAllText(Folder.ChecksFile, text);
        Files.Reload();

        File.Delete(Folder.ChecksFile);

        Assert.Equal(expectedCount, Files.Reload().Checks.Problems.Count);
    }

    private static void AssertReceiverIsKept(LoadedRules rules, string problem)
    {
        Assert.Single(rules.RuleSet.Receivers);
        Assert.Contains(problem, Assert.Single(rules.Problems).Text, StringComparison.Ordinal);
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(EtcPath, name);
        File.WriteAllText(path, text);
        return path;
    }

    private AlertingConfigService Start(string rulesPath)
    {
        var channels = new ChannelDependencies(TimeProvider.System, _ => null);
        var config = new AlertingConfigService(rulesPath, Folder.ChecksFile, channels, Store);
        config.Poll();
        Synchronize(rulesPath, config);
        return config;
    }

    /// <summary>Stores the last valid version, as a single seed does.</summary>
    private void Synchronize(string path, AlertingConfigService config)
    {
        var file = new MirroredFile(SharedFile.RulesName, path, () => Assert.Null(config.Rules.ReadLatest().Error));
        new FileMirror(file, Folder, Store, _ => null, NullLogger.Instance).Poll(new MirrorSeed("a", IsFirst: true, HasPeers: false));
    }

    /// <summary>Uses a symbolic link loop, which also makes the path inaccessible to root, unlike file permissions.</summary>
    private void WhileInaccessible(Action action)
    {
        Directory.Move(EtcPath, EtcPath + ".moved");
        File.CreateSymbolicLink(EtcPath, EtcPath);
        action();
        File.Delete(EtcPath);
        Directory.Move(EtcPath + ".moved", EtcPath);
    }
}
