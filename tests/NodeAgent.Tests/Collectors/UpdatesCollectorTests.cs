using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Tests.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class UpdatesCollectorTests
{
    [Theory]
    [InlineData("6.1.0-28-amd64", "6.1.0-31-amd64", true)]
    [InlineData("6.1.0-9-amd64", "6.1.0-31-amd64", true)]
    [InlineData("6.1.0-31-amd64", "6.1.0-28-amd64", false)]
    [InlineData("6.1.0-28-amd64", "6.1.0-31-cloud-amd64", false)]
    [InlineData("6.6.20+rpt-rpi-v8", "6.6.20+rpt-rpi-2712", false)]
    [InlineData("6.11.4-301.fc41.x86_64", "6.12.4-200.fc41.x86_64", true)]
    [InlineData("6.12.1-arch1-1", "6.12.1-arch1-1", false)]
    [InlineData("6.6.51+rpt-rpi-v6", "6.6.51+rpt-rpi-v8", false)]
    [InlineData("6.6.51+rpt-rpi-v7", "6.6.51+rpt-rpi-v8", false)]
    [InlineData("6.6.51+rpt-rpi-v7l", "6.6.62+rpt-rpi-v7l", true)]
    [InlineData("6.1.21-v7+", "6.1.21-v8+", false)]
    [InlineData("6.1.0-rpi7-rpi-v8", "6.1.0-rpi8-rpi-v8", true)]
    [InlineData("6.1.0-28-arm64-16k", "6.1.0-28-arm64-64k", false)]
    [InlineData("6.13.0-rc3", "6.13.0-rc4", true)]
    [InlineData("5.14.0-427.el9.x86_64", "5.14.0-427.2.1.el9_4.x86_64", true)]
    [InlineData("5.14.0-427.2.1.el9_4.x86_64", "5.14.0-427.el9.x86_64", false)]
    public void Detects_a_newer_installed_kernel_of_the_same_flavor(string running, string installed, bool expected) =>
        Assert.Equal(expected, UpdatesCollector.IsNewerKernelInstalled(running, [running, installed]));

    [Fact]
    public void Reports_package_list_age_and_reboot_status_without_the_helper()
    {
        var clock = new ManualTimeProvider(DateTimeOffset.UnixEpoch.AddDays(20_000));
        using var tree = new KernelTree().WithFile("proc/sys/kernel/osrelease", "6.1.0-28-amd64\n")
            .WithFile("lib/modules/6.1.0-28-amd64/modules.dep", "")
            .WithFile("lib/modules/6.1.0-31-amd64/build", "") // Headers only
            .WithFile("var/lib/dpkg/status", "").WithFile("var/lib/apt/lists/x", "");
        Directory.SetLastWriteTimeUtc(Path.Combine(tree.Root, "var/lib/apt/lists"), clock.GetUtcNow().UtcDateTime.AddHours(-50.5));
        Assert.Equal([("system.reboot.required", 0L), ("system.updates.age", 50 * 3600L)], CollectValues());
        tree.WithFile("lib/modules/6.1.0-31-amd64/modules.dep", "");
        Assert.Equal(("system.reboot.required", 1), CollectValues()[0]);
        tree.WithFile("run/systemd/container", "lxc\n");
        Assert.Equal([("system.reboot.required", 0L), ("system.updates.age", 50 * 3600L)], CollectValues());
        tree.WithFile("run/reboot-required", "");
        Assert.Equal(("system.reboot.required", 1), CollectValues()[0]);

        List<(string, long)> CollectValues() =>
            [.. ProcFixture.Collect(new UpdatesCollector(tree.Root, new HelperClient(tree.Root, clock), clock))
                .Select(v => (v.Key, v.Value))];
    }

    [Theory]
    [InlineData("run/reboot-required")]
    [InlineData("lib/modules/6.12.4-arch1-1/modules.dep")]
    public void Reports_a_required_reboot_when_the_running_kernel_has_no_modules(string file)
    {
        using var tree = new KernelTree().WithFile("proc/sys/kernel/osrelease", "6.12.1-arch1-1\n").WithFile(file, "");
        Assert.Equal(1, ProcFixture.Collect(CreateCollector(tree))["system.reboot.required"]);
    }

    [Theory]
    [InlineData("agent")]
    [InlineData("seed")]
    public void Packaged_units_allow_access_to_kernel_modules_and_NVIDIA_devices(string program)
    {
        var unit = File.ReadAllLines(Path.Combine(RepositoryPaths.Root, $"packaging/clustermonitor-{program}.service"));
        Assert.DoesNotContain(unit, line => line.Split('=')[0] is "ProtectKernelModules" or "PrivateDevices");
        Assert.Contains("CapabilityBoundingSet=CAP_NET_RAW", unit);
        Assert.Contains("DevicePolicy=closed", unit);
        Assert.Contains("DeviceAllow=char-nvidia* rw", unit);
    }

    [Theory]
    [InlineData("dnf", 0, 720)] // dnf 4 touches the directory on every run.
    [InlineData("libdnf5", 960, 2)] // A dnf5 refresh does not touch the directory.
    public void Dnf_metadata_age_is_the_age_of_the_newest_file(string cache, int folderHours, int fileHours)
    {
        const string Repodata = "baseos-522ed8e2b2f761ff/repodata";
        using var tree = new KernelTree().WithFile("var/lib/rpm/rpmdb.sqlite", "");
        Touch(tree, $"var/cache/{cache}/{Repodata}/repomd.xml", hoursAgo: 1000);
        Touch(tree, $"var/cache/{cache}/{Repodata}/primary.xml.gz", fileHours);
        Directory.SetLastWriteTimeUtc($"{tree.Root}/var/cache/{cache}", HoursAgo(folderHours));
        Assert.Equal(fileHours * 3600, ProcFixture.Collect(CreateCollector(tree))["system.updates.age"]);
    }

    [Fact]
    public void Recounts_updates_at_most_every_ten_minutes_after_a_change_and_at_least_daily()
    {
        using var tree = new KernelTree().WithFile("waiting", "1");
        Touch(tree, "var/cache/dnf/baseos-522ed8e2b2f761ff/repodata/repomd.xml", hoursAgo: 50);
        Touch(tree, "usr/lib/sysimage/rpm/rpmdb.sqlite", hoursAgo: 50);
        Touch(tree, "usr/lib/sysimage/rpm/rpmdb.sqlite-wal", hoursAgo: 50);
        FakeTool.Install(tree, "usr/bin/dnf", $"""
            cd {tree.Root}
            touch var/cache/dnf/metadata_lock.pid usr/lib/sysimage/rpm/rpmdb.sqlite-shm; rm var/cache/dnf/metadata_lock.pid
            seq -f 'package%g.x86_64  2-1  baseos' $(cat waiting); exit 100
            """);
        using var helper = new FakeHelperHost(tree.Root, "updates");
        using var updates = new CollectorDriver(CreateCollector(tree));
        updates.AdvanceUntil(v => v.GetValueOrDefault("system.updates.waiting") == 1);
        updates.Advance(7200);

        tree.WithFile("waiting", "2");
        Touch(tree, "usr/lib/sysimage/rpm/rpmdb.sqlite-wal", hoursAgo: 1);
        updates.AdvanceUntil(v => v["system.updates.waiting"] == 2);

        tree.WithFile("waiting", "3");
        Touch(tree, "usr/lib/sysimage/rpm/rpmdb.sqlite-wal", hoursAgo: 0);
        Assert.Equal(2, updates.Advance(60)["system.updates.waiting"]);
        updates.Advance(600);
        updates.AdvanceUntil(v => v["system.updates.waiting"] == 3);

        tree.WithFile("waiting", "4");
        updates.Advance(86_400);
        updates.AdvanceUntil(v => v["system.updates.waiting"] == 4);
        Assert.True(SpinWait.SpinUntil(() => helper.ResponseCount >= 4, TimeSpan.FromSeconds(20)));
        Assert.Equal(4, helper.ResponseCount);
    }

    private static UpdatesCollector CreateCollector(KernelTree tree) =>
        new(tree.Root, new HelperClient(tree.Root, TimeProvider.System), TimeProvider.System);

    private static DateTime HoursAgo(int hours) => TimeProvider.System.GetUtcNow().UtcDateTime.AddHours(-hours - 0.1);

    private static void Touch(KernelTree tree, string file, int hoursAgo) =>
        File.SetLastWriteTimeUtc(Path.Combine(tree.WithFile(file, "").Root, file), HoursAgo(hoursAgo));
}
