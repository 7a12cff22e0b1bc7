using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Linux;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>A healthy server made of kernel files, whose collectors feed the default rules in simulated time.</summary>
internal sealed class SimulatedHost : IDisposable
{
    public const string Name = "web-1";

    private static readonly string[] CollectorNames =
    [
        "stat", "meminfo", "vmstat", "pressure", "filesystem", "filesystem-health", "mounts", "netdev", "link-health", "kernel-tables",
        "edac", "overheating", "fan", "power-supply", "raid", "pool", "inventory", "disk-stall",
    ];

    private readonly TemporaryFolder _root = new();
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly Dictionary<string, string> _mounts = [];
    private readonly Dictionary<string, string> _written = [];
    private readonly Dictionary<string, long> _counters = [];
    private readonly Dictionary<string, string> _mappedVolumes = [];
    private readonly AlertScenario _scenario;
    private CollectorSet? _collectors;
    private EnginePoller? _enginePoller;
    private int _cores = 1;

    public SimulatedHost()
    {
        var rules = AlertScenario.ParseRules(AlertScenario.Receivers + AlertScenario.Routes) with { Rules = DefaultRules.RuleSet.Rules };
        _scenario = new AlertScenario(rules).AddNodes(Name);
        Mount("/", "8:1", "ext4", "/dev/sda1").Mount("/srv", "8:17", "ext4", "/dev/sdb1");
        Write("etc/fstab", "# comment\nUUID=1 / ext4 defaults 0 1\nUUID=2 /srv/ ext4 defaults 0 2\nUUID=3 none swap sw 0 0");
        Link("sys/dev/block/8:17", "sys/devices/pci0/block/sdb/sdb1").Write("sys/fs/ext4/sdb1/errors_count", "0");
        Write("proc/loadavg", "0.10 0.10 0.10 1/300 9000").Write("proc/sys/kernel/pid_max", "32768");
        Write("proc/sys/kernel/threads-max", "1000000").Write("proc/sys/fs/file-nr", "1000\t0\t100000");
        Write("proc/sys/net/netfilter/nf_conntrack_count", "10").Write("proc/sys/net/netfilter/nf_conntrack_max", "65536");
        Write("proc/sys/kernel/sem", "250\t32000\t32\t128").Write("proc/sys/net/ipv4/tcp_max_orphans", "1000").SetSemaphores(2, 17);
        Write("proc/sys/net/ipv4/tcp_mem", "500\t700\t1000").SetTcpPages(1).SetAvailableMemory(500_000);
        Write("sys/devices/system/edac/mc/mc0/ue_count", "0").Write("sys/class/hwmon/hwmon0/name", "coretemp");
        Write("sys/class/hwmon/hwmon0/temp1_input", "50000").Write("sys/class/hwmon/hwmon0/temp1_crit", "100000");
        Write("sys/class/hwmon/hwmon0/fan1_input", "900").Write("sys/block/md0/md/level", "raid1");
        Write("sys/block/md0/md/raid_disks", "2").Write("sys/block/md0/md/degraded", "0");
        Write("sys/block/sdb/mq/0/cpu_list", "0").Write("sys/block/sdb/queue/iostats", "1");
        AddInterface("eth0").AddInterface("eth1");
    }

    /// <summary>The increase per second of the kernel's counters. Those that are not listed do not change.</summary>
    public Dictionary<string, long> Rates { get; } = new() { ["idle"] = 90, ["user"] = 10 };

    /// <summary>The results of statvfs, which cannot be simulated with files.</summary>
    public Dictionary<string, FileSystemSize> Sizes { get; } = [];

    /// <summary>The interfaces that have carried traffic.</summary>
    public List<string> ActiveInterfaces { get; } = [];

    /// <summary>The requests in flight by block device. The counter "NAME requests" in <see cref="Rates"/> completes them.</summary>
    public Dictionary<string, int> RequestsInFlight { get; } = [];

