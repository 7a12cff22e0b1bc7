using System.Buffers;

namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>Matches literal text in log lines as they are displayed, ignoring case. Empty text matches every line.</summary>
internal sealed class LogMatcher(string text)
{
    /// <summary>Gets the search text without escape sequences and tabs.</summary>
    public string Text { get; } = TerminalText.ToPlain(text);

    public bool IsMatch(ReadOnlySpan<char> line)
    {
        if (TerminalText.IsPlain(line))
        {
            return Contains(line);
        }

        var buffer = ArrayPool<char>.Shared.Rent(TerminalText.GetMaxPlainLength(line));
        var isMatch = Contains(buffer.AsSpan(0, TerminalText.ToPlain(line, buffer)));
        ArrayPool<char>.Shared.Return(buffer);
        return isMatch;
    }

    public bool IsMatch(ReadOnlySpan<byte> line)
    {
        var buffer = ArrayPool<char>.Shared.Rent(line.Length);
        var isMatch = IsMatch(buffer.AsSpan(0, Encoding.UTF8.GetChars(line, buffer)));
        ArrayPool<char>.Shared.Return(buffer);
        return isMatch;
    }

    // Results show the remaining control characters as escapes such as \n.
    private bool Contains(ReadOnlySpan<char> line) => line.Contains(Text, StringComparison.OrdinalIgnoreCase)
        || (Text.Contains('\\', StringComparison.Ordinal)
            && ControlCharEscaper.Escape(line.ToString()).Contains(Text, StringComparison.OrdinalIgnoreCase));
}
