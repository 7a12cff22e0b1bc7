using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Tests the detection of missing hardware. Each new collector reloads the inventory file, which simulates a reboot.</summary>
[LinuxOnly]
public sealed class MissingHardwareTests : IDisposable
{
    private const string Uuid = "8c1f52a0-77de-41b3-9a60-2f5d0c3e91b7";
    private const string EmptyUuid = "00000000-0000-0000-0000-000000000000";
    private const string GpuPath = "sys/bus/pci/devices/0000:03:00.0";

    private readonly KernelTree _tree = new KernelTree().WithFile("agents/web/hardware", "");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void RAID_array_is_failed_when_it_does_not_assemble_after_a_reboot(bool isListed)
    {
        AddRaidArray("md0", Uuid);
        Assert.Empty(GetFailedArrays());
        DeleteDirectory("sys/block/md0");
        if (isListed)
        {
            // The kernel reports neither the level nor the size until an array is started.
            _tree.WithFile("sys/block/md0/md/level", "").WithFile("sys/block/md0/md/raid_disks", "")
                .WithFile("sys/block/md0/md/array_state", "inactive\n").WithFile("sys/block/md0/md/uuid", EmptyUuid + "\n");
        }

        Assert.Equal(["md0"], GetFailedArrays());
        AddRaidArray("md0", Uuid);
        Assert.Empty(GetFailedArrays());
    }

    [Theory]
    [InlineData(Uuid, "md127", Uuid)] // Renamed
    [InlineData(Uuid, "md0", "11111111-77de-41b3-9a60-2f5d0c3e91b7")] // Recreated
    [InlineData(EmptyUuid, "md127", EmptyUuid)] // External metadata
    public void Renamed_or_replaced_RAID_array_is_not_failed(string uuid, string newName, string newUuid)
    {
        AddRaidArray("md0", uuid);
        GetFailedArrays();
        DeleteDirectory("sys/block/md0");
        AddRaidArray(newName, newUuid);
        Assert.Empty(GetFailedArrays());
    }

    [Fact]
    public void Legacy_inventory_file_keeps_best_states_and_reports_no_missing_devices()
    {
        _tree.WithFile("agents/web/hardware", $"3 raid {Uuid}\n2 raid md9\n1 fan nct6779 fan2\n");
        Assert.Empty(GetFailedArrays());
        Assert.Equal((3, 1), (LoadInventory().UpdateBestState("raid", Uuid, 2), LoadInventory().UpdateBestState("fan", "nct6779 fan2", 0)));
    }

    [Fact]
    public async Task Forget_command_removes_a_device_while_the_agent_is_running()
    {
        AddRaidArray("md0", Uuid);
        using var raid = new CollectorDriver(new RaidCollector(_tree.Sys, LoadInventory()));
        raid.Advance(1);
        DeleteDirectory("sys/block/md0");
        File.SetLastWriteTimeUtc($"{_tree.Root}/agents/web/hardware", DateTime.UnixEpoch); // File timestamps are too coarse.
        Assert.Equal(["md0"], GetFailedDevices(raid.Advance(30)));

        Assert.Equal((ExitCodes.Success, $"raid md0 (id {Uuid})\n"), await RunAsync("list"));
        Assert.Equal(ExitCodes.Failure, (await RunAsync("forget", "md1")).Code);
        Assert.Equal(
            (ExitCodes.Success, $"Removed from the inventory: raid md0 (id {Uuid})\n"), await RunAsync("forget", "md0"));
        Assert.Empty(raid.Advance(30));
    }

    [Fact]
    public async Task Forget_command_dismisses_an_exited_application()
    {
        _tree.WithFile("agents/web/exited-applications", "redis\tredis\t812\tredis-server\t\ttcp 127.0.0.1 6379 6379\n");

        Assert.Equal((ExitCodes.Success, "application redis\n"), await RunAsync("list"));
        Assert.Equal((ExitCodes.Success, "Removed from the inventory: application redis\n"), await RunAsync("forget", "redis"));
        Assert.Equal((ExitCodes.Success, ""), await RunAsync("list"));
    }

    [Fact]
    public void ZFS_pool_is_failed_when_missing_after_a_reboot_but_not_when_exported()
    {
        _tree.WithFile("proc/spl/kstat/zfs/tank/state", "ONLINE\n").WithFile("proc/spl/kstat/zfs/backup/state", "ONLINE\n");
        using var before = CreatePoolDriver();
        before.Advance(1);
        DeleteDirectory("proc/spl/kstat/zfs/backup");
        Assert.All(before.Advance(30).Keys, series => Assert.Contains("device=tank", series, StringComparison.Ordinal));

        DeleteDirectory("proc/spl/kstat/zfs/tank");
        using var after = CreatePoolDriver();
        Assert.Empty(GetFailedDevices(after.Advance(1)));
        Assert.Equal(["tank"], GetFailedDevices(after.Advance(120)));

        _tree.WithFile("proc/spl/kstat/zfs/unrelated/state", "ONLINE\n");
        Assert.Equal(["tank"], GetFailedDevices(after.Advance(30)));
    }

