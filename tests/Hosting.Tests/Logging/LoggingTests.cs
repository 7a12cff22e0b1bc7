using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting.Tests.Logging;

public sealed class LoggingTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Formats_time_level_source_and_escaped_text_on_one_line() =>
        Assert.Equal(
            "2026-11-21T20:15:03.123Z INFO  nodes  said \\u001b[2J\\nand more",
            LogFormatter.FormatLine(
                DateTimeOffset.Parse("2026-11-21T21:15:03.1234+01:00"), LogLevel.InfoLevel, "nodes", "said \u001b[2J\nand more"));

    [Fact]
    public void Rotates_a_full_log_file_and_deletes_the_oldest()
    {
        var path = _folder.File("seed.log");
        using (var log = new RotatingFileWriter(path, maxSize: 20, maxBackups: 2))
        {
            for (var i = 0; i < 9; i++)
            {
                log.WriteLine($"line {i}"); // 7 bytes, so two lines per file.
            }
        }

        Assert.Equal(["seed.log", "seed.log.1", "seed.log.2"], Directory.GetFiles(_folder.Path).Select(Path.GetFileName).Order());
        Assert.Equal("line 8\n", File.ReadAllText(path));
        Assert.Equal("line 6\nline 7\n", File.ReadAllText(path + ".1"));
        Assert.Equal("line 4\nline 5\n", File.ReadAllText(path + ".2"));
    }

    [Fact]
    public void Appends_to_an_existing_log_file()
    {
        var path = _folder.File("seed.log");
        File.WriteAllText(path, "before\n");
        using (var log = new RotatingFileWriter(path, 1000, 1))
        {
            log.WriteLine("after");
        }

        Assert.Equal("before\nafter\n", File.ReadAllText(path));
    }

    [Fact]
    public void A_reader_that_prevents_renaming_on_Windows_causes_no_loss()
    {
        var path = _folder.File("seed.log");
        File.WriteAllText(path + ".1", "old\n");
        using (var log = new RotatingFileWriter(path, maxSize: 20, maxBackups: 3))
        using (File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite))
        {
            for (var i = 0; i < 6; i++)
            {
                log.WriteLine($"line {i}");
            }
        }

        Assert.Equal(7, Directory.GetFiles(_folder.Path).SelectMany(File.ReadAllLines).Count());
    }

    [Fact]
    public void Throws_UserError_when_the_log_file_cannot_be_opened() =>
        Assert.Throws<UserError>(() => new RotatingFileWriter(Path.Combine(_folder.Path, "no", "such", "folder.log"), 1000, 1));

    [Fact]
    public void First_signal_stops_gracefully_and_the_second_exits_immediately()
    {
        var calls = new List<string>();
        using var signals = new ProgramSignals(s => calls.Add($"stop {s}"), null, code => calls.Add($"exit {code}"));
        signals.HandleSignal(PosixSignal.SIGTERM);
        signals.HandleSignal(PosixSignal.SIGHUP);
        signals.HandleSignal(PosixSignal.SIGINT);
        Assert.Equal(["stop SIGTERM", "exit 130"], calls);
    }

    [Fact]
    [LinuxOnly]
    public void SIGHUP_invokes_the_hangup_handler_without_stopping()
    {
        var calls = new List<string>();
        using var signals = new ProgramSignals(s => calls.Add(s), () => calls.Add("hangup"), code => calls.Add($"exit {code}"));
        signals.HandleSignal(PosixSignal.SIGHUP);
        signals.HandleSignal(PosixSignal.SIGHUP);
        signals.HandleSignal(PosixSignal.SIGTERM);
        Assert.Equal(["hangup", "hangup", "SIGTERM"], calls);
    }
}