    /// <summary>The usage of a ZFS pool, which comes from the privileged helper instead of a file.</summary>
    public int? ZfsPoolPercent { get; set; }

    /// <summary>The states of that pool that only the helper can detect.</summary>
    public Dictionary<string, bool> ZfsPoolStates { get; } = [];

    /// <summary>The status of a thin pool as printed by dmsetup, which the privileged helper runs.</summary>
    public string? ThinPool { get; set; }

    /// <summary>The answer of the container engines, which the privileged helper queries, or null if there is no engine.</summary>
    public EngineReport? Engines { get; set; }

    public IReadOnlyList<NotificationPlanned> Notifications => _scenario.Notifications;

    public IReadOnlyList<string> CollectorErrors => [.. _collectors!.Failures.Select(error => error.Text)];

    private string InventoryPath => _root.File(HardwareInventory.FileName);

    public AlertInfo GetAlert(string id) => _scenario.GetAlert(id);

    public SimulatedHost Write(string path, string text)
    {
        if (_written.GetValueOrDefault(path) != text)
        {
            // Truncating the file first would make ext4 flush it, which is slow.
            _written[path] = text;
            Directory.CreateDirectory(Path.GetDirectoryName(_root.File(path))!);
            using var file = new FileStream(_root.File(path), FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
            file.Write(Encoding.UTF8.GetBytes(text + "\n"));
            file.SetLength(file.Position);
        }

        return this;
    }

    public SimulatedHost Delete(string path)
    {
        _written.Remove(path);
        if (Directory.Exists(_root.File(path)))
        {
            Directory.Delete(_root.File(path), recursive: true);
        }
        else
        {
            File.Delete(_root.File(path));
        }

        return this;
    }

    public SimulatedHost Link(string path, string directory)
    {
        var parent = Directory.CreateDirectory(Path.GetDirectoryName(_root.File(path))!).FullName;
        var target = Directory.CreateDirectory(_root.File(directory)).FullName;
        Directory.CreateSymbolicLink(_root.File(path), Path.GetRelativePath(parent, target));
        return this;
    }

    public SimulatedHost Mount(
        string path, string number, string type, string source, string superblockOptions = "rw", string options = "rw")
    {
        var fullPath = Directory.CreateDirectory(_root.Path + path.TrimEnd('/')).FullName;
        _mounts[path] = $"20 1 {number} / {fullPath} {options} - {type} {source} {superblockOptions}";
        return Write("proc/self/mountinfo", string.Join('\n', _mounts.Values));
    }

    public SimulatedHost Unmount(string path)
    {
        _mounts.Remove(path);
        return Write("proc/self/mountinfo", string.Join('\n', _mounts.Values));
    }

    public SimulatedHost SetUsage(string path, int spacePercent, int inodePercent)
    {
        Sizes[path] = new FileSystemSize(4096, 100, 100 - spacePercent, 100 - spacePercent, 100, 100 - inodePercent);
        return this;
    }

    public SimulatedHost AddInterface(string name, bool isActive = true, string bus = "pci0")
    {
        if (isActive)
        {
            ActiveInterfaces.Add(name);
        }

        var path = $"sys/class/net/{name}";
        return Link(path, $"sys/devices/{bus}/net/{name}").Write($"{path}/device/vendor", "0x8086").Write($"{path}/type", "1")
            .Write($"{path}/carrier", isActive ? "1" : "0").Write($"{path}/speed", "1000");
    }

    public SimulatedHost SetRaidArray(string level, int slots, int missing, string syncAction, params string[] memberStates)
    {
        foreach (var (index, state) in memberStates.Index())
        {
            Write($"sys/block/md0/md/dev-sd{index}/state", state);
        }

        return Write("sys/block/md0/md/level", level).Write("sys/block/md0/md/raid_disks", $"{slots}")
            .Write("sys/block/md0/md/degraded", $"{missing}").Write("sys/block/md0/md/sync_action", syncAction);
    }

    /// <summary>Mounts btrfs at /pool, with 1,000 MiB of metadata chunks and a global reserve of 16 MiB.</summary>
    public SimulatedHost SetBtrfsMetadata(long usedMebibytes, long unallocatedMebibytes)
    {
        const string FileSystem = "sys/fs/btrfs/5d1c7e40-22f1";
        const string Metadata = $"{FileSystem}/allocation/metadata";

        // The size of the file system is that of the disk that holds the test's files.
        var dataBytes = new DriveInfo(_root.Path).TotalSize - ((2_000 + unallocatedMebibytes) << 20);
        return Mount("/pool", "0:44", "btrfs", "/dev/sdc").Write("sys/class/block/sdc/ro", "0").Write($"{FileSystem}/devices/sdc/ro", "0")
            .Write($"{FileSystem}/allocation/data/disk_total", $"{dataBytes}").Write($"{FileSystem}/allocation/system/disk_total", "0")
            .Write($"{FileSystem}/allocation/global_rsv_size", $"{16 << 20}").Write($"{Metadata}/dup/total_bytes", $"{1_000 << 20}")
            .Write($"{Metadata}/total_bytes", $"{1_000 << 20}").Write($"{Metadata}/disk_total", $"{2_000 << 20}")
            .Write($"{Metadata}/bytes_used", $"{usedMebibytes << 20}");
    }

    /// <summary>Adds the LVM volume vg/NAME as a device-mapper device on top of another device.</summary>
    public SimulatedHost AddVolume(string device, string name, string lowerDirectory) =>
        Write($"sys/block/{device}/dm/name", $"vg-{name}").Write($"sys/block/{device}/dm/uuid", "LVM-1")
            .Link($"sys/block/{device}/slaves/{Path.GetFileName(lowerDirectory)}", lowerDirectory);

    /// <summary>Sets the target type and status that the helper reports for a device-mapper device. Null removes the device.</summary>
    public SimulatedHost SetMappedVolume(string name, string? status)
    {
        if (status is null)
        {
            _mappedVolumes.Remove(name);
        }
        else
        {
            _mappedVolumes[name] = status;
        }

        return this;
    }

    /// <summary>Sets the status of the LVM volume vg/data, whose legs are the devices 252:1, 252:3 and so on.</summary>
    public SimulatedHost SetLvmRaid(string level, string legs, string syncAction = "idle")
    {
        var devices = string.Join(' ', Enumerable.Range(0, 2 * legs.Length).Select(minor => $"252:{minor}"));
        var table = $"0 8192 raid {level} 3 0 region_size 4096 {legs.Length} {devices}";
        return SetMappedVolume("vg/data", $"raid {level} {legs.Length} {legs} 4096/8192 {syncAction} 0 0 - table {table}");
    }

    /// <summary>Sets the state of each path of mpatha. The paths are 8:16, 8:32 and so on, each in its own group.</summary>
    public SimulatedHost SetMultipath(string paths)
    {
        var groups = paths.Select((state, index) => $"{(index == 0 ? 'A' : 'E')} 0 1 2 8:{16 * (index + 1)} {state} 0 0 1");
        return SetMappedVolume("mpatha", $"multipath 2 0 0 0 {paths.Length} 1 {string.Join(' ', groups)}");
    }

    public SimulatedHost SetRequests(string device, int inFlight, int completedPerSecond)
    {
        RequestsInFlight[device] = inFlight;
        return SetRate($"{device} requests", completedPerSecond);
    }

    /// <summary>Mounts three datasets of a ZFS pool, which share its free space.</summary>
    public SimulatedHost SetZfsPoolUsage(int percent)
    {
        ZfsPoolPercent = percent;
        foreach (var (index, dataset) in ((string[])["tank", "tank/a", "tank/a/b"]).Index())
        {
            Mount($"/{dataset}", $"0:{60 + index}", "zfs", dataset).SetUsage($"/{dataset}", percent, 1);
        }

        return this;
    }

    public SimulatedHost SetSemaphores(int sets, int semaphoresPerSet) => Write(
        "proc/sysvipc/sem",
        "       key      semid perms      nsems   uid   gid  cuid  cgid      otime      ctime"
            + string.Concat(Enumerable.Range(0, sets).Select(id => $"\n  -1234567 {id,10}   600 {semaphoresPerSet,10}    33    33")));

    public SimulatedHost SetTcpPages(int pages, int orphans = 0) =>
        Write("proc/net/sockstat", $"sockets: used 9\nTCP: inuse 5 orphan {orphans} tw 2 alloc 7 mem {pages}\nUDP: inuse 1 mem 4");

    public SimulatedHost SetAvailableMemory(int kibibytes) =>
        Write("proc/meminfo", $"MemTotal: 1000000 kB\nMemFree: {kibibytes} kB\nMemAvailable: {kibibytes} kB");

    public SimulatedHost SetCorruptedMemory(int kibibytes) =>
        Write("proc/meminfo", $"MemTotal: 1000000 kB\nMemFree: 500000 kB\nMemAvailable: 500000 kB\nHardwareCorrupted: {kibibytes,5} kB");

    public SimulatedHost SetCores(int count)
    {
        _cores = count;
        return this;
    }

    public SimulatedHost SetRate(string counter, long perSecond)
    {
        Rates[counter] = perSecond;
        return this;
    }

    /// <summary>Does what <c>clustermonitor agent hardware forget</c> does.</summary>
    public SimulatedHost Forget(string part)
    {
        Assert.NotEmpty(new HardwareInventory(InventoryPath).RemoveByNameOrId(part));

        // File timestamps are too coarse for simulated time.
        File.SetLastWriteTimeUtc(InventoryPath, _time.GetUtcNow().UtcDateTime);
        return this;
    }

    public SimulatedHost RestartAgent()
    {
        _collectors?.Dispose();
        _collectors = null;
        return this;
    }

    public SimulatedHost RestartSeed()
    {
        _scenario.Restart(TimeSpan.FromSeconds(10));
        return this;
    }

    public SimulatedHost Run(int minutes) => RunSeconds(minutes * 60);

    public SimulatedHost RunSeconds(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            WriteCounters();
            _time.Advance(TimeSpan.FromSeconds(1));
            _collectors ??= CreateCollectors();
            var sample = _collectors.Collect();
            Assert.True(_enginePoller?.PendingPoll.Wait(TimeSpan.FromSeconds(30)) ?? true);
            _scenario.SetSample(Name, sample.Schema, sample.Values).SetFailingCollectors([.. _collectors.Failures]).Sweep();
        }

        return this;
    }

