using System.Diagnostics;
using ClusterMonitor.NodeAgent.Actions;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Actions;
using ClusterMonitor.NodeAgent.Helper.Logs;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>Searches real journals and files through the helper socket.</summary>
public sealed partial class LogSearchTests : IDisposable
{
    private const string Web = "_SYSTEMD_UNIT=web.service";
    private const string Kernel = "_TRANSPORT=kernel";

    private readonly DateTimeOffset _now = TimeProvider.System.GetUtcNow();
    private readonly TemporaryFolder _root = new();
    private readonly FakeHelperHost _helper;
    private readonly LogSearchRunner _runner;

    public LogSearchTests()
    {
        _helper = new FakeHelperHost(_root.Path);
        _runner = new LogSearchRunner(new HelperClient(_root.Path, TimeProvider.System), TimeProvider.System);
    }

    public void Dispose()
    {
        _helper.Rights = ActionPermissions.None;
        _helper.Dispose();
        _root.Dispose();
    }

    [FactRequires(TestJournal.Requirements)]
    public async Task Merges_units_files_and_the_kernel_log_of_an_earlier_boot()
    {
        var journal = new TestJournal(_root.Path);
        journal.AddBoot((Ago(90), Web, "ärger (.*) too old"), (Ago(30), Kernel, "ÄRGER (.*) panic"));
        journal.AddBoot(
            (Ago(9), Web, "Ärger (.*) \e[31mred\e]0;title\a\n_SYSTEMD_UNIT=other"),
            (Ago(8), Web, "ärger that only a regex matches"),
            (Ago(7), "_SYSTEMD_UNIT=db.service\nUNIT=web.service", "ärger (.*) of another unit"),
            (Ago(6), "_PID=1\nUNIT=web.service", "ärger (.*) from systemd"));
        Append("log/a.log", $"{Ago(20):O} failed\n  at ärger (.*)\n");
        Allow("web", "kernel", "file:/log/*.log");

        var results = await SearchAsync("ärger (.*)");

        Assert.Empty(results.Warnings);
        Assert.Equal(["kernel", "file:/log/a.log", "web.service", "web.service"], results.Lines.Select(l => l.Source));
        Assert.Equal(@"Ärger (.*) red\n_SYSTEMD_UNIT=other", results.Lines[2].Text);
        Assert.Equal(new LogResults { SearchedNodes = 1 }, await SearchAsync("absent"));
    }

    [FactRequires(TestJournal.Requirements)]
    public async Task A_wildcard_allows_only_services_and_the_default_allows_nothing()
    {
        new TestJournal(_root.Path).AddBoot((Ago(3), Kernel, "a"), (Ago(2), Web, "b"), (Ago(1), "_SYSTEMD_UNIT=job@1.service", "c"));
        Append("etc/systemd/system/web.service", "");
        Assert.Equal("refused", Assert.Single((await SearchAsync("")).Warnings).Kind);

        Allow("*");

        Assert.Equal(["b", "c"], (await SearchAsync("")).Lines.Select(l => l.Text));
        var unloaded = await SearchAsync("", "job@1");
        Assert.Equal(("c", 0), (Assert.Single(unloaded.Lines).Text, unloaded.Warnings.Count));
        Assert.Equal("removed.service not found", Assert.Single((await SearchAsync("", "removed")).Warnings).Message);
        Assert.Equal(0, (await SearchAsync("", "removed")).SearchedNodes);
        Assert.Equal(1, (await SearchAsync("", "removed", "web")).SearchedNodes);
        foreach (var source in new[] { "kernel", "file:/agent.conf", "file:/*", "container:web" })
        {
            var results = await SearchAsync("", source);
            Assert.Equal((0, 0, "refused"), (results.SearchedNodes, results.Lines.Count, Assert.Single(results.Warnings).Kind));
        }
    }

