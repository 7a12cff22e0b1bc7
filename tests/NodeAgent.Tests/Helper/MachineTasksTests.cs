using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Collectors;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>Tests the helper tasks that run host tools, using shell scripts that imitate those tools.</summary>
[LinuxOnly]
public sealed class MachineTasksTests : IDisposable
{
    private readonly KernelTree _tree = new();

    [Fact]
    public async Task Queries_each_disk_once_without_waking_a_disk_in_standby()
    {
        InstallTool("smartctl", """
            case "$*" in
              *--scan*) echo '{"devices":[{"name":"/dev/sda","type":"scsi"},{"name":"/dev/sdb","type":"scsi"},{"name":"/dev/bus/0","type":"megaraid,8"},{"name":"/dev/nvme0","type":"nvme"}]}' ;;
              *"-n standby"*/dev/sda) echo '{"device":{"type":"sat"},"smart_status":{"passed":false},"ata_smart_attributes":{"table":[{"id":5,"name":"Reallocated_Sector_Ct","value":90,"raw":{"value":4295032840,"string":"8 (0 1)"}},{"id":197,"name":"Current_Pending_Sector","value":100,"raw":{"value":1,"string":"1"}},{"id":177,"name":"Wear_Leveling_Count","value":91,"raw":{"value":7,"string":"7"}}]}}'; exit 8 ;;
              *"-n standby,3 "*/dev/sdb) echo '{"smartctl":{"messages":[{"string":"Device is in STANDBY (OS) mode, exit(3)"}],"exit_status":3}}'; exit 3 ;;
              *"-d megaraid,8 /dev/bus/0") echo '{"device":{"type":"megaraid,8"},"smart_status":{"passed":true},"scsi_grown_defect_list":260}' ;;
              *"-n standby"*/dev/nvme0) echo '{"smart_status":{"passed":false},"nvme_smart_health_information_log":{"critical_warning":2,"percentage_used":104,"media_errors":0}}'; exit 8 ;;
            esac
            """);
        Assert.Equal(
            [new("sda", false, 91, 9), new("sdb", null, null, null), new("0 megaraid,8", true, null, 260), new("nvme0", true, 0, 0)],
            (await RunTaskAsync(ReadDiskHealthTask.RunAsync)).Select(DiskHealth.Parse));
    }

    [Fact]
    public async Task Unresponsive_disk_is_failed_unless_only_the_power_mode_check_fails()
    {
        InstallTool("smartctl", """
            case "$*" in
              *--scan*) echo '{"devices":[{"name":"/dev/sda","type":"scsi"},{"name":"/dev/sdb","type":"scsi"},{"name":"/dev/nvme0","type":"nvme"}]}' ;;
              *"-n standby,3 "*/dev/sda) echo '{"smartctl":{"messages":[{"string":"Device is in SLEEP mode, exit(3)"}],"exit_status":3}}'; exit 3 ;;
              *"-l devstat /dev/sda") echo '{"smart_status":{"passed":true}}' ;;
              */dev/sdb) exit 139 ;;
              */dev/nvme0) echo '{"smartctl":{"exit_status":2},"device":{"type":"nvme","protocol":"NVMe"}}'; exit 2 ;;
            esac
            """);
        Assert.Equal(
            [
                new("sda", true, null, null),
                new("sdb", null, null, null) { HasInvalidOutput = true },
                DiskHealth.CreateUnresponsive("nvme0"),
            ],
            (await RunTaskAsync(ReadDiskHealthTask.RunAsync)).Select(DiskHealth.Parse));
    }

    /// <summary>The attribute IDs and names come from drivedb.h in smartmontools.</summary>
    [Theory]
    [InlineData(230, "Media_Wearout_Indicator", 1, 256, null, null)] // WD Blue
    [InlineData(233, "Media_Wearout_Indicator", 7, 0, 7L, null)] // Intel
    [InlineData(169, "Remaining_Lifetime_Perc", 2, 2, 2L, null)]
    [InlineData(169, "Remaining_Lifetime_Perc", 100, 8, 8L, null)]
    [InlineData(245, "Percent_Life_Remaining", 98, 98, 98L, null)] // Dell
    [InlineData(197, "Current_Pending_ECC_Cnt", 100, 1, null, null)] // Crucial MX500
    [InlineData(198, "Host_Reads_GiB", 100, 5000, null, null)] // OCZ
    [InlineData(198, "Offline_Uncorrectable", 100, 3, null, 3L)]
    [InlineData(5, "Reallocate_NAND_Blk_Cnt", 100, 4, null, 4L)]
    public void Matches_SMART_attributes_by_ID_and_name(int id, string name, int value, int raw, long? expectedPercentLeft, long? errors)
    {
        var attribute = $$$"""{"id":{{{id}}},"name":"{{{name}}}","value":{{{value}}},"raw":{"string":"{{{raw}}}"}}""";
        var health = ReadDiskHealthTask.Parse(
            "sda", $$$"""{"smart_status":{"passed":true},"ata_smart_attributes":{"table":[{{{attribute}}}]}}""")!;
        Assert.Equal((expectedPercentLeft, errors), (health.RemainingLifePercent, health.ErrorCount));
    }

