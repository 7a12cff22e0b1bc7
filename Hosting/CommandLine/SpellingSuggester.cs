namespace ClusterMonitor.Hosting.CommandLine;

public static class SpellingSuggester
{
    /// <summary>
    /// Returns the candidate with the smallest edit distance, or null if the distance exceeds a third of the input length (clamped to
    /// between 1 and 4).
    /// </summary>
    public static string? FindClosest(string input, IEnumerable<string> candidates)
    {
        var maxDistance = Math.Clamp(input.Length / 3, 1, 4);
        var best = candidates
            .Where(c => Math.Abs(c.Length - input.Length) <= maxDistance)
            .Select(c => (Candidate: c, Distance: GetEditDistance(input, c, maxDistance)))
            .OrderBy(c => c.Distance)
            .ThenBy(c => c.Candidate, StringComparer.Ordinal)
            .FirstOrDefault();
        return best.Candidate is not null && best.Distance <= maxDistance ? best.Candidate : null;
    }

    /// <summary>Returns <c>; did you mean X?</c>, or an empty string if no candidate is close enough.</summary>
    public static string FormatHint(string input, IEnumerable<string> candidates) =>
        FindClosest(input, candidates) is { } suggestion ? $"; did you mean {suggestion}?" : "";

    /// <summary>Returns the optimal string alignment distance, in which swapping two adjacent characters counts as one edit.</summary>
    /// <param name="maxDistance">A greater distance is returned as <see cref="int.MaxValue"/> as soon as it is certain.</param>
    private static int GetEditDistance(string a, string b, int maxDistance)
    {
        var beforePrevious = new int[b.Length + 1];
        var previous = Enumerable.Range(0, b.Length + 1).ToArray();
        var current = new int[b.Length + 1];
        for (var i = 1; i <= a.Length; i++)
        {
            current[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                var substitutionCost = previous[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
                current[j] = Math.Min(substitutionCost, 1 + Math.Min(previous[j], current[j - 1]));
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                {
                    current[j] = Math.Min(current[j], beforePrevious[j - 2] + 1);
                }
            }

            if (current.Min() > maxDistance)
            {
                return int.MaxValue;
            }

            (beforePrevious, previous, current) = (previous, current, beforePrevious);
        }

        return previous[b.Length];
    }
}
