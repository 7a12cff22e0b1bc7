using System.Diagnostics;
using ClusterMonitor.NodeAgent.Actions;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.DiskScans;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>Scans real directories below a host root whose mount table is written by the test.</summary>
[LinuxOnly]
public sealed class DiskScanTests : IDisposable
{
    private const int Mebibyte = 1 << 20;

    private readonly TemporaryFolder _root = new();

    public DiskScanTests()
    {
        Directory.CreateDirectory(_root.File("proc/self"));
        Directory.CreateDirectory(_root.File("srv"));
        Mount("8:17 / /srv ext4");
    }

    public void Dispose() => _root.Dispose();

    [Fact]
    public async Task A_growing_log_is_named_although_older_data_is_larger()
    {
        Write("srv/log/app/app.log", 2 * Mebibyte);
        for (var i = 0; i < 8; i++)
        {
            File.SetLastWriteTimeUtc(Write($"srv/archive/{i}/data", Mebibyte), DateTime.UnixEpoch);
        }

        var usage = await ScanAsync("/srv");

        Assert.Equal((DiskScanStates.Complete, true), (usage.State, usage.IsMountpoint));
        Assert.Equal(["/srv/archive", "/srv/log/app/app.log"], usage.Largest.Select(entry => entry.Path));
        Assert.Equal("/srv/log/app/app.log", Assert.Single(usage.Recent).Path);
        Assert.InRange(usage.Total.Bytes, 10 * Mebibyte, 11 * Mebibyte);
        Assert.Equal(["/srv/archive", "/srv/log"], usage.Entries.Select(entry => entry.Path));
    }

    [Theory]
    [InlineData("srv/spool/mail", "/srv/spool/mail", DiskEntryKinds.Directory)]
    [InlineData("srv", "/srv", DiskEntryKinds.Files)]
    public async Task The_directory_with_the_most_files_is_named(string directory, string path, string kind)
    {
        Write("srv/large/file", Mebibyte);
        for (var i = 0; i < 500; i++)
        {
            Write($"{directory}/{i}", 0);
        }

        var usage = await ScanAsync("/srv");

        Assert.Equal((path, kind), (usage.MostFiles[0].Path, usage.MostFiles[0].Kind));
        Assert.InRange(usage.MostFiles[0].Files, 500, 501);
        Assert.Equal(Directory.GetFileSystemEntries(_root.File("srv")).Length, usage.Entries.Count + usage.OmittedEntries);
        Assert.InRange(usage.Entries.Count, 1, 120);
    }

    [Fact]
    public async Task A_deleted_file_is_reported_with_its_process()
    {
        var path = Write("srv/deleted.log", Mebibyte);
        using var first = File.OpenRead(path);
        using var second = File.OpenRead(path);
        File.Delete(path);
        var process = Directory.CreateDirectory(_root.File("proc/42")).FullName;
        await File.WriteAllTextAsync($"{process}/comm", "writer\n");
        Directory.CreateSymbolicLink($"{process}/fd", $"/proc/{Environment.ProcessId}/fd");

        var usage = await ScanAsync("/srv");

        var file = Assert.Single(usage.Deleted, entry => entry.Path == path);
        Assert.Equal(("writer", 42), (file.Process, file.Pid));
        Assert.InRange(file.Bytes, Mebibyte, 2 * Mebibyte);

        var runner = new DiskScanRunner(new HelperClient(_root.Path, TimeProvider.System), _root.Path, true, TimeProvider.System)
        {
            ReadProgramNames = () => new Dictionary<int, string> { [42] = "node shop/index.js" },
        };
        runner.Handle(new DiskUsageQuery { Path = "/srv", Start = true });
        usage = await WaitForResultAsync(runner, new DiskUsageQuery { Path = "/srv" });
        Assert.Equal("node shop/index.js", Assert.Single(usage.Deleted, entry => entry.Path == path).Process);
    }

    [Fact]
    public async Task Links_are_not_followed_and_hard_links_count_once()
    {
        Write("secret/data", 4 * Mebibyte);
        Directory.CreateSymbolicLink(_root.File("srv/link"), _root.File("secret"));
        await RunShellAsync($"ln {Write("srv/a", 2 * Mebibyte)} b");

        Assert.InRange((await ScanAsync("/srv")).Total.Bytes, 2 * Mebibyte, 3 * Mebibyte);
        Assert.Contains("symbolic link", (await Assert.ThrowsAsync<IOException>(() => ScanAsync("/srv/link"))).Message);
    }

    [Theory]
    [InlineData("0:50 / /srv/data nfs4", false)]
    [InlineData("8:33 / /srv/data ext4", false)]
    [InlineData("8:17 /other /srv/data ext4", false)]
    [InlineData("8:17 /data /srv/data ext4", true)]
    public async Task Only_a_mount_that_continues_the_file_system_is_entered(string mount, bool isEntered)
    {
        Write("srv/data/file", Mebibyte);
        Mount(mount);

        var usage = await ScanAsync("/srv");

        Assert.Equal(isEntered ? DiskEntryKinds.Directory : DiskEntryKinds.Mount, Assert.Single(usage.Entries).Kind);
        Assert.Equal(isEntered, usage.Total.Bytes >= Mebibyte);
    }

