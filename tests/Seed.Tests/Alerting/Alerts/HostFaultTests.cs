using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Takes the faults of docs/reference/host-faults.md from the kernel's files to the default rules' notifications.</summary>
[LinuxOnly]
public sealed class HostFaultTests : IDisposable
{
    private const string Temperature = "sys/class/hwmon/hwmon0/temp1_input";
    private const string Uncorrectable = "sys/devices/system/edac/mc/mc0/ue_count";
    private const string Carrier = "sys/class/net/eth1/carrier";
    private const string MirrorDegraded = "sys/block/md0/md/degraded";
    private const string LacpState = "sys/class/net/eth1/bonding_slave/ad_actor_oper_port_state";
    private const string WriteError = "in_sync,write_error,want_replacement";
    private const string ZfsState = "proc/spl/kstat/zfs/tank/state";
    private const string ZfsTransactions = "proc/spl/kstat/zfs/tank/txgs";
    private const string BtrfsDisks = "sys/fs/btrfs/0abb23a9-579b/devinfo";
    private const string BtrfsCommits = "sys/fs/btrfs/5d1c7e40-22f1/commit_stats";
    private const string Ups = "sys/class/power_supply/ups";

    private static readonly Dictionary<string, Fault> Faults = new()
    {
        ["full disk"] = new("filesystem-full", "/srv is 100% full", h => h.SetUsage("/srv", 100, 1), h => h.SetUsage("/srv", 10, 1)),
        ["nearly full disk"] = new(
            "filesystem-nearly-full", "/srv is 92% full", h => h.SetUsage("/srv", 92, 1), h => h.SetUsage("/srv", 10, 1)),
        ["full /dev/shm"] = new(
            "filesystem-full",
            "/dev/shm is 100% full",
            h => h.Mount("/dev/shm", "0:26", "tmpfs", "tmpfs").SetUsage("/dev/shm", 100, 1),
            h => h.SetUsage("/dev/shm", 0, 1)),
        ["no inodes"] = new(
            "filesystem-inodes-full", "100% of the inodes on /srv", h => h.SetUsage("/srv", 1, 100), h => h.SetUsage("/srv", 1, 10)),
        ["few inodes"] = new(
            "filesystem-inodes-nearly-full", "92% of the inodes on /srv", h => h.SetUsage("/srv", 1, 92), h => h.SetUsage("/srv", 1, 10)),
        ["full share"] = new(
            "network-share-full",
            "/nas (nas:/data) is 100% full",
            h => h.Mount("/nas", "0:50", "nfs4", "nas:/data").SetUsage("/nas", 100, 100),
            h => h.SetUsage("/nas", 10, 100)),
        ["failing file system"] = new(
            "filesystem-error",
            "/mnt/old (/dev/sdc1) has shut down",
            h => h.Mount("/mnt/old", "8:33", "xfs", "/dev/sdc1").Delete("mnt").Write("mnt", "not a directory"),
            h => h.Delete("mnt").Mount("/mnt/old", "8:33", "xfs", "/dev/sdc1")),
        ["read-only file system"] = new(
            "filesystem-read-only",
            "/srv became read-only",
            h => h.Mount("/srv", "8:17", "ext4", "/dev/sdb1", "ro").Write("sys/fs/ext4/sdb1/errors_count", "1"),
            h => h.Mount("/srv", "8:17", "ext4", "/dev/sdb1").Write("sys/fs/ext4/sdb1/errors_count", "0")),
        ["write-protected ext4 device with a read-only bind mount"] = new(
            "filesystem-read-only",
            "/srv became read-only",
            h => h.Mount("/srv", "8:17", "ext4", "/dev/sdb1", "ro").Write("sys/devices/pci0/block/sdb/sdb1/ro", "1")
                .Write("proc/1/mountinfo", "20 1 8:17 / /srv rw - ext4 /dev/sdb1 ro\n21 1 8:17 / /mnt/archive ro - ext4 /dev/sdb1 ro"),
            h => h.Mount("/srv", "8:17", "ext4", "/dev/sdb1").Write("sys/devices/pci0/block/sdb/sdb1/ro", "0")),
        ["aborted btrfs transaction below a read-only top-level mount"] = new(
            "filesystem-read-only",
            "/pool became read-only",
            h => h.Mount("/pool", "0:44", "btrfs", "/dev/sdc", "ro", "ro")
                .Write("proc/1/mountinfo", "20 1 0:44 / /pool ro - btrfs /dev/sdc ro\n21 1 0:44 /var /var rw - btrfs /dev/sdc ro"),
            h => h.Mount("/pool", "0:44", "btrfs", "/dev/sdc", "rw", "ro")),
        ["ext4 errors"] = Fault.InFile("filesystem-corrupted", "has recorded 3 errors", "sys/fs/ext4/sdb1/errors_count", "3", "0"),
        ["missing mount"] = new(
            "filesystem-missing", "/srv is not mounted", h => h.Unmount("/srv"), h => h.Mount("/srv", "8:17", "ext4", "/dev/sdb1")),
        ["missing mount that a boot target wants"] = new(
            "filesystem-missing",
            "/srv is not mounted",
            h => h.Write("etc/fstab", "UUID=2 /srv ext4 x-systemd.wanted-by=multi-user.target 0 2").Unmount("/srv"),
            h => h.Forget("/srv")),
        ["missing mount, accepted"] = new("filesystem-missing", "/srv is not mounted", h => h.Unmount("/srv"), h => h.Forget("/srv/")),
        ["missing mount, removed from fstab"] = new(
            "filesystem-missing", "/srv is not mounted", h => h.Unmount("/srv"), h => h.Write("etc/fstab", "")),
        ["optional btrfs volume missing"] = new(
            "filesystem-missing",
            "/data is not mounted",
            h => h.Write("etc/fstab", "/dev/mapper/data /data btrfs nofail 0 0").Write("sys/block/dm-0/dm/name", "data")
                .Mount("/data", "0:44", "btrfs", "/dev/mapper/data").Run(1).Unmount("/data"),
            h => h.Forget("/data")),
        ["optional disk missing after a reboot"] = new(
            "filesystem-missing",
            "/srv is not mounted",
            h => h.Write("etc/fstab", "UUID=2 /srv ext4 nofail 0 2").Run(1).Unmount("/srv").RestartAgent(),
            h => h.Forget("/srv")),
        ["full memory"] = new("memory-full", "memory usage", h => h.SetAvailableMemory(10_000), h => h.SetAvailableMemory(500_000)),
        ["memory pressure"] = Fault.InRate("memory-pressure", "memory pressure", "memory stall", 500_000),
        ["swapping"] = Fault.InRate("swap-storm", "swapping heavily", "pswpin", 2_000),
        ["OOM kills"] = Fault.InRate("out-of-memory", "OOM-killed", "oom_kill", 1),
        ["saturated CPU"] = new("cpu-sustained", "high CPU usage", h => h.SetRate("idle", 0), h => h.SetRate("idle", 90)) { Minutes = 17 },
        ["full conntrack table"] = Fault.InFile(
            "kernel-limit-reached", "raise net.netfilter.nf_conntrack_max", "proc/sys/net/netfilter/nf_conntrack_count", "65536", "10"),
        ["no file handles"] = Fault.InFile("kernel-limit-reached", "file handles", "proc/sys/fs/file-nr", "99\t0\t100", "9\t0\t100"),
        ["no process IDs"] = Fault.InFile("kernel-limit-reached", "process IDs", "proc/loadavg", "1 1 1 1/32000 9", "1 1 1 1/300 9"),
        ["no threads"] = Fault.InFile("kernel-limit-reached", "for threads", "proc/sys/kernel/threads-max", "310", "100000"),
        ["no TCP memory"] = new("kernel-limit-reached", "TCP memory", h => h.SetTcpPages(990), h => h.SetTcpPages(1)),
        ["too many orphaned sockets"] = new(
            "kernel-limit-reached", "orphaned sockets", h => h.SetTcpPages(1, orphans: 990), h => h.SetTcpPages(1)),
        ["no semaphore sets"] = new("kernel-limit-reached", "semaphore sets", h => h.SetSemaphores(128, 1), h => h.SetSemaphores(0, 1)),
        ["no semaphores"] = new("kernel-limit-reached", "semaphores;", h => h.SetSemaphores(8, 4_000), h => h.SetSemaphores(8, 250)),
        ["interface errors"] = Fault.InRate("interface-errors", "eth1 has receive errors", "eth1 errors", 10),
        ["dead link"] = Fault.InFile("link-down", "eth1 has lost its link", Carrier, "0", "1"),
        ["dead link, accepted"] = new("link-down", "eth1 has lost its link", h => h.Write(Carrier, "0"), h => h.Forget("eth1")),
        ["dead link, removed"] = new(
            "link-down",
            "eth1 has lost its link",
            h => h.Write(Carrier, "0"),
            h => h.Delete("sys/class/net/eth1").ActiveInterfaces.Remove("eth1")),
        ["dead link, accepted as listed"] = new("link-down", "forget eth1", h => h.Write(Carrier, "0"), h => h.Forget("link eth1")),
        ["dead link, disabled"] = new("link-down", "eth1 has lost its link", h => h.Write(Carrier, "0"), h => h.Delete(Carrier)),
        ["dead link after a reboot"] = new(
            "link-down",
            "eth1 has lost its link",
            h => h.Run(1).Write(Carrier, "0").RestartAgent().ActiveInterfaces.Remove("eth1"),
            h => h.Write(Carrier, "1")),
        ["bond member that never had a link"] = new(
            "link-down",
            "eth2 has lost its link",
            h => h.AddInterface("eth2", isActive: false).Write("sys/class/net/bonding_masters", "bond0")
                .Write("sys/class/net/bond0/bonding/slaves", "eth0 eth2"),
            h => h.Write("sys/class/net/eth2/carrier", "1")),
        ["bond member without an LACP partner"] = Fault.InFile("link-no-lacp-partner", "eth1 has no LACP partner", LacpState, "71", "63"),
        ["bond member without an LACP partner, accepted"] = new(
            "link-no-lacp-partner", "forget eth1", h => h.Write(LacpState, "79"), h => h.Forget("eth1")),
        ["dead LACP member"] = new(
            "link-down",
            "eth1 has lost its link",
            h => h.Write(Carrier, "0").Write(LacpState, "71"),
            h => h.Write(Carrier, "1").Write(LacpState, "63")),
        ["slow link"] = new(
            "link-slow", "eth1 has negotiated", h => h.Run(1).Write("sys/class/net/eth1/speed", "100"), h => h.Forget("eth1")),
        ["uncorrectable memory errors"] = Fault.InFile("ecc-errors-uncorrectable", "uncorrectable ECC", Uncorrectable, "3", "0"),
        ["uncorrectable memory errors, accepted"] = new(
            "ecc-errors-uncorrectable", "uncorrectable ECC", h => h.Write(Uncorrectable, "3"), h => h.Forget("mc0")),
        ["corrected memory errors"] = Fault.InRate("ecc-errors-corrected", "keeps correcting", "corrected", 1) with { Minutes = 72 },
        ["corrupted pages"] = new("memory-corrupted", "taken memory offline", h => h.SetCorruptedMemory(4), h => h.SetCorruptedMemory(0)),
        ["corrupted pages, accepted"] = new("memory-corrupted", "forget pages", h => h.SetCorruptedMemory(4), h => h.Forget("pages")),
        ["corrupted pages from uncorrectable errors"] = new(
            "ecc-errors-uncorrectable",
            "uncorrectable ECC",
            h => h.Write(Uncorrectable, "1").SetCorruptedMemory(4),
            h => h.Write(Uncorrectable, "0").SetCorruptedMemory(0)),
        ["overheated disk under load"] = new(
            "temperature-critical",
            "nvme has reached",
            h => h.Write("proc/loadavg", "9 9 9 1/300 9").Write("sys/class/hwmon/hwmon0/name", "nvme").Write(Temperature, "104000"),
            h => h.Write(Temperature, "50000")),
        ["lightly loaded CPU near its limit"] = new(
            "temperature-critical",
            "coretemp has reached",
            h => h.SetCores(32).Write("proc/loadavg", "0.40 0.40 0.40 1/300 9").Write(Temperature, "98000"),
            h => h.Write(Temperature, "50000")),
        ["failed fan"] = new(
            "hardware-failed",
            "fan1 failed",
            h => h.Run(1).Write("sys/class/hwmon/hwmon0/fan1_fault", "1"),
            h => h.Write("sys/class/hwmon/hwmon0/fan1_fault", "0")),
        ["slow fan"] = new(
            "hardware-degraded",
            "fan1 is degraded: its speed",
            h => h.Run(1).Write("sys/class/hwmon/hwmon0/fan1_alarm", "1"),
            h => h.Write("sys/class/hwmon/hwmon0/fan1_alarm", "0")),
        ["degraded mirror"] = Fault.InFile("hardware-degraded", "raid md0 is degraded", MirrorDegraded, "1", "0"),
        ["degraded mirror, accepted"] = new(
            "hardware-degraded", "raid md0 is degraded", h => h.Write(MirrorDegraded, "1"), h => h.Forget("md0")),
        ["broken array"] = Fault.InFile("hardware-failed", "raid md0 failed", "sys/block/md0/md/array_state", "broken", "clean"),
        ["missing array, accepted"] = new(
            "hardware-failed", "raid md0 is missing", h => h.Run(1).Delete("sys/block/md0"), h => h.Forget("md0")),
        ["array member with write errors"] = Fault.InFile(
            "hardware-degraded", "raid md0 is degraded", "sys/block/md0/md/dev-sda/state", WriteError, "in_sync"),
        ["array member with write errors, accepted"] = new(
            "hardware-degraded", "raid md0 is degraded", h => h.Write("sys/block/md0/md/dev-sda/state", WriteError), h => h.Forget("md0")),
        ["rebuild of a degraded array"] = new(
            "hardware-degraded",
            "raid md0 is degraded",
            h => h.SetRaidArray("raid5", 3, 1, "idle").Run(3).SetRaidArray("raid5", 3, 1, "recover", "in_sync", "in_sync", "spare"),
            h => h.SetRaidArray("raid5", 3, 0, "idle", "in_sync", "in_sync", "in_sync")),
        ["array that starts to rebuild at once"] = new(
            "hardware-degraded",
            "raid md0 is degraded: it is being rebuilt",
            h => h.SetRaidArray("raid5", 3, 0, "idle").Run(1).SetRaidArray("raid5", 3, 1, "recover", "in_sync", "in_sync", "spare"),
            h => h.SetRaidArray("raid5", 3, 0, "idle", "in_sync", "in_sync", "in_sync")),
        ["rebuild that started before the installation"] = new(
            "raid-rebuilding",
            "md0 is being built or rebuilt",
            h => h.SetRaidArray("raid1", 2, 1, "recover", "in_sync", "spare"),
            h => h.SetRaidArray("raid1", 2, 0, "idle", "in_sync", "in_sync")),
        ["conversion from RAID 5 to RAID 6"] = new(
            "raid-rebuilding",
            "not fully redundant",
            h => h.SetRaidArray("raid5", 3, 0, "idle").Run(1)
                .SetRaidArray("raid6", 4, 1, "recover", "in_sync", "in_sync", "in_sync", "spare"),
            h => h.SetRaidArray("raid6", 4, 0, "idle", "in_sync", "in_sync", "in_sync", "in_sync")),
        ["faulty array member"] = new(
            "hardware-degraded",
            "raid md0 is degraded: disk sd1 is faulty",
            h => h.SetRaidArray("raid1", 2, 1, "idle", "in_sync", "faulty"),
            h => h.SetRaidArray("raid1", 2, 0, "idle", "in_sync", "in_sync")),
        ["array with too many faulty members"] = new(
            "hardware-failed",
            "raid md0 failed: disks sd1, sd2 are faulty",
            h => h.SetRaidArray("raid5", 3, 2, "idle", "in_sync", "faulty", "faulty"),
            h => h.SetRaidArray("raid5", 3, 0, "idle", "in_sync", "in_sync", "in_sync")),
        ["dead leg of an LVM mirror"] = new(
            "hardware-degraded",
            "raid vg/data is degraded: disk sdb is faulty",
            h => h.Link("sys/dev/block/252:3/slaves/sdb", "sys/block/sdb").SetLvmRaid("raid1", "AD"),
            h => h.SetLvmRaid("raid1", "AA")),
        ["rebuild of an LVM mirror"] = new(
            "hardware-degraded",
            "raid vg/data is degraded",
            h => h.SetLvmRaid("raid1", "A-").Run(3).SetLvmRaid("raid1", "Aa", "recover"),
            h => h.SetLvmRaid("raid1", "AA")),
        ["LVM mirror that starts to rebuild at once"] = new(
            "hardware-degraded",
            "raid vg/data is degraded: it is being rebuilt",
            h => h.SetLvmRaid("raid1", "AA").Run(1).RestartAgent().SetLvmRaid("raid1", "Aa", "recover"),
            h => h.SetLvmRaid("raid1", "AA")),
        ["failed path"] = new(
            "hardware-degraded",
            "multipath mpatha is degraded: path sdb is faulty",
            h => h.Link("sys/dev/block/8:16", "sys/block/sdb").SetMultipath("FA"),
            h => h.SetMultipath("AA")),
        ["removed path, accepted"] = new(
            "hardware-degraded", "a path is missing", h => h.SetMultipath("AA").Run(1).SetMultipath("A"), h => h.Forget("mpatha")),
        ["no paths"] = new("hardware-failed", "it has no working path", h => h.SetMultipath("FF"), h => h.SetMultipath("AA")),
        ["invalid snapshot"] = new(
            "hardware-failed",
            "snapshot vg/backup failed: it ran out of space",
            h => h.SetMappedVolume("vg/backup", "snapshot Invalid"),
            h => h.SetMappedVolume("vg/backup", null)),
        ["full btrfs metadata"] = new(
            "filesystem-metadata-full",
            "metadata on /pool is 100% full",
            h => h.SetBtrfsMetadata(usedMebibytes: 990, unallocatedMebibytes: 1),
            h => h.SetBtrfsMetadata(usedMebibytes: 990, unallocatedMebibytes: 2000)),
        ["nearly full btrfs metadata"] = new(
            "filesystem-metadata-nearly-full",
            "metadata on /pool is 92% full",
            h => h.SetBtrfsMetadata(usedMebibytes: 900, unallocatedMebibytes: 1),
            h => h.SetBtrfsMetadata(usedMebibytes: 500, unallocatedMebibytes: 1)),
        ["hung btrfs commit"] = new(
            "filesystem-error",
            "/pool (/dev/sdc) is not responding",
            h => h.SetBtrfsMetadata(usedMebibytes: 1, unallocatedMebibytes: 1).Write(BtrfsCommits, "cur_commit_ms 200000"),
            h => h.Write(BtrfsCommits, "cur_commit_ms 0")),
        ["nearly full ZFS pool"] = new(
            "zfs-pool-nearly-full", "ZFS pool tank is 95% full", h => h.SetZfsPoolUsage(95), h => h.SetZfsPoolUsage(50)),
        ["full ZFS pool"] = new("zfs-pool-full", "ZFS pool tank is 100% full", h => h.SetZfsPoolUsage(100), h => h.SetZfsPoolUsage(50)),
        ["full ZFS quota"] = new(
            "filesystem-full", "/tank/a is 100% full", h => h.SetZfsPoolUsage(50).SetUsage("/tank/a", 100, 1), h => h.SetZfsPoolUsage(50)),
        ["ZFS device errors"] = Fault.InZfsPool("zfs-errors", "zpool status tank", "device_errors"),
        ["ZFS data errors"] = Fault.InZfsPool("hardware-degraded", "unrecoverable data errors", "degraded", "data_errors", "device_errors"),
        ["stalled disk"] = new("disk-stalled", "disk sdb has stopped", h => h.SetRequests("sdb", 1, 0), h => h.SetRequests("sdb", 1, 9)),
        ["stalled disk across an agent restart"] = new(
            "disk-stalled",
            "disk sdb has stopped",
            h => h.SetRequests("sdb", 1, 9).Run(1).SetRequests("sdb", 4, 0).Run(3).RestartAgent(),
            h => h.SetRequests("sdb", 0, 0)),
        ["stalled disk that is removed"] = new(
            "disk-stalled", "disk sdb has stopped", h => h.SetRequests("sdb", 1, 0), h => h.RequestsInFlight.Clear()),
        ["stalled disk under a thin pool"] = new(
            "disk-stalled",
            "disk sdb has stopped",
            h => AddThinVolume(h).SetRequests("dm-1", 2, 0).SetRequests("dm-0", 2, 0).SetRequests("sdb", 2, 0),
            h => h.RequestsInFlight.Clear()),
        ["stalled volume on a working disk"] = new(
            "disk-stalled",
            "disk vg/pool_tdata has stopped",
            h => AddThinVolume(h).SetRequests("dm-1", 2, 0).SetRequests("dm-0", 2, 0).SetRequests("sdb", 2, 9)
                .SetRate("started requests", 1),
            h => h.RequestsInFlight.Clear()),
        ["full thin pool"] = Fault.InThinPool("thin-pool-full", "100% of its data space", "1 1/100 50/50 - out_of_data_space"),
        ["nearly full thin pool"] = Fault.InThinPool("thin-pool-nearly-full", "92% of its metadata space", "1 92/100 5/50 - rw"),
        ["failed thin pool"] = Fault.InThinPool("hardware-failed", "thin pool pve/data failed", "Fail"),
        ["btrfs errors"] = Fault.InFile("btrfs-errors", "btrfs scrub", $"{BtrfsDisks}/1/error_stats", "write_errs 7", "write_errs 0"),
        ["failed ZFS pool"] = Fault.InFile("hardware-failed", "pool tank failed", ZfsState, "SUSPENDED", "ONLINE"),
        ["hung ZFS pool across an agent restart"] = new(
            "zfs-pool-stalled",
            "ZFS pool tank has stopped",
            h => h.Write(ZfsState, "ONLINE").Write(ZfsTransactions, "txg birth state ndirty\n138  12003  S  0").Run(12).RestartAgent(),
            h => h.Write(ZfsTransactions, "138  12003  C  0\n139  12008  O  0")),
        ["ZFS pool on a stalled disk"] = new(
            "disk-stalled",
            "disk sdb has stopped",
            h => h.Write(ZfsState, "ONLINE").Write(ZfsTransactions, "138  12003  S  0").SetRequests("sdb", 1, 0).Run(5),
            h => h.Write(ZfsTransactions, "138  12003  C  0").SetRequests("sdb", 0, 0)),
        ["missing btrfs disk"] = new(
            "hardware-degraded",
            "is degraded",
            h => h.Write($"{BtrfsDisks}/1/missing", "1").Write($"{BtrfsDisks}/2/missing", "0"),
            h => h.Write($"{BtrfsDisks}/1/missing", "0")),
        ["btrfs without any disk"] = Fault.InFile("hardware-failed", "failed", $"{BtrfsDisks}/1/missing", "1", "0"),
        ["overheated AMD GPU"] = new(
            "temperature-critical", "amdgpu has reached", h => SetGpuTemperature(h, 116), h => SetGpuTemperature(h, 60)),
        ["power cut"] = new(
            "ups-on-battery",
            "is on battery",
            h => h.Write($"{Ups}/type", "UPS").Write($"{Ups}/status", "Discharging"),
            h => h.Write($"{Ups}/status", "Charging")),
    };

