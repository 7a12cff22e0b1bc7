using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>The counters follow mem_cgroup_oom in mm/memcontrol.c and __oom_kill_process in mm/oom_kill.c.</summary>
[LinuxOnly]
public sealed class OomKillTests : IDisposable
{
    private const long Mebibyte = 1 << 20;

    private readonly ContainerHost _host = new();
    private readonly FakeSystemd _systemd = new();
    private readonly SystemdWatcher _watcher;
    private readonly OomKillTracker _tracker;
    private readonly Dictionary<string, (int Ooms, int Kills)> _events = [];
    private int _totalKills;
    private long _now;

    public OomKillTests()
    {
        _watcher = new SystemdWatcher(_systemd, new JobRegistry(null, _host.Clock, _ => { }), _host.Clock);
        _tracker = new OomKillTracker(_host.Files.Root, _watcher);
    }

    private IEnumerable<string> UnitReasons => _tracker.Units.Descriptors.Where(d => d.Name == ReasonMetrics.UnitMetric)
        .Select(d => $"{d.Attribute("unit")}: {d.Attribute("reason")}");

    public void Dispose()
    {
        _watcher.Dispose();
        _host.Dispose();
    }

    [Fact]
    public void Kill_at_the_limit_of_a_running_service_names_the_service()
    {
        SetLimit("system.slice/db.service", 20);
        Advance(1);
        Kill("system.slice/db.service", atLimitOf: "system.slice/db.service");
        Advance(1);
        Assert.Equal((0, 1), (_tracker.HostKills, _tracker.LimitKills));
        Assert.Equal(["db.service: it reached its memory limit of 20.0 MiB"], UnitReasons);
    }

    [Fact]
    public async Task Service_whose_cgroup_is_gone_is_named_by_systemd_even_if_it_was_restarted()
    {
        Advance(1);
        Kill("system.slice", atLimitOf: "system.slice");
        Advance(5);
        await ReportOomKillAsync("leak.service", 20);
        Advance(100);
        Assert.Equal(["leak.service: it reached its memory limit of 20.0 MiB"], UnitReasons);
        Assert.Equal(0, _tracker.HostKills);
    }

    [Fact]
    public async Task Service_with_a_limit_is_not_blamed_when_the_host_runs_out_of_memory()
    {
        // An earlier kill at a limit, and a limit event that killed nothing, must not explain the new kill.
        Kill("system.slice", atLimitOf: "system.slice");
        Advance(1);
        AddEvents("system.slice", ooms: 1, kills: 0);
        Advance(60);
        Kill("system.slice", atLimitOf: null);
        await ReportOomKillAsync("db.service", 20);
        Advance(100);
        Assert.Equal((1, 0), (_tracker.HostKills, _tracker.LimitKills));
        Assert.Empty(UnitReasons);
    }

    [Fact]
    public void Kills_with_both_causes_in_the_same_second_are_counted_separately()
    {
        Advance(1);
        Kill("system.slice", atLimitOf: "system.slice");
        Kill("system.slice/db.service", atLimitOf: null);
        Advance(1);
        Assert.Equal((1, 1), (_tracker.HostKills, _tracker.LimitKills));
    }

    [Fact]
    public void Kill_without_a_known_owner_is_reported_under_its_slice()
    {
        SetLimit("batch.slice", 64);
        Advance(1);
        Kill("batch.slice/job.service", atLimitOf: "batch.slice");
        Kill("user.slice/user-1000.slice", atLimitOf: "user.slice/user-1000.slice");
        Advance(60);
        Assert.Equal(["batch.slice: it reached its memory limit of 64.0 MiB", "user-1000.slice: a memory limit was reached"], UnitReasons);
        Assert.Equal(0, _tracker.HostKills);

        Advance(3700);
        Assert.Empty(_tracker.Units.Descriptors);
    }

    [Theory]
    [InlineData("sys/fs/cgroup/memory.events", "oom 0\n")]
    [InlineData("proc/self/mountinfo", "30 1 0:26 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw,memory_localevents\n")]
    public void Cause_is_not_reported_if_the_counters_do_not_cover_the_host(string path, string text)
    {
        Assert.True(_tracker.IsSupported);
        _host.Files.WithFile(path, text);
        Assert.False(new OomKillTracker(_host.Files.Root).IsSupported);
    }

