using System.Text.Json;
using ClusterMonitor.NodeAgent.Collectors.Linux;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>
/// Takes typical machines through the activities of a normal day, and then through a real fault. The activities are shortened, but each
/// lasts longer than the rules that could mistake it for a fault.
/// </summary>
[Slow]
public sealed class HealthyProfileTests : IDisposable
{
    private const string Temperature = "sys/class/hwmon/hwmon0/temp1_input";
    private const string DockerSocket = "/run/docker.sock";
    private const string SwapsHeader = "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority";

    private readonly SimulatedHost _host = new();

    public void Dispose() => _host.Dispose();

    /// <summary>See zfs_ctldir.c, zfs_vfsops.c and spa_stats.c in OpenZFS 2.2.</summary>
    [Fact]
    public void A_ZFS_NAS()
    {
        const string State = "proc/spl/kstat/zfs/tank/state";
        const string Snapshot = "/tank/a/.zfs/snapshot/daily";
        _host.SetZfsPoolUsage(70).Write(State, "ONLINE").SetAvailableMemory(20_000)
            .Write("proc/spl/kstat/zfs/arcstats", "name type data\nc_min 4 32000000\nsize 4 800000000")
            .Mount("/tank/replica", "0:70", "zfs", "tank/replica", superblockOptions: "ro,xattr,noacl").Run(4);

        // A backup reads a snapshot, which is unmounted again after zfs_expire_snapshot seconds.
        _host.Mount(Snapshot, "0:77", "zfs", "tank/a@daily", superblockOptions: "ro,xattr,noacl").SetUsage(Snapshot, 100, 100).Run(5);
        _host.Unmount(Snapshot).Run(3);

        // A scrub saturates the disks, and lengthens each transaction group.
        _host.SetRequests("sdb", 32, 150).SetRate("io stall", 600_000);
        for (var group = 100; group < 124; group++)
        {
            _host.Write("proc/spl/kstat/zfs/tank/txgs", $"txg birth state ndirty\n{group}  12003  S  0").RunSeconds(30);
        }

        _host.Write("proc/spl/kstat/zfs/tank/txgs", "txg birth state ndirty\n124  12003  C  0").SetRequests("sdb", 0, 1).Run(1);

        AssertQuietUntil("hardware-degraded", () => _host.Write(State, "DEGRADED"));
    }

    [Theory]
    [InlineData("nfs4", "network-share-full")]
    [InlineData("virtiofs", "network-share-full")]
    [InlineData("9p", "network-share-full")]
    [InlineData("lustre", "network-share-full")]
    [InlineData("fuse.glusterfs", "network-share-full")]
    [InlineData("ubifs", "filesystem-full")]
    [InlineData("futurefs", "filesystem-full")]
    public void A_host_with_automounts_and_file_systems_without_a_block_device(string type, string rule)
    {
        const string AppImage = "/tmp/.mount_EditorX1";
        _host.Mount("/data", "0:50", type, "data").Mount("/home", "0:41", "autofs", "auto.home", "rw,fd=6,timeout=60,indirect")
            .Mount(AppImage, "0:52", "fuse.Editor.AppImage", "Editor", "ro,user_id=1000").SetUsage(AppImage, 100, 100)
            .Mount("/cvmfs/software", "0:53", "fuse", "cvmfs2", "ro,user_id=0,allow_other", "ro").SetUsage("/cvmfs/software", 100, 100);

        // A user signs in, and the home directory expires afterward.
        _host.Mount("/home/ann", "0:51", "nfs4", "nas:/home/ann").Run(3).Unmount("/home/ann").Run(3);

        AssertQuietUntil(rule, () => _host.SetUsage("/data", 100, 1));
    }

    /// <summary>The <c>max</c> counter increases whenever the kernel reclaims cache at the limit.</summary>
    [Fact]
    public void A_service_whose_page_cache_fills_its_memory_limit()
    {
        const string Service = "sys/fs/cgroup/system.slice/db.service";
        _host.Write("sys/fs/cgroup/cgroup.controllers", "memory").Write($"{Service}/memory.max", "20971520");
        for (var minute = 0; minute < 4; minute++)
        {
            SetEvents(reclaims: 5_000 * minute, kills: 0).Run(1);
        }

        AssertQuietUntil("unit-out-of-memory", () => SetEvents(reclaims: 20_000, kills: 1).SetRate("oom_kill", 1).RunSeconds(1)
            .SetRate("oom_kill", 0));
        Assert.Equal(
            "web-1: a process in db.service was OOM-killed: it reached its memory limit of 20.0 MiB",
            _host.GetAlert(_host.Notifications[0].Alerts[0]).Text);

        SimulatedHost SetEvents(int reclaims, int kills)
        {
            var events = $"low 0\nhigh 0\nmax {reclaims}\noom {kills}\noom_kill {kills}";
            return _host.Write("sys/fs/cgroup/system.slice/memory.events", events).Write($"{Service}/memory.events", events);
        }
    }