    private static readonly Dictionary<string, Action<SimulatedHost>> HealthyMachines = new()
    {
        ["server"] = _ => { },
        ["unused port"] = h => h.AddInterface("eth2", isActive: false),
        ["detached interface"] = h => h.Run(1).Delete("sys/class/net/eth1").ActiveInterfaces.Remove("eth1"),
        ["unplugged USB adapter"] = h => h.AddInterface("eth2", bus: "pci0/usb1").Run(1).Write("sys/class/net/eth2/carrier", "0"),
        ["Wi-Fi out of range"] = h => h.Write("sys/class/net/eth1/phy80211/name", "phy0").Run(1).Write(Carrier, "0"),
        ["removed USB disk"] = h => h.Write("etc/fstab", "LABEL=backup /backup ext4 nofail 0 2")
            .Link("sys/dev/block/8:33", "sys/devices/pci0/usb2/block/sdc/sdc1").Mount("/backup", "8:33", "ext4", "/dev/sdc1")
            .Run(1).Unmount("/backup"),
        ["removed encrypted USB disk"] = h => h.Write("etc/fstab", "/dev/mapper/backup /backup ext4 nofail 0 2")
            .Link("sys/dev/block/253:0", "sys/devices/virtual/block/dm-0")
            .Link("sys/devices/virtual/block/dm-0/slaves/sdc1", "sys/devices/pci0/usb2/block/sdc/sdc1")
            .Mount("/backup", "253:0", "ext4", "/dev/mapper/backup").Run(1).Unmount("/backup"),
        ["removed encrypted USB disk with btrfs"] = h => h.Write("etc/fstab", "/dev/mapper/backup /backup btrfs nofail 0 0")
            .Write("sys/block/dm-0/dm/name", "backup").Link("sys/block/dm-0/slaves/sdc1", "sys/devices/pci0/usb2/block/sdc/sdc1")
            .Mount("/backup", "0:44", "btrfs", "/dev/mapper/backup").Run(1).Unmount("/backup"),
        ["USB disk unplugged while mounted"] = h => h.Write("etc/fstab", "LABEL=backup /backup ext4 nofail 0 2")
            .Mount("/backup", "8:33", "ext4", "/dev/sdc1").Run(1).Unmount("/backup"),
        ["container with the fstab of a virtual machine"] = h => h.Write("run/systemd/container", "systemd-nspawn")
            .Write("etc/fstab", "UUID=5 /boot/efi vfat defaults 0 1"),
        ["fstab entries that need no mount"] = h => h.Write(
            "etc/fstab", "/dev/sr0 /media/cdrom udf user,noauto 0 0\n/dev/sdx /spare ext4 nofail 0 0\n  #/dev/sdy /old ext4 defaults"),
        ["mount point behind a symbolic link"] = h => h.Link("home", "var/home").Write("etc/fstab", "UUID=4 /home ext4 defaults 0 2")
            .Mount("/var/home", "8:49", "ext4", "/dev/sdd1"),
        ["temporary snapshot"] = h => h.Mount("/snapshot", "253:1", "ext4", "/dev/mapper/snapshot").Run(2).Unmount("/snapshot"),
        ["full read-only archive"] = h => h.Mount("/srv", "8:17", "ext4", "/dev/sdb1", "ro", "ro").SetUsage("/srv", 100, 100),
        ["read-only remount of a bind mount"] = h => h.Mount("/srv", "8:17", "ext4", "/dev/sdb1", "ro")
            .Write("proc/1/mountinfo", "20 1 8:17 / /srv rw - ext4 /dev/sdb1 ro\n21 1 8:17 / /mnt/archive ro - ext4 /dev/sdb1 ro"),
        ["busy AMD GPU"] = h => SetGpuTemperature(h, 113),
        ["no inode limit"] = h => h.Sizes["/srv"] = new FileSystemSize(4096, 100, 80, 80, 0, 0),
        ["laptop"] = h => h.Write("sys/class/power_supply/BAT0/type", "Battery").Write("sys/class/power_supply/BAT0/status", "Discharging")
            .Write("etc/fstab", "nas:/data /nas nfs nofail 0 0").Mount("/nas", "0:50", "nfs4", "nas:/data")
            .SetUsage("/nas", 100, 1).Run(2).Write(Carrier, "0").Unmount("/nas"),
        ["busy build host"] = h => h.Write("proc/loadavg", "30.00 30.00 30.00 40/9000 9").Write(Temperature, "100000")
            .SetRate("idle", 10).SetRate("user", 90).SetRate("cpu stall", 900_000).SetRate("io stall", 500_000),
        ["sensors with absurd limits"] = h => h.Write("sys/class/hwmon/hwmon0/temp1_crit", "0")
            .Write("sys/class/hwmon/hwmon0/temp1_crit_alarm", "1").Write("sys/class/hwmon/hwmon0/temp2_input", "40000")
            .Write("sys/class/hwmon/hwmon0/temp2_crit", "-273150"),
        ["unconnected sensor"] = h => h.Write("sys/class/hwmon/hwmon1/name", "nct6779")
            .Write("sys/class/hwmon/hwmon1/temp3_input", "110000").Write("sys/class/hwmon/hwmon1/temp3_crit", "100000"),
        ["LACP bond"] = h => h.Write(LacpState, "63"),
        ["active-backup bond"] = h => h.Write(LacpState, "N/A"),
        ["new mirror"] = h => h.SetRaidArray("raid1", 2, 0, "resync", "in_sync", "in_sync", "spare"),
        ["growing RAID 5 array"] = h => h.SetRaidArray("raid5", 3, 0, "idle").Run(1).SetRaidArray("raid5", 4, 0, "reshape"),
        ["btrfs with full metadata chunks and unallocated space"] = h => h.SetBtrfsMetadata(usedMebibytes: 990, unallocatedMebibytes: 2000),
        ["slow btrfs commits"] = h => h.SetBtrfsMetadata(usedMebibytes: 1, unallocatedMebibytes: 1)
            .Write(BtrfsCommits, "cur_commit_ms 90000"),
        ["fully allocated btrfs"] = h => h.SetBtrfsMetadata(usedMebibytes: 700, unallocatedMebibytes: 1),
        ["read-only remount of XFS with a bind mount"] = h => h.Mount("/srv", "8:17", "xfs", "/dev/sdb1", "ro", "ro")
            .Write("proc/1/mountinfo", "20 1 8:17 / /srv ro - xfs /dev/sdb1 ro\n21 1 8:17 /a /mnt/a rw - xfs /dev/sdb1 ro"),
        ["saturated disk"] = h => h.SetRequests("sdb", 256, 1),
        ["disk that pauses during a path failover"] = h => h.SetRequests("sdb", 8, 0).RunSeconds(100).SetRequests("sdb", 8, 9),
        ["disk without I/O statistics"] = h => h.Write("sys/block/sdb/queue/iostats", "0").SetRequests("sdb", 8, 0),
        ["idle array with a wrong count of requests in flight"] = h => h.SetRequests("md0", 1, 0),
        ["NAS with empty bays"] = h => h.Write("sys/block/md0/md/raid_disks", "16").Write(MirrorDegraded, "14"),
        ["no corrupted pages"] = h => h.SetCorruptedMemory(0),
        ["one corrected memory error"] = h => h.Run(1).SetRate("corrected", 1).RunSeconds(1).SetRate("corrected", 0),
    };

