namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>
/// Removes the labels that cAdvisor copies from each container. They exceed the label limit, and the <c>id</c> label already identifies
/// the series.
/// </summary>
/// <param name="keep">The wildcard patterns of the labels to keep.</param>
internal sealed class LabelFilter(ImmutableArray<string> keep)
{
    private const string Prefix = "container_label_";

    private char[] _buffer = [];

    /// <summary>Returns the key without the removed labels. The result is valid until the next call.</summary>
    /// <param name="key">A <see cref="SampleLine.Key"/>, whose quotes are balanced.</param>
    public ReadOnlySpan<char> Apply(ReadOnlySpan<char> key)
    {
        if (!key.Contains(Prefix, StringComparison.Ordinal))
        {
            return key;
        }

        if (_buffer.Length < key.Length)
        {
            _buffer = new char[2 * key.Length];
        }

        var length = 0;
        while (key.IndexOf('"') is >= 0 and var quote)
        {
            var end = quote + SampleLine.FindClosingQuote(key[(quote + 1)..]) + 2;
            var nameStart = key[..quote].IndexOf('{') + 1;
            var kept = key[..(IsRemoved(key[nameStart..quote].Trim(",= \t")) ? nameStart : end)];
            kept.CopyTo(_buffer.AsSpan(length));
            length += kept.Length;
            key = key[end..];
        }

        key.CopyTo(_buffer.AsSpan(length));
        return _buffer.AsSpan(0, length + key.Length);
    }

    private bool IsRemoved(ReadOnlySpan<char> label) => label.StartsWith(Prefix) && (keep.IsEmpty || !IsKept(label.ToString()));

    private bool IsKept(string label) => keep.Any(pattern => NamePattern.Matches(pattern, label));
}
