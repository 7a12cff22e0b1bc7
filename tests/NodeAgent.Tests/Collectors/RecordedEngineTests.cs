using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Replays the responses of Docker 26.1, Podman 5.4 and systemd 257 on Debian 13.</summary>
[LinuxOnly]
public sealed class RecordedEngineTests : IDisposable
{
    private const long FirstBoot = 1_799_120_780;
    private const long SecondBoot = 1_799_121_380;
    private const int UptimeSeconds = 400;

    private static readonly string Fixtures = Path.Combine(AppContext.BaseDirectory, "Fixtures", "debian-13-containers");

    private readonly KernelTree _tree = new KernelTree().WithFile("proc/uptime", $"{UptimeSeconds}.00 1.00\n");

    public void Dispose() => _tree.Dispose();

    /// <summary>The containers killed, slowstop, stopped and pstopped were stopped by a user.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Crashes_are_distinguished_from_manual_stops_with_or_without_events(bool hasEvents)
    {
        var report = await QueryAsync("faults", FirstBoot, hasEvents);
        Assert.Equal(["crashed: it crashed with exit code 3", "pcrashed: it crashed with exit code 3"], GetCrashes(report, FirstBoot));
    }

    [Fact]
    public async Task OOM_kills_are_found_with_their_limits()
    {
        var report = await QueryAsync("faults", FirstBoot, hasEvents: true);
        var kills = report.Events.Where(e => e.Action == ContainerAction.OomKill)
            .Select(e => (e.Name, report.Containers.Single(c => c.Id == e.Id).MemoryLimitBytes));
        Assert.Equal([("hungry", 16L << 20), ("phungry", 16L << 20)], kills);
    }

    [Fact]
    public async Task Failed_starts_are_found_after_a_reboot()
    {
        Assert.Collection(
            GetCrashes(await QueryAsync("after-panic", SecondBoot, hasEvents: false), SecondBoot),
            crash => Assert.Equal("crashed: it crashed with exit code 3", crash),
            crash => Assert.Matches("^shop: .*address already in use$", crash),
            crash => Assert.Matches("^sidecar: .*cannot join network", crash));
    }

    [Fact]
    public void Quadlet_that_was_stopped_is_not_a_crash_although_its_unit_failed()
    {
        var crashed = Assert.Single(QuadletReader.Parse(File.ReadAllText($"{Fixtures}/quadlet-crashed.txt")));
        Assert.Equal(("blog", "it crashed with exit code 139 (user unit blog.service)"), (crashed.Name, crashed.Exit?.Reason));
        Assert.Empty(QuadletReader.Parse(File.ReadAllText($"{Fixtures}/quadlet-stopped.txt")));
    }

    private static IEnumerable<string> GetCrashes(EngineReport report, long bootTime)
    {
        var recent = new RestartTracker();
        recent.Update(report, bootTime + UptimeSeconds);
        return new CrashTracker(path: null).Update(report, recent, bootTime + UptimeSeconds).Select(c => $"{c.Name}: {c.Reason}").Order();
    }

    private static string? Respond(string prefix, string target)
    {
        var path = target.Split('?')[0].Split('/') switch
        {
            [.., "containers", "json"] => $"{prefix}-list.json",
            [.., "containers", var id, "json"] => $"{prefix}-{id[..12]}.json",
            [.., "events"] => $"{prefix}-events.ndjson",
            _ => null,
        };
        return File.Exists(path) ? File.ReadAllText(path) : null;
    }

    private async Task<EngineReport> QueryAsync(string state, long bootTime, bool hasEvents)
    {
        using var docker = new FakeContainerEngine(
            target => Respond($"{Fixtures}/{state}/docker", target), $"{_tree.Root}/run/docker.sock", "Api-Version: 1.45\r\n");
        using var podman = new FakeContainerEngine(
            target => Respond($"{Fixtures}/{state}/podman", target),
            $"{_tree.Root}/run/podman/podman.sock",
            "Api-Version: 1.41\r\nLibpod-Api-Version: 5.4.2\r\n");
        var now = bootTime + UptimeSeconds;
        var query = new EngineQuery(new EventWindow(hasEvents ? bootTime : now, now));
        var report = await ContainerEngineScanner.GetReportAsync(_tree.Root, query, CancellationToken.None);
        Assert.All(report.Engines, engine => Assert.Null(engine.Error));
        return EngineReport.Parse(report.ToLines());
    }
}