    [FactRequires(TestJournal.Requirements)]
    public async Task Returns_the_newest_journal_entries_and_shortens_a_huge_one()
    {
        new TestJournal(_root.Path).AddBoot(
            Enumerable.Range(0, 500).Select(i => (Ago(2), Web, $"line {i}")).Append((Ago(1), Web, "line\0" + new string('x', 1 << 20))));
        Allow("web");

        var results = await SearchAsync("line");

        Assert.Equal(Enumerable.Range(301, 199).Select(i => $"line {i}"), results.Lines.SkipLast(1).Select(l => l.Text));
        Assert.InRange(results.Lines[^1].Text.Length, LogQuery.MaxTextLength, LogQuery.MaxTextLength + 10);
        Assert.Equal("truncated", Assert.Single(results.Warnings).Kind);
    }

    [FactRequires("mkfifo")]
    public async Task Reads_only_regular_files_whose_resolved_path_is_allowed()
    {
        Append("private/a.log", "private\n");
        Append("log/app/nested/a.log", "nested\n");
        Append("log/app/a.log", "allowed\n");
        File.CreateSymbolicLink(_root.File("log/app/current.log"), "a.log");
        File.CreateSymbolicLink(_root.File("log/app/link.log"), "../../private/a.log");
        Directory.CreateSymbolicLink(_root.File("log/linked"), "../private");
        using var mkfifo = Process.Start("mkfifo", [_root.File("log/app/fifo.log")]);
        await mkfifo.WaitForExitAsync();
        Allow("file:/log/*/*.log");

        var results = await SearchAsync("");

        Assert.Equal([("allowed", true)], results.Lines.Select(l => (l.Text, l.TimeEstimated)));
        Assert.Contains("fifo.log", Assert.Single(results.Warnings).Message);
        Assert.Equal(["failed", "refused", "refused"], (await SearchAsync("", "file:/log/*/*")).Warnings.Select(w => w.Kind));
        Assert.Equal("refused", Assert.Single((await SearchAsync("", "file:/log/app/nested/a.log")).Warnings).Kind);
        Assert.Contains("invalid log source", Assert.Single((await SearchAsync("", "file:/log/../a.log")).Warnings).Message);
        Assert.Contains(ActionPermissions.LogConfigKey, Assert.Throws<UserError>(() => Allow("file:a.log")).Message);
    }

    [Fact]
    public async Task Finds_a_time_range_in_the_middle_of_a_file()
    {
        Append("a.log", string.Concat(Enumerable.Range(0, 40_000).Select(i => $"{_now.AddSeconds(i - 40_000):O} request\n  detail {i}\n")));
        Allow("file:/a.log");
        var random = new Random(1);
        foreach (var first in Enumerable.Range(0, 5).Select(_ => random.Next(39_000)).Append(0).Append(39_900))
        {
            var fromMs = _now.AddSeconds(first - 40_000).ToUnixTimeMilliseconds();
            var results = await _runner.SearchAsync(
                new LogSearch { Text = "detail", FromMs = fromMs, ToMs = fromMs + 99_000, Limit = 200 });
            Assert.Equal(Enumerable.Range(first, 100).Select(i => $"  detail {i}"), results.Lines.Select(l => l.Text));
        }
    }

    [Fact]
    public async Task The_end_of_a_long_stack_trace_has_the_time_of_its_first_line()
    {
        Append("a.log", $"{Ago(3):O} started\n{Ago(2):O} failed\n{string.Concat(Enumerable.Repeat("  at frame\n", 300))}Caused by\n");
        Allow("file:/a.log");
        Assert.Equal(LogTimestamp.ToMicroseconds(Ago(2)), Assert.Single((await SearchAsync("caused by")).Lines).TimeUs);
    }

    [Fact]
    public async Task Limits_the_search_of_a_huge_log_with_binary_data_and_reports_it()
    {
        var noise = new byte[1 << 20];
        new Random(1).NextBytes(noise);
        noise[^1] = (byte)'\n';
        await using (var file = File.Create(_root.File("a.log")))
        {
            file.WriteByte((byte)'a');
            file.Position = 1L << 30;
            await file.WriteAsync(noise);
        }

        Allow("file:/a.log");

        var results = await SearchAsync("");

        Assert.InRange(results.Lines.Sum(l => l.CalculateSize()), 1, LogResultBuilder.MaxNodeBytes);
        Assert.DoesNotContain(results.Lines, l => l.Text.Any(char.IsControl));
        Assert.Contains(results.Warnings, w => w.Message.Contains("newest 64 MiB"));
    }

