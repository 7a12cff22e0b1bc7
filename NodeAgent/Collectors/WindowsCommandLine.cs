namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>The words of a command line, as programs of Windows split it: see CommandLineToArgvW.</summary>
internal static class WindowsCommandLine
{
    /// <param name="program">The file that runs. Its folder may have blanks, and no quotes around it.</param>
    public static IEnumerable<string> Split(string line, string program)
    {
        if (line.Length == 0)
        {
            return [program];
        }

        var end = line.IndexOf(program, StringComparison.OrdinalIgnoreCase) + program.Length;
        return program.Length == 0 || end < program.Length || line[..end].Contains("\" ", StringComparison.Ordinal)
            ? Split(line)
            : Split(line[end..].TrimStart('"')).Prepend(line[..end].TrimStart('"'));
    }

    private static List<string> Split(string line)
    {
        var words = new List<string>();
        var word = new StringBuilder();
        var isQuoted = false;
        var isWord = false;
        for (var i = 0; i < line.Length; i++)
        {
            var letter = line[i];
            if (letter == ' ' && !isQuoted)
            {
                End();
                continue;
            }

            isWord = true;
            var slashes = line.AsSpan(i).IndexOfAnyExcept('\\') is >= 0 and var count ? count : line.Length - i;
            i += slashes;
            if (i < line.Length && line[i] == '"')
            {
                // Before a quote two of them are one, and one makes the quote a letter.
                word.Append('\\', slashes / 2);
                isQuoted ^= slashes % 2 == 0;
                word.Append('"', slashes % 2);
            }
            else
            {
                word.Append('\\', slashes);
                i -= slashes > 0 ? 1 : 0;
                word.Append(slashes > 0 ? "" : letter);
            }
        }

        End();
        return words;

        void End()
        {
            if (isWord)
            {
                words.Add(word.ToString());
            }

            word.Clear();
            isWord = false;
        }
    }
}