    private readonly SimulatedHost _host = new();

    public static TheoryData<string> FaultNames => [.. Faults.Keys];

    public static TheoryData<string> HealthyMachineNames => [.. HealthyMachines.Keys];

    public void Dispose() => _host.Dispose();

    [Slow]
    [Theory]
    [MemberData(nameof(FaultNames))]
    public void A_fault_that_exists_at_installation_notifies_once_and_recovers(string name)
    {
        var fault = Faults[name];
        fault.Cause(_host);
        _host.Run(Math.Min(fault.Minutes, 17));

        var notification = Assert.Single(_host.Notifications);
        Assert.Equal(fault.Rule, _host.GetAlert(Assert.Single(notification.Alerts)).Rule);
        Assert.Contains(fault.Text, notification.Title, StringComparison.Ordinal);

        fault.End(_host);
        _host.Run(fault.Minutes);

        Assert.Equal([NotificationKind.Firing, NotificationKind.Resolved], _host.Notifications.Select(n => (NotificationKind)n.Kind));
        Assert.All(_host.Notifications, n => Assert.DoesNotMatch(@"system\.|hw\.|\{|state ", n.Title));
    }

    [Slow]
    [Theory]
    [MemberData(nameof(HealthyMachineNames))]
    public void A_healthy_machine_stays_quiet(string name)
    {
        HealthyMachines[name](_host);

        _host.Run(17);

        Assert.Empty(_host.CollectorErrors);
        Assert.Empty(_host.Notifications);
    }