    [Fact]
    public void Online_ZFS_pool_reports_errors_and_usage_and_is_degraded_by_data_errors()
    {
        _tree.WithFile("proc/spl/kstat/zfs/tank/state", "ONLINE\n").WithFile("proc/spl/kstat/zfs/fast/state", "ONLINE\n")
            .WithFile("proc/spl/kstat/zfs/hung/state", "SUSPENDED\n").WithFile("proc/spl/kstat/zfs/$import-1f-old/state", "UNAVAIL\n");
        _tree.WithFile("proc/spl/kstat/zfs/odd/state", "ONLINE\n");
        FakeTool.Install(_tree, "usr/sbin/zfs", """
            [ "$*" = "list -H -p -o used,available tank" ] && printf '10445360463872\t549755813888\n'
            """);
        FakeTool.Install(_tree, "usr/sbin/zpool", """
            [ "$*" = "status -p fast" ] && exec cat <<END
              pool: fast
             state: ONLINE
            config:

                NAME        STATE     READ WRITE CKSUM
                fast        ONLINE       0     0     0
                  nvme0n1   ONLINE       0     0     0

            errors: No known data errors
            END
            [ "$*" = "status -p tank" ] || exit 2
            cat <<END
              pool: tank
             state: ONLINE
              scan: scrub repaired 0B in 01:02:03 with 2 errors on Sun Dec 13 01:26:04 2026
            config:

                NAME        STATE     READ WRITE CKSUM
                tank        ONLINE       0     0     0
                  mirror-0  ONLINE       0     0     0
                    sda     ONLINE       1     0     4
                    sdb     ONLINE       0     0  1033  (repairing)
                spares
                  sdc       AVAIL

            errors: 2 data errors, use '-v' for a list
            END
            """);
        using var helper = new FakeHelperHost(_tree.Root, "pools");
        using var pools = CreatePoolDriver();
        var values = pools.AdvanceUntil(v => v["hw.errors{device=tank,type=pool}"] != MetricValue.Missing);
        Assert.Equal((1040, 1), (values["hw.errors{device=tank,type=pool}"], values["hw.status{device=tank,state=degraded,type=pool}"]));
        Assert.Equal((0, 0), (values["hw.errors{device=fast,type=pool}"], values["hw.status{device=fast,state=degraded,type=pool}"]));
        Assert.Equal(1, values["hw.status{device=tank,state=data_errors,type=pool}"]);
        Assert.Equal(1, values["hw.status{device=tank,state=device_errors,type=pool}"]);
        Assert.Equal(0, values["hw.status{device=fast,state=device_errors,type=pool}"]);
        Assert.Equal(9_500, values["hw.pool.utilization{device=tank,type=pool}"]);
        Assert.Equal(MetricValue.Missing, values["hw.pool.utilization{device=fast,type=pool}"]);
        Assert.Equal(["hung"], GetFailedDevices(values));
        Assert.Equal(["ZFS pool fast (zfs list exited with code 1)", "ZFS pool odd (zpool status exited with code 2)"], pools.Faults);
        Assert.Equal(MetricValue.Missing, values["hw.errors{device=odd,type=pool}"]);
        Assert.Equal(MetricValue.Missing, values["hw.status{device=odd,state=degraded,type=pool}"]);
    }

    [Fact]
    public void ZFS_pool_reports_a_faulted_cache_device_and_a_lack_of_space()
    {
        _tree.WithFile("proc/spl/kstat/zfs/tank/state", "ONLINE\n");
        FakeTool.Install(_tree, "usr/sbin/zfs", @"printf '4096\t0\n'");
        FakeTool.Install(_tree, "usr/sbin/zpool", @"printf 'tank ONLINE 0 0 0\ncache\n  vdr FAULTED 0 0 0 external device fault\n'");
        using var helper = new FakeHelperHost(_tree.Root, "pools");
        using var pools = CreatePoolDriver();

        var values = pools.AdvanceUntil(v => v["hw.errors{device=tank,type=pool}"] == 0);

        Assert.Equal(1, values["hw.status{device=tank,state=degraded,type=pool}"]);
        Assert.Equal(1, values["hw.status{device=tank,state=full,type=pool}"]);
    }

