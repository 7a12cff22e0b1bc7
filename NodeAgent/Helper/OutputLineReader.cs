using System.Runtime.CompilerServices;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Splits program output into lines and removes terminal control sequences. Lines that exceed the maximum length are split.
/// </summary>
internal static class OutputLineReader
{
    private const int MaxLineLength = 2_000;

    public static IAsyncEnumerable<string> ReadAsync(TextReader output, CancellationToken cancellationToken) =>
        ReadAsync(output, MaxLineLength, cancellationToken);

    public static async IAsyncEnumerable<string> ReadAsync(
        TextReader output, int maxLineLength, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var buffer = new char[MaxLineLength];
        var line = new StringBuilder();
        var afterCarriageReturn = false;
        while (await output.ReadAsync(buffer, cancellationToken).ConfigureAwait(false) is > 0 and var charsRead)
        {
            for (var i = 0; i < charsRead; i++)
            {
                var ch = buffer[i];
                var isLineEnd = ch == '\r' || (ch == '\n' && !afterCarriageReturn);
                afterCarriageReturn = ch == '\r';
                if (ch is not ('\n' or '\r'))
                {
                    line.Append(ch);
                }

                if (isLineEnd || line.Length >= maxLineLength)
                {
                    yield return FlushLine(line);
                }
            }
        }

        if (line.Length > 0)
        {
            yield return FlushLine(line);
        }
    }

    private static string FlushLine(StringBuilder line)
    {
        var text = ControlCharEscaper.Escape(TerminalText.ToPlain(line.ToString()));
        line.Clear();
        return text;
    }
}
