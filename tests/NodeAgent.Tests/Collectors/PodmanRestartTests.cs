using System.Diagnostics;
using System.Threading.Channels;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class PodmanRestartTests : IDisposable
{
    private readonly KernelTree _tree = new();

    public void Dispose() => _tree.Dispose();

    /// <summary>Podman 4.3 logs "die remove" for <c>rm --force</c> and "die cleanup" after <c>kill -9</c>.</summary>
    [Theory]
    [InlineData("die cleanup start", 1, 1)]
    [InlineData("die cleanup remove start", 30, 1)]
    [InlineData("die remove start", 1, 0)]
    [InlineData("die remove start", 1, 1, "true")]
    [InlineData("kill die cleanup start", 1, 0)]
    [InlineData("die stop cleanup start", 1, 0)]
    public void Exit_code_137_is_a_failure_unless_the_container_was_stopped_or_removed(
        string actions, int interval, int expectedRestarts, string oomKilled = "")
    {
        var tracker = new RestartTracker();
        var (time, actualRestarts) = (0, 0);
        foreach (var action in actions.Split(' '))
        {
            time += interval;
            var line = $$$"""
                {"Type":"container","Action":"{{{action}}}","time":{{{time}}},
                "Actor":{"Attributes":{"name":"shop","exitCode":"137","oomKilled":"{{{oomKilled}}}"},"ID":"a"}}
                """.ReplaceLineEndings("");
            var events = EngineEventParser.Parse(line, new EventWindow(time, time + 1), isPodman: true);
            actualRestarts += tracker.Update(EngineReport.Empty with { Events = events }, time).Count;
        }

        Assert.Equal(expectedRestarts, actualRestarts);
    }

    [Theory]
    [InlineData("die destroy start", 1)]
    [InlineData("kill die destroy start", 0)]
    public void Docker_distinguishes_an_external_kill_from_a_forced_removal(string actions, int expectedRestarts)
    {
        var lines = actions.Split(' ').Select((action, time) => $$$"""
            {"Type":"container","Action":"{{{action}}}","time":{{{time}}},"Actor":{"Attributes":{"name":"shop","exitCode":"137"},"ID":"a"}}
            """);
        var events = EngineEventParser.Parse(string.Join('\n', lines), new EventWindow(0, 10), isPodman: false);
        Assert.Equal(expectedRestarts, new RestartTracker().Update(EngineReport.Empty with { Events = events }, 10).Count);
    }

    [FactRequires("root own-mounts podman runc busybox")]
    public async Task Distinguishes_crashes_from_planned_restarts_with_real_Podman()
    {
        _tree.WithFile("proc/uptime", "1000.00 900.00\n");
        var script = Path.Combine(RepositoryPaths.Root, ".ci/container-engine");
        var engine = (await RunAsync(script, "start", $"{_tree.Root}/engine")).Trim().Split(' ');
        var socket = $"{Directory.CreateDirectory($"{_tree.Root}/run/podman").FullName}/podman.sock";
        using var service = Process.Start(engine[0], [.. engine[1..], "system", "service", "--time", "0", $"unix://{socket}"]);
        try
        {
            await Task.WhenAll(ReplaceAfterCrashAsync(), RestartAsPlannedAsync(), RestartByPolicyAsync(), CrashAndStopAsync());
            Assert.True(SpinWait.SpinUntil(() => File.Exists(socket), TimeSpan.FromSeconds(20)));
            var now = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
            var report = await ContainerEngineScanner.GetReportAsync(
                _tree.Root, new EngineQuery(new EventWindow(now - 600, now + 1)), CancellationToken.None);
            var tracker = new RestartTracker();
            Assert.Equal(["crashed 1", "policy 1", "replaced 1"], tracker.Update(report, now).Select(r => $"{r.Name} {r.Count}").Order());
            Assert.Equal(["crashed", "unhealthy"], new CrashTracker(path: null).Update(report, tracker, now).Select(c => c.Name).Order());
            await AssertChangeIsReportedAsync();
        }
        finally
        {
            service.Kill();
            await service.WaitForExitAsync();
            await RunAsync(script, "stop", $"{_tree.Root}/engine");
        }

        async Task AssertChangeIsReportedAsync()
        {
            using var cts = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            var lines = Channel.CreateUnbounded<string>();
            var watcher = PodmanEventWatcher.RunAsync(_tree.Root, [socket], line => lines.Writer.WriteAsync(line).AsTask(), cts.Token);
            Assert.Equal($"+{socket}", await lines.Reader.ReadAsync(cts.Token));
            await PodmanAsync("rm", "one-off");
            Assert.Equal($"+{socket}", await lines.Reader.ReadAsync(cts.Token));
            await cts.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watcher);
        }

        async Task ReplaceAfterCrashAsync()
        {
            await StartAsync("replaced", "--rm", "exit 3");
            await StartAsync("replaced", "--detach", "sleep 1000");
        }

        async Task RestartAsPlannedAsync()
        {
            await StartAsync("planned", "--detach", "sleep 1000");
            await PodmanAsync("restart", "--time", "0", "planned");
            await PodmanAsync("rm", "--force", "--time", "0", "planned");
            await StartAsync("planned", "--detach", "sleep 1000");
        }

        async Task RestartByPolicyAsync()
        {
            await StartAsync("policy", "--restart=on-failure:1", "[ -e /tmp/ran ] && sleep 1000; : >/tmp/ran; exit 4", "--detach");
            await WaitForRestartAsync("policy", "running");
        }

        async Task CrashAndStopAsync()
        {
            await StartAsync("crashed", "--restart=on-failure:1", "exit 5", "--detach");
            await StartAsync("one-off", "--detach", "exit 5");
            await StartAsync("stopped", "--restart=on-failure:1", "sleep 1000", "--detach");
            await PodmanAsync("stop", "--time", "0", "stopped");
            await StartAsync(
                "unhealthy", "--restart=always", "sleep 1000", "--detach", "--health-cmd=exit 1", "--health-retries=1",
                "--health-interval=disable", "--health-on-failure=kill");
            await PodmanAsync("healthcheck", "run", "unhealthy");
            await PodmanAsync("wait", "unhealthy");
            await WaitForRestartAsync("crashed", "exited");
        }

        async Task WaitForRestartAsync(string name, string state)
        {
            var stopwatch = Stopwatch.StartNew();
            while (await PodmanAsync("inspect", "--format", "{{.RestartCount}} {{.State.Status}}", name) != $"1 {state}\n")
            {
                Assert.True(stopwatch.Elapsed < TimeSpan.FromSeconds(60), "Podman did not restart the container.");
            }
        }

        Task StartAsync(string name, string option, string command, params string[] extraOptions) => PodmanAsync([
            "run", option, .. extraOptions, "--network", "none", "--ulimit", "nofile=1024:1024", "--ulimit", "nproc=1000:1000", "--name",
            name,
            "tiny:1", "/bin/sh", "-c", command]);

        Task<string> PodmanAsync(params string[] arguments) => RunAsync(engine[0], [.. engine[1..], .. arguments]);
    }

    private static async Task<string> RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return output;
    }
}
