using ClusterMonitor.NodeAgent.Collectors.Programs;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Names scripts whose working directory only the helper can read.</summary>
[LinuxOnly]
public sealed class WorkingDirectoryTests : IDisposable
{
    private readonly ProcessTree _tree = new();
    private readonly ProcessTree _privileged = new();
    private readonly FakeHelperHost _helper;
    private string _allowedTask = ReadWorkingDirectoriesTask.Name;

    public WorkingDirectoryTests() => _helper = new FakeHelperHost(_tree.Files.Root)
    {
        LoadConfig = () => new HelperConfig([_allowedTask], _privileged.Files.Root, () => throw new InvalidOperationException()),
    };

    public void Dispose()
    {
        _helper.Dispose();
        _tree.Dispose();
        _privileged.Dispose();
    }

    [Fact]
    public async Task One_script_name_in_two_directories_is_two_programs_with_no_series_under_the_shared_name()
    {
        var programs = new ProgramCollector(_tree.Collector, _tree.Watched);
        _tree.Watched.Update([], [], "node*");
        Start(10, "/home/ann/shop/releases/42");
        Start(11, "/home/ann/my blog (deleted)");

        await ResolveAsync(programs);
        Assert.DoesNotContain(programs.Descriptors, series => series.Attribute("program") is not null);
        Assert.Equal(("node shop/index.js", "node my blog/index.js"), (_tree.GetName(10), _tree.GetName(11)));

        for (var i = 0; i < ProgramCollector.IntervalTicks; i++)
        {
            _tree.Collect(programs);
        }

        Assert.Equal(
            ["node my blog/index.js", "node shop/index.js"],
            programs.Descriptors.Select(series => series.Attribute("program")).OfType<string>().Distinct());
    }

    [Fact]
    public async Task A_process_rule_is_unknown_until_the_name_is_known_and_other_rules_are_not_affected()
    {
        var counter = new WatchedProcessCollector(_tree.Collector, _tree.Watched);
        var counts = new long[3];
        _tree.Watched.Update(["node shop/index.js", "node shop/worker.js", "node index.js"], []);
        Start(10, "/srv/shop");

        _tree.Collect(counter);
        Assert.Equal((MetricValue.Missing, 0, 1), GetCounts());
        Assert.Empty(counter.Errors);

        await ResolveAsync(counter);
        Assert.Equal((1, 0, 1), GetCounts());

        (long, long, long) GetCounts()
        {
            counter.Write(counts);
            var byCommand = counter.Descriptors.Select(series => series.Attribute("command")!).Zip(counts).ToDictionary();
            return (byCommand["node shop/index.js"], byCommand["node shop/worker.js"], byCommand["node index.js"]);
        }
    }

    [Fact]
    public async Task Other_scanners_and_new_workers_have_the_name_at_once()
    {
        Start(10, "/srv/shop");
        await ResolveAsync();
        _tree.With(new FakeProcess(11, "node", "node|index.js") { Parent = 10, IsForked = true, StartTicks = 200 });

        using var scanner = _tree.Sources.CreateScanner();
        scanner.Identifier.NextPatterns = ["node shop/index.js"];
        scanner.Scan();
        Assert.Equal(2, WatchedProcessCollector.Count(scanner, 0));
    }

    [Fact]
    public async Task A_daemon_whose_parent_exits_at_once_is_named_after_its_own_directory()
    {
        Start(10, "/srv/shop");
        _tree.With(new FakeProcess(11, "node", "node|index.js") { Parent = 10, IsForked = true, StartTicks = 200 });
        _privileged.With(new FakeProcess(11, "node") { WorkingDirectory = "/srv/shop" });
        _tree.Collect();
        _tree.Remove(10);

        await ResolveAsync();
        Assert.Equal("node shop/index.js", _tree.GetName(11));
    }

