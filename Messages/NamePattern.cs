namespace ClusterMonitor.Messages;

/// <summary>
/// Matches names against wildcard patterns, where <c>*</c> matches any sequence of characters and <c>?</c> matches one character.
/// </summary>
public static class NamePattern
{
    /// <summary>Determines whether a host name matches a pattern. The comparison is case-insensitive, as in DNS (RFC 4343).</summary>
    public static bool MatchesHost(string pattern, string name) => MatchesIgnoreCase(pattern, name);

    public static bool MatchesIgnoreCase(string pattern, string name) => Matches(pattern.ToLowerInvariant(), name.ToLowerInvariant());

    /// <summary>Determines whether a name matches a pattern. The worst-case time is proportional to the product of their lengths.</summary>
    public static bool Matches(string pattern, string name)
    {
        var patternIndex = 0;
        var nameIndex = 0;
        var lastStarIndex = -1;
        var backtrackIndex = 0;
        while (nameIndex < name.Length)
        {
            if (patternIndex < pattern.Length && pattern[patternIndex] == '*')
            {
                lastStarIndex = patternIndex++;
                backtrackIndex = nameIndex;
            }
            else if (patternIndex < pattern.Length && (pattern[patternIndex] == '?' || pattern[patternIndex] == name[nameIndex]))
            {
                patternIndex++;
                nameIndex++;
            }
            else if (lastStarIndex >= 0)
            {
                // Backtrack so that the last star consumes one more character.
                patternIndex = lastStarIndex + 1;
                nameIndex = ++backtrackIndex;
            }
            else
            {
                return false;
            }
        }

        return pattern.AsSpan(patternIndex).TrimStart('*').IsEmpty;
    }
}
