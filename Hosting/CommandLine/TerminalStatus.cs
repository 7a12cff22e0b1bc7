namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>Indicates which standard streams are attached to a terminal. All terminal detection goes through this type.</summary>
public sealed record TerminalStatus(bool IsInputTerminal, bool IsOutputTerminal, bool IsErrorTerminal)
{
    /// <summary>Gets an instance for a process whose streams are all redirected.</summary>
    public static TerminalStatus None { get; } = new(false, false, false);

    public bool IsInteractive => IsInputTerminal && IsOutputTerminal;

    /// <summary>
    /// Gets the function that returns the size of the terminal, or zeros if it is unknown. It is called only on demand, because .NET
    /// changes the modes of the terminal when the console is first used.
    /// </summary>
    public Func<(int Columns, int Rows)> GetSize { get; init; } = static () => (0, 0);

    public static bool IsUtf8(Func<string, string?> getEnvironmentVariable)
    {
        var locale = GetNonEmpty("LC_ALL") ?? GetNonEmpty("LC_CTYPE") ?? GetNonEmpty("LANG") ?? "";
        return locale.Contains("UTF-8", StringComparison.OrdinalIgnoreCase) || locale.Contains("UTF8", StringComparison.OrdinalIgnoreCase);

        string? GetNonEmpty(string name) => getEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
    }

    public static TerminalStatus Detect() => new(!Console.IsInputRedirected, !Console.IsOutputRedirected, !Console.IsErrorRedirected)
    {
        GetSize = static () => (Console.WindowWidth, Console.WindowHeight),
    };

    /// <summary>Reads a line of user input.</summary>
    /// <param name="isSecret">Whether to disable echo.</param>
    public static string? ReadLine(bool isSecret)
    {
        if (!isSecret)
        {
            return Console.ReadLine();
        }

        var text = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace && text.Length > 0)
            {
                text.Length--;
            }
            else if (!char.IsControl(key.KeyChar))
            {
                text.Append(key.KeyChar);
            }
        }

        Console.Error.WriteLine();
        return text.ToString();
    }
}
