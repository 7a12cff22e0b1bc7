namespace ClusterMonitor.Tui.Rendering;

/// <summary>Interns the strings stored in screen cells, so that drawing a frame does not allocate.</summary>
/// <remarks>The text is untrusted. A grapheme cluster is drawn as U+FFFD if it is too long or if the cache is full.</remarks>
internal static class GraphemeCache
{
    /// <summary>Replaces characters that are unsafe to send to a terminal.</summary>
    public const string Replacement = "\uFFFD";

    /// <summary>Marks a cell as the right half of the wide glyph in the previous cell.</summary>
    public const string WideGlyphContinuation = "";

    private const int MaxClusterLength = 24;
    private const int MaxInternedClusters = 8192;

    // This range covers Latin, box drawing, block and braille characters, which account for almost all output.
    private static readonly string?[] StringsByCodePoint = new string?[0x2900];
    private static readonly HashSet<string> InternedClusters = new(StringComparer.Ordinal);
    private static readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> InternedClusterLookup =
        InternedClusters.GetAlternateLookup<ReadOnlySpan<char>>();

    public static string Intern(uint codePoint)
    {
        if (codePoint < StringsByCodePoint.Length)
        {
            return StringsByCodePoint[codePoint] ??= ((char)codePoint).ToString();
        }

        Span<char> text = stackalloc char[2];
        return Intern(text[..new Rune(codePoint).EncodeToUtf16(text)]);
    }

    public static string Intern(ReadOnlySpan<char> cluster)
    {
        if (cluster.Length == 1 && cluster[0] < StringsByCodePoint.Length)
        {
            return Intern(cluster[0]);
        }

        lock (InternedClusters)
        {
            if (InternedClusterLookup.TryGetValue(cluster, out var cached))
            {
                return cached;
            }

            if (cluster.Length > MaxClusterLength || InternedClusters.Count >= MaxInternedClusters)
            {
                return Replacement;
            }

            var text = cluster.ToString();
            InternedClusters.Add(text);
            return text;
        }
    }
}
