using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>Captures the last non-blank line of a job's standard error, as a terminal would display it.</summary>
internal sealed class JobOutputBuffer
{
    private const int MaxLength = 300;
    private const int MaxLineBytes = CredentialRedactor.MaxLength;

    private readonly Lock _lock = new();
    private readonly byte[] _line = new byte[MaxLineBytes];
    private int _length;
    private string _lastLine = "";

    public string LastLine
    {
        get
        {
            lock (_lock)
            {
                return NameSanitizer.Sanitize(CredentialRedactor.Redact(GetCurrentOrLastLine()), MaxLength);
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
                var lineEnd = bytes.IndexOfAny((byte)'\n', (byte)'\r');
                var length = Math.Min(lineEnd < 0 ? bytes.Length : lineEnd, MaxLineBytes - _length);
                bytes[..length].CopyTo(_line.AsSpan(_length));
                _length += length;
                if (lineEnd < 0)
                {
                    return;
                }

                _lastLine = GetCurrentOrLastLine();
                _length = 0;
                bytes = bytes[(lineEnd + 1)..];
            }
        }
    }

    private string GetCurrentOrLastLine() =>
        TerminalText.ToPlain(Encoding.UTF8.GetString(_line, 0, _length).Replace('\t', ' ')).Trim() is { Length: > 0 } text
            ? text
            : _lastLine;
}
