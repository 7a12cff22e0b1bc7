namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Splits a Windows command line into arguments, following the rules of CommandLineToArgvW.</summary>
internal static class WindowsCommandLineParser
{
    /// <param name="program">The executable's file name. Its directory can be unquoted and contain spaces.</param>
    public static IEnumerable<string> Split(string commandLine, string program)
    {
        if (commandLine.Length == 0)
        {
            return [program];
        }

        var programEnd = commandLine.IndexOf(program, StringComparison.OrdinalIgnoreCase) + program.Length;
        return program.Length == 0 || programEnd < program.Length || commandLine[..programEnd].Contains("\" ", StringComparison.Ordinal)
            ? Split(commandLine)
            : Split(commandLine[programEnd..].TrimStart('"')).Prepend(commandLine[..programEnd].TrimStart('"'));
    }

    private static List<string> Split(string commandLine)
    {
        var arguments = new List<string>();
        var current = new StringBuilder();
        var isQuoted = false;
        var hasArgument = false;
        for (var i = 0; i < commandLine.Length; i++)
        {
            var character = commandLine[i];
            if (character == ' ' && !isQuoted)
            {
                FlushArgument();
                continue;
            }

            hasArgument = true;
            var backslashCount = commandLine.AsSpan(i).IndexOfAnyExcept('\\') is >= 0 and var count ? count : commandLine.Length - i;
            i += backslashCount;
            if (i < commandLine.Length && commandLine[i] == '"')
            {
                // Before a quote, each pair of backslashes produces one backslash, and an odd backslash escapes the quote.
                current.Append('\\', backslashCount / 2);
                isQuoted ^= backslashCount % 2 == 0;
                current.Append('"', backslashCount % 2);
            }
            else
            {
                current.Append('\\', backslashCount);
                i -= backslashCount > 0 ? 1 : 0;
                current.Append(backslashCount > 0 ? "" : character);
            }
        }

        FlushArgument();
        return arguments;

        void FlushArgument()
        {
            if (hasArgument)
            {
                arguments.Add(current.ToString());
            }

            current.Clear();
            hasArgument = false;
        }
    }
}
