using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class WorkloadEventTests
{
    private const string Shop = "shop.service";

    private readonly ManualTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(1_000_000));
    private readonly FakeSystemd _systemd = new();

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    [Fact]
    public async Task Each_restart_is_an_event_and_a_unit_that_was_already_running_is_not()
    {
        _systemd.Transition(Shop, "active", "running", timeMs: 500);
        using var watcher = await StartAsync();
        for (var i = 0; i < 2; i++)
        {
            Transition(Shop, "deactivating", "stop-sigterm", afterSeconds: 20);
            Transition(Shop, "inactive", "dead");
            Assert.Empty(watcher.Workloads.TakeEvents(includeHeld: false));
            Transition(Shop, "active", "running");
            Assert.Equal([$"{NowMs} unit shop.service restarted"], Take(watcher));
        }

        Transition(Shop, "inactive", "dead", afterSeconds: 20);
        await PollAsync(watcher);
        Assert.Equal([$"{NowMs} unit shop.service stopped"], Take(watcher));
    }

    [Theory]
    [InlineData(false, "success", "unit a.service started|unit a.service finished after 2.0s")]
    [InlineData(true, "success", "job a started|job a finished after 2.0s")]
    [InlineData(true, "exit-code", "job a started|job a failed with exit code 3")]
    [InlineData(false, "timeout", "unit a.service started|unit a.service failed with result timeout")]
    public async Task A_run_between_two_polls_is_recorded(bool isJob, string result, string expected)
    {
        var tracker = new WorkloadTracker(_time);
        var watcher = new UnitRunWatcher(_systemd, tracker, _ => isJob, _time);
        _systemd.ServiceChanged += watcher.Add;
        _systemd.UnitChanged += watcher.Add;
        await watcher.PollAsync([], NowMs);

        Transition("a.service", "activating", "start");
        Transition("clustermonitor-helper@1.service", "active", "running");
        _systemd.Transition("a.service", result == "success" ? "inactive" : "failed", "dead", NowMs + 2_000, result, exitCode: 3);

        Assert.Equal(expected.Split('|'), tracker.TakeEvents(includeHeld: true).Select(e => e.Text));
    }

    [Fact]
    public async Task An_automatic_restart_is_dated_after_its_delay()
    {
        _systemd.Transition(Shop, "active", "running", timeMs: 500);
        using var watcher = await StartAsync();
        _systemd.Transition(Shop, "activating", "auto-restart", NowMs, "signal");
        Transition(Shop, "active", "running", afterSeconds: 5);

        Assert.Equal([$"{NowMs - 5_000} unit shop.service failed with result signal", $"{NowMs} unit shop.service started"], Take(watcher));
    }

    [Fact]
    public async Task Changes_while_the_agent_was_stopped_are_recorded_once()
    {
        foreach (var name in (string[])[Shop, "gone.service", "steady.service"])
        {
            _systemd.Transition(name, "active", "running", timeMs: 500);
        }

        using var first = await StartAsync();
        var (running, savedMs) = (first.Workloads.List(), NowMs);
        Transition(Shop, "inactive", "dead", afterSeconds: 10);
        Transition(Shop, "active", "running");
        _systemd.Unload("gone.service");
        _time.Advance(TimeSpan.FromSeconds(10));

        using var second = CreateWatcher();
        second.Workloads.Restore(running, savedMs);
        await PollAsync(second);
        await PollAsync(second);

        Assert.Equal(
            [$"{savedMs + 10_000} unit shop.service restarted", $"{NowMs} unit gone.service stopped while the agent was not running"],
            Take(second));
    }

    [Fact]
    public void Containers_are_recorded_when_a_scope_changes()
    {
        using var tree = new KernelTree().WithFile("proc/uptime", "900.00 1.00\n").WithFile("sys/fs/cgroup/cgroup.controllers", "cpu\n");
        var tracker = new WorkloadTracker(_time);
        var engines = new EnginePoller(tree.Root, _time, _ => Task.FromResult(EngineReport.Empty));
        var watcher = new ContainerRunWatcher(tree.Root, new ContainerNameResolver(tree.Root, engines), tracker, _time);
        var scopeChangeCount = 0;
        Run("old", startSeconds: 5);
        Assert.Empty(Poll(uptimeSeconds: 910));
        Run("web", startSeconds: 915);
        Assert.Equal(["1015000 container web started"], Poll(uptimeSeconds: 920));
        Run("web", startSeconds: 925);
        Assert.Equal(["1025000 container web restarted"], Poll(uptimeSeconds: 930));
        Directory.Delete($"{tree.Root}/sys/fs/cgroup/lxc.payload.web", recursive: true);
        Assert.Equal(["1040000 container web stopped"], Poll(uptimeSeconds: 940));

        void Run(string name, int startSeconds) => tree
            .WithFile($"sys/fs/cgroup/lxc.payload.{name}/cgroup.procs", $"{startSeconds}\n")
            .WithFile(
                $"proc/{startSeconds}/stat", $"{startSeconds} (init) S 1 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 {startSeconds * 100} 1 1 0\n");

        IEnumerable<string> Poll(int uptimeSeconds)
        {
            _time.Advance(TimeSpan.FromSeconds(10));
            tree.WithFile("proc/uptime", $"{uptimeSeconds}.00 1.00\n");
            watcher.Poll(++scopeChangeCount);
            return tracker.TakeEvents(includeHeld: true).Select(e => $"{e.TimeMs} {e.Text}");
        }
    }

    private static IEnumerable<string> Take(SystemdWatcher watcher) =>
        watcher.Workloads.TakeEvents(includeHeld: true).Select(e => $"{e.TimeMs} {e.Text}");

    private static async Task PollAsync(SystemdWatcher watcher)
    {
        watcher.Refresh();
        await watcher.PendingRefresh;
        Assert.Null(watcher.LastError);
    }

    private SystemdWatcher CreateWatcher() => new(_systemd, new JobRegistry(null, _time, Assert.Fail), _time);

    private async Task<SystemdWatcher> StartAsync()
    {
        var watcher = CreateWatcher();
        await PollAsync(watcher);
        return watcher;
    }

    private void Transition(string name, string active, string subState, int afterSeconds = 0)
    {
        _time.Advance(TimeSpan.FromSeconds(afterSeconds));
        _systemd.Transition(name, active, subState, NowMs);
    }
}