    [Fact]
    public void A_Docker_host_with_stopped_services_and_failed_one_off_runs()
    {
        ContainerInfo[] stopped =
        [
            CreateExitedContainer("paused-shop", "unless-stopped", 137), CreateExitedContainer("old-worker", "on-failure", 1),
            CreateExitedContainer("experiment", "no", 139), CreateExitedContainer("typo", "no", 127, "executable file not found"),
        ];

        // A user's session has left a socket behind.
        EngineStatus[] engines = [new(DockerSocket), new("/run/user/1000/podman/podman.sock", "Connection refused")];
        _host.Engines = new EngineReport(stopped) { Engines = engines };
        _host.Write("run/docker.sock", "").Run(6);

        var blocked = CreateExitedContainer("shop", "always", 255, "address already in use");
        AssertQuietUntil("container-crashed", () => _host.Engines = new EngineReport([blocked, .. stopped]) { Engines = engines });
    }

    [Fact]
    public void A_Docker_host_whose_engine_is_restarted()
    {
        var running = new ContainerInfo("docker", "1", "shop", "shop:1", "running", "") { Socket = DockerSocket, RestartCount = 0 };
        var responding = new EngineReport([running]) { Engines = [new(DockerSocket)] };
        var hung = EngineReport.Empty with { Engines = [new(DockerSocket, "timed out after 20s") { IsTimeout = true }] };
        _host.Engines = responding;
        _host.Write("run/docker.sock", "").Run(2).Engines = hung;
        _host.RunSeconds(50).Engines = responding;
        _host.Run(3);

        AssertQuietUntil("collector-failing", () => _host.Engines = hung);
    }

    /// <summary>See Fedora's zram-generator-defaults, which has a size of min(RAM, 8 GiB), and swap_show in mm/swapfile.c.</summary>
    [Fact]
    public void A_Fedora_desktop_with_zram()
    {
        SetSwaps("/dev/zram0 partition 8388604 4194304 100", "/var/swap/hibernate file 16777212 0 -2");
        _host.SetCores(16).SetRate("pswpin", 600).SetRate("memory stall", 3_000).Run(6);

        // A browser restores its tabs, and a hibernated Windows partition is mounted.
        _host.SetRate("pswpin", 30_000).SetRate("memory stall", 40_000).Run(2).SetRate("pswpin", 50)
            .Mount("/run/media/user/Windows", "8:35", "ntfs3", "/dev/sdc3", superblockOptions: "ro,uid=1000").Run(3);

        AssertQuietUntil("swap-storm", () =>
        {
            SetSwaps("/dev/zram0 partition 8388604 8388604 100", "/var/swap/hibernate file 16777212 900000 -2");
            _host.SetRate("pswpin", 3_000);
        });
    }

    /// <summary>Raspberry Pi OS builds its kernel with CONFIG_PSI_DEFAULT_DISABLED, so no stall is ever reported.</summary>
    [Fact]
    public void A_Raspberry_Pi_with_zram()
    {
        SetSwaps("/dev/zram0 partition 1048572 400000 100");
        _host.SetCores(4).Write("sys/class/hwmon/hwmon0/name", "cpu_thermal").Write("sys/class/hwmon/hwmon0/temp1_crit", "110000")
            .Mount("/boot/firmware", "179:1", "vfat", "/dev/mmcblk0p1").Run(1);

        // A package upgrade keeps the SD card busy, and the firmware throttles at 85 °C.
        _host.SetAvailableMemory(120_000).SetRate("pswpin", 1_500).SetRequests("sdb", 8, 20).Write(Temperature, "85000").Run(10);

        AssertQuietUntil("memory-full", () => _host.SetAvailableMemory(20_000));
    }

