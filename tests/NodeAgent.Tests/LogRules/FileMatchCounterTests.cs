using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Logs.Counting;
using LogSource = ClusterMonitor.NodeAgent.Helper.Logs.LogSource;

namespace ClusterMonitor.NodeAgent.Tests.LogRules;

[LinuxOnly]
public sealed class FileMatchCounterTests : LogRuleTestBase
{
    private readonly LogCountBuffer _buffer = new("", 3600, TimeProvider.System);
    private LogCountReport? _report;

    [FactRequires("logrotate")]
    public async Task Counts_each_line_once_across_random_rotations_and_restarts()
    {
        string[] modes = ["create", "nocreate", "copytruncate", "create\ncompress\ndelaycompress", "copytruncate\ncompress", "compress"];
        foreach (var (seed, mode) in modes.Index())
        {
            var random = new Random(seed);
            var counter = Start();
            await PollAsync(counter);
            var (expected, steps) = (0, "");
            for (var i = 0; i < 40; i++)
            {
                var step = "wwrps"[random.Next(5)];
                steps += step;
                switch (step)
                {
                    case 'w':
                        var count = random.Next(1, 40);
                        AppendMatches(count);
                        expected += count;
                        break;
                    case 'r':
                        Rotate(mode);
                        break;
                    case 's':
                        counter.Dispose();
                        counter = Start();
                        break;
                    default:
                        var actual = await PollAsync(counter);
                        Assert.True(
                            actual == expected && _report is { DropReason: "", Error: "" },
                            $"{mode}, steps {steps}: expected {expected}, counted {actual}; {_report}");
                        expected = 0;
                        break;
                }
            }

            counter.Dispose();
        }
    }

    [FactRequires("logrotate")]
    public async Task Counts_lines_that_are_written_to_the_renamed_file()
    {
        AppendMatches(5);
        using (var counter = Start())
        {
            Assert.Equal(0, await PollAsync(counter));
            Rotate("create");
            Assert.Equal(0, await PollAsync(counter));
            AppendMatches(2, ".1");
            AppendMatches(1);
            Assert.Equal(3, await PollAsync(counter));
        }

        AppendMatches(4, ".1");
        using var restarted = Start();
        Assert.Equal(4, await PollAsync(restarted));
    }

    [Fact]
    public async Task Counts_a_line_once_between_the_steps_of_copytruncate()
    {
        using var counter = Start();
        await PollAsync(counter);
        AppendMatches(3);
        File.WriteAllBytes($"{Root}{LogPath}.1", File.ReadAllBytes(Root + LogPath));
        Assert.Equal(3, await PollAsync(counter));
        File.WriteAllText(Root + LogPath, "");
        AppendMatches(5);
        Assert.Equal(5, await PollAsync(counter));
    }

    [FactRequires("logrotate")]
    public async Task Counts_an_unread_renamed_file_that_is_identical_to_the_new_file()
    {
        File.WriteAllText(Root + LogPath, "started\n");
        using var counter = Start();
        await PollAsync(counter);
        for (var i = 0; i < 2; i++)
        {
            Rotate("create");
            File.AppendAllText(Root + LogPath, $"{Pattern}\n");
        }

        Assert.Equal(2, await PollAsync(counter));
    }

    [Fact]
    public async Task Counts_a_line_once_if_it_is_written_in_parts()
    {
        foreach (var (part, expected) in new[] { ("", 0), ("[error] ti", 0), ("med out", 1), (Pattern, 0), ($"\n{Pattern}\n", 1) })
        {
            File.AppendAllText(Root + LogPath, part);
            using var counter = Start();
            Assert.Equal(expected, await PollAsync(counter));
        }
    }