    [Theory]
    [InlineData(""" "ata_device_statistics":{"pages":[{"number":7,"table":[{"offset":8,"value":12}]}]} """, 88L)]
    [InlineData(""" "in_smartctl_database":false """, null)]
    public void Prefers_the_standard_wear_indicator_and_ignores_default_names_for_unknown_models(
        string extraJson, long? expectedPercentLeft)
    {
        const string Attributes = """{"table":[{"id":233,"name":"Media_Wearout_Indicator","value":1}]}""";
        var json = $$"""{"smart_status":{"passed":true},"ata_smart_attributes":{{Attributes}},{{extraJson}}}""";
        Assert.Equal(expectedPercentLeft, ReadDiskHealthTask.Parse("sda", json)!.RemainingLifePercent);
    }

    [Theory]
    [InlineData("Phison Driven SSDs", "SBFK71E0", "SSD_Life_Left", 2, 98, 98L)] // Kingston A400
    [InlineData("Phison Driven SSDs", "SBFK71E0", "SSD_Life_Left", 100, 6, 6L)]
    [InlineData("Phison Driven SSDs", "SBFK71E0", "SSD_Life_Left", 100, 0, 0L)]
    [InlineData("Phison Driven SSDs", "SAFC11.0", "SSD_Life_Left", 97, 0, 97L)]
    [InlineData("Phison Driven SSDs", "03070009", "SSD_Life_Left", 98, 2, 98L)]
    [InlineData("SandForce Driven SSDs", "1", "SSD_Life_Left", 96, 1, 96L)]
    [InlineData(null, "1", "Wear_Leveling_Count", 0, 14, null)]
    [InlineData(null, "1", "Wear_Leveling_Count", 5, 2900, 5L)]
    public void Remaining_life_depends_on_the_controller_and_ignores_smartctl_endurance_used(
        string? family, string firmware, string name, int value, int raw, long? expectedPercentLeft)
    {
        var model = family is null ? "\"in_smartctl_database\":false" : $"\"model_family\":\"{family}\"";
        var json = $$$"""
            {"smart_status":{"passed":true},{{{model}}},"firmware_version":"{{{firmware}}}",
             "endurance_used":{"current_percent":{{{100 - value}}} },
             "ata_smart_attributes":{"table":[{"name":"{{{name}}}","value":{{{value}}},"raw":{"string":"{{{raw}}}"}}]}}
            """;
        Assert.Equal(expectedPercentLeft, ReadDiskHealthTask.Parse("sda", json)!.RemainingLifePercent);
    }

    /// <summary>
    /// Some SSDs set a critical warning when their warranty ends (smartmontools issue 537) or while they are temporarily hot (issue 637).
    /// </summary>
    [Theory]
    [InlineData(4, 100, 0, true)]
    [InlineData(4, 100, 7, false)]
    [InlineData(4, 30, 0, false)]
    [InlineData(6, 104, 0, true)]
    [InlineData(1, 100, 0, false)]
    public void Wear_or_temperature_warning_alone_does_not_fail_an_SSD(int warning, int used, int errors, bool isHealthy)
    {
        var log = $$"""{"critical_warning":{{warning}},"percentage_used":{{used}},"media_errors":{{errors}}}""";
        var json = $$"""{"smart_status":{"passed":false},"nvme_smart_health_information_log":{{log}}}""";
        Assert.Equal(isHealthy, ReadDiskHealthTask.Parse("nvme0", json)!.IsHealthy);
    }

    [Theory]
    [InlineData("""{"smartctl":{"exit_status":4},"device":{"type":"scsi"}}""")] // Virtual disk
    [InlineData("""{"smartctl":{"exit_status":2,"messages":[{"string":"/dev/sdx: Unable to detect device type"}]}}""")]
    public void Skips_a_disk_without_health_data(string json) => Assert.Null(ReadDiskHealthTask.Parse("sda", json));

    [Fact]
    public async Task Returns_no_output_when_the_tools_are_not_installed()
    {
        Assert.Empty(await RunTaskAsync(ReadDiskHealthTask.RunAsync));
        Assert.Empty(await RunTaskAsync(CountPendingUpdatesTask.RunAsync));
    }