    [Fact]
    public void An_accepted_fault_alerts_again_when_it_recurs()
    {
        _host.Write(Uncorrectable, "1").Write(Carrier, "0").Run(2).Forget("mc0").Forget("eth1").Run(3).Write(Carrier, "1").Run(1);
        var count = _host.Notifications.Count;

        _host.Write(Uncorrectable, "2").Write(Carrier, "0").Run(3);

        Assert.Equal(
            ["ecc-errors-uncorrectable", "link-down"], _host.Notifications.Skip(count).Select(n => _host.GetAlert(n.Alerts[0]).Rule));
    }

    [Fact]
    public void A_full_disk_does_not_resolve_while_it_is_missing()
    {
        _host.SetUsage("/srv", 100, 1).Run(1).Unmount("/srv").Run(8);
        Assert.Equal([NotificationKind.Firing, NotificationKind.Firing], _host.Notifications.Select(n => (NotificationKind)n.Kind));

        _host.Forget("/srv").Run(8);
        Assert.Equal(2, _host.Notifications.Where(n => (NotificationKind)n.Kind == NotificationKind.Resolved).Sum(n => n.Alerts.Count));
    }

    [Fact]
    public void A_missing_full_disk_does_not_resolve_after_a_seed_restart()
    {
        _host.SetUsage("/srv", 100, 1).Run(1).Unmount("/srv").Run(3).RestartSeed().Run(8);
        Assert.Equal(AlertState.Unknown, _host.GetAlert("a1").State);

        _host.Forget("/srv").Run(3);
        Assert.Equal(AlertState.Resolved, _host.GetAlert("a1").State);
    }