    [Fact]
    public async Task A_separately_mounted_subvolume_is_included()
    {
        Write("pool/home/file", Mebibyte);
        Mount("0:44 /@ /pool btrfs", "0:44 /@home /pool/home btrfs");

        Assert.Equal("/pool/home/file", (await ScanAsync("/pool")).Largest[0].Path);
    }

    [Fact]
    public async Task A_subvolume_that_is_mounted_elsewhere_belongs_only_to_the_scan_of_the_whole_file_system()
    {
        Write("pool/file", Mebibyte);
        Write("backup/file", 2 * Mebibyte);
        Mount("0:44 /@a /pool btrfs", "0:44 /@backup /backup btrfs");

        var usage = await ScanAsync("/pool");

        Assert.Equal(["/backup/file", "/pool/file"], usage.Largest.Select(entry => entry.Path));
        Assert.Equal(("/backup", DiskEntryKinds.Subvolume), (usage.Entries[0].Path, usage.Entries[0].Kind));
        Assert.Equal("/backup/file", Assert.Single((await ScanAsync("/backup")).Largest).Path);
    }

    [Fact]
    public async Task A_subvolume_with_two_paths_is_counted_once()
    {
        Write("var/log", Mebibyte);
        Write("top/@/var/log", Mebibyte);
        Write("top/@/.snapshots/1/snapshot/file", Mebibyte);
        Write("top/unmounted/file", 2 * Mebibyte);
        Mount("0:44 /@/.snapshots/1/snapshot / btrfs", "0:44 /@/var /var btrfs", "0:44 / /top btrfs");

        var usage = await ScanAsync("/");

        Assert.True(usage.IsMountpoint);
        Assert.Equal(["/top/unmounted/file", "/var/log"], usage.Largest.Select(entry => entry.Path));
    }

    [Fact]
    public async Task A_directory_that_is_mounted_onto_itself_is_not_a_file_system()
    {
        Write("srv/home/file", Mebibyte);
        Mount("8:17 /home /srv/home ext4");

        var usage = await ScanAsync("/srv/home");

        Assert.Equal((false, 0, "/srv/home/file"), (usage.IsMountpoint, usage.UsedBytes, usage.Largest[0].Path));
    }

    [Theory]
    [InlineData("0:44 / / rw - btrfs /dev/vda rw", "")]
    [InlineData("0:45 / / rw - btrfs /dev/vdb rw", null)]
    [InlineData("0:90 / / rw - overlay overlay rw,lowerdir=/l,upperdir=/pool/diff,workdir=/pool/work", "/pool/diff")]
    [InlineData("0:90 / / rw - overlay overlay rw,lowerdir=/l,upperdir=/srv/diff,workdir=/srv/work", null)]
    public void A_deleted_file_with_another_device_number_is_located_through_its_mount(string mount, string? prefix)
    {
        Mount("0:44 /@ / btrfs");
        var path = Write("deleted.log", Mebibyte);
        using var file = File.OpenRead(path);
        File.Delete(path);
        var descriptor = file.SafeFileHandle.DangerousGetHandle();
        var mountId = File.ReadLines($"/proc/self/fdinfo/{descriptor}").Select(line => line.Split('\t')).First(f => f[0] == "mnt_id:")[1];
        Directory.CreateDirectory(_root.File("proc/42"));
        File.WriteAllText(_root.File("proc/42/mountinfo"), $"{mountId} 1 {mount}\n");
        Directory.CreateSymbolicLink(_root.File("proc/42/fd"), $"/proc/{Environment.ProcessId}/fd");
        var scope = ScanScope.Create("/", File.ReadAllBytes(_root.File("proc/self/mountinfo")), _root.Path);

        var deleted = DeletedFileFinder.Find(scope, device: 0, _root.Path, CancellationToken.None);

        Assert.Equal(prefix, deleted.Find(entry => entry.Path.EndsWith(path, StringComparison.Ordinal))?.Path[..^path.Length]);
    }

    [Fact]
    public async Task An_awkward_name_is_escaped_and_can_be_scanned()
    {
        await RunShellAsync("""d=$(printf 'a\377\n`\033[0m\\é'); mkdir "$d"; echo x >"$d/file" """);
        try
        {
            var entry = Assert.Single((await ScanAsync("/srv")).Entries);

            Assert.Equal(@"/srv/a\xff\x0a\x60\x1b[0m\x5cé", entry.Path);
            Assert.Equal($"{entry.Path}/file", Assert.Single((await ScanAsync(entry.Path)).Entries).Path);
        }
        finally
        {
            // .NET cannot delete a name that is not valid UTF-8.
            await RunShellAsync("rm -r ./a*");
        }
    }

    [Fact]
    public async Task A_tree_beyond_the_depth_limit_is_partial()
    {
        Write($"srv{string.Concat(Enumerable.Repeat("/d", DirectoryWalker.MaxDepth + 1))}/file", 1);

        var usage = await ScanAsync("/srv");

        Assert.Equal(DiskScanStates.Partial, usage.State);
        Assert.Contains("levels deep", Assert.Single(usage.Notes));
        Assert.EndsWith("/d/d", Assert.Single(usage.Unreadable), StringComparison.Ordinal);
        Assert.True(Assert.Single(usage.Entries).IsPartial);
    }

