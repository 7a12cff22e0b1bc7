using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outbound;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.Alerting;

namespace ClusterMonitor.Seed.Tests.Common;

/// <summary>A call for a path that never returns stands in for a hung mount.</summary>
public sealed class GuardedFileTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("guarded-");
    private readonly ManualResetEventSlim _mountResponds = new();

    public void Dispose()
    {
        _mountResponds.Set();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public void A_path_with_a_null_character_is_unreadable() => Assert.Equal(FileStamp.Unreadable, GuardedFile.GetStamp("/run/a\0b"));

    [Fact]
    [LinuxOnly]
    public async Task Rules_and_their_secrets_stay_in_effect_while_their_mount_hangs()
    {
        var secret = Write("url", "https://hooks.example/token");
        var path = Write("rules.conf", $"rules.mine {{ state = down }}, receivers.ops {{ type = webhook, url = \"file:{secret}\" }}");
        var config = CreateConfig();
        config.Poll();

        await HangAsync(path);
        await HangAsync(secret);
        var rules = config.Reload().Rules;

        Assert.Contains("the file system is not responding", rules.File.ErrorMessage, StringComparison.Ordinal);
        Assert.NotNull(rules.RuleSet.Find("mine"));
        Assert.Single(rules.Problems);
        Assert.Equal("https://hooks.example/token", SecretFileCache.Read(new Secret($"file:{secret}"), _ => null));
    }

    [Fact]
    public async Task Checks_stay_in_effect_while_their_mount_hangs()
    {
        var path = Write("checks.conf", "shop { tcp = \"shop.example:443\" }");
        var config = CreateConfig();
        config.Poll();

        await HangAsync(path);
        var checks = config.Reload().Checks;

        Assert.Single(checks.Enabled);
        Assert.Single(checks.Problems);
    }

    [Fact]
    public void A_call_that_does_not_return_times_out_and_is_not_repeated()
    {
        var path = Path.Combine(_folder.FullName, "hung");

        Assert.False(GuardedFile.TryRun(path, () => _mountResponds.Wait(Timeout.Infinite), out _));
        Assert.False(GuardedFile.TryRun(path, () => true, out _));
    }

    private Task<TaskCanceledException> HangAsync(string path) => Assert.ThrowsAsync<TaskCanceledException>(
        () => GuardedFile.RunAsync(path, () => _mountResponds.Wait(Timeout.Infinite), new CancellationToken(canceled: true)));

    private AlertingConfigService CreateConfig() => new(
        Path.Combine(_folder.FullName, "rules.conf"),
        Path.Combine(_folder.FullName, "checks.conf"),
        new ChannelDependencies(TimeProvider.System, _ => null),
        StaticConfigSource.Empty);

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }
}
