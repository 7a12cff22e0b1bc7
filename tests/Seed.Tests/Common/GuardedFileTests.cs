using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outbound;
using ClusterMonitor.Seed.ControlPlane.Store;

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
    [LinuxOnly]
    public async Task Rules_and_their_secrets_stay_in_effect_while_their_mount_hangs()
    {
        var secret = Write("url", "https://hooks.example/token");
        var path = Write("rules.conf", $"rules.mine {{ state = down }}, receivers.ops {{ type = webhook, url = \"file:{secret}\" }}");
        var file = new RulesFile(path, _ => null, new ChannelDependencies(TimeProvider.System, _ => null), StaticConfigSource.Empty);
        Assert.NotNull(file.ReloadIfChanged());

        await HangAsync(path);
        await HangAsync(secret);
        file.ReloadIfChanged();
        var error = Assert.Throws<HoconException>(file.ReloadIfChanged);

        Assert.Contains("the file system is not responding", error.Message, StringComparison.Ordinal);
        Assert.NotNull(file.ReloadIfChanged()!.Find("mine"));
        Assert.Single(file.Problems);
        Assert.Equal("https://hooks.example/token", SecretFileCache.Read(new Secret($"file:{secret}"), _ => null));
    }

    [Fact]
    public async Task Checks_stay_in_effect_while_their_mount_hangs()
    {
        var path = Write("checks.conf", "shop { tcp = \"shop.example:443\" }");
        var file = new ChecksFile(path, _ => null, StaticConfigSource.Empty);
        Assert.Single(file.ReloadIfChanged()!);

        await HangAsync(path);
        file.ReloadIfChanged();
        Assert.Throws<HoconException>(file.ReloadIfChanged);

        Assert.Single(file.ReloadIfChanged()!);
        Assert.Single(file.Problems);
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

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }
}
