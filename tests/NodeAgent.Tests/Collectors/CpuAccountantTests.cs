using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class CpuAccountantTests : IDisposable
{
    private static readonly FakeProcess Init = new(1, "systemd") { Parent = 0, ChildCpuTicks = 7_000 };
    private static readonly FakeProcess Shell = new(10, "bash") { User = ProcessTree.Ann };
    private static readonly FakeProcess Job = new(20, "job") { User = ProcessTree.Ann, Parent = 10, CpuTicks = 60_000 };

    private readonly ProcessTree _tree = new ProcessTree().With(Init, Shell, Job);

    public CpuAccountantTests() => Assert.Empty(_tree.CollectCpuTicks());

    [Fact]
    public void Commands_that_end_between_two_scans_count_for_their_parent() =>
        AssertNextScan([("bash", "ann", 52)], Shell with { CpuTicks = 2, ChildCpuTicks = 50 });

    [Fact]
    public void A_process_that_starts_between_two_scans_counts_whole() =>
        AssertNextScan([("make", "", 90)], new FakeProcess(30, "make") { StartTicks = 200, CpuTicks = 30, ChildCpuTicks = 60 });

    [Fact]
    public void A_command_that_exits_before_its_user_is_read_belongs_to_the_user_of_its_parent()
    {
        _tree.With(new FakeProcess(30, "cc") { Parent = Shell.Pid, StartTicks = 200, CpuTicks = 30 });
        File.Delete($"{_tree.Files.Proc}/30/status");
        AssertNextScan([("cc", "ann", 30)]);

        _tree.Remove(30);
        AssertNextScan([("bash", "ann", 50)], Shell with { ChildCpuTicks = 80 });
    }

    [Fact]
    public void Only_the_last_moments_of_a_child_are_added_when_it_exits()
    {
        _tree.Remove(Job.Pid);
        AssertNextScan([("bash", "ann", 40)], Shell with { ChildCpuTicks = 60_040 });
    }

    [Fact]
    public void A_child_that_is_still_listed_after_its_parent_has_received_its_time_counts_once()
    {
        var path = $"{_tree.Files.Proc}/{Job.Pid}/stat";
        File.WriteAllText(path, File.ReadAllText(path).Replace(") S ", ") X "));
        AssertNextScan([("bash", "ann", 40)], Shell with { ChildCpuTicks = 60_040 });
    }

    [Fact]
    public void A_parent_that_shows_the_time_one_scan_later_does_not_count_it_again()
    {
        _tree.Remove(Job.Pid);
        AssertNextScan([]);
        AssertNextScan([("bash", "ann", 40)], Shell with { ChildCpuTicks = 60_040 });
    }

    [Fact]
    public void A_child_with_a_lower_PID_can_exit_during_the_scan()
    {
        var child = Job with { Pid = 5, StartTicks = 200, CpuTicks = 80 };
        AssertNextScan([("job", "ann", 80)], child);
        AssertNextScan([], Shell with { ChildCpuTicks = 90 });
        _tree.Remove(child.Pid);
        AssertNextScan([("bash", "ann", 10)]);
    }

    [Fact]
    public void An_orphan_that_exits_with_its_parent_stays_the_work_of_its_user()
    {
        _tree.Remove(Shell.Pid, Job.Pid);
        AssertNextScan([("job", "ann", 40)], Init with { ChildCpuTicks = 67_040 });
        AssertNextScan([]);
    }

    [Fact]
    public void A_parent_that_ignores_its_children_keeps_the_time_of_later_ones()
    {
        _tree.Remove(Job.Pid);
        AssertNextScan([]);
        AssertNextScan([]);
        AssertNextScan([("bash", "ann", 70_000)], Shell with { ChildCpuTicks = 70_000 });
    }

    [Fact]
    public void A_reused_PID_is_a_new_process() => AssertNextScan(
        [("bash", "ann", 5), ("other", "chen", 3)],
        Shell with { ChildCpuTicks = 60_005 },
        new FakeProcess(Job.Pid, "other") { User = ProcessTree.Chen, StartTicks = 200, CpuTicks = 3 });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void All_time_counts_once_in_a_random_process_tree(int seed)
    {
        var random = new Random(seed);
        var processes = new[] { Init, Shell, Job }.ToDictionary(process => process.Pid);
        var nextPid = 100;
        long used = 0;
        long counted = 0;
        for (var scan = 0; scan < 30; scan++)
        {
            for (var step = 0; step < 12; step++)
            {
                var process = processes.Values.ElementAt(random.Next(processes.Count));
                switch (random.Next(3))
                {
                    case 0:
                        var user = random.Next(2) == 0 ? process.User : ProcessTree.Chen;
                        processes[nextPid] = new FakeProcess(nextPid, "job") { Parent = process.Pid, StartTicks = ++nextPid, User = user };
                        break;
                    case 1 when process.Pid != Init.Pid:
                        Exit(process);
                        break;
                    default:
                        var ticks = random.Next(1, 100);
                        processes[process.Pid] = process with { CpuTicks = process.CpuTicks + ticks };
                        used += ticks;
                        break;
                }
            }

            counted += _tree.With(processes.Values).CollectCpuTicks().Values.Sum();
        }

        Assert.InRange(counted, used * 0.99, used * 1.01);

        void Exit(FakeProcess process)
        {
            processes.Remove(process.Pid);
            var parent = processes[process.Parent];
            processes[parent.Pid] = parent with { ChildCpuTicks = parent.ChildCpuTicks + process.CpuTicks + process.ChildCpuTicks };
            foreach (var orphan in processes.Values.Where(child => child.Parent == process.Pid).ToList())
            {
                processes[orphan.Pid] = orphan with { Parent = Init.Pid };
            }

            if (Directory.Exists($"{_tree.Files.Proc}/{process.Pid}"))
            {
                _tree.Remove(process.Pid);
            }
        }
    }

    public void Dispose() => _tree.Dispose();

    private void AssertNextScan((string Name, string User, long Ticks)[] expected, params FakeProcess[] changed) => Assert.Equal(
        expected.ToDictionary(program => new ProgramId(program.Name, program.User), program => program.Ticks),
        _tree.With(changed).CollectCpuTicks());
}
