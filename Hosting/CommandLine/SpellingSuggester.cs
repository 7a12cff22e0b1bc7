namespace ClusterMonitor.Hosting.CommandLine;

public static class SpellingSuggester
{
    /// <summary>
    /// Returns the candidate with the smallest edit distance, or null if the distance exceeds a third of the input length (clamped to
    /// between 1 and 4).
    /// </summary>
    public static string? FindClosest(string input, IEnumerable<string> candidates)
    {
        var best = candidates
            .Select(c => (Candidate: c, Distance: GetEditDistance(input, c)))
            .OrderBy(c => c.Distance)
            .ThenBy(c => c.Candidate, StringComparer.Ordinal)
            .FirstOrDefault();
        return best.Candidate is not null && best.Distance <= Math.Clamp(input.Length / 3, 1, 4) ? best.Candidate : null;
    }

    /// <summary>Returns <c>; did you mean X?</c>, or an empty string if no candidate is close enough.</summary>
    public static string FormatHint(string input, IEnumerable<string> candidates) =>
        FindClosest(input, candidates) is { } suggestion ? $"; did you mean {suggestion}?" : "";

    private static int GetEditDistance(string a, string b)
    {
        var row = Enumerable.Range(0, b.Length + 1).ToArray();
        for (var i = 1; i <= a.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                var substitutionCost = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.Min(substitutionCost, 1 + Math.Min(row[j], row[j - 1]));
            }
        }

        return row[b.Length];
    }
}
