using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>Keeps the last non-blank line of a job's standard error, as a terminal would show it.</summary>
internal sealed partial class JobOutput
{
    private const int MaxLength = 300;
    private const int MaxLineBytes = Credentials.MaxLength;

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
                return SafeName.Of(Credentials.Redact(CurrentOrLast()), MaxLength);
            }
        }
    }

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
}