    public void Dispose()
    {
        _collectors?.Dispose();
        _root.Dispose();
    }

    private CollectorSet CreateCollectors()
    {
        var inventory = new HardwareInventory(InventoryPath);
        var machine = new LinuxMachine(_root.Path, _time, inventory: inventory);
        var collectors = machine.CreateCollectors(new WatchList()).ToLookup(collector => CollectorNames.Contains(collector.Name));
        foreach (var unused in collectors[false])
        {
            unused.Dispose();
        }

        var used = collectors[true].Select(c => c is FilesystemCollector filesystems ? new SizedFilesystems(filesystems, Sizes) : c);
        if (Engines is not null)
        {
            _enginePoller = new EnginePoller(_root.Path, _time, _ => Task.FromResult(Engines));
            used = used.Append(new CgroupCollector(_root.Path, new ContainerNameResolver(_root.Path, _enginePoller)));
        }

        return new CollectorSet(used.Append(new HelperReadings(this, inventory)), _time, _ => { });
    }

    private void WriteCounters()
    {
        foreach (var (name, rate) in Rates)
        {
            _counters[name] = Get(name) + rate;
        }

        var cpu = $"{Get("user")} 0 0 {Get("idle")} 0 0 0 0 0 0";
        var cores = string.Concat(Enumerable.Range(0, _cores).Select(core => $"cpu{core} {cpu}\n"));
        Write("proc/stat", $"cpu  {cpu}\n{cores}ctxt 1\nbtime 1\nprocesses 1\nprocs_running 1\nprocs_blocked 0");
        Write("proc/vmstat", $"nr_free_pages 1\npswpin {Get("pswpin")}\npswpout 0\npgfault 1\npgmajfault 0\noom_kill {Get("oom_kill")}");
        Write("proc/net/dev", "Inter-|\n face |\n"
            + string.Join('\n', ActiveInterfaces.Select(name => $"{name}: 7 1 {Get($"{name} errors")} 0 0 0 0 0 7 1 0 0 0 0 0 0")));
        Write("proc/diskstats", string.Join('\n', RequestsInFlight.Select(
            disk => $"8 16 {disk.Key} 5 0 40 1 {Get("started requests")} 0 80 {Get($"{disk.Key} requests")} {disk.Value} 3 3")));
        Write("sys/devices/system/edac/mc/mc0/ce_count", $"{Get("corrected")}");
        foreach (var resource in new[] { "cpu", "io", "memory" })
        {
            Write($"proc/pressure/{resource}", $"some avg10=0 total={Get($"{resource} stall")}\nfull avg10=0 total=0");
        }

        long Get(string name) => _counters.GetValueOrDefault(name);
    }

