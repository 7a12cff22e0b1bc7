using ClusterMonitor.NodeAgent.Collectors.Own;
using Microsoft.Win32.SafeHandles;
using static ClusterMonitor.NodeAgent.Tests.Collectors.CustomMetricsRig;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class CustomSourcesTests : IDisposable
{
    private const string Script = "#!/bin/sh\necho ran 1";

    private readonly CustomMetricsRig _rig = new();

    [Theory]
    [InlineData("var/lib/prometheus/node-exporter", "/var/lib/prometheus/node-exporter", null)]
    [InlineData("var/lib/node_exporter/textfile_collector", "/var/lib/node_exporter/textfile_collector/", null)]
    [InlineData("textfiles", "/metrics", "/textfiles")]
    [InlineData("textfiles", "/textfiles", "/textfiles")]
    public async Task Programs_in_textfile_folders_are_not_run(string folder, string configured, string? textfiles)
    {
        _rig.Program("backup.sh", Script, folder: folder);
        _rig.Tree.With($"{folder}/backup.prom", "backup_ok 1\n");
        using var set = await _rig.LoadAsync([configured], textfiles is null ? [] : [textfiles]);
        Assert.Equal(["backup_ok", "own_metrics_age_seconds"], set.Schema.Descriptors.Select(d => d.Name));
        Assert.Empty(set.Failed);
    }

    [Theory]
    [InlineData("queue.sh.dpkg-old")]
    [InlineData("queue.sh.rpmsave")]
    [InlineData("queue.sh.bak")]
    public async Task Backup_copies_of_programs_are_not_run(string name)
    {
        _rig.Program(name, Script);
        using var set = await _rig.LoadAsync();
        Assert.Equal(0, set.Schema.Count);
    }

    [Fact]
    public async Task Errors_contain_no_secrets()
    {
        var url = $"postgres://monitor:hunter2{new string('x', 120)}@db/shop";
        _rig.Program("fails.sh", $"#!/bin/sh\necho token=hunter2 {url} >&2; exit 1");
        _rig.Program("prints.sh", $"#!/bin/sh\necho {url}");
        _rig.Program("private.prom", "hunter2");
        _rig.Tree.With("secrets/token", "hunter2");
        File.CreateSymbolicLink(Path.Combine(_rig.Folder, "link.prom"), "../secrets/token");
        using var set = await _rig.LoadAsync();
        Assert.Equal(4, set.Failed.Count());
        Assert.All(set.Failed.Concat(_rig.Log), error => Assert.DoesNotContain("hunter2", error, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_program_that_another_user_can_replace_is_not_run()
    {
        _rig.Program("group.sh", Script, UnixFileMode.GroupWrite);
        File.CreateSymbolicLink(Path.Combine(_rig.Folder, "linked.sh"), _rig.Program("target.sh", Script, folder: "shared/bin"));
        File.SetUnixFileMode(Path.Combine(_rig.Tree.Root, "shared"), FileModes.OwnerFolder | UnixFileMode.OtherWrite);
        using var set = await _rig.LoadAsync();
        Assert.Equal(0, set.Schema.Count);
        Assert.Collection(
            set.Failed,
            error => Assert.StartsWith($"group.sh (not run: {_rig.Folder}/group.sh is writable", error, StringComparison.Ordinal),
            error => Assert.StartsWith($"linked.sh (not run: {_rig.Tree.Root}/shared is writable", error, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_bad_entry_has_its_own_error_and_the_others_keep_their_values()
    {
        _rig.Tree.With("metrics/good.prom", "good 1\n").With("file", "");
        File.CreateSymbolicLink(Path.Combine(_rig.Folder, "old.sh"), "removed.sh");
        File.CreateSymbolicLink(Path.Combine(_rig.Folder, "old.prom"), "removed.prom");
        File.CreateSymbolicLink(Path.Combine(_rig.Folder, "zero.prom"), "/dev/zero");
        using var set = await _rig.LoadAsync(["http://me:secret@localhost/metrics", "localhost:9100", "/file", "/missing", "/metrics"]);
        Assert.Equal(1, Value(set, "good"));
        const string Remedy = "is a URL, not a folder; to read an exporter, add a metrics program that runs curl -fsS URL";
        Assert.Equal(
            [
                $"monitor.agent.metrics (entry 1 {Remedy})",
                $"monitor.agent.metrics (entry 2 {Remedy})",
                $"{_rig.Tree.Root}/file (it is not a folder)",
                "old.prom (it is a symbolic link whose target is missing or not accessible)",
                $"old.sh (not run: {_rig.Folder}/removed.sh does not exist or is not accessible)",
                "zero.prom (it has more than 1 MiB)",
            ],
            set.Failed);
    }

    [Fact]
    public void A_folder_that_hangs_is_reported_and_holds_up_no_other()
    {
        var clock = new TestClock(DateTimeOffset.UnixEpoch);
        _rig.Time = clock;
        _rig.Tree.With("nfs/hangs.prom", "late 1\n").With("metrics/good.prom", "good 1\n");
        var programs = new HangingFiles(new LinuxPrograms(_rig.Tree.Root));
        using var set = _rig.Set(_rig.Collector(folders: ["/nfs", "/metrics"], programs: programs));
        UntilValue(set, "good", 1);
        clock.Advance(TimeSpan.FromSeconds(30));
        Until(set, () => set.Failed is [var error] && error.Contains("nfs (reading the folder takes more", StringComparison.Ordinal));
        programs.Recovered.SetResult();
        UntilValue(set, "late", 1);
        Assert.Empty(set.Failed);
    }

    [Fact]
    public async Task A_linked_file_has_the_values_age_and_size_of_its_target()
    {
        var target = Path.Combine(_rig.Tree.With("app/app.prom", "linked 1\n").Root, "app/app.prom");
        File.SetLastWriteTimeUtc(target, TimeProvider.System.GetUtcNow().UtcDateTime.AddHours(-1));
        File.CreateSymbolicLink(Path.Combine(_rig.Folder, "app.prom"), target);
        using var set = await _rig.LoadAsync();
        Assert.Equal((1, 3600), (Value(set, "linked"), Value(set, "own_metrics_age_seconds")));
        File.WriteAllText(target, "linked 0\n");
        UntilValue(set, "linked", 0);
        File.WriteAllBytes(target, new byte[17 << 20]);
        Until(set, () => set.Failed is ["app.prom (it has more than 1 MiB)"]);
    }

    [Fact]
    public async Task Files_from_Windows_are_read_or_the_cause_is_named()
    {
        File.WriteAllText(Path.Combine(_rig.Folder, "WIDE.PROM"), "wide{city=\"Köln\"} 3\r\n", Encoding.Unicode);
        File.WriteAllText(Path.Combine(_rig.Folder, "latin.prom"), "# HELP latin Größe\nlatin{city=\"Köln\"} 4\n", Encoding.Latin1);
        _rig.Program("dos.sh", "#!/bin/sh\r\necho dos 2\r");
        File.SetUnixFileMode(_rig.Program("plain.sh", Script), FileModes.OwnerFile);
        using var set = await _rig.LoadAsync();
        Assert.Contains(set.Schema.Descriptors, d => d.ToString() == "wide{city=Köln}");
        Assert.Equal((3, 4), (Value(set, "wide"), Value(set, "latin")));
        Assert.Equal(
            [
                "dos.sh (it can't be started: it has Windows line endings (CRLF); convert it with dos2unix)",
                "plain.sh (it can't be started: the agent's user is not allowed to execute it; run chmod a+rx on it)",
                "latin.prom (line 2: it is not valid UTF-8; change the encoding)",
            ],
            set.Failed);
    }

    [Fact]
    public async Task A_program_gets_a_plain_environment_default_signals_and_its_own_process_group()
    {
        Environment.SetEnvironmentVariable("METRICS_TEST_SECRET", "swordfish");
        _rig.Program("show.sh", """
            #!/bin/sh
            echo secrets $(env | grep -c swordfish)
            echo ignored_signals $((0x$(grep SigIgn /proc/$$/status | cut -f 2)))
            echo is_leader $(($(cut -d ' ' -f 5 /proc/$$/stat) == $$))
            """);
        using var set = await _rig.LoadAsync();
        Assert.Equal((0, 0, 1), (Value(set, "secrets"), Value(set, "ignored_signals"), Value(set, "is_leader")));
    }

    [Fact]
    public async Task A_program_is_due_by_ticks_even_if_the_clock_is_a_little_behind()
    {
        var clock = new TestClock(DateTimeOffset.UnixEpoch);
        var runs = new List<long>();
        var tick = 0;
        using var program = new MetricProgram(_rig.Program("a.5s.sh", Script), _ => runs.Add(tick), new LinuxPrograms(""), clock);
        for (; tick <= 15; tick++)
        {
            program.RunIfDue(tick, CancellationToken.None);
            await program.Running;
            clock.Advance(TimeSpan.FromMilliseconds(999));
        }

        Assert.Equal([0, 5, 10, 15], runs);
    }

    [Fact]
    public async Task The_rate_of_a_counter_in_a_file_holds_between_updates()
    {
        var (path, written) = (Path.Combine(_rig.Folder, "app.prom"), TimeProvider.System.GetUtcNow().UtcDateTime.AddMinutes(-5));
        Write(1000, written);
        using var set = await _rig.LoadAsync();
        Write(1600, written.AddSeconds(60));
        UntilValue(set, "requests_total", 1600);
        Assert.All(Enumerable.Range(0, 10), _ => Assert.Equal(10, Value(set, "requests_total.rate")));
        Write(1600, written.AddSeconds(120));
        UntilValue(set, "requests_total.rate", 0);

        void Write(int total, DateTime at)
        {
            File.WriteAllText(path + ".new", $"requests_total {total}\n");
            File.SetLastWriteTimeUtc(path + ".new", at);
            File.Move(path + ".new", path, overwrite: true);
        }
    }

    [Fact]
    public async Task The_rate_of_a_counter_from_a_program_is_that_between_its_runs()
    {
        var clock = new TestClock(DateTimeOffset.UnixEpoch);
        _rig.Time = clock;
        var total = Path.Combine(_rig.Tree.With("total", "1000").Root, "total");
        _rig.Program("requests.10s.sh", $"#!/bin/sh\necho requests_total $(cat {total})");
        using var set = await _rig.LoadAsync();
        File.WriteAllText(total, "1100");
        clock.Advance(TimeSpan.FromSeconds(10));
        UntilValue(set, "requests_total.rate", 10);
    }

    [Fact]
    public async Task Sample_waits_for_slow_programs()
    {
        _rig.Program("orders.sh", "#!/bin/sh\nsleep 2\necho orders_open 17");
        _rig.Program("broken.sh", "#!/bin/sh\nsleep 2\necho no database >&2\nexit 1");
        using StringWriter output = new(), errors = new();
        var environment = new Dictionary<string, string> { ["MONITOR_AGENT_METRICS"] = _rig.Folder };
        var context = new ProgramContext("NodeAgent", output, errors, TimeProvider.System, new Random(1), environment, Terminals.None);
        Assert.Equal(ExitCodes.Done, await AgentCommand.Build(context).RunAsync(["sample"]));
        Assert.Matches(@"orders_open +17\n", output.ToString());
        Assert.Contains("broken.sh (exit code 1: no database)", errors.ToString(), StringComparison.Ordinal);
    }

    public void Dispose() => _rig.Dispose();

    /// <summary>Blocks on opening <c>hangs.prom</c>, like a file system whose server is gone.</summary>
    private sealed class HangingFiles(ILocalPrograms inner) : ILocalPrograms
    {
        public TaskCompletionSource Recovered { get; } = new();

        public SafeFileHandle Open(string path)
        {
            (path.EndsWith("hangs.prom", StringComparison.Ordinal) ? Recovered.Task : Task.CompletedTask).Wait();
            return inner.Open(path);
        }

        public string Locate(string path) => inner.Locate(path);

        public bool IsProgram(string path) => inner.IsProgram(path);

        public RunningProgram Start(string path) => inner.Start(path);

        public RunningProgram StartShell(string command) => inner.StartShell(command);

        public IDisposable? Listen(string place, int mostBytes, Action<ReadOnlyMemory<byte>, uint?> take) =>
            inner.Listen(place, mostBytes, take);

        public bool Send(string place, byte[] message) => inner.Send(place, message);
    }
}