    [Theory]
    [InlineData("ro")]
    [InlineData("rw")]
    public void A_full_disk_does_not_resolve_when_it_becomes_read_only(string mountOptions)
    {
        _host.SetUsage("/srv", 100, 1).Run(1).Mount("/srv", "8:17", "ext4", "/dev/sdb1", "ro", mountOptions).Run(2).RestartSeed().Run(3);

        Assert.Equal(("filesystem-full", AlertState.Firing), (_host.GetAlert("a1").Rule, _host.GetAlert("a1").State));
    }

    [Theory]
    [InlineData("rw", 100, 1, "filesystem-full")]
    [InlineData("ro", 100, 1, "filesystem-full")]
    [InlineData("ro", 1, 100, "filesystem-inodes-full")]
    public void A_full_disk_alerts_once_it_is_not_read_only_on_purpose(string superblockOptions, int space, int inodes, string rule)
    {
        _host.Mount("/srv", "8:17", "ext4", "/dev/sdb1", "ro", "ro").SetUsage("/srv", space, inodes).Run(2);
        Assert.Empty(_host.Notifications);

        _host.Mount("/srv", "8:17", "ext4", "/dev/sdb1", superblockOptions).Run(2);
        Assert.Contains(rule, _host.Notifications.SelectMany(n => n.Alerts).Select(id => _host.GetAlert(id).Rule));
    }

