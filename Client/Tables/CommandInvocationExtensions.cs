namespace ClusterMonitor.Client.Tables;

internal static class CommandInvocationExtensions
{
    /// <summary>Writes a line without wrapping it, so that it can be copied. Control characters are escaped.</summary>
    /// <returns>The success exit code.</returns>
    public static async Task<int> PrintAsync(this CommandInvocation run, string line)
    {
        await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(line)).ConfigureAwait(false);
        return ExitCodes.Success;
    }

    /// <summary>Writes the sentence that reports the outcome of a command. It is wrapped on a terminal.</summary>
    /// <returns>The success exit code.</returns>
    public static int Report(this CommandInvocation run, string sentence)
    {
        run.Output.WriteLine(sentence);
        return ExitCodes.Success;
    }
}
