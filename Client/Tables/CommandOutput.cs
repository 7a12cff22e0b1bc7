namespace ClusterMonitor.Client.Tables;

/// <summary>Writes plain command output. Control characters are escaped, because names can come from other hosts.</summary>
internal static class CommandOutput
{
    public static async Task PrintTableAsync(this CommandInvocation run, string[] header, IEnumerable<string[]> rows)
    {
        var tableRows = rows.Prepend(header).ToList();
        var widths = Enumerable.Range(0, header.Length).Select(i => tableRows.Max(r => r[i].Length)).ToList();
        foreach (var row in tableRows)
        {
            var cells = row.Select((cell, i) => i == row.Length - 1 ? cell : cell.PadRight(widths[i]));
            await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(string.Join("  ", cells))).ConfigureAwait(false);
        }
    }

    /// <returns>The success exit code.</returns>
    public static async Task<int> PrintAsync(this CommandInvocation run, string line)
    {
        await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(line)).ConfigureAwait(false);
        return ExitCodes.Success;
    }
}
