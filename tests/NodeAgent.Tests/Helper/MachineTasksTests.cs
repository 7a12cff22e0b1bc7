using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Collectors;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>The tasks that ask programs of the machine, which are scripts here that answer as these do.</summary>
public sealed class MachineTasksTests : IDisposable
{
    private readonly KernelTree _tree = new();

    [Fact]
    public async Task Disks_are_asked_once_each_and_one_that_sleeps_is_not_woken()
    {
        Tool("smartctl", """
            case "$*" in
              *--scan*) echo '{"devices":[{"name":"/dev/sda","type":"scsi"},{"name":"/dev/sdb","type":"scsi"},{"name":"/dev/bus/0","type":"megaraid,8"},{"name":"/dev/nvme0","type":"nvme"}]}' ;;
              *"-n standby"*/dev/sda) echo '{"device":{"type":"sat"},"smart_status":{"passed":false},"ata_smart_attributes":{"table":[{"id":5,"name":"Reallocated_Sector_Ct","value":90,"raw":{"value":4295032840,"string":"8 (0 1)"}},{"id":197,"name":"Current_Pending_Sector","value":100,"raw":{"value":1,"string":"1"}},{"id":177,"name":"Wear_Leveling_Count","value":91,"raw":{"value":7,"string":"7"}}]}}'; exit 8 ;;
              *"-n standby"*/dev/sdb) echo '{"device":{"type":"sat"},"smartctl":{"exit_status":2}}'; exit 2 ;;
              *"-d megaraid,8 /dev/bus/0") echo '{"device":{"type":"megaraid,8"},"smart_status":{"passed":true},"scsi_grown_defect_list":260}' ;;
              *"-n standby"*/dev/nvme0) echo '{"smart_status":{"passed":false},"nvme_smart_health_information_log":{"critical_warning":2,"percentage_used":104,"media_errors":0}}'; exit 8 ;;
            esac
            """);
        Assert.Equal(
            [new("sda", false, 91, 9), new("sdb", null, null, null), new("0 megaraid,8", true, null, 260), new("nvme0", true, 0, 0)],
            (await Run(DisksTask.RunAsync)).Select(DiskFacts.Parse));
    }

    /// <summary>Some SSDs warn from the day on which their warranty ends (smartmontools #537), or are hot for a while (#637).</summary>
    [Theory]
    [InlineData(4, 100, 0, true)]
    [InlineData(4, 100, 7, false)]
    [InlineData(4, 30, 0, false)]
    [InlineData(6, 104, 0, true)]
    [InlineData(1, 100, 0, false)]
    public void An_SSD_that_is_worn_or_hot_has_not_failed(int warning, int used, int errors, bool isHealthy)
    {
        var log = $$"""{"critical_warning":{{warning}},"percentage_used":{{used}},"media_errors":{{errors}}}""";
        var answer = $$"""{"smart_status":{"passed":false},"nvme_smart_health_information_log":{{log}}}""";
        Assert.Equal(isHealthy, DisksTask.Parse("nvme0", answer)!.IsHealthy);
    }

    [Theory]
    [InlineData("""{"smartctl":{"exit_status":4},"device":{"type":"scsi"}}""")] // a virtual disk
    [InlineData("""{"smartctl":{"exit_status":2,"messages":[{"string":"/dev/sdx: Unable to detect device type"}]}}""")]
    public void A_disk_without_an_account_of_its_health_is_left_out(string answer) => Assert.Null(DisksTask.Parse("sda", answer));

    [Fact]
    public async Task Machines_without_the_programs_answer_nothing()
    {
        Assert.Empty(await Run(DisksTask.RunAsync));
        Assert.Empty(await Run(UpdatesTask.RunAsync));
    }

    [Fact]
    public async Task Debians_updates_are_counted_and_those_about_security_apart()
    {
        Tool("apt-get", """
            [ "$*" = "-s --ignore-hold -o Debug::NoLocking=true -o APT::Get::Upgrade-Allow-New=true upgrade" ] || exit 100
            cat <<'END'
            NOTE: This is only a simulation!
            Inst openssl [3.0.15-1] (3.0.16-1 Debian-Security:12/stable-security [amd64])
            Inst linux-image-6.1.0-31-amd64 (6.1.128-1 Debian:12.9/stable [amd64])
            Inst libc6 [2.36-9] (2.36-10 Debian:12.9/stable, Debian-Security:12/stable-security [amd64]) []
            Conf openssl (3.0.16-1 Debian-Security:12/stable-security [amd64])
            END
            """);
        Assert.Equal([new UpdateFacts(2, 1)], (await Run(UpdatesTask.RunAsync)).Select(UpdateFacts.Parse));
    }

    [Fact]
    public async Task Fedoras_updates_are_counted_without_what_they_replace()
    {
        Tool("dnf", """
            case "$*" in
              "-C -q check-update") printf '\nopenssl.x86_64   1:3.2.2-9.fc41   updates\nvim-minimal.x86_64   2:9.1-1.fc41   updates\nObsoleting Packages\nold.x86_64   1-1   updates\n    old.noarch  0-1  @anaconda\n'; exit 100 ;;
              "-C -q check-update --security") printf '\nopenssl.x86_64   1:3.2.2-9.fc41   updates\n'; exit 100 ;;
              *) exit 1 ;;
            esac
            """);
        Assert.Equal([new UpdateFacts(1, 1)], (await Run(UpdatesTask.RunAsync)).Select(UpdateFacts.Parse));
    }

    [Theory]
    [InlineData("etc/dnf/plugins/versionlock.list", "--disableplugin=versionlock")]
    [InlineData("etc/dnf/versionlock.toml", "--setopt=disable_excludes=")]
    public async Task A_security_update_of_a_version_locked_package_is_counted(string locks, string option)
    {
        _tree.With(locks, "");
        Tool("dnf", $"""
            case "$*" in *{option}*) printf '\nopenssl.x86_64   1:3.2.2-6.el9_5   baseos\n'; exit 100 ;; esac
            """);
        Assert.Equal([new UpdateFacts(1, 0)], (await Run(UpdatesTask.RunAsync)).Select(UpdateFacts.Parse));
    }

    [Fact]
    public async Task Alpines_updates_are_counted()
    {
        Tool("apk", "printf 'Installed:            Available:\\nopenssl-3.3.2-r1      < 3.3.3-r0\\n'");
        Assert.Equal([new UpdateFacts(null, 1)], (await Run(UpdatesTask.RunAsync)).Select(UpdateFacts.Parse));
    }

    [Fact]
    public async Task A_package_manager_that_fails_is_an_error_that_names_it()
    {
        Tool("dnf", "exit 1");
        var error = await Assert.ThrowsAsync<IOException>(() => Run(UpdatesTask.RunAsync));
        Assert.Equal("dnf -C -q check-update exits with 1", error.Message);
    }

    public void Dispose() => _tree.Dispose();

    private void Tool(string name, string script)
    {
        _tree.With($"usr/bin/{name}", "#!/bin/sh\n" + script + "\n");
        File.SetUnixFileMode(Path.Combine(_tree.Root, "usr/bin", name), FileModes.OwnerFolder);
    }

    private async Task<List<string>> Run(Func<HelperRequest, Task> task)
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
