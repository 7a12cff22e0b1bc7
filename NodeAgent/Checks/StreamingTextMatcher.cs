using System.Buffers;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Searches a streamed response body for a string, detecting the encoding automatically.</summary>
/// <param name="searchText">The text to find. An empty string matches immediately.</param>
/// <param name="charset">The charset from the response headers, or null if there is none.</param>
internal sealed class StreamingTextMatcher(string searchText, string? charset)
{
    private readonly MemoryStream _prefix = new();
    private Decoder? _decoder;

    // The end of the previous chunk, retained so that a match can span chunks.
    private string _tail = "";

    public bool IsFound { get; private set; } = searchText.Length == 0;

    public void ProcessChunk(ReadOnlySpan<byte> chunk, bool isFinal)
    {
        if (IsFound)
        {
            return;
        }

        if (_decoder is null)
        {
            _prefix.Write(chunk);
            chunk = _prefix.GetBuffer().AsSpan(0, (int)_prefix.Length);
            if (CharsetDetector.Detect(charset, chunk, isFinal) is not { } detected)
            {
                // The response may be slow, so try UTF-8 without waiting for encoding detection.
                IsFound = Encoding.UTF8.GetString(chunk).Contains(searchText, StringComparison.Ordinal);
                return;
            }

            _decoder = detected.Encoding.GetDecoder();
            chunk = chunk[detected.BomLength..];
        }

        var chars = ArrayPool<char>.Shared.Rent(_tail.Length + _decoder.GetCharCount(chunk, isFinal));
        _tail.CopyTo(chars);
        var text = chars.AsSpan(0, _tail.Length + _decoder.GetChars(chunk, chars.AsSpan(_tail.Length), isFinal));
        IsFound = text.IndexOf(searchText, StringComparison.Ordinal) >= 0;
        _tail = text[^Math.Min(text.Length, searchText.Length - 1)..].ToString();
        ArrayPool<char>.Shared.Return(chars);
    }
}
