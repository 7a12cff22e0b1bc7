namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>
/// The numbers that one seed may use in IDs and notification keys. Each of n seeds uses every nth number, so seeds that cannot reach each
/// other never choose the same one.
/// </summary>
/// <param name="SeedIndex">The zero-based position of the seed among all seeds, ordered by name.</param>
internal sealed record IdSequence(int SeedIndex, int SeedCount)
{
    public static IdSequence SingleSeed { get; } = new(SeedIndex: 0, SeedCount: 1);

    /// <param name="knownSeeds">The names of the known seeds, with or without this one. A seed that has not responded has no name.</param>
    public static IdSequence Create(string seedName, IEnumerable<string> knownSeeds)
    {
        var others = knownSeeds.Where(name => name.Length > 0 && name != seedName).Distinct(StringComparer.Ordinal).ToList();
        return new IdSequence(others.Count(name => string.CompareOrdinal(name, seedName) < 0), others.Count + 1);
    }

    /// <summary>Returns this seed's lowest number that is greater than <paramref name="last"/>.</summary>
    /// <param name="skipped">How many of this seed's numbers after <paramref name="last"/> are already taken.</param>
    public long Next(long last, int skipped = 0) =>
        last + 1 + ((SeedIndex + SeedCount - (last % SeedCount)) % SeedCount) + ((long)skipped * SeedCount);
}
