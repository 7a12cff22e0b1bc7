namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// Sanitizes names for display and transmission. The result is valid Unicode of bounded length without control characters. Process and
/// mount point names are untrusted because any user can choose them.
/// </summary>
internal static class NameSanitizer
{
    private const int DefaultMaxChars = 200;

    /// <param name="name">The name, encoded as UTF-8.</param>
    public static string Sanitize(ReadOnlySpan<byte> name, int maxChars = DefaultMaxChars) =>
        Sanitize(Encoding.UTF8.GetString(name[..Math.Min(name.Length, 4 * maxChars)]), maxChars);

    public static string Sanitize(string text, int maxChars = DefaultMaxChars)
    {
        if (text.Length <= maxChars && !text.Any(IsUnsafe))
        {
            return text;
        }

        var builder = new StringBuilder(maxChars);
        foreach (var rune in text.EnumerateRunes())
        {
            if (builder.Length + rune.Utf16SequenceLength > maxChars)
            {
                break;
            }

            builder.Append(rune.Value < 0x10000 && IsUnsafe((char)rune.Value) ? "\uFFFD" : rune.ToString());
        }

        return builder.ToString();
    }

    /// <summary>Sanitizes a message, and ends it with an ellipsis if it is truncated.</summary>
    public static string SanitizeMessage(string text, int maxChars) =>
        text.Length <= maxChars ? Sanitize(text, maxChars) : $"{Sanitize(text, maxChars - 3)}...";

    /// <summary>Appends a suffix such as "#2" or "#3" if needed to make the text unique.</summary>
    public static string MakeUnique(string text, IReadOnlyCollection<string> existing)
    {
        var candidate = text;
        for (var suffix = 2; existing.Contains(candidate); suffix++)
        {
            candidate = $"{text}#{suffix}";
        }

        return candidate;
    }

    // Rejects control characters, bidirectional formatting characters and surrogates. Windows allows unpaired surrogates in names.
    private static bool IsUnsafe(char c) =>
        char.IsControl(c) || char.IsSurrogate(c)
            || c is '\u2028' or '\u2029' or '\u200E' or '\u200F' or (>= '\u202A' and <= '\u202E') or (>= '\u2066' and <= '\u2069');
}