    /// <summary>See coretemp.c, which never reads above TjMax, and the AUXTIN inputs in nct6775-core.c.</summary>
    [Fact]
    public void A_mini_PC_under_load()
    {
        const string Auxiliary = "sys/class/hwmon/hwmon1/temp6";
        _host.SetCores(16).Write("sys/class/hwmon/hwmon0/temp1_label", "Package id 0").Write("sys/class/hwmon/hwmon1/name", "nct6798")
            .Write($"{Auxiliary}_label", "AUXTIN3").Write($"{Auxiliary}_crit", "100000").Write($"{Auxiliary}_input", "95000").Run(2);

        // A single transcoding thread, and then three.
        _host.Write("proc/loadavg", "1.00 0.60 0.30 2/300 9").Write(Temperature, "98000").Write($"{Auxiliary}_input", "98000").Run(5);
        _host.Write("proc/loadavg", "3.00 2.00 1.00 4/300 9").Write(Temperature, "100000").Run(5);
        _host.Write("proc/loadavg", "0.10 1.00 1.00 1/300 9").Write(Temperature, "55000").Run(4);

        AssertQuietUntil("temperature-critical", () => _host.Write(Temperature, "99000"));
        Assert.Contains("Package id 0 is at 99", _host.Notifications[0].Title, StringComparison.Ordinal);
    }

    /// <summary>See hugetlb_report_meminfo in mm/hugetlb.c. MemAvailable excludes the pool, whether or not its pages are in use.</summary>
    [Fact]
    public void A_hypervisor_with_huge_pages()
    {
        SetMemory(availableGibibytes: 17, freeHugePages: 720).SetCores(64).Run(5);
        SetMemory(availableGibibytes: 12, freeHugePages: 0).SetRate("idle", 30).SetRate("user", 70).Run(5);

        AssertQuietUntil("memory-full", () => SetMemory(availableGibibytes: 1, freeHugePages: 0));

        SimulatedHost SetMemory(long availableGibibytes, int freeHugePages) => _host.Write(
            "proc/meminfo",
            $"MemTotal: {755L << 20} kB\nMemFree: {availableGibibytes << 20} kB\nMemAvailable: {availableGibibytes << 20} kB\n"
                + $"HugePages_Total: 720\nHugePages_Free: {freeHugePages}\nHugepagesize: {1 << 20} kB\nHugetlb: {720L << 20} kB");
    }

    /// <summary>See the mounts of Docker's overlay2 driver and of the kubelet.</summary>
    [Fact]
    public void A_container_host()
    {
        _host.Mount("/snap/core/1", "7:0", "squashfs", "/dev/loop0", "ro", "ro").SetUsage("/snap/core/1", 100, 100)
            .Write("proc/sys/net/netfilter/nf_conntrack_count", "40000");
        for (var container = 0; container < 4; container++)
        {
            var layer = $"/var/lib/docker/overlay2/{container}/merged";
            var secret = $"/var/lib/kubelet/pods/{container}/volumes/kubernetes.io~secret/token";
            _host.Mount(layer, $"0:{80 + container}", "overlay", "overlay").Mount(secret, $"0:{90 + container}", "tmpfs", "tmpfs")
                .SetUsage(secret, 100, 100).ActiveInterfaces.Add($"veth{container}");
            _host.SetRate("cpu stall", 400_000).Run(3).Unmount(layer).Unmount(secret).ActiveInterfaces.Remove($"veth{container}");
        }

        _host.Run(3);

        AssertQuietUntil("kernel-limit-reached", () => _host.Write("proc/sys/net/netfilter/nf_conntrack_count", "65536"));
    }

    /// <summary>See rs_get_progress in dm-raid.c, and lvmraid(7).</summary>
    [Fact]
    public void A_server_with_LVM_RAID()
    {
        // The initial sync, a scrub, the conversion to a three-way mirror and back, and the resync after a power failure.
        _host.SetLvmRaid("raid1", "aa", "resync").Run(3).SetLvmRaid("raid1", "AA").Run(1).SetLvmRaid("raid1", "AA", "check").Run(3);
        _host.SetLvmRaid("raid1", "AAa", "recover").Run(3).SetLvmRaid("raid1", "AAA").Run(1).SetLvmRaid("raid1", "AA").Run(3);
        _host.RestartAgent().SetLvmRaid("raid1", "aa", "resync").Run(3);

        // pvmove copies a volume with a temporary mirror.
        _host.SetMappedVolume("vg/pvmove0", "mirror 2 8:16 8:32 12/400 1 AA 1 core").Run(3).SetMappedVolume("vg/pvmove0", null).Run(3);

        AssertQuietUntil("hardware-degraded", () => _host.SetLvmRaid("raid1", "AD"));
    }

