namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>Quotes arguments for shell commands that are suggested to the user.</summary>
public static class ShellQuoting
{
    /// <summary>Returns the text as a single shell argument, quoting it only if it contains whitespace or special characters.</summary>
    public static string QuoteIfNeeded(string text) =>
        text.Length > 0 && text.All(c => char.IsLetterOrDigit(c) || "/._-+:@%,=".Contains(c, StringComparison.Ordinal))
            ? text
            : Quote(text);

    public static string Quote(string text) => $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
