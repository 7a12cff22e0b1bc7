using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Hosting.Tests.Output;

public sealed class OutputTableTests
{
    private static readonly OutputTable Nodes = new(
        [Value("NODE"), Status("STATE"), Number("RX", 2), Number("TX", 2), Value("VERSION", WideOnly), Text("REASON", 1)],
        [
            ["db-primary.example", "down", "12 MB/s", "3 MB/s", "0.6.0", "no heartbeat since the power supply failed"],
            ["web-1", "up", "0", "0", "0.6.0", ""],
        ]);

    [Fact]
    public void Without_a_width_every_cell_is_printed_in_full() => Assert.Equal(
        [
            "NODE                STATE       RX      TX  VERSION  REASON",
            "db-primary.example  down   12 MB/s  3 MB/s  0.6.0    no heartbeat since the power supply failed",
            "web-1               up           0       0  0.6.0",
        ],
        Nodes.Format(new OutputFormat()).Lines);

    [Theory]
    [InlineData(100, "db-primary.example  down   12 MB/s  3 MB/s  no heartbeat since the power supply failed", true)]
    [InlineData(70, "db-primary.example  down   12 MB/s  3 MB/s  no heartbeat since the...", false)]
    [InlineData(60, "db-primary.example  down   no heartbeat since the power s...", false)]
    [InlineData(30, "db-primary.example  down", false)]
    public void Text_is_shortened_and_columns_are_dropped_by_priority(int width, string expected, bool isComplete)
    {
        var table = Nodes.Format(new OutputFormat(width));

        Assert.Equal((expected, isComplete), (table.Lines[1], table.IsComplete));
    }

    [Fact]
    public void Required_text_moves_to_a_second_line_if_the_names_leave_no_room()
    {
        var table = new OutputTable(
            [Value("NODE"), Value("SINCE", 1), Text("REASON")],
            [["db-primary.example", "18:02", "the disk is 100% full"], ["web-1", "", ""]]);

        Assert.Equal(
            ["NODE                SINCE", "db-primary.example  18:02", "  the disk is 100% full", "web-1"],
            table.Format(new OutputFormat(30)).Lines);
    }

    [Theory]
    [InlineData("the disk is 100% full", "the disk is…")]
    [InlineData("down at 18:02:07 today", "down at…")]
    [InlineData("load is 12.345678", "load is…")]
    [InlineData("connect failed: refused", "connect faile…")]
    public void A_number_is_never_cut(string text, string expected) => Assert.Equal(expected, LineFitter.Shorten(text, 14, "…"));

    [Fact]
    public void Rows_become_lists_of_fields_if_the_required_columns_do_not_fit()
    {
        var table = new OutputTable([Value("NODE"), Value("UNIT")], [["db-primary.example", "postgresql.service"], ["web-1", "a.service"]]);

        Assert.Equal(
            ["NODE  db-primary.example", "UNIT  postgresql.service", "", "NODE  web-1", "UNIT  a.service"],
            table.Format(new OutputFormat(30)).Lines);
    }

    [Fact]
    public void Only_states_are_colored_and_control_characters_are_escaped()
    {
        var table = new OutputTable([Value("NAME"), Status("STATE")], [["down", "down"], ["a\e[2J\n", "enabled"]]);

        Assert.Equal(
            ["\e[1mNAME          STATE\e[0m", "down          \e[38;5;160mdown\e[0m", @"a\u001b[2J\n  enabled"],
            table.Format(new OutputFormat(80, IsStyled: true)).Lines);
    }

    [Fact]
    public void Random_tables_fit_their_width_and_keep_every_value_of_a_shown_column_whole()
    {
        string[] alphabet = ["a", "b", "-", "7", "é", "数", "e\u0301", "\U0001F600"];
        for (var seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            string CreateWord() => string.Concat(random.GetItems(alphabet, random.Next(1, 12)));
            var columns = Enumerable.Range(0, random.Next(1, 9))
                .Select(index => new OutputColumn($"H{index}", (OutputColumnKind)random.Next(4), index == 0 ? Required : random.Next(4)))
                .ToList();
            var rows = Enumerable.Range(0, random.Next(1, 5))
                .Select(_ => columns.Select(column => string.Join(
                    ' ', Enumerable.Range(0, column.Kind == OutputColumnKind.Text ? 12 : 1).Select(_ => CreateWord()))).ToArray())
                .ToList();
            var width = random.Next(30, 161);

            var table = new OutputTable(columns, rows).Format(new OutputFormat(width, Ellipsis: "…"));

            var text = string.Join('\n', table.Lines);
            Assert.All(table.Lines, line => Assert.True(DisplayWidth.GetTextWidth(line) <= width, $"seed {seed}: {line}"));
            Assert.All(columns.Where(column => column.Priority == Required), column => Assert.Contains(column, table.Columns));
            foreach (var column in table.Columns.Where(column => table.IsComplete || column.Kind != OutputColumnKind.Text))
            {
                var words = rows.SelectMany(row => row[columns.IndexOf(column)].Split(' '));
                Assert.All(words, word => Assert.Contains(word, text, StringComparison.Ordinal));
            }
        }
    }

    [Theory]
    [InlineData("down since Jan 08 18:02:07 today", "down since|  Jan 08 18:02:07|  today")]
    [InlineData("changed at 2027-01-08 18:02 UTC", "changed at|  2027-01-08 18:02 UTC")]
    [InlineData("run `clustermonitor node list` now", "run|  `clustermonitor node list`|  now")]
    [InlineData("  one two three four five", "  one two three four|    five")]
    public void Wrapping_keeps_times_and_commands_together(string text, string expected) =>
        Assert.Equal(expected, string.Join('|', LineFitter.Wrap(text, 20)));
}
