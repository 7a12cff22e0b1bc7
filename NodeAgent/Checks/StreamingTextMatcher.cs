namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Searches streamed text for a string.</summary>
/// <param name="searchText">The text to find. An empty string matches immediately.</param>
internal sealed class StreamingTextMatcher(string searchText)
{
    // The end of the previous chunks, retained so that a match can span chunks.
    private string _tail = "";

    public bool IsFound { get; private set; } = searchText.Length == 0;

    public void ProcessChunk(ReadOnlySpan<char> chunk)
    {
        if (IsFound)
        {
            return;
        }

        var overlap = searchText.Length - 1;
        var boundary = string.Concat(_tail, chunk[..Math.Min(chunk.Length, overlap)]);
        IsFound = boundary.Contains(searchText, StringComparison.Ordinal) || chunk.Contains(searchText, StringComparison.Ordinal);
        _tail = chunk.Length >= overlap ? chunk[^overlap..].ToString() : boundary[^Math.Min(boundary.Length, overlap)..];
    }
}