    [Fact]
    public void The_forecast_for_a_disk_does_not_resolve_when_the_disk_is_full()
    {
        var scenario = AlertScenario.WithOpsRoute("rules.x { metric = system.filesystem.utilization, reaches = 100%, over = 10m }")
            .AddNodes("a");
        for (var permille = 500; permille < 995; permille++)
        {
            scenario.SetDiskUsage("a", permille / 1000.0).Advance(1);
        }

        scenario.Advance(1_800);
        Assert.Equal(NotificationKind.Firing, (NotificationKind)Assert.Single(scenario.Notifications).Kind);

        scenario.SetDiskUsage("a", 0.5).Advance(1_800);
        Assert.Equal(NotificationKind.Resolved, (NotificationKind)scenario.Notifications[^1].Kind);
    }

    [Fact]
    public void The_reference_lists_the_rule_of_each_fault()
    {
        var text = MarkdownDocument.Load("docs/reference/host-faults.md").Text;

        Assert.All(Faults.Values, fault => Assert.Contains($"`{fault.Rule}`", text, StringComparison.Ordinal));
    }

    private static SimulatedHost AddThinVolume(SimulatedHost host) => host.Write("sys/devices/pci0/block/sdb/sdb1/partition", "1")
        .AddVolume("dm-0", "pool_tdata", "sys/devices/pci0/block/sdb/sdb1").AddVolume("dm-1", "thin", "sys/block/dm-0");

