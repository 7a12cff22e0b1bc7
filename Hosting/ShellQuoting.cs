namespace ClusterMonitor.Hosting;

/// <summary>Quotes words of commands that messages suggest to paste.</summary>
public static class ShellQuoting
{
    /// <summary>The text as one word of a shell: in quotes where it has spaces or other letters that a shell reads.</summary>
    public static string Of(string text) =>
        text.Length > 0 && text.All(c => char.IsLetterOrDigit(c) || "/._-+:@%,=".Contains(c, StringComparison.Ordinal))
            ? text
            : Quote(text);

    public static string Quote(string text) => $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