    [Fact]
    public async Task Follows_a_file_across_rotation_until_the_permission_is_removed()
    {
        Append("a.log", "old\n");
        Allow("file:/a.log");
        var all = await FollowAsync();

        File.Move(_root.File("a.log"), _root.File("a.log.1"));
        Append("a.log.1", "late\n");
        Append("a.log", "new\npar");
        await PollUntilAsync(all, () => all.Lines.Count >= 3);
        Append("a.log", "tial\n");
        await PollUntilAsync(all, () => all.Lines.Count >= 4);
        Assert.Equal(["old", "late", "new", "partial"], all.Lines.Select(l => l.Text));

        Append("a.log", string.Concat(Enumerable.Repeat("flood\n", 20_000)));
        await PollUntilAsync(all, () => all.Warnings.Any(w => w.Kind == "truncated"));
        Allow();
        await PollUntilAsync(all, () => all.Cursor.Length == 0);
        Assert.Contains(all.Warnings, w => w.Kind == "refused");
    }

    [Fact]
    public async Task Searches_the_text_of_allowed_containers()
    {
        var list = $"{Container("shop", "running")},{Container("vault", "running")}";
        var log = $"{Ago(2).UtcDateTime:O} fine\r\n{Ago(1).UtcDateTime:O} zero results\r\n";
        using var engine = StartEngine(() => list, () => log, hasTty: true);
        Allow("container:s*");

        var results = await SearchAsync("z");

        Assert.Empty(results.Warnings);
        Assert.Equal([("container:shop", "zero results")], results.Lines.Select(l => (l.Source, l.Text)));
    }

    [Fact]
    public async Task Joins_partial_container_lines_and_reports_an_error_frame()
    {
        var time = $"{Ago(1).UtcDateTime:O}";
        using var engine = StartEngine(
            () => Container("shop", "running"),
            () => Frame(2, $"{time} 50%") + Frame(1, $"{time} tim") + Frame(1, $"{time} ed out\n") + Frame(3, "Error grabbing logs\n"));
        Allow("container:*");

        var results = await SearchAsync("timed out");

        Assert.Equal("timed out", Assert.Single(results.Lines).Text);
        Assert.Equal("container:shop: Error grabbing logs", Assert.Single(results.Warnings).Message);
    }

    [Fact]
    public async Task Warns_about_each_unavailable_container_engine()
    {
        Allow("container:*");
        Append("usr/bin/podman", "");
        Assert.Empty((await SearchAsync("")).Warnings);
        Append("var/lib/docker/containers/a/config.v2.json", "");
        Assert.Contains("Docker is not running", Assert.Single((await SearchAsync("")).Warnings).Message);

        using var engine = StartEngine(() => Container("shop", "running"), () => "");
        Append("var/lib/containers/storage/overlay-containers/a/userdata", "");
        Assert.Contains("podman.socket", Assert.Single((await SearchAsync("")).Warnings).Message);
        Append("run/podman/podman.sock", "");
        Assert.Contains("failed to query", Assert.Single((await SearchAsync("")).Warnings).Message);
        Assert.Empty((await SearchAsync("", "container:shop")).Warnings);

        Append("lib/systemd/system/docker.socket", "");
        Assert.Contains((await SearchAsync("")).Warnings, w => w.Message.Contains("Docker is not running"));
    }

    [Fact]
    public async Task Follows_new_and_restarted_containers_without_repeating_lines()
    {
        var list = Container("shop", "running");
        var log = Frame(1, $"{Ago(-10).UtcDateTime:O} a\n");
        using var engine = StartEngine(() => list, () => log);
        Allow("container:*");
        var all = await FollowAsync();
        await PollUntilAsync(all, () => all.Lines.Count >= 1);

        log += Frame(1, $"{Ago(-10).UtcDateTime:O} b\n");
        list += "," + Container("job", "exited");
        await PollUntilAsync(all, () => all.Lines.Count >= 4);

        Assert.Equal(["job a", "job b", "shop a", "shop b"], all.Lines.Select(l => $"{l.Source.Split(':')[1]} {l.Text}").Order());
    }