    [Fact]
    public async Task A_reused_process_id_does_not_inherit_the_directory()
    {
        Start(10, "/srv/shop");
        await ResolveAsync();
        _tree.With(new FakeProcess(10, "node", "node|index.js") { StartTicks = 300 });

        using var scanner = _tree.Sources.CreateScanner();
        scanner.Scan();
        Assert.Equal("node .../index.js", scanner.Processes[0].Name.Text);
    }

    [Fact]
    public async Task If_the_helper_refuses_scripts_are_named_after_their_service_without_further_delay()
    {
        _allowedTask = ReadProcessMemoryTask.Name;
        Start(10, "/srv/shop");
        await ResolveAsync();
        _tree.With(new FakeProcess(11, "node", "node|index.js") { Cgroup = "system.slice/blog.service" });
        _tree.Collect();

        Assert.Equal(("node index.js", "node index.js (blog)"), (_tree.GetName(10), _tree.GetName(11)));
        Assert.DoesNotContain(_tree.Collector.Programs.ToArray(), program => program.IsNamePending);
    }

    [Theory]
    [InlineData("exports", "etl", true)]
    [InlineData("exports", "etl", false)]
    [InlineData("etl", "exports", true)]
    [InlineData("etl", "exports", false)]
    public async Task If_PWD_differs_the_directory_that_contains_the_script_is_used(string current, string initial, bool needsHelper)
    {
        var process = new FakeProcess(10, "python3", "python3|load.py");
        var host = needsHelper ? _privileged : _tree;
        _tree.With(process);
        host.Files.WithFile("srv/etl/load.py", "")
            .WithFile("srv/exports/north.csv", "")
            .WithFile("proc/10/environ", $"OLDPWD=/\0PWD=/srv/{initial}\0");
        host.With(process with { WorkingDirectory = $"{host.Files.Root}/srv/{current}" });
        File.CreateSymbolicLink($"{host.Files.Proc}/10/root", host.Files.Root);

        await ResolveAsync();
        Assert.Equal("python3 etl/load.py", _tree.GetName(10));
    }

    [Theory]
    [InlineData(10, true, "node index.js (store)")]
    [InlineData(10, false, "node index.js (store)")]
    [InlineData(9, true, "node shop/index.js")]
    [InlineData(9, false, "node shop/index.js")]
    public async Task Only_the_process_that_systemd_has_started_is_named_after_its_service(int mainPid, bool needsHelper, string expected)
    {
        var process = new FakeProcess(10, "node", "node|index.js") { Cgroup = "system.slice/store.service" };
        var host = needsHelper ? _privileged : _tree;
        _tree.With(process);
        host.With(process with { WorkingDirectory = "/srv/shop" });
        host.Files.WithFile("proc/10/environ", $"SYSTEMD_EXEC_PID={mainPid}\0");

        await ResolveAsync();
        Assert.Equal(expected, _tree.GetName(10));
    }

    [Fact]
    public void A_busy_script_that_always_ends_before_its_directory_is_known_gets_a_series()
    {
        var programs = new ProgramCollector(_tree.Collector, _tree.Watched);
        var shell = new FakeProcess(5, "bash");
        for (var run = 0; run < 120; run++)
        {
            var script = new FakeProcess(10 + run, "python3", "python3|job.py") { Parent = 5, CpuTicks = 40, StartTicks = 50_000 + run };
            _tree.With(shell with { ChildCpuTicks = 90 * run, CpuTicks = run }, script).Collect(programs);
            _tree.Remove(script.Pid);
        }

        Assert.Contains(programs.Descriptors, series => series.Attribute("program") == "python3 .../job.py");
    }

    private void Start(int pid, string directory)
    {
        var process = new FakeProcess(pid, "node", "node|index.js") { User = ProcessTree.Ann };
        _tree.With(process);
        _privileged.With(process with { WorkingDirectory = directory });
    }

    private async Task ResolveAsync(params ICollector[] dependents)
    {
        for (var i = 0; i < 4; i++)
        {
            _tree.Collect(dependents);
            await _tree.Sources.WorkingDirectories.Completion;
        }
    }
}
