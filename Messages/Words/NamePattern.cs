namespace ClusterMonitor.Messages;

/// <summary>Patterns of names: <c>*</c> matches any letters, <c>?</c> one.</summary>
public static class NamePattern
{
    /// <summary>Whether the name of a machine fits: DNS knows no letter case (RFC 4343).</summary>
    public static bool MatchesHost(string pattern, string name) => Matches(pattern.ToLowerInvariant(), name.ToLowerInvariant());

    /// <summary>Whether a name fits. Linear in their product at worst, whatever the pattern.</summary>
    public static bool Matches(string pattern, string name)
    {
        var p = 0;
        var n = 0;
        var star = -1;
        var mark = 0;
        while (n < name.Length)
        {
            if (p < pattern.Length && pattern[p] == '*')
            {
                star = p++;
                mark = n;
            }
            else if (p < pattern.Length && (pattern[p] == '?' || pattern[p] == name[n]))
            {
                p++;
                n++;
            }
            else if (star >= 0)
            {
                // The last star takes one letter more.
                p = star + 1;
                n = ++mark;
            }
            else
            {
                return false;
            }
        }

        return pattern.AsSpan(p).TrimStart('*').IsEmpty;
    }
}