    [Fact]
    public async Task Counts_apt_security_and_other_updates_separately()
    {
        InstallTool("apt-get", """
            [ "$*" = "-s --ignore-hold -o Debug::NoLocking=true -o APT::Get::Upgrade-Allow-New=true upgrade" ] || exit 100
            cat <<'END'
            NOTE: This is only a simulation!
            Inst openssl [3.0.15-1] (3.0.16-1 Debian-Security:12/stable-security [amd64])
            Inst linux-image-6.1.0-31-amd64 (6.1.128-1 Debian:12.9/stable [amd64])
            Inst libc6 [2.36-9] (2.36-10 Debian:12.9/stable, Debian-Security:12/stable-security [amd64]) []
            Conf openssl (3.0.16-1 Debian-Security:12/stable-security [amd64])
            END
            """);
        Assert.Equal([new UpdateStatus(2, 1)], (await RunTaskAsync(CountPendingUpdatesTask.RunAsync)).Select(UpdateStatus.Parse));
    }

    [Fact]
    public async Task Counts_dnf_updates_without_obsoleted_packages()
    {
        InstallTool("dnf", """
            case "$*" in
              "-C -q check-update") printf '\nopenssl.x86_64   1:3.2.2-9.fc41   updates\nvim-minimal.x86_64   2:9.1-1.fc41   updates\nObsoleting Packages\nold.x86_64   1-1   updates\n    old.noarch  0-1  @anaconda\n'; exit 100 ;;
              "-C -q check-update --security") printf '\nopenssl.x86_64   1:3.2.2-9.fc41   updates\n'; exit 100 ;;
              *) exit 1 ;;
            esac
            """);
        Assert.Equal([new UpdateStatus(1, 1)], (await RunTaskAsync(CountPendingUpdatesTask.RunAsync)).Select(UpdateStatus.Parse));
    }

    [Theory]
    [InlineData("etc/dnf/plugins/versionlock.list", "--disableplugin=versionlock")]
    [InlineData("etc/dnf/versionlock.toml", "--setopt=disable_excludes=")]
    public async Task Counts_a_security_update_for_a_version_locked_package(string lockFile, string option)
    {
        _tree.WithFile(lockFile, lockFile.EndsWith(".toml", StringComparison.Ordinal) ? CreateDnf5VersionLock("openssl") : "");
        InstallTool("dnf", $"""
            case "$*" in *{option}*) printf '\nopenssl.x86_64   1:3.2.2-6.el9_5   baseos\n'; exit 100 ;; esac
            """);
        Assert.Equal([new UpdateStatus(1, 0)], (await RunTaskAsync(CountPendingUpdatesTask.RunAsync)).Select(UpdateStatus.Parse));
    }

    [Fact]
    public async Task Does_not_count_an_excluded_package_when_dnf5_has_a_version_lock()
    {
        _tree.WithFile("etc/dnf/versionlock.toml", CreateDnf5VersionLock("python3*"));
        InstallTool("dnf", """
            case "$*" in *--security) exit 0 ;; esac
            case "$*" in *disable_excludes*) printf 'python3.12.x86_64 3.12.8-1 updates\nkernel.x86_64 6.12.4-200 updates\n' ;; esac
            echo 'vim-minimal.x86_64 2:9.1-1.fc41 updates'
            exit 100
            """);
        Assert.Equal([new UpdateStatus(0, 2)], (await RunTaskAsync(CountPendingUpdatesTask.RunAsync)).Select(UpdateStatus.Parse));
    }

    [Fact]
    public async Task Counts_apk_updates()
    {
        InstallTool("apk", "printf 'Installed:            Available:\\nopenssl-3.3.2-r1      < 3.3.3-r0\\n'");
        Assert.Equal([new UpdateStatus(null, 1)], (await RunTaskAsync(CountPendingUpdatesTask.RunAsync)).Select(UpdateStatus.Parse));
    }

    [Fact]
    public async Task Error_names_the_package_manager_command_that_failed()
    {
        InstallTool("dnf", "exit 1");
        var error = await Assert.ThrowsAsync<IOException>(() => RunTaskAsync(CountPendingUpdatesTask.RunAsync));
        Assert.Equal("dnf -C -q check-update exited with code 1", error.Message);
    }

    public void Dispose() => _tree.Dispose();

    private static string CreateDnf5VersionLock(string name) => $"""
        version = "1.0"
        [[packages]]
        name = "{name}"
        [[packages.conditions]]
        key = "evr"
        comparator = "="
        value = "1-1"
        """;

    private void InstallTool(string name, string script)
    {
        _tree.WithFile($"usr/bin/{name}", "#!/bin/sh\n" + script + "\n");
        File.SetUnixFileMode(Path.Combine(_tree.Root, "usr/bin", name), FileModes.OwnerFolder);
    }

    private async Task<List<string>> RunTaskAsync(Func<HelperRequest, Task> task)
    {
        var lines = new List<string>();
        await task(new HelperRequest(
            [],
            _tree.Root,
            line =>
            {
                lines.Add(line);
                return Task.CompletedTask;
            },
            CancellationToken.None)
        { Time = TimeProvider.System });
        return lines;
    }
}