    private static void SetGpuTemperature(SimulatedHost host, int celsius) => host.Write("sys/class/hwmon/hwmon1/name", "amdgpu")
        .Write("sys/class/hwmon/hwmon1/temp2_crit", "110000").Write("sys/class/hwmon/hwmon1/temp2_emergency", "115000")
        .Write("sys/class/hwmon/hwmon1/temp2_input", $"{celsius}000");

    private sealed record Fault(string Rule, string Text, Action<SimulatedHost> Cause, Action<SimulatedHost> End)
    {
        /// <summary>The time in which the alert must fire, and then resolve.</summary>
        public int Minutes { get; init; } = 8;

        public static Fault InFile(string rule, string text, string path, string faulty, string healthy) =>
            new(rule, text, host => host.Write(path, faulty), host => host.Write(path, healthy));

        public static Fault InThinPool(string rule, string text, string status) =>
            new(rule, text, host => host.ThinPool = status, host => host.ThinPool = "2 1/100 5/50 - rw");

        public static Fault InZfsPool(string rule, string text, params string[] states) =>
            new(rule, text, host => SetZfsStates(host, states, true), host => SetZfsStates(host, states, false));

        public static Fault InRate(string rule, string text, string counter, long perSecond) =>
            new(rule, text, host => host.SetRate(counter, perSecond), host => host.SetRate(counter, 0));

        private static void SetZfsStates(SimulatedHost host, string[] states, bool isInState)
        {
            foreach (var state in states)
            {
                host.ZfsPoolStates[state] = isInState;
            }
        }
    }
}
