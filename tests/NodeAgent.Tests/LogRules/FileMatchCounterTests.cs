using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Logs.Counting;

namespace ClusterMonitor.NodeAgent.Tests.LogRules;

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

    private FileMatchCounter Start(TimeProvider? time = null)
    {
        var request = new HelperRequest([], Root, _ => Task.CompletedTask, default)
        {
            Time = time ?? TimeProvider.System,
            Permissions = Allow($"file:{LogPath}"),
        };
        return new FileMatchCounter(request, LogPath, Pattern, _report?.Position ?? "", _buffer);
    }

    private async Task<long> PollAsync(FileMatchCounter counter)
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
