using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>The messages follow dump_oom_victim and __oom_kill_process in mm/oom_kill.c.</summary>
[LinuxOnly]
public sealed class OomVictimTests : IDisposable
{
    private const string Service = "system.slice/train.service";

    private readonly ProcessTree _tree = new();
    private readonly StringBuilder _log = new();
    private readonly OomVictimTracker _victims;
    private readonly VmstatCollector _vmstat;
    private int _sequence;
    private int _kills = 1;
    private long _tick;

    public OomVictimTests()
    {
        Log(KillMessage(99, "earlier", 0));
        _tree.Files.WithFile("proc/vmstat", "nr_free_pages 1\noom_kill 1\n").WithFile($"sys/fs/cgroup/{Service}/memory.max", "1048576\n");
        _tree.With(new FakeProcess(1, "systemd"), new FakeProcess(20, "python3", "python3|train.py") { User = ProcessTree.Chen });
        _victims = new OomVictimTracker(_tree.Files.Root, _tree.Sources, _tree.Collector.Scanner);
        _vmstat = new VmstatCollector(_tree.Files.Proc, new OomKillTracker(_tree.Files.Root)) { OomVictims = _victims };
        Collect();
    }

    public void Dispose()
    {
        _vmstat.Dispose();
        _tree.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_kill_is_reported_together_with_the_program_and_the_user(bool hasHelper)
    {
        using var helper = hasHelper ? new FakeHelperHost(_tree.Files.Root, ReadOomKillsTask.Name) : null;
        var flag = OomKilledUnits.CreateDescriptor("train.service");
        _tree.Files.WithFile("sys/fs/cgroup/system.slice/memory.events", "low 0\nhigh 0\nmax 9\noom 1\noom_kill 1\n")
            .WithFile($"sys/fs/cgroup/{Service}/memory.events", "low 0\nhigh 0\nmax 9\noom 1\noom_kill 1\n");
        Kill(20, "python3", ProcessTree.Chen, Service);
        _tree.Remove(20);

        Assert.Equal(0, Collect()[flag]);
        await _victims.Completion;
        var values = Collect();

        Assert.Equal(1, values[flag]);
        Assert.Equal(1, values[ReasonMetrics.ForUnit("train.service", ReasonMetrics.OomVictimFault, "python3 train.py (user chen)")]);
        Assert.Null(_victims.Find(isAtLimit: false));
    }

    [Theory]
    [InlineData(30, @"caf\xc3\xa9", "café (user ann)")]
    [InlineData(20, "sort", "sort (user ann)")]
    public async Task A_process_that_no_scan_has_seen_has_the_name_from_the_kernel(int pid, string name, string expected)
    {
        Kill(pid, name, ProcessTree.Ann, Service);
        await LookUpAsync();

        Assert.Equal(expected, _victims.Find(isAtLimit: null));
    }

    [Fact]
    public async Task Each_workload_has_its_own_victim()
    {
        var container = new string('a', 64);
        Kill(30, "sort", ProcessTree.Ann, Service);
        Kill(31, "java", ProcessTree.Ann, $"system.slice/docker-{container}.scope");
        await LookUpAsync();

        Assert.Equal("sort (user ann)", _victims.Find(isAtLimit: true, "train.service"));
        Assert.Equal("java (user 1001)", _victims.Find(isAtLimit: null, container));
        Assert.Null(_victims.Find(isAtLimit: null, "other.service"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_later_kill_never_has_an_earlier_victim(bool isLoggedWithoutCgroup)
    {
        Kill(30, "sort", ProcessTree.Ann, Service);
        await LookUpAsync();

        if (isLoggedWithoutCgroup)
        {
            Log(KillMessage(31, "make", ProcessTree.Ann));
        }

        CountKill();
        await LookUpAsync();

        Assert.Null(_victims.Find(isAtLimit: true, "train.service"));
        Assert.Equal(isLoggedWithoutCgroup ? "make (user ann)" : null, _victims.Find(isAtLimit: null));
    }

    [Fact]
    public async Task A_kill_is_reported_without_a_victim_if_the_log_cannot_be_read()
    {
        File.Delete($"{_tree.Files.Root}/dev/kmsg");
        CountKill();
        var values = await LookUpAsync();

        Assert.Equal(1, values[VmstatCollector.CreateOomKillDescriptor("host")]);
        Assert.DoesNotContain(values.Keys, series => series.Name == ReasonMetrics.HostMetric);
    }

    [Fact]
    public void Records_from_user_space_are_ignored() => Assert.Empty(KernelOomLog.Parse($"11,5,100,-;{KillMessage(7, "fake", 0)}\n"));

    [Fact]
    public void A_group_kill_names_the_process_that_the_kernel_has_chosen()
    {
        Kill(30, "sort", ProcessTree.Ann, Service);
        Log($"Tasks in /{Service} are going to be killed due to memory.oom.group set");
        Log(KillMessage(31, "sh", ProcessTree.Ann));

        Assert.Equal(["earlier", "sort", "sort"], KernelOomLog.Parse(_log.ToString()).Select(kill => kill.Name));
    }

    private static string KillMessage(int pid, string name, uint user) =>
        $"Memory cgroup out of memory: Killed process {pid} ({name}) total-vm:9kB, anon-rss:8kB, file-rss:0kB, shmem-rss:0kB, "
        + $"UID:{user} pgtables:4kB oom_score_adj:0";

    private void Kill(int pid, string name, uint user, string cgroup)
    {
        Log("trigger invoked oom-killer: gfp_mask=0xcc0(GFP_KERNEL), order=0, oom_score_adj=0");
        Log($"oom-kill:constraint=CONSTRAINT_MEMCG,nodemask=(null),cpuset=/,mems_allowed=0,oom_memcg=/{cgroup},task_memcg=/{cgroup},"
            + $"task={name},pid={pid},uid={user}");
        Log(KillMessage(pid, name, user));
        CountKill();
    }

    private void CountKill() => _tree.Files.WithFile("proc/vmstat", $"nr_free_pages 1\noom_kill {++_kills}\n");

    private void Log(string message)
    {
        var record = $"3,{++_sequence},{_sequence * 100},-;{message}\n";
        _tree.Files.WithFile("dev/kmsg", _log.Append(record).ToString());
    }

    private async Task<Dictionary<MetricDescriptor, long>> LookUpAsync()
    {
        Collect();
        await _victims.Completion;
        return Collect();
    }

    private Dictionary<MetricDescriptor, long> Collect()
    {
        _vmstat.Read(new CollectorTick(_tick++, TimeSpan.FromSeconds(1)));
        _tree.Collect();
        var values = new long[_vmstat.Descriptors.Length];
        _vmstat.Write(values);
        return _vmstat.Descriptors.Zip(values).ToDictionary();
    }
}
