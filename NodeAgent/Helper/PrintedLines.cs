using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Lines that a program prints, without what a terminal would obey. One that never ends comes in pieces.</summary>
internal static partial class PrintedLines
{
    private const int Longest = 2_000;

    public static async IAsyncEnumerable<string> ReadAsync(TextReader output, [EnumeratorCancellation] CancellationToken stop)
    {
        var buffer = new char[Longest];
        var line = new StringBuilder();
        var returned = false;
        while (await output.ReadAsync(buffer, stop).ConfigureAwait(false) is > 0 and var read)
        {
            for (var i = 0; i < read; i++)
            {
                var letter = buffer[i];
                var ends = letter == '\r' || (letter == '\n' && !returned);
                returned = letter == '\r';
                if (letter is not ('\n' or '\r'))
                {
                    line.Append(letter == '\t' ? "    " : letter.ToString());
                }

                if (ends || line.Length >= Longest)
                {
                    yield return Take(line);
                }
            }
        }

        if (line.Length > 0)
        {
            yield return Take(line);
        }
    }

    /// <summary>A control sequence of ECMA-48, section 5.4, such as a colour.</summary>
    [GeneratedRegex(@"\e\[[0-?]*[ -/]*[@-~]")]
    private static partial Regex ControlSequence { get; }

    private static string Take(StringBuilder line)
    {
        var text = ControlCharEscaper.Escape(ControlSequence.Replace(line.ToString(), ""));
        line.Clear();
        return text;
    }
}