    [Fact]
    public async Task Reports_a_flood_and_reads_a_huge_binary_line_in_constant_memory()
    {
        using var counter = Start();
        await PollAsync(counter);
        using (var stream = File.OpenWrite(Root + LogPath))
        {
            stream.WriteByte(1);
            stream.Position = 4 * FileMatchScanner.MaxBacklogBytes;
            stream.Write([0xff, 0xc3, .. Encoding.UTF8.GetBytes(Pattern), 0xfe]);
        }

        var allocated = GC.GetAllocatedBytesForCurrentThread();
        counter.Poll();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, 2_000_000);
        Assert.Equal(1, await PollAsync(counter));
        Assert.Contains("lines were skipped", _report!.DropReason);
    }

    [Fact]
    public async Task Reports_a_missing_file_and_reads_it_from_the_start_when_it_appears()
    {
        File.Delete(Root + LogPath);
        using var counter = Start();
        await PollAsync(counter);
        Assert.Equal($"{LogPath} not found on this node", _report!.Error);
        AppendMatches(2);
        Assert.Equal((2, ""), (await PollAsync(counter), _report.Error));
    }

    [Fact]
    public async Task Does_not_follow_links_to_files_that_are_not_allowed()
    {
        using var counter = Start();
        await PollAsync(counter);
        AppendMatches(7, ".private");
        File.CreateSymbolicLink($"{Root}{LogPath}.1", $"{Root}{LogPath}.private");
        AppendMatches(1);
        Assert.Equal(1, await PollAsync(counter));
        File.Move($"{Root}{LogPath}.1", Root + LogPath, overwrite: true);
        Assert.Throws<NotAllowedException>(counter.Poll);
    }

    [Fact]
    public async Task Counts_new_lines_if_the_clock_of_the_file_server_lags()
    {
        using var counter = Start();
        await PollAsync(counter);
        AppendMatches(2);
        File.SetLastWriteTimeUtc(Root + LogPath, DateTime.UtcNow.AddDays(-2));
        Assert.Equal(2, await PollAsync(counter));
    }

    [Fact]
    public async Task Reports_a_poll_that_does_not_complete_between_two_checks()
    {
        _buffer.SetStatus();
        _buffer.RecordPoll();
        _buffer.CheckPolling();
        Assert.Empty((await _buffer.TakeAsync(default)).DropReason);
        _buffer.CheckPolling();
        _buffer.Advance("");
        Assert.Contains("timed out", (await _buffer.TakeAsync(default)).DropReason);
    }

    [FactRequires("logrotate")]
    public async Task Counts_each_line_once_if_the_program_keeps_its_offset_after_copytruncate()
    {
        using var counter = Start();
        await PollAsync(counter);
        var offset = 0L;
        foreach (var mode in new[] { "copytruncate\ncompress", "copytruncate\ncompress", "copytruncate", "copytruncate" })
        {
            WriteMatch();
            Rotate(mode);
            WriteMatch();
            Assert.Equal((2, ""), (await PollAsync(counter), _report!.DropReason));
        }

        void WriteMatch()
        {
            using var stream = File.OpenWrite(Root + LogPath);
            stream.Position = offset;
            stream.Write(Encoding.UTF8.GetBytes($"{offset} {Pattern,10_000}\n"));
            offset = stream.Position;
        }
    }

    [Fact]
    public async Task Does_not_recount_a_short_file_that_an_editor_replaced()
    {
        const string Line = $"2025-12-31 10:00:00 {Pattern}\n";
        File.WriteAllText(Root + LogPath, Line);
        using var counter = Start();
        await PollAsync(counter);
        File.WriteAllText($"{Root}/edited", Line + Line);
        File.Move($"{Root}/edited", Root + LogPath, overwrite: true);
        Assert.Equal(1, await PollAsync(counter));
    }

    [Fact]
    public async Task Closes_a_deleted_file_when_it_is_idle()
    {
        var clock = new ManualTimeProvider(DateTimeOffset.UtcNow);
        using var counter = Start(clock);
        await PollAsync(counter);
        AppendMatches(2);
        File.Delete(Root + LogPath);
        Assert.Equal((2, ""), (await PollAsync(counter), _report!.Error));
        clock.Advance(TimeSpan.FromSeconds(15));
        await PollAsync(counter);
        Assert.Contains("not found", _report.Error);
    }

    [FactRequires("logrotate")]
    public async Task Reads_the_rotated_copy_after_the_clock_is_set_back()
    {
        AppendMatches(1);
        File.SetLastWriteTimeUtc(Root + LogPath, DateTime.UtcNow.AddHours(1));
        using var counter = Start();
        await PollAsync(counter);
        AppendMatches(2);
        Rotate("copytruncate");
        Assert.Equal(2, await PollAsync(counter));
    }

    [Fact]
    public async Task Counts_a_colored_line_that_is_written_in_parts()
    {
        using var counter = Start();
        await PollAsync(counter);
        var line = string.Concat(Pattern.Select(c => $"\e[38;2;255;255;255m{c}\e[0m"));
        File.AppendAllText(Root + LogPath, new string('x', 5_000) + line[..^20]);
        Assert.Equal(0, await PollAsync(counter));
        File.AppendAllText(Root + LogPath, line[^20..]);
        Assert.Equal(1, await PollAsync(counter));
    }

    [Theory]
    [InlineData("utf-16", "\ufeff")]
    [InlineData("utf-16", "")]
    [InlineData("utf-16BE", "")]
    public async Task Reports_a_UTF16_file(string encoding, string byteOrderMark)
    {
        using var counter = Start();
        await PollAsync(counter);
        File.WriteAllBytes(Root + LogPath, Encoding.GetEncoding(encoding).GetBytes($"{byteOrderMark}{Pattern}\n"));
        await PollAsync(counter);
        Assert.Contains("is not UTF-8 text", _report!.Error);
    }

    [Fact]
    public async Task A_wildcard_reads_each_new_file_from_its_start_across_restarts()
    {
        AppendMatches(7, "-a.txt");
        AppendMatches(1, "-old.txt");
        File.SetLastWriteTimeUtc($"{Root}{LogPath}-old.txt", DateTime.UtcNow.AddDays(-30));
        using (var counter = StartSet("app.log-*.txt"))
        {
            Assert.Equal(0, await PollAsync(counter));
            AppendMatches(1, "-a.txt");
            AppendMatches(2, "-b.txt");
            File.CreateSymbolicLink($"{Root}{LogPath}-0.txt", "app.log-b.txt");
            Assert.Equal(3, await PollAsync(counter));
        }

        File.Delete($"{Root}{LogPath}-old.txt");
        AppendMatches(1, "-b.txt");
        AppendMatches(4, "-c.txt");
        using var restarted = StartSet("app.log-*.txt");
        Assert.Equal((5, "", ""), (await PollAsync(restarted), _report!.DropReason, _report.Error));
    }

    [FactRequires("logrotate")]
    public async Task A_wildcard_that_matches_the_rotated_files_counts_each_line_once()
    {
        string[] modes = ["create", "nocreate", "copytruncate", "compress\ndelaycompress", "create\nextension .log"];
        foreach (var (seed, mode) in modes.Index())
        {
            foreach (var file in Directory.GetFiles($"{Root}/var/log"))
            {
                File.Delete(file);
            }

            _report = null;
            AppendMatches(1);
            var random = new Random(seed);
            var counter = StartSet("*");
            await PollAsync(counter);
            for (var i = 0; i < 10; i++)
            {
                AppendMatches(2);
                Rotate(mode);
                AppendMatches(3);
                if (random.Next(2) == 0)
                {
                    counter.Dispose();
                    counter = StartSet("*");
                }

                Assert.Equal((mode, i, 5L, ""), (mode, i, await PollAsync(counter), _report!.DropReason));
            }

            counter.Dispose();
        }
    }

    [Fact]
    public async Task A_wildcard_resumes_with_more_files_than_its_position_can_hold()
    {
        for (var i = 0; i < 500; i++)
        {
            AppendMatches(1, $"-{i}.txt");
            File.SetLastWriteTimeUtc($"{Root}{LogPath}-{i}.txt", DateTime.UtcNow.AddSeconds(-1 - i));
        }

        using (var counter = StartSet("*.txt"))
        {
            await PollAsync(counter);
            AppendMatches(2, "-499.txt");
            Assert.Equal(2, await PollAsync(counter));
        }

        Assert.InRange(_report!.Position.Length, 1, 25 * 1024);
        using var restarted = StartSet("*.txt");
        Assert.Equal(0, await PollAsync(restarted));
    }

    [Fact]
    public async Task A_wildcard_reports_missing_and_unreadable_files_and_counts_the_others()
    {
        using var counter = StartSet("*.txt");
        await PollAsync(counter);
        Assert.Contains("no file matches", _report!.Error);

        File.WriteAllText($"{Root}/var/log/a.txt", Pattern, Encoding.Unicode);
        AppendMatches(2, ".txt");
        Assert.Equal((2, ""), (await PollAsync(counter), _report.Error));
        Assert.Contains("a.txt is not UTF-8 text", _report.DropReason);
    }

    private FileSetMatchCounter StartSet(string name) => new(
        CreateRequest("file:/var/log/*"), LogSource.Parse($"file:/var/log/{name}"), Pattern, _report?.Position ?? "", _buffer);

    private FileMatchCounter Start(TimeProvider? time = null) =>
        new(CreateRequest($"file:{LogPath}", time), LogPath, Pattern, _report?.Position ?? "", _buffer);

    private HelperRequest CreateRequest(string allowed, TimeProvider? time = null) =>
        new([], Root, _ => Task.CompletedTask, default) { Time = time ?? TimeProvider.System, Permissions = Allow(allowed) };

    private async Task<long> PollAsync(IFileMatchCounter counter)
    {
        // Changing the status guarantees a report even if the file is unchanged.
        _buffer.SetStatus("polling");
        _buffer.SetStatus();
        counter.Poll();
        _report = await _buffer.TakeAsync(default);
        return _report.Matches.Values.Sum();
    }

    private void Rotate(string mode)
    {
        // Rotated files are ordered by modification time, which advances only once per kernel tick.
        WaitForFileClockTick();
        Run(FactRequiresAttribute.FindExecutable("logrotate")!, "--force", "--state", $"{Root}/state", $"{Root}/logrotate.conf");
        WaitForFileClockTick();

        void WaitForFileClockTick()
        {
            var now = DateTime.UtcNow;
            SpinWait.SpinUntil(() =>
            {
                File.WriteAllText($"{Root}/logrotate.conf", $"{Root}{LogPath} {{\nrotate 20\nmissingok\n{mode}\n}}\n");
                return File.GetLastWriteTimeUtc($"{Root}/logrotate.conf") > now;
            });
        }
    }
}