    [Theory]
    [InlineData("system.slice", "it reached its memory limit of 16.0 MiB")]
    [InlineData(null, "the node ran out of memory")]
    public void Kill_of_a_container_that_was_never_measured_is_counted_with_its_cause(string? atLimitOf, string reason)
    {
        using var docker = new FakeDocker(_host.Files.Root, _host.Clock);
        _host.CollectFor(5);
        KillContainer(docker, docker.Run("hungry"), atLimitOf);
        _host.CollectFor(20);
        Assert.Equal(1, _host.Values["container.oom_kills{container=hungry}"]);
        Assert.Equal(reason, _host.GetReason("hungry", "oom"));
    }

    [Fact]
    public void Kill_that_a_slow_engine_reports_late_still_names_the_limit()
    {
        using var docker = new FakeDocker(_host.Files.Root, _host.Clock);
        _host.AddCgroup($"system.slice/docker-{docker.Run("shop").Id}.scope");
        _host.CollectFor(5);
        Kill("system.slice", atLimitOf: "system.slice");
        _host.CollectFor(60);

        var hungry = docker.Run("hungry");
        hungry.Memory = 16 * Mebibyte;
        hungry.IsOomKilled = true;
        docker.RecordEvent(hungry, "oom");
        docker.Exit(hungry, 137);
        _host.CollectFor(40);

        Assert.Equal("it reached its memory limit of 16.0 MiB", _host.GetReason("hungry", "oom"));
    }

    [Fact]
    public void Kill_of_a_measured_container_is_counted_once()
    {
        using var docker = new FakeDocker(_host.Files.Root, _host.Clock);
        var shop = docker.Run("shop");
        var path = $"system.slice/docker-{shop.Id}.scope";
        _host.AddCgroup(path);
        _host.Files.WithFile($"sys/fs/cgroup/{path}/memory.current", "1000\n");
        SetLimit(path, 16);
        _host.CollectFor(10);
        _host.RemoveCgroup(path);
        KillContainer(docker, shop, "system.slice");
        _host.CollectFor(40);
        Assert.Equal(1, _host.Values["container.oom_kills{container=shop}"]);
        Assert.Equal("it reached its memory limit of 16.0 MiB", _host.GetReason("shop", "oom"));
    }

    private void KillContainer(FakeDocker docker, DockerContainer container, string? atLimitOf)
    {
        container.Memory = 16 * Mebibyte;
        container.IsOomKilled = true;
        docker.RecordEvent(container, "oom");
        docker.Exit(container, 137);
        Kill("system.slice", atLimitOf);
    }

    private Task ReportOomKillAsync(string service, long limitMebibytes)
    {
        _systemd.SetUnit(service, "active");
        _systemd.Exits[service] = new ServiceExit("success", 0, false, limitMebibytes * Mebibyte);
        _systemd.Restart(service, "oom-kill", 1);
        _watcher.Refresh();
        return _watcher.PendingRefresh;
    }

    private void SetLimit(string path, long mebibytes) =>
        _host.Files.WithFile($"sys/fs/cgroup/{path}/memory.max", $"{mebibytes * Mebibyte}\n");

    /// <param name="victim">The cgroup of the victim, or its parent if it has been removed.</param>
    private void Kill(string victim, string? atLimitOf)
    {
        AddEvents(atLimitOf ?? "", ooms: 1, kills: 0);
        AddEvents(victim, ooms: 0, kills: 1);
        _host.Files.WithFile("proc/vmstat", $"nr_free_pages 1\noom_kill {++_totalKills}\n");
    }

    private void AddEvents(string cgroup, int ooms, int kills)
    {
        for (var path = cgroup; path.Length > 0; path = Path.GetDirectoryName(path)!)
        {
            var previous = _events.GetValueOrDefault(path);
            _events[path] = (previous.Ooms + ooms, previous.Kills + kills);
            _host.Files.WithFile(
                $"sys/fs/cgroup/{path}/memory.events", $"low 0\nhigh 0\nmax 9\noom {_events[path].Ooms}\noom_kill {_events[path].Kills}\n");
        }
    }

    private void Advance(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _tracker.Update(_totalKills, _now++);
        }
    }
}