    [Fact]
    public void ZFS_pool_is_queried_again_a_minute_after_a_failure_and_keeps_its_error_series()
    {
        const string Errors = "hw.errors{device=tank,type=pool}";
        _tree.WithFile("proc/spl/kstat/zfs/tank/state", "DEGRADED\n");
        FakeTool.Install(_tree, "usr/sbin/zpool", @"printf '  scan: resilver in progress since Sat Jan  2\n tank DEGRADED 0 0 3\n'");
        using var helper = new FakeHelperHost(_tree.Root, "pools");
        using var pools = CreatePoolDriver();
        Assert.Equal(MetricValue.Missing, pools.AdvanceUntil(_ => pools.Faults.Count > 0)[Errors]);

        FakeTool.Install(_tree, "usr/sbin/zfs", @"printf '4096\t4096\n'");
        var values = pools.AdvanceUntil(v => v[Errors] == 3);

        Assert.InRange(pools.MeasuredAtSeconds(Errors), 60, 299);
        Assert.Equal(1, values["hw.status{device=tank,state=recovering,type=pool}"]);
        Assert.Empty(pools.Faults);
    }

    [Fact]
    public void AMD_GPU_is_failed_when_unreachable_or_missing_unless_it_is_passed_through()
    {
        _tree.WithFile($"{GpuPath}/vendor", "0x1002\n").WithFile("sys/class/drm/card0/dev", "226:0\n");
        Directory.CreateSymbolicLink($"{_tree.Sys}/class/drm/card0/device", $"{_tree.Root}/{GpuPath}");
        File.WriteAllBytes($"{_tree.Root}/{GpuPath}/config", [0x02, 0x10]);
        using var gpus = new CollectorDriver(new GpuCollector(_tree.Sys, LoadInventory()));
        Assert.Empty(GetFailedDevices(gpus.Advance(1)));
        File.WriteAllBytes($"{_tree.Root}/{GpuPath}/config", [0xff, 0xff]);
        Assert.Empty(GetFailedDevices(gpus.Advance(5)));
        Assert.Equal(["AMD GPU"], GetFailedDevices(gpus.Advance(5)));

        DeleteDirectory("sys/class/drm/card0");
        using var rebooted = new CollectorDriver(new GpuCollector(_tree.Sys, LoadInventory()));
        Assert.Empty(GetFailedDevices(rebooted.Advance(1)));
        Assert.Equal(["AMD GPU"], GetFailedDevices(rebooted.Advance(60)));
        Directory.CreateSymbolicLink($"{_tree.Root}/{GpuPath}/driver", "../../drivers/vfio-pci");
        Assert.Empty(rebooted.Advance(5));
    }

    [Fact]
    public void NVIDIA_GPU_is_failed_when_its_driver_is_missing_after_a_reboot()
    {
        _tree.WithFile("agents/web/hardware", "1 nvidia 0000:65:00.0\tNVIDIA RTX A4000\n");
        using var gpus = new CollectorDriver(new NvidiaCollector(_tree.Proc, _tree.Sys, LoadInventory()));
        Assert.Empty(GetFailedDevices(gpus.Advance(1)));
        Assert.Equal(["NVIDIA RTX A4000"], GetFailedDevices(gpus.Advance(60)));
    }

    public void Dispose() => _tree.Dispose();

    internal static string[] GetFailedDevices(Dictionary<string, long> values) =>
    [
        .. values.Where(v => v.Key.Contains("=failed", StringComparison.Ordinal) && v.Value == 1).Select(v => v.Key.Split('=', ',')[1]),
    ];

    private HardwareInventory LoadInventory() => new($"{_tree.Root}/agents/web/hardware");

    private CollectorDriver CreatePoolDriver(FilesystemCollector? filesystems = null) => new(new StoragePoolCollector(
        _tree.Proc,
        _tree.Sys,
        new HelperClient(_tree.Root, TimeProvider.System),
        LoadInventory(),
        filesystems ?? FilesystemCollectorFactory.Create(_tree.Root)));

    private string[] GetFailedArrays() => GetFailedDevices(ProcFixture.Collect(new RaidCollector(_tree.Sys, LoadInventory())));

    private void DeleteDirectory(string folder) => Directory.Delete(Path.Combine(_tree.Root, folder), recursive: true);

    private void AddRaidArray(string name, string uuid) => _tree
        .WithFile($"sys/block/{name}/md/level", "raid5\n").WithFile($"sys/block/{name}/md/raid_disks", "3\n")
        .WithFile($"sys/block/{name}/md/array_state", "clean\n").WithFile($"sys/block/{name}/md/uuid", uuid + "\n");

    private async Task<(int Code, string Output)> RunAsync(params string[] args)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var context = new ProgramContext(
            "NodeAgent",
            output,
            TextWriter.Null,
            TimeProvider.System,
            new Random(1),
            new Dictionary<string, string>(),
            TerminalStatus.None);
        return (await AgentCommand.Build(context).RunAsync(["agent", "hardware", .. args, "--data", _tree.Root]), output.ToString());
    }
}
