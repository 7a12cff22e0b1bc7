namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>Verifies that formatting, encodings and dates in messages do not hide lines.</summary>
[LinuxOnly]
public sealed class LogTextSearchTests : LogSearchTestBase
{
    [FactRequires(TestJournal.Requirements)]
    public async Task Every_part_of_a_displayed_line_can_be_searched()
    {
        const string Line = "\e=\e[31mERROR\e(B\e[39m:\tsee \e]8;;x\aGröße\e]8;;\e\\\a!";
        const string Displayed = @"ERROR:    see Größe\u0007!";
        new TestJournal(Root.Path).AddBoot((Ago(2), Web, Line), (Ago(1), Web, "E\e[0mRRATA"));
        Append("a.log", Line + "\n");
        Allow("web", "file:/a.log");

        foreach (var text in new[] { Displayed, "error:", "r:\tsee", "  see größe", @"\u0007!" })
        {
            Assert.Equal([Displayed, Displayed], (await SearchAsync(text)).Lines.Select(l => l.Text));
        }

        Assert.Empty((await SearchAsync("39m")).Lines);
    }

    [Fact]
    public async Task Finds_ASCII_text_beside_invalid_bytes_and_warns_about_UTF16_without_a_byte_order_mark()
    {
        await File.WriteAllBytesAsync(Root.File("latin1.log"), Encoding.Latin1.GetBytes("Größe exceeded\n"));
        await File.WriteAllBytesAsync(Root.File("le.log"), Encoding.Unicode.GetBytes("Größe exceeded\n"));
        await File.WriteAllBytesAsync(Root.File("be.log"), Encoding.BigEndianUnicode.GetBytes("Größe exceeded\n"));
        Allow("file:/*.log");

        var results = await SearchAsync("EXCEEDED");

        Assert.Equal("Gr\uFFFD\uFFFDe exceeded", Assert.Single(results.Lines).Text);
        Assert.Equal(2, results.Warnings.Count(w => w.Message.Contains("not UTF-8 text")));
    }

    [Theory]
    [InlineData("12/29/2020 10:11:34 AM imported 2024-11-02 08:15:00\n12/29/2020 10:11:35 AM failed 2024-11-02 08:15:00\n", true)]
    [InlineData("10:11:34 a\n2024-11-02 08:15:00,1\n10:11:35 failed\n2024-11-03 08:15:00,2\n10:11:36 b\n", true)]
    [InlineData("started\nimported 2024-11-02 08:15:00\nfailed\nidle\n", true)]
    [InlineData("imported 2024-11-02 08:15:00\nfailed 2024-11-03 08:15:00\n", true)]
    [InlineData("2024-11-02 08:15:00 started\npanic: failed\n", true)]
    [InlineData("NOW started\n order 2024-11-02 08:15:00\n failed\nNOW idle\n", false)]
    [InlineData("NOW started\n2999-11-02 08:15:00 expires\n failed\nNOW idle\n", false)]
    public async Task A_date_in_a_message_does_not_move_lines_out_of_the_time_range(string log, bool isEstimated)
    {
        Append("a.log", log.Replace("NOW", $"{Ago(1):O}"));
        Allow("file:/a.log");
        Assert.Equal(isEstimated, Assert.Single((await SearchAsync("failed")).Lines).TimeEstimated);
    }

    [Fact]
    public async Task An_old_stack_trace_is_not_in_the_time_range()
    {
        Append("a.log", $"{Ago(62):O} error\n failed\n{Ago(1):O} idle\n");
        Allow("file:/a.log");
        Assert.Empty((await SearchAsync("failed")).Lines);
    }

    [Fact]
    public async Task Follows_a_file_from_its_start_after_it_was_truncated_and_has_grown()
    {
        Append("a.log", "old\n");
        Allow("file:/a.log");
        var all = await FollowAsync();

        // Overwriting has the same result as truncating and writing between two polls.
        await using (var file = new FileStream(Root.File("a.log"), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            file.Write("first\nsecond\n"u8);
        }

        await PollUntilAsync(all, () => all.Lines.Any(l => l.Text == "second"));
        Assert.Equal(["old", "first", "second"], all.Lines.Select(l => l.Text));
    }

    [Theory]
    [InlineData("3.4.4", "")]
    [InlineData("4.3.1", "\n")]
    public async Task Separates_the_lines_of_each_Podman_version(string version, string nativeLineEnd)
    {
        using var engine = new FakeContainerEngine(
            url => url.Contains("/logs?") ? CreateLog(url.Contains("/libpod/") ? nativeLineEnd : "\n")
                : url.Contains("containers/json") ? $"[{Container("shop", "running")}]"
                : """{"Config": {"Tty": false}}""",
            Root.File("run/podman/podman.sock"),
            $"Api-Version: 1.40\r\nLibpod-Api-Version: {version}\r\n");
        Allow("container:*");

        Assert.Equal(["one", "two"], (await SearchAsync("")).Lines.Select(l => l.Text));

        string CreateLog(string end) => Frame(1, $"{Ago(2).UtcDateTime:s}Z one{end}") + Frame(1, $"{Ago(1).UtcDateTime:s}Z two{end}");
    }
}
