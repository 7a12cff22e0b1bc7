using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Parts that vanish. Each new collector reads the inventory file again, as after a reboot.</summary>
public sealed class MissingHardwareTests : IDisposable
{
    private const string Uuid = "8c1f52a0-77de-41b3-9a60-2f5d0c3e91b7";
    private const string NoUuid = "00000000-0000-0000-0000-000000000000";
    private const string Gpu = "sys/bus/pci/devices/0000:03:00.0";

    private readonly KernelTree _tree = new KernelTree().With("agents/web/hardware", "");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_array_that_does_not_assemble_after_a_reboot_has_failed(bool isListed)
    {
        Array("md0", Uuid);
        Assert.Empty(FailedArrays());
        Delete("sys/block/md0");
        if (isListed)
        {
            // The kernel knows neither level nor size until an array is started.
            _tree.With("sys/block/md0/md/level", "").With("sys/block/md0/md/raid_disks", "")
                .With("sys/block/md0/md/array_state", "inactive\n").With("sys/block/md0/md/uuid", NoUuid + "\n");
        }

        Assert.Equal(["md0"], FailedArrays());
        Array("md0", Uuid);
        Assert.Empty(FailedArrays());
    }

    [Theory]
    [InlineData(Uuid, "md127", Uuid)] // renamed
    [InlineData(Uuid, "md0", "11111111-77de-41b3-9a60-2f5d0c3e91b7")] // created again
    [InlineData(NoUuid, "md127", NoUuid)] // external metadata
    public void A_renamed_or_replaced_array_has_not_failed(string uuid, string newName, string newUuid)
    {
        Array("md0", uuid);
        FailedArrays();
        Delete("sys/block/md0");
        Array(newName, newUuid);
        Assert.Empty(FailedArrays());
    }

    [Fact]
    public void The_file_of_an_earlier_release_keeps_its_best_states_and_expects_nothing()
    {
        _tree.With("agents/web/hardware", $"3 raid {Uuid}\n2 raid md9\n1 fan nct6779 fan2\n");
        Assert.Empty(FailedArrays());
        Assert.Equal((3, 1), (Inventory().Best("raid", Uuid, 2), Inventory().Best("fan", "nct6779 fan2", 0)));
    }

    [Fact]
    public async Task A_part_is_forgotten_while_the_agent_runs()
    {
        Array("md0", Uuid);
        using var raid = new CollectorDriver(new RaidCollector(_tree.Sys, Inventory()));
        raid.Advance(1);
        Delete("sys/block/md0");
        File.SetLastWriteTimeUtc($"{_tree.Root}/agents/web/hardware", DateTime.UnixEpoch); // file times are coarser than this test
        Assert.Equal(["md0"], Failed(raid.Advance(30)));

        Assert.Equal((ExitCodes.Done, $"raid md0 (id {Uuid})\n"), await RunAsync("hardware"));
        Assert.Equal(ExitCodes.Failed, (await RunAsync("hardware", "forget", "md1")).Code);
        Assert.Equal((ExitCodes.Done, $"forgot raid md0 (id {Uuid})\n"), await RunAsync("hardware", "forget", "md0"));
        Assert.Empty(raid.Advance(30));
    }

    [Fact]
    public void A_ZFS_pool_that_is_not_imported_after_a_reboot_has_failed_and_an_exported_one_has_not()
    {
        _tree.With("proc/spl/kstat/zfs/tank/state", "ONLINE\n").With("proc/spl/kstat/zfs/backup/state", "ONLINE\n");
        using var before = Pools();
        before.Advance(1);
        Delete("proc/spl/kstat/zfs/backup");
        Assert.Equal(2, before.Advance(30).Count);

        Delete("proc/spl/kstat/zfs/tank");
        using var after = Pools();
        Assert.Empty(Failed(after.Advance(1)));
        Assert.Equal(["tank"], Failed(after.Advance(120)));
    }

