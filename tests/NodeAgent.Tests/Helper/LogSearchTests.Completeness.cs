using System.Globalization;
using System.IO.Compression;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>Verifies that each allowed log is either searched or reported in a warning.</summary>
[LinuxOnly]
public sealed partial class LogSearchTests
{
    [Fact]
    public async Task Searches_the_time_range_in_a_rotated_gzip_file()
    {
        var padding = new string('x', 2_000);
        Append("a.log", "");
        WriteGzip("a.log.1.gz", string.Concat(Enumerable.Range(1, 300).Reverse().Select(i => $"{Ago(i):O} {padding}\n detail {i}\n")));
        Allow("file:/a.log*");

        var results = await SearchAsync("detail", "file:/a.log");
        var earlier = await Runner.SearchAsync(new LogSearch { Text = "detail", ToMs = Ago(299).ToUnixTimeMilliseconds(), Limit = 10 });

        Assert.Equal(Enumerable.Range(1, 60).Reverse().Select(i => $" detail {i}"), results.Lines.Select(l => l.Text));
        Assert.Equal([" detail 300", " detail 299"], earlier.Lines.Select(l => l.Text));
        Assert.Empty(results.Warnings.Concat(earlier.Warnings));
    }

    [Fact]
    public async Task Searches_Zstandard_files_and_warns_about_a_truncated_one()
    {
        Append("a.log", "");
        using (var zstd = new ZstandardStream(File.Create(Root.File("a.log.1.zst")), CompressionLevel.Fastest))
        {
            zstd.Write(Encoding.UTF8.GetBytes($"{Ago(2):O} failed\n"));
        }

        await File.WriteAllBytesAsync(Root.File("a.log.2.zst"), (await File.ReadAllBytesAsync(Root.File("a.log.1.zst")))[..^5]);
        Allow("file:/a.log*");

        var results = await SearchAsync("failed", "file:/a.log");

        Assert.EndsWith(" failed", Assert.Single(results.Lines).Text);
        Assert.Contains("a.log.2.zst is damaged", Assert.Single(results.Warnings).Message);
    }

    [Fact]
    public async Task Warns_about_rotated_files_that_cannot_be_decompressed()
    {
        Append("a.log", "");
        Append("a.log.1.xz", "data");
        Append("a.log.2.gz", "not compressed");
        WriteGzip("a.log.3.gz", string.Join('\n', Enumerable.Range(0, 1_000)));
        await File.WriteAllBytesAsync(Root.File("a.log.3.gz"), (await File.ReadAllBytesAsync(Root.File("a.log.3.gz")))[..500]);
        WriteGzip("a.log.4.gz", "\u0006\0\0\0binary");
        Allow("file:/a.log*");

        var results = await SearchAsync("binary", "file:/a.log");

        Assert.Empty(results.Lines);
        Assert.Collection(
            results.Warnings.Select(w => w.Message).Order(),
            message => Assert.Contains("only gzip", message),
            message => Assert.Contains("cannot be decompressed", message),
            message => Assert.Contains("may be truncated", message));
    }

    [Theory]
    [InlineData("a.log", 120, "", "2h ahead of")]
    [InlineData("a.log", -330, "", "5.5h behind")]
    [InlineData("a.log", 0, "", null)]
    [InlineData("a.log", -127, "", null)]
    [InlineData("a.log", -120, "zzz", null)]
    [InlineData("a.log.1", -120, "", null)]
    public async Task Warns_about_timestamps_in_another_time_zone(string path, int minutes, string offsetFormat, string? expected)
    {
        var modified = Ago(1).ToLocalTime();
        var timestamp = modified.AddMinutes(minutes).ToString("yyyy-MM-dd HH:mm:ss" + offsetFormat, CultureInfo.InvariantCulture);
        Append("a.log", "");
        Append(path, $"first line\n{timestamp} failed\n");
        File.SetLastWriteTimeUtc(Root.File(path), modified.UtcDateTime);
        Allow("file:/a.log*");

        var results = await SearchAsync("failed");

        if (expected is null)
        {
            Assert.Empty(results.Warnings);
        }
        else
        {
            Assert.Contains($"timestamps are {expected} the node's time zone", Assert.Single(results.Warnings).Message);
        }
    }

    [Fact]
    public async Task Finds_the_first_line_after_the_hole_that_copytruncate_leaves()
    {
        var text = $"{new string('\0', 100_000)}{Ago(1):O} failed\n";
        Append("a.log", text);
        WriteGzip("a.log.1.gz", text);
        Allow("file:/a.log*");

        var results = await SearchAsync("failed");

        Assert.Equal((2, 0), (results.Lines.Count, results.Warnings.Count));
    }

