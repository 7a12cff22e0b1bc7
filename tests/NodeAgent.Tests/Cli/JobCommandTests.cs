using System.Diagnostics;
using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Cli;

/// <summary>Runs <c>NodeAgent job</c> as a process from a shell in which <c>$JOB</c> expands to <c>NodeAgent job test --</c>.</summary>
[LinuxOnly]
public sealed class JobCommandTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly string _directory = Directory.CreateTempSubdirectory("job-").FullName;
    private readonly JobRegistry _jobs = new(null, TimeProvider.System, Assert.Fail);
    private readonly IDisposable _socket;

    public JobCommandTests()
    {
        _socket = new JobReportSocket(new LinuxProgramRunner(""), $"{_directory}/socket").Listen(_jobs, Assert.Fail)!;
        File.CreateSymbolicLink($"{_directory}/agent", Path.Combine(AppContext.BaseDirectory, "NodeAgent"));
    }

    public void Dispose()
    {
        _socket.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Slow]
    [Theory]
    [InlineData("echo 'echo planted' >uname; chmod +x uname; $JOB uname")]
    [InlineData("echo 'echo \"$1\"' >plain; chmod +x plain; $JOB ./plain 'a b'")]
    [InlineData("$JOB printf '[%s]' \"$(printf 'K\\366ln')\" '' -- --help @x | od -An -c")]
    [InlineData("X=$(printf '\\366') $JOB env | grep -av '^_=' | sort | cksum")]
    [InlineData("trap '' HUP INT; $JOB grep '^Sig[BI]' /proc/self/status")]
    [InlineData("echo input | $JOB sh -c 'cat; echo extra >&7' 7>&1")]
    [InlineData("touch data; $JOB ./data 2>/dev/null; echo $?; $JOB no-such-program 2>/dev/null; echo $?")]
    [InlineData("$JOB sh -c 'echo lost >&2; echo ran; exit 4' 2>&-; echo $?")]
    [InlineData("A=0 $JOB A=1 B=\"$(printf 'x=\\366')\" printenv A B | od -An -c")]
    [InlineData("mkdir -p bin; echo 'echo found' >bin/own; chmod +x bin/own; $JOB PATH=bin own")]
    public async Task Command_behaves_the_same_as_when_run_through_env(string script) =>
        Assert.Equal(await RunAsync(script.Replace("$JOB", "env")), await RunAsync(script));

    [Theory]
    [InlineData("echo 'monitor { actions = [' >bad.conf; MONITOR_CONFIG=bad.conf")]
    [InlineData("MONITOR_DATA='~nobody-at-all/x'")]
    public async Task Invalid_settings_produce_a_warning_and_the_command_still_runs(string prefix)
    {
        var output = await RunAsync($"{prefix} $JOB sh -c 'echo ran; exit 7'; echo $?");
        Assert.Matches("^clustermonitor: ignoring invalid settings.*\nran\n7\n$", output);
        Assert.Equal(7, WaitForLastRun().ExitCode);
    }

    [Fact]
    public async Task Failure_is_reported_when_standard_error_is_on_a_full_disk()
    {
        Assert.Equal("3\n", await RunAsync("$JOB sh -c 'seq 100000 >&2; echo no space >&2; exit 3' 2>/dev/full; echo $?"));
        Assert.Equal((3, "no space"), (WaitForLastRun().ExitCode, WaitForLastRun().Output));
    }

    [Fact]
    public async Task Overlong_job_name_is_truncated_with_a_warning()
    {
        Assert.Contains("1 to 100 characters", await RunAsync($"./agent job {new string('n', 101)} -- false"));
        Assert.Equal((1, new string('n', 100)), (WaitForLastRun().ExitCode, _jobs.All.Single().Name));
    }

    [Theory]
    [InlineData("echo uname", "uname\n")]
    [InlineData("echo", "\n")]
    [InlineData("A=1 echo uname", "uname\n")]
    public async Task Job_name_defaults_to_the_command_name(string command, string output)
    {
        Assert.EndsWith($"using \"echo\" instead\n{output}", await RunAsync($"./agent job $UNSET -- {command}"));
        Assert.Equal((0, "echo"), (WaitForLastRun().ExitCode, _jobs.All.Single().Name));
    }

    [Slow]
    [Theory]
    [InlineData("job -- nightly echo ran", "ran\n")]
    [InlineData("job nightly echo --config a --data b --log-level c -- -h", "--config a --data b --log-level c -- -h\n")]
    [InlineData("--config missing job --config=missing nightly --config empty -- echo ran", "ran\n")]
    [InlineData("job nightly --config $UNSET -- echo ran", "clustermonitor: ignoring --config: value must not be empty\nran\n")]
    public async Task All_arguments_are_passed_to_the_command(string arguments, string output)
    {
        Assert.Equal(output, await RunAsync($"touch empty; ./agent {arguments}"));
        Assert.Equal((0, "nightly"), (WaitForLastRun().ExitCode, _jobs.All.Single().Name));
    }

    [Fact]
    public async Task Missing_command_is_a_usage_error() =>
        Assert.Equal(
            "clustermonitor: specify either a command (job NAME -- COMMAND) or --forget (see clustermonitor agent job --help)\n2\n",
            await RunAsync("./agent job test --; echo $?"));

    [Fact]
    public async Task Background_process_outlives_the_job_and_can_still_write() => Assert.Equal(
        "3\nstill here\n",
        await RunAsync("mkfifo go; $JOB sh -c '(read line <go; echo still here >&2) & exit 3'; echo $?; echo >go"));

    [Theory]
    [InlineData(15)]
    [InlineData(10)]
    public async Task Signal_is_forwarded_and_the_wrapper_exits_with_the_same_signal(int signal)
    {
        using var job = Start("exec $JOB sh -c 'echo started; exec sleep 600'");
        await new StreamReader(job.StandardOutput).ReadLineAsync().WaitAsync(Timeout);
        job.SendSignal(signal);

        Assert.Equal(signal, (await job.Exited.WaitAsync(Timeout)).Signal);
        Assert.Equal(128 + signal, WaitForLastRun().ExitCode);
    }

    [Fact]
    public async Task Forget_option_removes_the_job()
    {
        _jobs.Report("old", false, 1, 1, "");
        Assert.Equal("", await RunAsync("./agent job old --forget"));
        Assert.True(SpinWait.SpinUntil(() => _jobs.All.Count == 0, Timeout));
    }

    [Fact]
    public async Task Packaged_command_does_not_pass_the_agent_config_to_the_job()
    {
        var program = Directory.CreateDirectory($"{_directory}/lib/clustermonitor/NodeAgent/cli").Parent!.FullName;
        File.CreateSymbolicLink($"{program}/NodeAgent", $"{_directory}/agent");
        foreach (var (name, path) in new[] { ("job.sh", $"{_directory}/job.sh"), ("launcher.sh", $"{program}/cli/clustermonitor") })
        {
            var script = new StringBuilder(await File.ReadAllTextAsync(Path.Combine(RepositoryPaths.Root, "packaging", name)))
                .Replace("@PREFIX@", ".").Replace("@OTHER_PREFIX@", ".").Replace("@STATE@", ".").Replace("@CONFIG@", ".");
            TestScript.Write(path, script.ToString());
        }

        await File.WriteAllTextAsync($"{_directory}/agent.conf", $"monitor.agent.jobs-socket = \"{_directory}/socket\"");

        Assert.Equal("", await RunAsync("unset MONITOR_AGENT_JOBS_SOCKET; sh job.sh job test -- printenv MONITOR_CONFIG"));
        Assert.Equal(1, WaitForLastRun().ExitCode);
    }

    private JobRun WaitForLastRun()
    {
        Assert.True(SpinWait.SpinUntil(() => _jobs.All.SingleOrDefault()?.LastCompletedRun is not null, Timeout));
        return _jobs.All.Single().LastCompletedRun!;
    }

    private async Task<string> RunAsync(string script)
    {
        using var shell = Start(script);
        return await new StreamReader(shell.StandardOutput).ReadToEndAsync().WaitAsync(Timeout);
    }

    private ChildProcess Start(string script)
    {
        var environment = new ProcessStartInfo().Environment
            .Where(v => !v.Key.StartsWith("MONITOR_", StringComparison.Ordinal))
            .ToDictionary(v => v.Key, v => v.Value ?? "");
        environment["MONITOR_AGENT_JOBS_SOCKET"] = $"{_directory}/socket";
        environment["JOB"] = "./agent job test --";
        return ChildProcess.Start(ChildStartInfo.Create(["/bin/sh", "-c", script], environment) with
        {
            Output = ChildStreamMode.Pipe,
            Error = ChildStreamMode.Output,
            WorkingDirectory = _directory,
        });
    }
}