    /// <summary>See multipath_status in dm-mpath.c. The second path group is on standby.</summary>
    [Fact]
    public void A_SAN_host()
    {
        // The paths appear one at a time, and one of them fails briefly while a controller restarts.
        _host.SetMultipath("A").Run(1).SetMultipath("AA").Run(3).SetMultipath("AF").RunSeconds(30).SetMultipath("AA").Run(3);

        // The volume is detached, and its name is reused for a volume with one path.
        _host.SetMappedVolume("mpatha", null).Run(3).SetMultipath("A").Run(3).SetMultipath("AA").Run(1);

        AssertQuietUntil("hardware-degraded", () => _host.SetMultipath("AF"));
    }

    /// <summary>See snapshot_status in dm-snap.c.</summary>
    [Fact]
    public void A_server_that_is_backed_up_from_LVM_snapshots()
    {
        _host.SetMappedVolume("vg/backup", "snapshot 16/16384 16").Run(2).SetMappedVolume("vg/backup", "snapshot 16000/16384 80").Run(3);
        _host.SetMappedVolume("vg/backup", null).Run(12).SetMappedVolume("vg/root", "snapshot-merge 800/16384 16").Run(3);

        AssertQuietUntil("hardware-failed", () => _host.SetMappedVolume("vg/backup", "snapshot Invalid"));
    }

    /// <summary>See systemd-fstab-generator, which does not mount an entry with x-systemd.wanted-by at boot.</summary>
    [Fact]
    public void A_small_VPS_with_a_nightly_backup()
    {
        SetSwaps("/swapfile file 1048572 90000 -2");
        _host.Write("etc/fstab", "UUID=1 / ext4 defaults 0 1\nUUID=5 /backup ext4 x-systemd.wanted-by=backup.service 0 0");
        SetUsage(0.6).SetAvailableMemory(150_000).Run(100);

        // The job writes a dump for 10 minutes, uploads it and deletes it.
        _host.Mount("/backup", "8:33", "ext4", "/dev/sdc1").SetRate("idle", 0).SetRate("io stall", 700_000).SetRate("pswpin", 150);
        for (var step = 1; step <= 60; step++)
        {
            SetUsage(0.6 + (0.2 * step / 60)).RunSeconds(10);
        }

        _host.SetRate("idle", 90).SetRate("io stall", 0).SetRate("pswpin", 0).Run(25).Unmount("/backup");
        SetUsage(0.6).Run(15);

        AssertQuietUntil("filesystem-full", () => SetUsage(1));
    }

    [Fact]
    public void A_large_copy_raises_no_forecast_but_steady_growth_does()
    {
        SetUsage(0.5).Run(360);
        for (var step = 1; step <= 270; step++)
        {
            SetUsage(0.5 + (0.3 * step / 270)).RunSeconds(10);
        }

        _host.Run(120);

        AssertQuietUntil("filesystem-full-soon", () =>
        {
            // At this rate, the file system is full in 10 hours.
            for (var minute = 1; minute <= 180; minute++)
            {
                SetUsage(0.8 + (0.02 * minute / 60)).Run(1);
            }
        });
    }

    private static ContainerInfo CreateExitedContainer(string name, string policy, int exitCode, string error = "")
    {
        var details = JsonSerializer.SerializeToElement(
            new { State = new { ExitCode = exitCode, Error = error }, HostConfig = new { RestartPolicy = new { Name = policy } } });
        return new ContainerInfo("docker", name, name, "app:1", $"exited ({exitCode})", "")
        {
            Socket = DockerSocket,
            Exit = ContainerExitClassifier.ClassifyDocker(details),
        };
    }

    private SimulatedHost SetUsage(double ratio)
    {
        var freeBlocks = (long)(100_000 * (1 - ratio));
        _host.Sizes["/"] = new FileSystemSize(4096, 100_000, freeBlocks, freeBlocks, 100, 80);
        return _host;
    }

    private void SetSwaps(params string[] devices) => _host.Write("proc/swaps", string.Join('\n', devices.Prepend(SwapsHeader)));

    private void AssertQuietUntil(string rule, Action causeFault)
    {
        Assert.Empty(_host.CollectorErrors);
        Assert.Empty(_host.Notifications.Select(notification => notification.Title));

        causeFault();
        _host.Run(5);

        Assert.Equal(rule, _host.GetAlert(Assert.Single(Assert.Single(_host.Notifications).Alerts)).Rule);
    }
}
