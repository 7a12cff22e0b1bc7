using System.Diagnostics;
using ClusterMonitor.NodeAgent.Helper.Actions;
using ClusterMonitor.NodeAgent.Helper.Logs;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

public sealed partial class LogSearchTests : LogSearchTestBase
{
    [FactRequires(TestJournal.Requirements)]
    public async Task Merges_units_files_and_the_kernel_log_of_an_earlier_boot()
    {
        var journal = new TestJournal(Root.Path);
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
        new TestJournal(Root.Path).AddBoot((Ago(3), Kernel, "a"), (Ago(2), Web, "b"), (Ago(1), "_SYSTEMD_UNIT=job@1.service", "c"));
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
        new TestJournal(Root.Path).AddBoot(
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
        File.CreateSymbolicLink(Root.File("log/app/current.log"), "a.log");
        File.CreateSymbolicLink(Root.File("log/app/link.log"), "../../private/a.log");
        Directory.CreateSymbolicLink(Root.File("log/linked"), "../private");
        using var mkfifo = Process.Start("mkfifo", [Root.File("log/app/fifo.log")]);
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
        Append("a.log", string.Concat(Enumerable.Range(0, 40_000).Select(i => $"{Now.AddSeconds(i - 40_000):O} request\n  detail {i}\n")));
        Allow("file:/a.log");
        var random = new Random(1);
        foreach (var first in Enumerable.Range(0, 5).Select(_ => random.Next(39_000)).Append(0).Append(39_900))
        {
            var fromMs = Now.AddSeconds(first - 40_000).ToUnixTimeMilliseconds();
            var results = await Runner.SearchAsync(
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
        await using (var file = File.Create(Root.File("a.log")))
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

        File.Move(Root.File("a.log"), Root.File("a.log.1"));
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
        var journal = new TestJournal(Root.Path);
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
        await File.WriteAllTextAsync(Root.File("log/utf16"), "root\n", Encoding.Unicode);
        Assert.Contains("utf16 was skipped", Assert.Single((await SearchAsync("root")).Warnings).Message);
    }

    [FactRequires("logrotate")]
    public async Task Neither_repeats_nor_silently_omits_lines_after_copytruncate()
    {
        Append("a.log", $"{Ago(2):O} old\n");
        Append("logrotate.conf", $"{Root.File("a.log")} {{\nrotate 1\ncopytruncate\n}}\n");
        Allow("file:/a.log*");
        var all = await FollowAsync();

        using var logrotate = Process.Start(
            FactRequiresAttribute.FindExecutable("logrotate")!, ["--force", "--state", Root.File("state"), Root.File("logrotate.conf")]);
        await logrotate.WaitForExitAsync();
        Append("a.log", "new\n");
        await PollUntilAsync(all, () => all.Lines.Any(l => l.Text == "new"));

        Assert.Equal(2, all.Lines.Count);
        Assert.Equal("file:/a.log.1", Assert.Single((await SearchAsync("old", "file:/a.log")).Lines).Source);
        Allow("file:/a.log");
        var results = await SearchAsync("old");
        Assert.Equal((0, "incomplete"), (results.Lines.Count, Assert.Single(results.Warnings).Kind));
    }
}