    [FactRequires(TestJournal.Requirements)]
    public async Task Warns_about_a_missing_journal_and_a_truncated_journal_file()
    {
        var journal = new TestJournal(_root.Path);
        Allow("kernel");
        Assert.Contains("no journal files", Assert.Single((await SearchAsync("")).Warnings).Message);

        journal.AddBoot((Ago(1), Kernel, "panic"));
        journal.AddTruncatedFile();

        var results = await SearchAsync("panic");
        Assert.Equal(("panic", "incomplete"), (Assert.Single(results.Lines).Text, Assert.Single(results.Warnings).Kind));
        Assert.Equal("incomplete", Assert.Single((await SearchAsync("absent")).Warnings).Kind);
    }

    [Fact]
    public async Task Skips_binary_files_but_not_text_logs_with_NUL_bytes()
    {
        Append("log/btmp", "\u0006\0\0\0\n\0\0\0ssh:notty\0root".PadRight(384, '\0'));
        Append("log/lastlog", "root".PadLeft(292_040, '\0').PadRight(292_292, '\0'));
        Append("log/copytruncate", "root\n".PadLeft(500, '\0'));
        Append("log/crash", $"{Ago(1):O} root\n".PadRight(500, '\0'));
        Append("var/log/apt/eipp.log.xz", "root");
        Allow("file:/log/*", "file:/var/log/*/*");

        var results = await SearchAsync("root");

        Assert.Empty(results.Warnings);
        Assert.Equal(["file:/log/copytruncate", "file:/log/crash"], results.Lines.Select(l => l.Source).Order());
        Assert.Contains("not UTF-8 text", Assert.Single((await SearchAsync("", "file:/log/btmp")).Warnings).Message);
        await File.WriteAllTextAsync(_root.File("log/utf16"), "root\n", Encoding.Unicode);
        Assert.Contains("utf16 was skipped", Assert.Single((await SearchAsync("root")).Warnings).Message);
    }

    [FactRequires("logrotate")]
    public async Task Neither_repeats_nor_silently_omits_lines_after_copytruncate()
    {
        Append("a.log", $"{Ago(2):O} old\n");
        Append("logrotate.conf", $"{_root.File("a.log")} {{\nrotate 1\ncopytruncate\n}}\n");
        Allow("file:/a.log*");
        var all = await FollowAsync();

        using var logrotate = Process.Start(
            FactRequiresAttribute.FindExecutable("logrotate")!, ["--force", "--state", _root.File("state"), _root.File("logrotate.conf")]);
        await logrotate.WaitForExitAsync();
        Append("a.log", "new\n");
        await PollUntilAsync(all, () => all.Lines.Any(l => l.Text == "new"));

        Assert.Equal(2, all.Lines.Count);
        Assert.Equal("file:/a.log.1", Assert.Single((await SearchAsync("old", "file:/a.log")).Lines).Source);
        Allow("file:/a.log");
        var results = await SearchAsync("old");
        Assert.Equal((0, "incomplete"), (results.Lines.Count, Assert.Single(results.Warnings).Kind));
    }

