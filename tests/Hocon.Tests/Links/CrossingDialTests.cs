using ClusterMonitor.Tests;

namespace Hocon.Tests.Links;

/// <summary>Seeds dial each other as soon as they know of each other, often at the same moment.</summary>
public sealed class CrossingDialTests : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly TestCertificates _certificates = new();
    private readonly List<ActorSystem> _seeds = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_seeds.Select(s => s.Terminate()));
        _certificates.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Two_seeds_that_dial_each_other_at_once_make_one_link()
    {
        var (north, south) = (Start("north"), Start("south"));

        // Both wait at the closed doors, so that the dials cross for certain.
        Task<Link>[] dials = [Dial(north, south), Dial(south, north)];
        north.Open(OpenDoor.Guard);
        south.Open(OpenDoor.Guard);
        var links = await Task.WhenAll(dials).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal([false, true], links.Select(link => link.IsDialled).Order());
    }

    private static Task<Link> Dial(PeerLinks from, PeerLinks to) =>
        from.WayToAsync(from.AddressOf(new HostPort(to.Own.Host, to.Own.Port)));

    private PeerLinks Start(string name)
    {
        var settings = SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0" }, HoconObject.Empty);
        var data = new DataFolder(Path.Combine(_folder.Path, name));
        _certificates.Install(data.SeedCertificate, name, PeerRoles.Seed);
        _seeds.Add(MonitorSystem.Start(AkkaConfig.ForSeed(settings, data), null));
        return PeerLinks.Of(_seeds[^1]);
    }
}
