using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Verifies the assumptions of <see cref="FakeSystemd"/> against a real systemd instance.</summary>
public sealed class SystemdBusClientTests : IDisposable
{
    private const string SetupScript = """
        cd /etc/systemd/system
        job() {
            printf "[Unit]\n$3\n[Service]\nType=oneshot\n$2\n" >$1.service
            printf '[Timer]\nOnActiveSec=1ms\nOnCalendar=yearly\nAccuracySec=1ms\n[Install]\nWantedBy=timers.target\n' >$1.timer
        }
        job pre 'ExecStartPre=/bin/false\nExecStart=/bin/true'
        job allowed 'ExecStart=/bin/false\nSuccessExitStatus=1'
        job skipped 'ExecStart=/bin/false' 'ConditionPathExists=/missing'
        job blocked 'ExecStart=/bin/true' 'Requires=pre.service\nAfter=pre.service'
        job stopped 'ExecStart=/bin/true'
        printf '[Service]\nExecStart=/bin/sleep 600\n[Install]\nAlias=store.service\n' >shop.service
        printf '[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=/bin/false\nRestart=always\nRestartSec=200ms\n' >crash.service
        systemctl enable --quiet shop.service stopped.timer
        systemctl start shop crash pre.timer allowed.timer skipped.timer blocked.timer
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly string _folder = Directory.CreateTempSubdirectory("systemd-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [FactRequires("root own-mounts systemd-nspawn dbus-daemon pgrep")]
    public async Task Reads_job_results_crashes_and_aliases_from_real_systemd()
    {
        var dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
        using var machine = Start(Path.Combine(RepositoryPaths.Root, ".ci/booted-machine"), _folder, _folder, dotnet);
        try
        {
            var initPid = await new StreamReader(machine.StandardOutput).ReadLineAsync().WaitAsync(Timeout);
            Assert.NotNull(initPid);
            using var setup = Start("nsenter", "--target", initPid, "--all", "sh", "-ec", SetupScript);
            Assert.Equal(0, (await setup.Exited.WaitAsync(Timeout)).Code);

            var jobs = new JobRegistry(null, TimeProvider.System, Assert.Fail);
            using var client = new SystemdBusClient($"/proc/{initPid}/root", TimeProvider.System);
            using var watch = new SystemdWatcher(client, jobs, TimeProvider.System);
            watch.Watch(["store.service", "crash.service", "template@.service"]);
            string[] expected = ["allowed good", "blocked failed (1)", "pre failed (1)", "skipped good", "stopped stopped"];
            using var timeout = new CancellationTokenSource(Timeout);
            while (!timeout.IsCancellationRequested && (expected.Except(GetJobStates()).Any() || GetCrashCount() < 3))
            {
                watch.Refresh();
                await watch.PendingRefresh;
                Assert.Null(watch.LastError);
            }

            Assert.Empty(expected.Except(GetJobStates()));
            Assert.InRange(GetCrashCount(), 3, int.MaxValue);
            var events = watch.Workloads.TakeEvents(includeHeld: true);
            Assert.Contains(events, e => e.Text.StartsWith("unit crash.service failed with", StringComparison.Ordinal));
            Assert.Equal((true, false), (watch.IsRunning("store.service"), watch.IsRunning("crash.service")));

            IEnumerable<string> GetJobStates() => jobs.All.Select(job => $"{job.Name} {job.GetState(0)}");
            int GetCrashCount() => watch.CrashCounts.GetValueOrDefault("crash.service");
        }
        finally
        {
            machine.SendSignal(ChildProcess.SigTerm);
            await machine.Exited.WaitAsync(Timeout);
        }
    }

    private static ChildProcess Start(params string[] command) => ChildProcess.Start(
        ChildStartInfo.Create(command, [new("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")]) with { Output = ChildStreamMode.Pipe });
}