    [Fact]
    public async Task Searches_the_rotated_file_if_the_program_did_not_reopen_its_log()
    {
        Append("a.log", "");
        File.SetLastWriteTimeUtc(Root.File("a.log"), Ago(600).UtcDateTime);
        Append("a.log.1", $"{Ago(1):O} failed\n");
        Allow("file:/a.log*");
        Assert.Single((await SearchAsync("failed", "file:/a.log")).Lines);
    }

    [Theory]
    [InlineData("home/app/.local/share/containers/storage/vfs-containers", "1000/podman/podman.sock", "user app")]
    [InlineData("home/app/.local/share/docker/containers", "1000/docker.sock", "user app")]
    [InlineData("run/user/7000/containers/overlay-containers", "7000/podman/podman.sock", "user 7000")]
    public async Task Warns_about_rootless_containers_without_an_API_socket(string storage, string socket, string expected)
    {
        Append("usr/bin/podman", "");
        Append("etc/passwd", "app:x:1000:1000::/home/app:/bin/sh\n");
        Append($"{storage}/containers.lock", "");
        Allow("container:*");
        Assert.Empty((await SearchAsync("")).Warnings);

        Append($"{storage}/a/userdata", "");
        Assert.Contains(expected, Assert.Single((await SearchAsync("")).Warnings).Message);

        using var engine = new FakeContainerEngine(_ => "[]", Root.File($"run/user/{socket}"));
        Assert.Empty((await SearchAsync("")).Warnings);
    }

    [Fact]
    public async Task Joins_the_fragments_of_a_long_line_from_a_Docker_TTY()
    {
        var prefix = $"{Ago(1).UtcDateTime:s}.123456789Z ";
        using var engine = StartEngine(
            () => Container("shop", "running"), () => $"{prefix}{"tim",16 * 1024}{prefix}ed out\r\n", hasTty: true);
        Allow("container:*");
        Assert.EndsWith(" timed out", Assert.Single((await SearchAsync("timed out")).Lines).Text);
    }

    [Fact]
    public async Task Following_a_quiet_Podman_container_does_not_time_out()
    {
        // Podman 4 does not send the response headers until the container logs a line.
        var container = new ContainerInfo("podman", "a", "shop", "", "running", "") { Socket = Root.File("podman.sock") };
        using var engine = new FakeContainerEngine(handler: null, container.Socket);
        using var stopSource = new CancellationTokenSource();

        var follower = ReadAsync(follow: true, timeoutMs: 1);
        var error = await Assert.ThrowsAsync<TaskCanceledException>(() => ReadAsync(follow: false, timeoutMs: 200));

        Assert.IsType<TimeoutException>(error.InnerException);
        Assert.False(follower.IsCompleted);
        await stopSource.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => follower);

        Task ReadAsync(bool follow, int timeoutMs) => EngineClient.ReadLogStreamAsync(
            container, "tail=0", follow, timestamps: true, _ => Task.CompletedTask, stopSource.Token, TimeSpan.FromMilliseconds(timeoutMs));
    }

    [Fact]
    public async Task Following_stops_with_a_warning_if_the_clock_is_set_back()
    {
        var clock = new ManualTimeProvider(Now);
        Host.Time = clock;
        Allow("file:/a.log");
        var all = await FollowAsync();

        clock.AdjustWallClock(TimeSpan.FromHours(-1));
        await PollUntilAsync(all, () => all.Cursor.Length == 0);

        Assert.Contains("clock was set back", Assert.Single(all.Warnings).Message);
    }

    [Fact]
    public async Task Finds_container_lines_that_were_logged_after_the_clock_was_set_back()
    {
        var log = Frame(1, $"{Ago(-60).UtcDateTime:O} before\n") + Frame(1, $"{Ago(1).UtcDateTime:O} after\n");
        using var engine = new FakeContainerEngine(
            url => url.Contains("until=") ? "" : url.Contains("/logs?") ? log : $"[{Container("shop", "running")}]",
            Root.File("run/podman/podman.sock"));
        Host.Time = new ManualTimeProvider(Now);
        Allow("container:*");
        Assert.Equal("after", Assert.Single((await SearchAsync("")).Lines).Text);
    }

    private void WriteGzip(string path, string text)
    {
        using var gzip = new GZipStream(File.Create(Root.File(path)), CompressionLevel.Fastest);
        gzip.Write(Encoding.UTF8.GetBytes(text));
    }
}
