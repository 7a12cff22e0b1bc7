using ClusterMonitor.NodeAgent.Collectors.Windows;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class WindowsCollectorTests
{
    private const string VersionKey = @"SOFTWARE\Microsoft\Windows NT\CurrentVersion\";
    private const string ServicesKey = @"SYSTEM\CurrentControlSet\Services\";

    private readonly RecordedWindows _windows = new();

    [Fact]
    public void System_CPU_utilization_excludes_idle_and_interrupt_time()
    {
        using var cpu = new ProcessorCollector(_windows);

        // The times are idle, kernel, user, DPC and interrupt, in that order.
        _windows.WithResponse(WindowsInfoClass.Processors, [.. CreateCoreTimes(0, 0, 0, 0, 0), .. CreateCoreTimes(0, 0, 0, 0, 0)]);
        cpu.Read(default);
        _windows.WithResponse(WindowsInfoClass.Processors, [.. CreateCoreTimes(60, 80, 20, 5, 5), .. CreateCoreTimes(100, 100, 0, 0, 0)]);
        Assert.Equal(
            [
                ("system.cpu.utilization{state=user}", 1000), ("system.cpu.utilization{state=system}", 500),
                ("system.cpu.utilization{state=idle}", 8000), ("system.cpu.utilization{state=irq}", 250),
                ("system.cpu.utilization{state=softirq}", 250), ("system.cpu.utilization{cpu=0,state=user}", 2000),
            ],
            CollectValues(cpu).Take(6));
        Assert.Equal(15, cpu.Descriptors.Length);

        static byte[] CreateCoreTimes(params long[] times) => RecordedWindows.CreateStruct(48, [.. times.Select((t, i) => (8 * i, t))]);
    }

    [Fact]
    public void Parses_responses_recorded_under_Wine()
    {
        var memory = ProcFixture.Collect(new MemoryCollector(_windows));
        Assert.Equal(25_276_121_088, memory["system.memory.limit"]);
        Assert.Equal(memory["system.memory.limit"], memory["system.memory.usage{state=used}"] + memory["system.memory.usage{state=free}"]);
        Assert.Equal(3, ProcFixture.Collect(new ProcessorCollector(_windows)).Count / ProcessorCollector.States.Length);

        // The recording also has two idle interfaces and the loopback interface, which are excluded.
        var network = ProcFixture.Collect(new InterfaceCollector(_windows));
        Assert.Equal(SystemMetrics.NetworkSeriesCount, network.Count);
        Assert.Equal(819_996_031, network["system.network.io{device=eth0,direction=receive}"]);
        Assert.Equal(11_240, network["system.network.packets{device=eth0,direction=transmit}"]);
        Assert.Equal(360_000, ProcFixture.Collect(new WindowsUptimeCollector(_windows))["system.uptime"]);
    }

    [Fact]
    public void Reads_the_MAC_addresses_of_installed_adapters()
    {
        const int rowSize = 1352;
        var adapters = new byte[8 + (3 * rowSize)];
        adapters[0] = 3;
        foreach (var (i, flags, status) in new (int, byte, byte)[] { (0, 1, 2), (1, 0, 1), (2, 1, 6) })
        {
            adapters[8 + (i * rowSize) + 1092] = (byte)(0xa0 + i);
            adapters[8 + (i * rowSize) + 1152] = flags;
            adapters[8 + (i * rowSize) + 1156] = status;
        }

        var addresses = InterfaceCollector.ReadMacAddresses(_windows.WithResponse(WindowsInfoClass.Interfaces, adapters));
        Assert.Equal("a00000000000", Assert.Single(addresses));
    }

    [Fact]
    public void Excludes_filter_interfaces_stacked_on_an_adapter()
    {
        const int rowSize = 1352;
        var adapters = new byte[8 + (2 * rowSize)];
        adapters[0] = 2;
        foreach (var (i, flags) in new[] { (0, (byte)1), (1, (byte)3) })
        {
            adapters[8 + (i * rowSize) + 28] = (byte)'E';
            adapters[8 + (i * rowSize) + 1152] = flags;
            adapters[8 + (i * rowSize) + 1216] = 9;
        }

        var network = ProcFixture.Collect(new InterfaceCollector(_windows.WithResponse(WindowsInfoClass.Interfaces, adapters)));
        Assert.Equal(9, network["system.network.packets{device=E,direction=receive}"]);
        Assert.Equal(SystemMetrics.NetworkSeriesCount, network.Count);
    }

    [Fact]
    public void Paging_counters_continue_after_a_32_bit_wraparound()
    {
        using var paging = new PagingCollector(_windows);
        _windows.WithResponse(WindowsInfoClass.PageFiles, [.. CreatePageFile(24, 100, 25), .. CreatePageFile(0, 300, 75)]);
        _windows.WithResponse(WindowsInfoClass.Performance, CreateCounters(uint.MaxValue, 10, 100));
        paging.Read(default);
        _windows.WithResponse(WindowsInfoClass.Performance, CreateCounters(4, 20, 150));
        var values = CollectValues(paging);
        Assert.Equal(
            [100L * Environment.SystemPageSize, 300L * Environment.SystemPageSize, 2500, uint.MaxValue + 5L, 20, 130],
            values.Select(v => v.Value));

        // Without a page file, the usage values are missing.
        _windows.WithResponse(WindowsInfoClass.PageFiles, []);
        Assert.All(CollectValues(paging).Take(3), v => Assert.Equal(MetricValue.Missing, v.Value));

        static byte[] CreatePageFile(int next, int size, int used) => RecordedWindows.CreateStruct(24, (0, next), (4, size), (8, used));
        static byte[] CreateCounters(uint written, int reads, int faults) =>
            RecordedWindows.CreateStruct(312, (60, faults), (84, reads), (96, written));
    }

    [Fact]
    public void Reports_volumes_by_mount_point_and_applies_quotas_to_free_space()
    {
        _windows.MountedVolumes.Add(new Volume("", @"C:\Data\", "ReFS", 0, 0, 0));
        var volumes = ProcFixture.Collect(new VolumeCollector(_windows));
        Assert.Equal(600, volumes[@"system.filesystem.usage{device=System,mountpoint=C:\,state=used,type=ntfs}"]);
        Assert.Equal(300, volumes[@"system.filesystem.usage{device=System,mountpoint=C:\,state=free,type=ntfs}"]);
        Assert.Equal(6667, volumes[@"system.filesystem.utilization{device=System,mountpoint=C:\,type=ntfs}"]);
        Assert.Equal(
            MetricValue.Missing, volumes[@"system.filesystem.utilization{device=Local Disk,mountpoint=C:\Data\,type=refs}"]);
    }

    [Fact]
    public void Finds_disks_after_numbering_gaps_and_isolates_a_failing_disk()
    {
        using var disks = new PhysicalDiskCollector(_windows);
        _windows.Disks[0] = CreateDiskCounters(reads: 0, idle: 0, time: 0);
        _windows.Disks[1] = [];
        _windows.Disks[7] = CreateDiskCounters(reads: 5, idle: 10_000, time: 1_000_000);
        Assert.Equal(("system.disk.io{device=disk7,direction=read}", 4096), CollectValues(disks)[0]);
        Assert.Equal(["disk1 (disk performance counters are disabled)"], disks.Errors.Select(e => e.Text));

        // 100 ms elapse, of which 90 ms are idle.
        _windows.Disks[7] = CreateDiskCounters(reads: 5, idle: 910_000, time: 2_000_000);
        disks.Read(new CollectorTick(1, TimeSpan.FromSeconds(1)));
        var values = new long[disks.Descriptors.Length];
        disks.Write(values);
        Assert.Equal(10, values[6]);
        Assert.Equal(["disk1 (disk performance counters are disabled)"], disks.Errors.Select(e => e.Text));

        static byte[] CreateDiskCounters(int reads, long idle, long time) =>
            RecordedWindows.CreateStruct(88, (0, 4096), (32, idle), (40, reads), (56, time));
    }

    [Fact]
    public void Reads_process_names_parents_and_start_times()
    {
        var processes = new WindowsProcessScanner(_windows);
        processes.Refresh();
        Assert.Equal(8, processes.Processes.Count);
        var services = processes.Processes[56];
        Assert.Equal(("services.exe", 40, 10, 19_767_296), (services.Name, services.ParentId, services.Threads, services.ResidentBytes));
        Assert.Equal(default, services.RecentUsage);
        Assert.Equal(1_797_993_570_983, services.StartedMs);
        processes.Refresh();
        Assert.Same(services, processes.Processes[56]);
    }

    [Fact]
    public void Treats_a_reused_process_ID_as_a_new_process()
    {
        var processes = new WindowsProcessScanner(_windows);
        Refresh(created: 1000, cpu: 500);
        Refresh(created: 1000, cpu: 700);
        Assert.Equal(200, processes.Processes[4].RecentUsage.CpuTicks);

        // All CPU time of a new process counts toward the current interval.
        Refresh(created: 2000, cpu: 90);
        Assert.Equal(90, processes.Processes[4].RecentUsage.CpuTicks);
        Assert.Equal(90, processes.Processes[4].RecentUsage.GetCpuPermyriad(TimeSpan.FromTicks(10_000)));

        void Refresh(long created, long cpu)
        {
            _windows.WithResponse(WindowsInfoClass.Processes, RecordedWindows.CreateStruct(256, (32, created), (40, cpu), (80, 4)));
            processes.Refresh();
        }
    }

    [Fact]
    public void Counts_watched_processes_by_command_line()
    {
        var watched = new WatchList();
        watched.Update(["services", "java -jar shop.jar", "nginx"], []);
        _windows.CommandLines[64] = @"""C:\Program Files\Java\bin\java.exe"" -jar shop.jar";
        var all = ProcFixture.Collect(new WindowsProcessCollector(_windows, watched));
        Assert.Equal(8, all["system.processes.count"]);
        Assert.Equal(
            (1, 1, 0),
            (all["process.watched.count{command=services}"], all["process.watched.count{command=java -jar shop.jar}"],
                all["process.watched.count{command=nginx}"]));
        Assert.Equal(2, CreateMachine().CountProcesses("winedevice.exe"));
    }

    /// <summary>The recording contains services.exe but no command lines.</summary>
    [Theory]
    [InlineData("services", 1)]
    [InlineData("services -k", null)]
    [InlineData(@"C:\Program Files\Shop\Services.exe", null)]
    [InlineData("serv*--port 80", null)]
    [InlineData(@"C:\Program Files\nginx\nginx.exe", 0)]
    [InlineData("nginx -s services", 0)]
    [InlineData("shop.jar", 0)]
    public void Count_is_unknown_when_it_depends_on_an_unreadable_command_line(string pattern, int? count)
    {
        var watched = new WatchList();
        watched.Update([pattern], []);
        using var collector = new CollectorDriver(new WindowsProcessCollector(_windows, watched));
        Assert.Equal(count ?? MetricValue.Missing, collector.Advance(1).Values.Last());
        Assert.Equal(count is null ? 1 : 0, collector.Faults.Count);
        Assert.Equal(count, CreateMachine().CountProcesses(pattern));
    }

    [Theory]
    [InlineData("java.exe", "shop.jar", true)]
    [InlineData("java.exe", "kafka.Kafka", true)]
    [InlineData("Python.exe", @"C:\shop\server.py --port 80", true)]
    [InlineData("java.exe", "server.py", false)]
    [InlineData("java.exe", "nginx", false)]
    [InlineData("java.exe", "nginx.exe", false)]
    public void Interpreter_with_an_unreadable_command_line_may_match_a_script_pattern(string program, string pattern, bool expected) =>
        Assert.Equal(expected, new WindowsProcess(1, 0, program).CouldMatch(_windows, pattern));

    [Fact]
    public void Process_list_includes_user_and_script_names()
    {
        _windows.CommandLines[64] = @"C:\Python\python.exe -u C:\shop\Main.py secret";
        var list = (ProcessList)CreateMachine().CreateProcessTable().CreateSnapshot(TimeProvider.System);
        Assert.Equal(8, list.Total);
        Assert.Equal(("explorer.exe shop/Main.py", "anna"), list.Processes.Where(p => p.Pid == 64).Select(p => (p.Name, p.User)).Single());
    }

    [Fact]
    public void Automatic_service_is_failed_when_not_running_after_two_minutes()
    {
        // The start types are automatic, delayed automatic and manual. None of these services is running.
        _windows.RegistryValues[ServicesKey + @"Spooler\Start"] = "2";
        _windows.RegistryValues[ServicesKey + @"BITS\Start"] = "2";
        _windows.RegistryValues[ServicesKey + @"BITS\DelayedAutostart"] = "1";
        _windows.RegistryValues[ServicesKey + @"MSIServer\Start"] = "3";
        _windows.Uptime = TimeSpan.FromMinutes(1);
        var services = new WindowsServiceWatcher(_windows);
        services.Refresh();
        Assert.Equal(16, services.Units.Count);
        Assert.Empty(GetFailedServices());
        _windows.Uptime = TimeSpan.FromMinutes(3);
        services.Refresh();
        Assert.Equal(["Spooler"], GetFailedServices());
        Assert.Contains(new WindowsService("PlugPlay", "active", 164), services.Units);

        IEnumerable<string> GetFailedServices() => services.Units.Where(u => u.ActiveState == "failed").Select(u => u.Name);
    }

    [Fact]
    public void Matches_service_names_case_insensitively()
    {
        var watched = new WatchList();
        watched.Update([], ["plugplay.service", "PlugPlay", "Spooler.service"]);
        using var units = new UnitCollector("services", new WindowsServiceWatcher(_windows), watched);
        Assert.Equal([0, 1, 1, 0], CollectValues(units).Select(v => v.Value));
    }

    [Fact]
    public void Running_services_report_the_memory_of_their_processes()
    {
        var list = (WorkloadList)CreateMachine().CreateUnitTable().CreateSnapshot(TimeProvider.System);
        Assert.Equal(5, list.Workloads.Count);
        var log = list.Workloads.Single(w => w.Name == "Eventlog");
        Assert.Equal(("running", 10_539_008), (log.State, log.MemoryBytes));
    }

    [Theory]
    [InlineData("19045", "", "Windows 10 Pro", "10.0.19045")]
    [InlineData("22631", "4317", "Windows 11 Pro 23H2", "10.0.22631.4317")]
    public void Reports_the_Windows_edition_and_version(string build, string update, string os, string version)
    {
        _windows.RegistryValues[VersionKey + "ProductName"] = "Windows 10 Pro";
        _windows.RegistryValues[VersionKey + "CurrentBuildNumber"] = build;
        _windows.RegistryValues[VersionKey + "UBR"] = update;
        _windows.RegistryValues[VersionKey + "DisplayVersion"] = update.Length > 0 ? "23H2" : "";
        var machine = CreateMachine(new ManualTimeProvider(DateTimeOffset.FromUnixTimeSeconds(10_000))).GetMachineInfo();
        Assert.Equal(new MachineInfo(os, version, 2, 25_276_121_088, 6_400_000), machine);
    }

    private WindowsMachine CreateMachine(TimeProvider? time = null) =>
        new(_windows, new LinuxProgramRunner(""), time ?? TimeProvider.System);

    private static (string Column, long Value)[] CollectValues(ICollector collector)
    {
        collector.Read(default);
        var values = new long[collector.Descriptors.Length];
        collector.Write(values);
        return [.. collector.Descriptors.Select((d, i) => (d.ToString(), values[i]))];
    }
}
