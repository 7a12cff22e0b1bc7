using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Checks what <see cref="FakeSystemd"/> assumes against a real systemd.</summary>
public sealed class SystemdBusTests : IDisposable
{
    private const string Units = """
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

    [FactWith("root own-mounts systemd-nspawn dbus-daemon pgrep")]
    public async Task Results_crashes_and_aliases_come_from_systemd()
    {
        var dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
        using var machine = Start(Path.Combine(Clone.Root, ".ci/booted-machine"), _folder, _folder, dotnet);
        try
        {
            var init = await new StreamReader(machine.StandardOutput).ReadLineAsync().WaitAsync(Timeout);
            Assert.NotNull(init);
            using var setup = Start("nsenter", "--target", init, "--all", "sh", "-ec", Units);
            Assert.Equal(0, (await setup.Exited.WaitAsync(Timeout)).Code);

            var jobs = new JobRegistry(null, TimeProvider.System, Assert.Fail);
            using var watch = new SystemdWatch(new SystemdBus($"/proc/{init}/root", TimeProvider.System), jobs, TimeProvider.System);
            watch.Watch(["store.service", "crash.service", "template@.service"]);
            string[] expected = ["allowed good", "blocked failed (1)", "pre failed (1)", "skipped good", "stopped stopped"];
            using var timeout = new CancellationTokenSource(Timeout);
            while (!timeout.IsCancellationRequested && (expected.Except(States()).Any() || Crashes() < 3))
            {
                watch.Look();
                await watch.Looking;
                Assert.Null(watch.Problem);
            }

            Assert.Empty(expected.Except(States()));
            Assert.InRange(Crashes(), 3, int.MaxValue);
            Assert.Equal((true, false), (watch.IsRunning("store.service"), watch.IsRunning("crash.service")));

            IEnumerable<string> States() => jobs.All.Select(job => $"{job.Name} {job.State(0)}");
            int Crashes() => watch.Crashes.GetValueOrDefault("crash.service");
        }
        finally
        {
            machine.Signal(ChildProcess.SigTerm);
            await machine.Exited.WaitAsync(Timeout);
        }
    }

    private static ChildProcess Start(params string[] command) => ChildProcess.Start(
        ChildStartInfo.Create(command, [new("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")]) with { Output = ChildStream.Pipe });
}
