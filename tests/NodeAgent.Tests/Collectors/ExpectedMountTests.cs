namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class ExpectedMountTests : IDisposable
{
    private const string Missing = "system.filesystem.missing{mountpoint=/data}";

    private readonly KernelTree _machine = new();

    public void Dispose() => _machine.Dispose();

    [Theory]
    [InlineData(23, false, false)]
    [InlineData(25, false, true)]
    [InlineData(25, true, false)]
    [LinuxOnly]
    public void A_disk_without_an_fstab_entry_is_expected_after_a_day_unless_it_is_an_image(int hours, bool isImage, bool isExpected)
    {
        _machine.WithFile("proc/self/mountinfo", $"20 1 8:17 / {_machine.Root}/data rw - ext4 /dev/sdb1 rw\n")
            .WithFile(isImage ? "sys/dev/block/8:17/loop/backing_file" : "sys/dev/block/8:17/size", "");
        using var filesystems = FilesystemCollectorFactory.Create(_machine.Root);
        filesystems.Read(default);
        using var driver = new CollectorDriver(new ExpectedMountCollector(_machine.Root, filesystems, new HardwareInventory()));
        driver.Advance(1);
        driver.Advance(hours * 3600);

        _machine.WithFile("proc/self/mountinfo", $"19 1 8:1 / {_machine.Root} rw - ext4 /dev/sda1 rw\n");
        filesystems.Read(default);

        Assert.Equal(isExpected, driver.Advance(30).GetValueOrDefault(Missing) == 1);
    }

    [Fact]
    [LinuxOnly]
    public void A_subvolume_after_which_an_earlier_release_named_the_root_is_not_missing()
    {
        _machine.WithFile("proc/self/mountinfo", $"""
            29 1 0:25 /@rootfs {_machine.Root} rw - btrfs /dev/vda rw,subvol=/@rootfs
            45 29 0:25 /@data {_machine.Root}/data rw - btrfs /dev/vda rw,subvol=/@data

            """);
        var inventory = new HardwareInventory();
        inventory.UpdateBestState("mount", "/data", 1);
        using var filesystems = FilesystemCollectorFactory.Create(_machine.Root);
        filesystems.Read(default);
        using var driver = new CollectorDriver(new ExpectedMountCollector(_machine.Root, filesystems, inventory));

        Assert.Equal("/", Assert.Single(filesystems.Mounts).Mountpoint);
        Assert.Equal(0, driver.Advance(1)[Missing]);
    }

    [Fact]
    public void Parses_fstab_as_people_write_it()
    {
        var entries = FstabReader.Parse(
            "\t/dev/a\t/my\\040disk/\text4\tdefaults,nofail\r\n\n# /dev/b /b ext4\n/dev/c /c auto\ntmpfs /dev/shm tmpfs size=1G\nbroken"u8);

        Assert.Equal([new FstabEntry("/my disk", IsOptional: true), new FstabEntry("/c", IsOptional: false)], entries);
    }

    [Fact]
    public void An_inventory_that_cannot_be_saved_is_reported_until_a_retry_succeeds()
    {
        var inventory = new HardwareInventory($"{_machine.Root}/agent/hardware");
        using var driver = new CollectorDriver(new InventoryCollector(inventory));
        inventory.UpdateBestState("link", "eth0", 1000);

        driver.Advance(1);
        Assert.StartsWith("hardware inventory (", Assert.Single(driver.Faults), StringComparison.Ordinal);

        _machine.WithFile("agent/other", "");
        driver.Advance(60);
        Assert.Empty(driver.Faults);
        Assert.Equal(["eth0"], new HardwareInventory($"{_machine.Root}/agent/hardware").GetIds("link"));
    }
}
