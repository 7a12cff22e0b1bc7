using System.Text.RegularExpressions;
using Hocon;

namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>Keeps the last non-blank line of a job's standard error, as a terminal would show it.</summary>
internal sealed partial class JobOutput
{
    private const int MaxLength = 300;

    // More than is reported, so that truncation does not split a password from what identifies it.
    private const int MaxLineBytes = 8192;

    private readonly Lock _lock = new();
    private readonly byte[] _line = new byte[MaxLineBytes];
    private int _length;
    private string _last = "";

    public string LastLine
    {
        get
        {
            lock (_lock)
            {
                return SafeName.Of(Redact(CurrentOrLast()), MaxLength);
            }
        }
    }

    /// <summary>Hides logins in URLs and values such as <c>password=...</c>. Viewers can read a job's output.</summary>
    public static string Redact(string text) =>
        Credential().Replace(HiddenLogin.In(text[..Math.Min(text.Length, MaxLineBytes)]), "${key}***");

    public void Append(ReadOnlySpan<byte> bytes)
    {
        lock (_lock)
        {
            while (true)
            {
                // Progress bars redraw their line after a carriage return.
                var end = bytes.IndexOfAny((byte)'\n', (byte)'\r');
                var length = Math.Min(end < 0 ? bytes.Length : end, MaxLineBytes - _length);
                bytes[..length].CopyTo(_line.AsSpan(_length));
                _length += length;
                if (end < 0)
                {
                    return;
                }

                _last = CurrentOrLast();
                _length = 0;
                bytes = bytes[(end + 1)..];
            }
        }
    }

    private string CurrentOrLast() =>
        EscapeSequence().Replace(Encoding.UTF8.GetString(_line, 0, _length), "").Replace('\t', ' ').Trim() is { Length: > 0 } text
            ? text
            : _last;

    // ECMA-48: control sequences such as colors, operating system commands such as links, and short sequences such as ESC ( B.
    [GeneratedRegex(@"\e(\[[0-?]*[ -/]*[@-~]|\][^\a\e]*(\a|\e\\)|[ -/]*[0-~])")]
    private static partial Regex EscapeSequence();

    [GeneratedRegex(
        """(?<key>(password|passwd|pwd|secret|token|api[_-]?key)(=|"\s*:\s*)|Authorization:\s*\w+\s+)("[^"]*"?|'[^']*'?|[^\s&;]+)""",
        RegexOptions.IgnoreCase)]
    private static partial Regex Credential();
}