    [Fact]
    public void An_online_ZFS_pool_reports_its_errors_and_is_degraded_by_damaged_data()
    {
        _tree.With("proc/spl/kstat/zfs/tank/state", "ONLINE\n").With("proc/spl/kstat/zfs/fast/state", "ONLINE\n");
        FakeTool.Install(_tree, "usr/sbin/zpool", """
            [ "$*" = "status -p" ] || exit 2
            cat <<END
              pool: fast
             state: ONLINE
            config:

                NAME        STATE     READ WRITE CKSUM
                fast        ONLINE       0     0     0
                  nvme0n1   ONLINE       0     0     0

            errors: No known data errors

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
        using var helper = new StandInHelper(_tree.Root, "pools");
        using var pools = Pools();
        var values = pools.Until(v => v.ContainsKey("hw.errors{device=tank,type=pool}"));
        Assert.Equal((1040, 1), (values["hw.errors{device=tank,type=pool}"], values["hw.status{device=tank,state=degraded,type=pool}"]));
        Assert.Equal((0, 0), (values["hw.errors{device=fast,type=pool}"], values["hw.status{device=fast,state=degraded,type=pool}"]));
    }

    [Fact]
    public void An_AMD_GPU_that_fell_off_the_bus_or_vanished_has_failed_unless_it_is_passed_through()
    {
        _tree.With($"{Gpu}/vendor", "0x1002\n").With("sys/class/drm/card0/dev", "226:0\n");
        Directory.CreateSymbolicLink($"{_tree.Sys}/class/drm/card0/device", $"{_tree.Root}/{Gpu}");
        File.WriteAllBytes($"{_tree.Root}/{Gpu}/config", [0x02, 0x10]);
        using var gpus = new CollectorDriver(new GpuCollector(_tree.Sys, Inventory()));
        Assert.Empty(Failed(gpus.Advance(1)));
        File.WriteAllBytes($"{_tree.Root}/{Gpu}/config", [0xff, 0xff]);
        Assert.Empty(Failed(gpus.Advance(5)));
        Assert.Equal(["AMD GPU"], Failed(gpus.Advance(5)));

        Delete("sys/class/drm/card0");
        using var rebooted = new CollectorDriver(new GpuCollector(_tree.Sys, Inventory()));
        Assert.Empty(Failed(rebooted.Advance(1)));
        Assert.Equal(["AMD GPU"], Failed(rebooted.Advance(60)));
        Directory.CreateSymbolicLink($"{_tree.Root}/{Gpu}/driver", "../../drivers/vfio-pci");
        Assert.Empty(rebooted.Advance(5));
    }

    [Fact]
    public void An_NVIDIA_GPU_whose_driver_is_gone_after_a_reboot_has_failed()
    {
        _tree.With("agents/web/hardware", "1 nvidia 0000:65:00.0\tNVIDIA RTX A4000\n");
        using var gpus = new CollectorDriver(new NvidiaCollector(_tree.Proc, _tree.Sys, Inventory()));
        Assert.Empty(Failed(gpus.Advance(1)));
        Assert.Equal(["NVIDIA RTX A4000"], Failed(gpus.Advance(60)));
    }

    public void Dispose() => _tree.Dispose();

    /// <summary>The names of the parts that have failed.</summary>
    internal static string[] Failed(Dictionary<string, long> values) =>
    [
        .. values.Where(v => v.Key.Contains("=failed", StringComparison.Ordinal) && v.Value == 1).Select(v => v.Key.Split('=', ',')[1]),
    ];

    private HardwareInventory Inventory() => new($"{_tree.Root}/agents/web/hardware");

    private CollectorDriver Pools() =>
        new(new PoolCollector(_tree.Proc, _tree.Sys, new HelperClient(_tree.Root, TimeProvider.System), Inventory()));

    private string[] FailedArrays() => Failed(Fixture.Collect(new RaidCollector(_tree.Sys, Inventory())));

    private void Delete(string folder) => Directory.Delete(Path.Combine(_tree.Root, folder), recursive: true);

    private void Array(string name, string uuid) => _tree
        .With($"sys/block/{name}/md/level", "raid5\n").With($"sys/block/{name}/md/raid_disks", "3\n")
        .With($"sys/block/{name}/md/array_state", "clean\n").With($"sys/block/{name}/md/uuid", uuid + "\n");

    private async Task<(int Code, string Output)> RunAsync(params string[] args)
    {
        using var output = new StringWriter();
        var context = new ProgramContext(
            "NodeAgent", output, TextWriter.Null, TimeProvider.System, new Random(1), new Dictionary<string, string>(), Terminals.None);
        return (await AgentCommand.Build(context).RunAsync([.. args, "--data", _tree.Root]), output.ToString());
    }
}