    [Theory]
    [InlineData("""{"time":"2025-12-31T10:00:00.000000999Z"}""", true)]
    [InlineData("2025-12-31 10:00:00.000 UTC [7] LOG: ready", true)]
    [InlineData("2025/12/31 11:00:00 [error] 7#7: upstream timed out", true)]
    [InlineData("192.0.2.1 - - [31/Dec/2025:04:30:00 -0530] \"GET /\"", true)]
    [InlineData("Dec 31 11:00:00 web-1 cron[7]: started", true)]
    [InlineData("7:M 31 Dec 2025 11:00:00.000 * Ready", true)]
    [InlineData("type=LOGIN msg=audit(1767175200.000:45): pid=7", true)]
    [InlineData("1767175200.000    120 192.0.2.1 TCP_MISS/200", true)]
    [InlineData("""{"level":"info","ts":1767175200.0000002}""", true)]
    [InlineData("""{"level":30,"time":1767175200000}""", true)]
    [InlineData("E1231 11:00:00.000000       7 kubelet.go:1] failed", true)]
    [InlineData("2025.12.31 11:00:00.000000 [ 7 ] {} <Error>", true)]
    [InlineData("Dec 31, 2025 11:00:00 AM org.example.Main run", true)]
    [InlineData("2025-12-31 1:00:00 PM +03:00 started", true)]
    [InlineData("Wed Dec 31 2025 15:30:00 GMT+0530 (India Standard Time)", true)]
    [InlineData("31.12.2025 11:00:00 started", true)]
    [InlineData("[GIN] 2025/12/31 - 11:00:00 | 200", true)]
    [InlineData("[1767175200] SERVICE ALERT", true)]
    [InlineData("\e[2m2025-12-31\e[0m 11:00:00 started", true)]
    [InlineData("2001:db8::1:22:33 - - [31/Dec/2025:10:00:00 +0000]", true)]
    [InlineData("12/31/2025 11:00:00 AM order created 2025-12-31 11:00:00", false)]
    [InlineData("1767175200 bytes written", false)]
    [InlineData("2025-02-30 11:00:00 no such day", false)]
    public void Parses_common_timestamps(string line, bool isValid)
    {
        var expected = new DateTimeOffset(2025, 12, 31, 10, 0, 0, TimeSpan.Zero);
        var zone = TimeZoneInfo.CreateCustomTimeZone("test", TimeSpan.FromHours(1), null, null);
        Assert.Equal(
            isValid ? LogTimestamp.ToMicroseconds(expected) : null,
            LogTimestamp.Find(Encoding.UTF8.GetBytes(line), zone, expected.AddDays(3)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Resolves_the_repeated_hour_at_the_end_of_daylight_saving_time(int utcHour)
    {
        var time = new DateTimeOffset(2024, 10, 27, utcHour, 30, 0, TimeSpan.Zero);
        var zone = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");
        Assert.Equal(LogTimestamp.ToMicroseconds(time), LogTimestamp.Find("2024/10/27 02:30:00"u8, zone, time.AddMinutes(5)));
    }

    /// <summary>Encodes a frame of Docker's multiplexed stream. The payload must be ASCII and shorter than 128 bytes.</summary>
    private static string Frame(int stream, string payload) => $"{(char)stream}\0\0\0\0\0\0{(char)payload.Length}{payload}";

    private static string Container(string name, string state) => $$"""{"Id": "{{name}}", "Names": ["/{{name}}"], "State": "{{state}}"}""";

    private FakeContainerEngine StartEngine(Func<string> list, Func<string> log, bool hasTty = false) => new(
        url => url.Contains("/logs?") ? log()
            : url.Contains("containers/json") ? $"[{list()}]"
            : $$"""{"Config": {"Tty": {{(hasTty ? "true" : "false")}} } }""",
        _root.File("run/docker.sock"),
        "Api-Version: 1.43\r\n");

    private async Task<LogResults> FollowAsync() => (await _runner.SearchAsync(new LogSearch { Limit = 10, Follow = true })).Clone();

    private async Task PollUntilAsync(LogResults all, Func<bool> condition)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!condition())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, timeout.Token);
            var poll = new LogPoll { Cursor = all.Cursor };
            var batch = await _runner.PollAsync(poll);
            all.MergeFrom(batch);
            all.Cursor = batch.Cursor;
            Assert.Equal(batch, await _runner.PollAsync(poll));
        }
    }

    private DateTimeOffset Ago(int minutes) => _now.AddMinutes(-minutes);

    private Task<LogResults> SearchAsync(string text, params string[] sources) => _runner.SearchAsync(new LogSearch
    {
        Text = text,
        Sources = { sources },
        FromMs = Ago(60).ToUnixTimeMilliseconds(),
        ToMs = _now.ToUnixTimeMilliseconds(),
        Limit = 200,
    });

    private void Append(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_root.File(path))!);
        File.AppendAllText(_root.File(path), text);
    }

    private void Allow(params string[] logs)
    {
        File.WriteAllText(_root.File("agent.conf"), $"monitor.agent.actions.log = [{string.Join(',', logs.Select(log => $"\"{log}\""))}]");
        var environment = new Dictionary<string, string> { ["MONITOR_CONFIG"] = _root.File("agent.conf") };
        _helper.Rights = ActionPermissions.FromSettings(SettingsLoader.Load(environment, Hocon.HoconObject.Empty));
    }
}
