namespace ClusterMonitor.Hosting.Tests.Output;

public sealed class CommandOutputTests
{
    private const int ScreenRows = 24;

    private static readonly string Evidence = string.Join(' ', Enumerable.Repeat("evidence", 30));

    [Fact]
    public void Notes_never_push_a_table_that_fits_off_the_screen() => Assert.All(Enumerable.Range(0, ScreenRows - 2), rowCount =>
    {
        var lines = Write(rowCount, noteCount: 8, isTerminal: true);

        Assert.InRange(lines.Length, rowCount + 2, ScreenRows - 1);
        Assert.Equal("Add --wide to see everything.", lines[^1]);
    });

    [Fact]
    public void Notes_are_wrapped_in_full_if_there_is_room()
    {
        var lines = Write(rowCount: 2, noteCount: 1, isTerminal: true);

        Assert.Equal(Evidence, string.Join(' ', lines[3..].Select(line => line.Trim())));
        Assert.All(lines, line => Assert.InRange(line.Length, 1, 80));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void A_pipe_and_the_wide_option_get_everything(bool isTerminal, bool isWide) =>
        Assert.Equal(Enumerable.Repeat(Evidence, 6), Write(rowCount: 30, noteCount: 6, isTerminal, isWide)[31..]);

    [Theory]
    [InlineData("xterm-256color", "", true)]
    [InlineData("xterm-256color", "1", false)]
    [InlineData("vt220", "", false)]
    [InlineData("dumb", "", false)]
    public void Styles_follow_the_terminal_type_and_NO_COLOR(string term, string noColor, bool expected) =>
        Assert.Equal(expected, TextStyles.AreSupported(new Dictionary<string, string> { ["TERM"] = term, ["NO_COLOR"] = noColor }));

    [Theory]
    [InlineData(true, false, "nothing to list")]
    [InlineData(true, true, "nothing to list")]
    [InlineData(false, false, "ID")]
    public void An_empty_table_is_a_sentence_on_a_terminal_and_keeps_its_headings_in_a_pipe(bool isTerminal, bool isWide, string line) =>
        Assert.Equal([line], Write(rowCount: 0, noteCount: 0, isTerminal, isWide));

    private static string[] Write(int rowCount, int noteCount, bool isTerminal, bool isWide = false)
    {
        using var writer = new StringWriter { NewLine = "\n" };
        var terminals = TerminalStatus.None with { IsOutputTerminal = isTerminal, GetSize = () => (80, ScreenRows) };
        var context = new ProgramContext(
            "test", writer, writer, TimeProvider.System, new Random(1), new Dictionary<string, string>(), terminals);
        var output = new CommandOutput(context, isWide);
        output.WriteTable([OutputColumn.Value("ID")], Enumerable.Range(0, rowCount).Select(index => new[] { $"a{index}" }));
        for (var i = 0; i < noteCount; i++)
        {
            output.WriteNote(Evidence);
        }

        output.Complete();
        return writer.ToString().TrimEnd().Split('\n');
    }
}