    [Theory]
    [InlineData("srv", "must be absolute")]
    [InlineData("/srv/../etc", "must not contain")]
    [InlineData(@"/srv/\x2e\x2e", "No such file")]
    [InlineData("/proc", "not on a local file system")]
    [InlineData("/nas/data", "not on a local file system")]
    public async Task A_path_that_cannot_be_scanned_is_rejected(string path, string error)
    {
        Mount("0:50 / /nas nfs4", "0:21 / /proc proc");

        Assert.Contains(error, (await Assert.ThrowsAsync<IOException>(() => ScanAsync(path))).Message);
    }

    [Fact]
    public async Task A_blocked_scan_ends_as_partial_and_is_not_started_again()
    {
        // Opening a FIFO blocks until it has a writer, like a file on a hung disk.
        var mountInfo = _root.File("proc/self/mountinfo");
        await RunShellAsync($"rm {mountInfo}; mkfifo {mountInfo}");
        var runner = CreateRunner(new FastTimers());
        var query = new DiskUsageQuery { Path = "/srv", Start = true };

        var usage = await WaitForResultAsync(runner, query);

        Assert.Equal(DiskScanStates.Partial, usage.State);
        Assert.Contains("stopped after 5 minutes", usage.Notes[0]);
        Assert.Equal(usage, runner.Handle(query));
        await RunShellAsync($": 1<>{mountInfo}; rm {mountInfo}");
    }

    [Theory]
    [InlineData(DiskScan.TaskName)]
    [InlineData("disks")]
    public async Task The_agent_scans_through_the_helper_or_by_itself(string allowedTask)
    {
        Write("srv/file", Mebibyte);
        using var helper = new FakeHelperHost(_root.Path, allowedTask);
        var runner = CreateRunner(TimeProvider.System);
        Assert.Equal(DiskScanStates.None, runner.Handle(new DiskUsageQuery()).State);

        runner.Handle(new DiskUsageQuery { Path = "/srv/", Start = true });
        var usage = await WaitForResultAsync(runner, new DiskUsageQuery { Path = "/srv" });

        var isComplete = allowedTask == DiskScan.TaskName || Environment.IsPrivilegedProcess;
        Assert.Equal((isComplete ? DiskScanStates.Complete : DiskScanStates.Partial, "/srv/file"), (usage.State, usage.Largest[0].Path));
        Assert.Equal("/srv", runner.Handle(new DiskUsageQuery()).Path);
    }

    [Fact]
    public void The_owner_can_turn_scans_off()
    {
        var runner = new DiskScanRunner(new HelperClient(_root.Path, TimeProvider.System), _root.Path, false, TimeProvider.System);

        Assert.Contains(DiskScan.EnabledKey, Assert.Throws<IOException>(() => runner.Handle(new() { Path = "/", Start = true })).Message);
    }

    private static Task<DiskUsage> WaitForResultAsync(DiskScanRunner runner, DiskUsageQuery query) => Task.Run(() =>
    {
        Assert.True(SpinWait.SpinUntil(() => runner.Handle(query).State != DiskScanStates.Running, TimeSpan.FromMinutes(1)));
        return runner.Handle(query);
    });

    private DiskScanRunner CreateRunner(TimeProvider time) => new(new HelperClient(_root.Path, time), _root.Path, isEnabled: true, time);

    /// <param name="mounts">The device number, root, mount point and type of each mount.</param>
    private void Mount(params string[] mounts) => File.AppendAllLines(
        _root.File("proc/self/mountinfo"),
        mounts.Select(mount => mount.Split(' '))
            .Select(f => $"20 1 {f[0]} {f[1]} {_root.Path}{f[2].TrimEnd('/')} rw - {f[3]} /dev/disk rw,subvol={f[1]}"));

    private string Write(string path, int length)
    {
        // Random bytes, because a file system may compress zeros.
        var content = new byte[length];
        new Random(1).NextBytes(content);
        Directory.CreateDirectory(Path.GetDirectoryName(_root.File(path))!);
        File.WriteAllBytes(_root.File(path), content);
        return _root.File(path);
    }

    private async Task RunShellAsync(string script)
    {
        using var shell = Process.Start(new ProcessStartInfo("sh", ["-ec", script]) { WorkingDirectory = _root.File("srv") })!;
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
    }

    private async Task<DiskUsage> ScanAsync(string path)
    {
        DiskUsage? last = null;
        await DiskScan.RunAsync(
            PathText.Normalize(path), _root.Path, usage => Task.FromResult(last = usage), TimeProvider.System, CancellationToken.None);
        return last!;
    }

    /// <summary>Runs timers a thousand times faster, and keeps the age of a result at zero.</summary>
    private sealed class FastTimers : TimeProvider
    {
        public override long GetTimestamp() => 0;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime > TimeSpan.Zero ? dueTime / 1000 : dueTime, period);
    }
}
