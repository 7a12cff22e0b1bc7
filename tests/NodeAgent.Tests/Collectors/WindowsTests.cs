using ClusterMonitor.NodeAgent.Collectors.Windows;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class WindowsTests
{
    private const string Release = @"SOFTWARE\Microsoft\Windows NT\CurrentVersion\";
    private const string Services = @"SYSTEM\CurrentControlSet\Services\";

    private readonly RecordedWindows _windows = new();

    [Fact]
    public void Cores_have_shares_of_their_time_without_counting_idleness_and_interrupts_as_work()
    {
        using var cpu = new ProcessorCollector(_windows);

        // Idle, kernel, user, deferred calls, interrupts.
        _windows.With(WindowsInfoClass.Processors, [.. Core(0, 0, 0, 0, 0), .. Core(0, 0, 0, 0, 0)]);
        cpu.Read(default);
        _windows.With(WindowsInfoClass.Processors, [.. Core(60, 80, 20, 5, 5), .. Core(100, 100, 0, 0, 0)]);
        Assert.Equal(
            [
                ("system.cpu.utilization{state=user}", 1000), ("system.cpu.utilization{state=system}", 500),
                ("system.cpu.utilization{state=idle}", 8000), ("system.cpu.utilization{state=irq}", 250),
                ("system.cpu.utilization{state=softirq}", 250), ("system.cpu.utilization{cpu=0,state=user}", 2000),
            ],
            Read(cpu).Take(6));
        Assert.Equal(15, cpu.Descriptors.Length);

        static byte[] Core(params long[] times) => RecordedWindows.Bytes(48, [.. times.Select((t, i) => (8 * i, t))]);
    }

    [Fact]
    public void What_Wine_answers_is_read()
    {
        var memory = Fixture.Collect(new MemoryCollector(_windows));
        Assert.Equal(25_276_121_088, memory["system.memory.limit"]);
        Assert.Equal(memory["system.memory.limit"], memory["system.memory.usage{state=used}"] + memory["system.memory.usage{state=free}"]);
        Assert.Equal(3, Fixture.Collect(new ProcessorCollector(_windows)).Count / ProcessorCollector.States.Length);

        // Two without traffic, and the loopback.
        var network = Fixture.Collect(new InterfaceCollector(_windows));
        Assert.Equal(SystemColumns.OfNetwork, network.Count);
        Assert.Equal(819_996_031, network["system.network.io{device=eth0,direction=receive}"]);
        Assert.Equal(11_240, network["system.network.packets{device=eth0,direction=transmit}"]);
        Assert.Equal(360_000, Fixture.Collect(new TickCountCollector(_windows))["system.uptime"]);
    }

    [Fact]
    public void Filters_over_a_card_are_not_counted_again()
    {
        const int row = 1352;
        var cards = new byte[8 + (2 * row)];
        cards[0] = 2;
        foreach (var (i, flags) in new[] { (0, (byte)1), (1, (byte)3) })
        {
            cards[8 + (i * row) + 28] = (byte)'E';
            cards[8 + (i * row) + 1152] = flags;
            cards[8 + (i * row) + 1216] = 9;
        }

        var network = Fixture.Collect(new InterfaceCollector(_windows.With(WindowsInfoClass.Interfaces, cards)));
        Assert.Equal(9, network["system.network.packets{device=E,direction=receive}"]);
        Assert.Equal(SystemColumns.OfNetwork, network.Count);
    }

    [Fact]
    public void Counters_of_paging_go_on_when_their_32_bits_are_full()
    {
        using var paging = new PagingCollector(_windows);
        _windows.With(WindowsInfoClass.PageFiles, [.. PageFile(24, 100, 25), .. PageFile(0, 300, 75)]);
        _windows.With(WindowsInfoClass.Performance, Counters(uint.MaxValue, 10, 100));
        paging.Read(default);
        _windows.With(WindowsInfoClass.Performance, Counters(4, 20, 150));
        var values = Read(paging);
        Assert.Equal(
            [100L * Environment.SystemPageSize, 300L * Environment.SystemPageSize, 2500, uint.MaxValue + 5L, 20, 130],
            values.Select(v => v.Value));

        // Without a page file there is nothing to be full.
        _windows.With(WindowsInfoClass.PageFiles, []);
        Assert.All(Read(paging).Take(3), v => Assert.Equal(MetricValue.Missing, v.Value));

        static byte[] PageFile(int next, int size, int used) => RecordedWindows.Bytes(24, (0, next), (4, size), (8, used));
        static byte[] Counters(uint written, int reads, int faults) =>
            RecordedWindows.Bytes(312, (60, faults), (84, reads), (96, written));
    }

    [Fact]
    public void Volumes_have_their_place_and_a_quota_is_not_free_space()
    {
        _windows.Mounted.Add(new Volume("", @"C:\Data\", "ReFS", 0, 0, 0));
        var volumes = Fixture.Collect(new VolumeCollector(_windows));
        Assert.Equal(600, volumes[@"system.filesystem.usage{device=System,mountpoint=C:\,state=used,type=ntfs}"]);
        Assert.Equal(300, volumes[@"system.filesystem.usage{device=System,mountpoint=C:\,state=free,type=ntfs}"]);
        Assert.Equal(6667, volumes[@"system.filesystem.utilization{device=System,mountpoint=C:\,type=ntfs}"]);
        Assert.Equal(
            MetricValue.Missing, volumes[@"system.filesystem.utilization{device=Local Disk,mountpoint=C:\Data\,type=refs}"]);
    }

    [Fact]
    public void Disks_are_found_behind_gaps_and_one_that_fails_leaves_the_others()
    {
        using var disks = new PhysicalDiskCollector(_windows);
        _windows.Disks[0] = Disk(reads: 0, idle: 0, time: 0);
        _windows.Disks[1] = [];
        _windows.Disks[7] = Disk(reads: 5, idle: 10_000, time: 1_000_000);
        Assert.Equal(("system.disk.io{device=disk7,direction=read}", 4096), Read(disks)[0]);
        Assert.Equal(["disk1 (its counters are off)"], disks.Faults);

        // 100 ms, of which 90 without work.
        _windows.Disks[7] = Disk(reads: 5, idle: 910_000, time: 2_000_000);
        disks.Read(new CollectorTick(1, TimeSpan.FromSeconds(1)));
        var values = new long[disks.Descriptors.Length];
        disks.Write(values);
        Assert.Equal(10, values[6]);
        Assert.Equal(["disk1 (its counters are off)"], disks.Faults);

        static byte[] Disk(int reads, long idle, long time) =>
            RecordedWindows.Bytes(88, (0, 4096), (32, idle), (40, reads), (56, time));
    }

    [Fact]
    public void Processes_have_names_parents_and_times()
    {
        var processes = new WindowsProcesses(_windows);
        processes.Look();
        Assert.Equal(8, processes.All.Count);
        var services = processes.All[56];
        Assert.Equal(("services.exe", 40, 10, 19_767_296), (services.Name, services.Parent, services.Threads, services.ResidentBytes));
        Assert.Equal(default, services.Latest);
        Assert.Equal(1_797_993_570_983, services.StartedMs);
        processes.Look();
        Assert.Same(services, processes.All[56]);
    }

    [Fact]
    public void A_process_that_has_the_id_of_an_ended_one_is_another()
    {
        var processes = new WindowsProcesses(_windows);
        Look(created: 1000, cpu: 500);
        Look(created: 1000, cpu: 700);
        Assert.Equal(200, processes.All[4].Latest.Cpu);

        // All that it has used is new.
        Look(created: 2000, cpu: 90);
        Assert.Equal(90, processes.All[4].Latest.Cpu);
        Assert.Equal(90, processes.All[4].Latest.CpuPermyriad(TimeSpan.FromTicks(10_000)));

        void Look(long created, long cpu)
        {
            _windows.With(WindowsInfoClass.Processes, RecordedWindows.Bytes(256, (32, created), (40, cpu), (80, 4)));
            processes.Look();
        }
    }

    [Fact]
    public void Programs_that_rules_name_are_counted_by_their_command_lines()
    {
        var watched = new WatchedCommands();
        watched.Use(["services", "java -jar shop.jar", "nginx"], []);
        _windows.CommandLines[64] = @"""C:\Program Files\Java\bin\java.exe"" -jar shop.jar";
        var all = Fixture.Collect(new WindowsProcessCollector(_windows, watched));
        Assert.Equal(8, all["system.processes.count"]);
        Assert.Equal(
            (1, 1, 0),
            (all["process.watched.count{command=services}"], all["process.watched.count{command=java -jar shop.jar}"],
                all["process.watched.count{command=nginx}"]));
        Assert.Equal(2, Machine().CountProcesses("winedevice.exe"));
    }

    /// <summary>The recording has services.exe, and no command lines.</summary>
    [Theory]
    [InlineData("services", 1)]
    [InlineData("services -k", null)]
    [InlineData(@"C:\Program Files\Shop\Services.exe", null)]
    [InlineData("serv*--port 80", null)]
    [InlineData(@"C:\Program Files\nginx\nginx.exe", 0)]
    [InlineData("nginx -s services", 0)]
    [InlineData("shop.jar", 0)]
    public void A_count_that_depends_on_an_unreadable_command_line_is_unknown(string pattern, int? count)
    {
        var watched = new WatchedCommands();
        watched.Use([pattern], []);
        using var collector = new CollectorDriver(new WindowsProcessCollector(_windows, watched));
        Assert.Equal(count ?? MetricValue.Missing, collector.Advance(1).Values.Last());
        Assert.Equal(count is null ? 1 : 0, collector.Faults.Count);
        Assert.Equal(count, Machine().CountProcesses(pattern));
    }

    [Theory]
    [InlineData("java.exe", "shop.jar", true)]
    [InlineData("java.exe", "kafka.Kafka", true)]
    [InlineData("Python.exe", @"C:\shop\server.py --port 80", true)]
    [InlineData("java.exe", "server.py", false)]
    [InlineData("java.exe", "nginx", false)]
    [InlineData("java.exe", "nginx.exe", false)]
    public void An_interpreter_with_an_unreadable_command_line_may_run_a_script(string program, string pattern, bool expected) =>
        Assert.Equal(expected, new WindowsProcess(1, 0, program).MayMatch(_windows, pattern));

    [Fact]
    public void Somebody_who_looks_sees_users_and_scripts()
    {
        _windows.CommandLines[64] = @"C:\Python\python.exe -u C:\shop\Main.py secret";
        var list = (ProcessList)Machine().Processes().Look(TimeProvider.System);
        Assert.Equal(8, list.Total);
        Assert.Equal(("explorer.exe Main.py", "anna"), list.Processes.Where(p => p.Pid == 64).Select(p => (p.Name, p.User)).Single());
    }

    [Fact]
    public void A_service_has_failed_when_it_should_run_and_has_not_for_two_minutes()
    {
        // Automatic; automatic but started late; by hand. None of them runs.
        _windows.Values[Services + @"Spooler\Start"] = "2";
        _windows.Values[Services + @"BITS\Start"] = "2";
        _windows.Values[Services + @"BITS\DelayedAutostart"] = "1";
        _windows.Values[Services + @"MSIServer\Start"] = "3";
        _windows.Uptime = TimeSpan.FromMinutes(1);
        var services = new ServiceWatch(_windows);
        services.Look();
        Assert.Equal(16, services.Units.Count);
        Assert.Empty(Failed());
        _windows.Uptime = TimeSpan.FromMinutes(3);
        services.Look();
        Assert.Equal(["Spooler"], Failed());
        Assert.Contains(new WindowsService("PlugPlay", "active", 164), services.Units);

        IEnumerable<string> Failed() => services.Units.Where(u => u.Active == "failed").Select(u => u.Name);
    }

    [Fact]
    public void A_rule_names_a_service_in_any_letter_case()
    {
        var watched = new WatchedCommands();
        watched.Use([], ["plugplay.service", "PlugPlay", "Spooler.service"]);
        using var units = new UnitCollector("services", new ServiceWatch(_windows), watched);
        Assert.Equal([0, 1, 1, 0], Read(units).Select(v => v.Value));
    }

    [Fact]
    public void Services_that_run_have_the_numbers_of_their_processes()
    {
        var list = (WorkloadList)Machine().Units().Look(TimeProvider.System);
        Assert.Equal(5, list.Workloads.Count);
        var log = list.Workloads.Single(w => w.Name == "Eventlog");
        Assert.Equal(("running", 10_539_008), (log.State, log.MemoryBytes));
    }

    [Theory]
    [InlineData("19045", "", "Windows 10 Pro", "10.0.19045")]
    [InlineData("22631", "4317", "Windows 11 Pro 23H2", "10.0.22631.4317")]
    public void A_machine_says_which_Windows_it_has(string build, string update, string os, string version)
    {
        _windows.Values[Release + "ProductName"] = "Windows 10 Pro";
        _windows.Values[Release + "CurrentBuildNumber"] = build;
        _windows.Values[Release + "UBR"] = update;
        _windows.Values[Release + "DisplayVersion"] = update.Length > 0 ? "23H2" : "";
        var machine = Machine(new TestClock(DateTimeOffset.FromUnixTimeSeconds(10_000))).Look();
        Assert.Equal(new MachineInfo(os, version, 2, 25_276_121_088, 6_400_000), machine);
    }

    private WindowsMachine Machine(TimeProvider? time = null) => new(_windows, new LinuxPrograms(""), time ?? TimeProvider.System);

    private static (string Column, long Value)[] Read(ICollector collector)
    {
        collector.Read(default);
        var values = new long[collector.Descriptors.Length];
        collector.Write(values);
        return [.. collector.Descriptors.Select((d, i) => (d.ToString(), values[i]))];
    }
}