    private sealed class HelperReadings(SimulatedHost host, HardwareInventory inventory) : LowFrequencyCollector("helper", 30)
    {
        protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
        {
            if (host.ZfsPoolPercent is { } percent)
            {
                readings.AddGauge("hw.pool.utilization", "1", -4, percent * 100, ("type", "pool"), ("device", "tank"));
            }

            foreach (var (state, isInState) in host.ZfsPoolStates)
            {
                readings.AddStatus("pool", "tank", state, isInState);
            }

            if (host.ThinPool is { } status)
            {
                ((ThinPoolStatus)DeviceMapperStatus.Parse($"pve/data: 0 8192 thin-pool {status}")).AddTo(readings);
            }

            var volumes = host._mappedVolumes.Select(volume => DeviceMapperStatus.Parse($"{volume.Key}: 0 8192 {volume.Value}"));
            MappedVolumeStatus.AddAll([.. volumes.Cast<MappedVolumeStatus>()], readings, inventory, host._root.File("sys"));
        }
    }

    /// <summary>Replaces the usage of the disk that holds the test's files.</summary>
    private sealed class SizedFilesystems(FilesystemCollector inner, Dictionary<string, FileSystemSize> sizes) : ICollector
    {
        private const int UsageColumns = 8;

        public string Name => inner.Name;

        public ImmutableArray<MetricDescriptor> Descriptors => inner.Descriptors;

        public void Read(in CollectorTick tick) => inner.Read(tick);

        public void Write(Span<long> values)
        {
            inner.Write(values);
            foreach (var (index, mount) in inner.Mounts.Index())
            {
                var columns = values[(index * values.Length / inner.Mounts.Count)..];
                if (mount is { CanBlockIndefinitely: true, IsSkipped: false })
                {
                    // A share is queried on another thread, which can miss a deadline in simulated time.
                    columns[UsageColumns] = 0;
                }

                if (columns[UsageColumns] == 0)
                {
                    var size = sizes.GetValueOrDefault(mount.Mountpoint, new FileSystemSize(4096, 100, 80, 80, 100, 90));
                    FilesystemCollector.WriteUsage(size, columns[..UsageColumns]);
                }
            }
        }

        public void Dispose() => inner.Dispose();
    }
}
