using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.NodeAgent.Collectors.Custom;
using Microsoft.Win32.SafeHandles;
using static ClusterMonitor.NodeAgent.Tests.Collectors.CustomMetricsHarness;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class CustomSourcesTests : IDisposable
{
    private const string Script = "#!/bin/sh\necho ran 1";

    private readonly CustomMetricsHarness _harness = new();

    [Theory]
    [InlineData("var/lib/prometheus/node-exporter", "/var/lib/prometheus/node-exporter", null)]
    [InlineData("var/lib/node_exporter/textfile_collector", "/var/lib/node_exporter/textfile_collector/", null)]
    [InlineData("textfiles", "/metrics", "/textfiles")]
    [InlineData("textfiles", "/textfiles", "/textfiles")]
    public async Task Programs_in_textfile_directories_are_not_run(string folder, string configured, string? textfiles)
    {
        _harness.WriteProgram("backup.sh", Script, folder: folder);
        _harness.Tree.WithFile($"{folder}/backup.prom", "backup_ok 1\n");
        using var set = await _harness.LoadAsync([configured], textfiles is null ? [] : [textfiles]);
        Assert.Equal(["backup_ok", "own_metrics_age_seconds"], set.Schema.Descriptors.Select(d => d.Name));
        Assert.Empty(set.Messages);
    }

    [Theory]
    [InlineData("queue.sh.dpkg-old")]
    [InlineData("queue.sh.rpmsave")]
    [InlineData("queue.sh.bak")]
    public async Task Backup_copies_of_programs_are_not_run(string name)
    {
        _harness.WriteProgram(name, Script);
        using var set = await _harness.LoadAsync();
        Assert.Equal(0, set.Schema.Count);
    }

    [Fact]
    public async Task Errors_do_not_contain_secrets()
    {
        var url = $"postgres://monitor:hunter2{new string('x', 120)}@db/shop";
        _harness.WriteProgram("fails.sh", $"#!/bin/sh\necho token=hunter2 {url} >&2; exit 1");
        _harness.WriteProgram("prints.sh", $"#!/bin/sh\necho {url}");
        _harness.WriteProgram("private.prom", "hunter2");
        _harness.Tree.WithFile("secrets/token", "hunter2");
        File.CreateSymbolicLink(Path.Combine(_harness.MetricsDirectory, "link.prom"), "../secrets/token");
        using var set = await _harness.LoadAsync();
        Assert.Equal(4, set.Messages.Count());
        Assert.All(set.Messages.Concat(_harness.Log), error => Assert.DoesNotContain("hunter2", error, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Program_that_another_user_can_replace_is_not_run()
    {
        _harness.WriteProgram("group.sh", Script, UnixFileMode.GroupWrite);
        File.CreateSymbolicLink(
            Path.Combine(_harness.MetricsDirectory, "linked.sh"), _harness.WriteProgram("target.sh", Script, folder: "shared/bin"));
        File.SetUnixFileMode(Path.Combine(_harness.Tree.Root, "shared"), FileModes.OwnerFolder | UnixFileMode.OtherWrite);
        using var set = await _harness.LoadAsync();
        Assert.Equal(0, set.Schema.Count);
        Assert.Collection(
            set.Messages,
            error =>
                Assert.StartsWith($"group.sh (skipped: {_harness.MetricsDirectory}/group.sh is writable", error, StringComparison.Ordinal),
            error => Assert.StartsWith($"linked.sh (skipped: {_harness.Tree.Root}/shared is writable", error, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Each_invalid_entry_is_reported_without_affecting_other_sources()
    {
        _harness.Tree.WithFile("metrics/good.prom", "good 1\n").WithFile("file", "");
        File.CreateSymbolicLink(Path.Combine(_harness.MetricsDirectory, "old.sh"), "removed.sh");
        File.CreateSymbolicLink(Path.Combine(_harness.MetricsDirectory, "old.prom"), "removed.prom");
        File.CreateSymbolicLink(Path.Combine(_harness.MetricsDirectory, "zero.prom"), "/dev/zero");
        using var set = await _harness.LoadAsync(["http://me:secret@localhost/metrics", "localhost:9100", "/file", "/missing", "/metrics"]);
        Assert.Equal(1, CollectValue(set, "good"));
        const string UrlError = "must be a directory, not a URL; to scrape an exporter, add a metrics program that runs curl -fsS URL";
        Assert.Equal(
            [
                $"monitor.agent.metrics (entry 1 {UrlError})",
                $"monitor.agent.metrics (entry 2 {UrlError})",
                $"{_harness.Tree.Root}/file (not a directory)",
                "old.prom (the symbolic link target is missing or inaccessible)",
                $"old.sh (skipped: {_harness.MetricsDirectory}/removed.sh does not exist or is not accessible)",
                "zero.prom (not a regular file)",
            ],
            set.Messages);
    }

    [Fact]
    public async Task An_inaccessible_directory_is_reported_unless_it_is_a_default_of_node_exporter()
    {
        // Unlike file permissions, a symbolic link loop also makes the path inaccessible to root.
        _harness.Tree.WithFile("var/lib/placeholder", "");
        File.CreateSymbolicLink($"{_harness.Tree.Root}/loop", "loop");
        File.CreateSymbolicLink($"{_harness.Tree.Root}/var/lib/prometheus", "prometheus");

        using var set = await _harness.LoadAsync(["/loop/metrics", "/var/lib/prometheus/node-exporter"]);

        CollectUntil(set, () => set.Messages.Count > 0);
        Assert.StartsWith($"{_harness.Tree.Root}/loop/metrics (", Assert.Single(set.Messages), StringComparison.Ordinal);
    }

    [Fact]
    public void Hanging_directory_is_reported_and_does_not_block_other_directories()
    {
        var clock = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        _harness.Time = clock;
        _harness.Tree.WithFile("nfs/hangs.prom", "late 1\n").WithFile("metrics/good.prom", "good 1\n");
        var programs = new HangingLocalPrograms(new LinuxProgramRunner(_harness.Tree.Root));
        using var set = _harness.CreateSet(_harness.CreateCollector(folders: ["/nfs", "/metrics"], programs: programs));
        WaitForValue(set, "good", 1);
        clock.Advance(TimeSpan.FromSeconds(30));
        CollectUntil(
            set, () => set.Messages is [var error] && error.Contains("nfs (directory scan timed out", StringComparison.Ordinal));
        programs.Recovered.SetResult();
        WaitForValue(set, "late", 1);
        Assert.Empty(set.Messages);
    }

    [Fact]
    public async Task Age_of_an_unchanged_file_is_updated_within_five_ticks()
    {
        var path = Path.Combine(_harness.MetricsDirectory, "app.prom");
        File.WriteAllText(path, "jobs 1\n");
        var clock = new ManualTimeProvider(File.GetLastWriteTimeUtc(path));
        _harness.Time = clock;
        using var set = await _harness.LoadAsync();
        clock.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(120, Enumerable.Range(0, 5).Max(_ => CollectValue(set, "own_metrics_age_seconds")));
    }

    [Fact]
    public async Task Symbolic_link_uses_the_content_age_and_size_of_its_target()
    {
        var target = Path.Combine(_harness.Tree.WithFile("app/app.prom", "linked 1\n").Root, "app/app.prom");
        File.SetLastWriteTimeUtc(target, TimeProvider.System.GetUtcNow().UtcDateTime.AddHours(-1));
        File.CreateSymbolicLink(Path.Combine(_harness.MetricsDirectory, "app.prom"), target);
        using var set = await _harness.LoadAsync();
        Assert.Equal((1, 3600), (CollectValue(set, "linked"), CollectValue(set, "own_metrics_age_seconds")));
        File.WriteAllText(target, "linked 0\n");
        WaitForValue(set, "linked", 0);
        File.WriteAllBytes(target, new byte[17 << 20]);
        CollectUntil(set, () => set.Messages is ["app.prom (input exceeds the maximum size of 1 MiB)"]);
    }

    [Fact]
    public async Task Files_with_Windows_encodings_or_line_endings_are_read_or_diagnosed()
    {
        File.WriteAllText(Path.Combine(_harness.MetricsDirectory, "WIDE.PROM"), "wide{city=\"Köln\"} 3\r\n", Encoding.Unicode);
        File.WriteAllText(
            Path.Combine(_harness.MetricsDirectory, "latin.prom"), "# HELP latin Größe\nlatin{city=\"Köln\"} 4\n", Encoding.Latin1);
        _harness.WriteProgram("dos.sh", "#!/bin/sh\r\necho dos 2\r");
        File.SetUnixFileMode(_harness.WriteProgram("plain.sh", Script), FileModes.OwnerFile);
        using var set = await _harness.LoadAsync();
        Assert.Contains(set.Schema.Descriptors, d => d.ToString() == "wide{city=Köln}");
        Assert.Equal((3, 4), (CollectValue(set, "wide"), CollectValue(set, "latin")));
        Assert.Equal(
            [
                "dos.sh (failed to start: the script has Windows line endings (CRLF); convert it with dos2unix)",
                "plain.sh (failed to start: permission denied for the agent user; run chmod a+rx on the file)",
                "latin.prom (line 2: invalid UTF-8; convert the input to UTF-8)",
            ],
            set.Messages);
    }

    [Fact]
    public async Task Program_runs_with_a_clean_environment_default_signals_and_its_own_process_group()
    {
        Environment.SetEnvironmentVariable("METRICS_TEST_SECRET", "swordfish");
        _harness.WriteProgram("show.sh", """
            #!/bin/sh
            echo secrets $(env | grep -c swordfish)
            echo ignored_signals $((0x$(grep SigIgn /proc/$$/status | cut -f 2)))
            echo is_leader $(($(cut -d ' ' -f 5 /proc/$$/stat) == $$))
            """);
        using var set = await _harness.LoadAsync();
        Assert.Equal((0, 0, 1), (CollectValue(set, "secrets"), CollectValue(set, "ignored_signals"), CollectValue(set, "is_leader")));
    }

    [Fact]
    public async Task Program_is_scheduled_by_tick_count_even_when_the_clock_lags()
    {
        var clock = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        var runs = new List<long>();
        var tick = 0;
        using var program = new MetricProgram(
            _harness.WriteProgram("a.5s.sh", Script), _ => runs.Add(tick), new LinuxProgramRunner(""), clock);
        for (; tick <= 15; tick++)
        {
            program.RunIfDue(tick, CancellationToken.None);
            await program.CurrentRun;
            clock.Advance(TimeSpan.FromMilliseconds(999));
        }

        Assert.Equal([0, 5, 10, 15], runs);
    }

    [Fact]
    public async Task Rate_of_a_file_counter_is_constant_between_updates()
    {
        var (path, lastWriteTime) = (Path.Combine(_harness.MetricsDirectory, "app.prom"),
            TimeProvider.System.GetUtcNow().UtcDateTime.AddMinutes(-5));
        WriteCounter(1000, lastWriteTime);
        using var set = await _harness.LoadAsync();
        WriteCounter(1600, lastWriteTime.AddSeconds(60));
        WaitForValue(set, "requests_total", 1600);
        Assert.All(Enumerable.Range(0, 10), _ => Assert.Equal(10, CollectValue(set, "requests_total.rate")));
        WriteCounter(1600, lastWriteTime.AddSeconds(120));
        WaitForValue(set, "requests_total.rate", 0);

        void WriteCounter(int total, DateTime modifiedAt)
        {
            File.WriteAllText(path + ".new", $"requests_total {total}\n");
            File.SetLastWriteTimeUtc(path + ".new", modifiedAt);
            File.Move(path + ".new", path, overwrite: true);
        }
    }

    [Fact]
    public async Task Rate_of_a_program_counter_is_computed_between_runs()
    {
        var clock = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        _harness.Time = clock;
        var total = Path.Combine(_harness.Tree.WithFile("total", "1000").Root, "total");
        _harness.WriteProgram("requests.10s.sh", $"#!/bin/sh\necho requests_total $(cat {total})");
        using var set = await _harness.LoadAsync();
        File.WriteAllText(total, "1100");
        clock.Advance(TimeSpan.FromSeconds(10));
        WaitForValue(set, "requests_total.rate", 10);
    }

    [Fact]
    public async Task Sample_command_waits_for_slow_programs()
    {
        _harness.WriteProgram("orders.sh", "#!/bin/sh\nsleep 2\necho orders_open 17");
        _harness.WriteProgram("broken.sh", "#!/bin/sh\nsleep 2\necho no database >&2\nexit 1");
        using StringWriter output = new() { NewLine = "\n" }, errors = new() { NewLine = "\n" };
        var environment = DiscoveryOptOut.CreateEnvironment(new() { ["MONITOR_AGENT_METRICS"] = _harness.MetricsDirectory });
        var context = new ProgramContext("NodeAgent", output, errors, TimeProvider.System, new Random(1), environment, TerminalStatus.None);
        Assert.Equal(ExitCodes.Success, await AgentCommand.Build(context).RunAsync(["agent", "sample"]));
        Assert.Matches(@"orders_open +17\n", output.ToString());
        Assert.Contains("broken.sh (exit code 1: no database)", errors.ToString(), StringComparison.Ordinal);
    }

    public void Dispose() => _harness.Dispose();

    /// <summary>Blocks when <c>hangs.prom</c> is opened, which simulates an unresponsive network file system.</summary>
    private sealed class HangingLocalPrograms(IProgramRunner inner) : IProgramRunner
    {
        public TaskCompletionSource Recovered { get; } = new();

        public SafeFileHandle OpenRead(string path)
        {
            (path.EndsWith("hangs.prom", StringComparison.Ordinal) ? Recovered.Task : Task.CompletedTask).Wait();
            return inner.OpenRead(path);
        }

        public string ResolvePath(string path) => inner.ResolvePath(path);

        public bool IsExecutable(string path) => inner.IsExecutable(path);

        public RunningProgram Start(string path) => inner.Start(path);

        public RunningProgram StartShell(string command) => inner.StartShell(command);

        public IDisposable? Listen(string endpoint, int maxBytes, Action<ReadOnlyMemory<byte>, uint?> onMessage) =>
            inner.Listen(endpoint, maxBytes, onMessage);

        public bool TrySend(string endpoint, byte[] message) => inner.TrySend(endpoint, message);
    }
}
