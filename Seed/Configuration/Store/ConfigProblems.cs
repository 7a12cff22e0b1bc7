namespace ClusterMonitor.Seed.Configuration.Store;

/// <summary>Stores each seed's config file problems so that the leader can raise an alert.</summary>
internal static class ConfigProblems
{
    private const string Kind = "problems";

    /// <summary>A report expires unless it is renewed, so that a stopped or removed seed does not keep the alert firing.</summary>
    private const long LifetimeMs = 10 * 60_000;

    public static IReadOnlyList<string> GetAll(ConfigSnapshot snapshot, long nowMs) =>
        [.. snapshot.GetAll(Kind).Values.Where(e => e.ExpiresMs > nowMs).Select(e => $"seed {e.Name}: {e.Body}")];

    /// <summary>Describes an invalid file and the skipped stored entries for the <c>seed-config</c> alert.</summary>
    /// <param name="error">The error in the file, or an empty string if the file is valid.</param>
    /// <param name="effect">Describes what is used in place of the invalid file.</param>
    public static IReadOnlyList<string> Describe(string fileName, string error, string effect, IReadOnlyList<string> skipped) =>
    [
        .. error.Length == 0 ? [] : new[] { $"{fileName} is invalid ({effect}): {error}" },
        .. skipped.Take(1).Select(first => skipped.Count == 1 ? first : $"{first} (and {skipped.Count - 1} more)"),
    ];

    public static string Get(ConfigSnapshot snapshot, string seedName) => snapshot.Find(Kind, seedName)?.Body ?? "";

    /// <param name="problems">The seed's current problems, or an empty string if there are none.</param>
    /// <returns>The change that updates the seed's report, or null if the report is current.</returns>
    public static ConfigChange? GetChange(ConfigSnapshot snapshot, string seedName, string problems, long nowMs)
    {
        var entry = snapshot.Find(Kind, seedName);
        var isCurrent = entry is null ? problems.Length == 0 : entry.Body == problems && entry.ExpiresMs - nowMs > LifetimeMs / 2;
        return isCurrent ? null : new ConfigChange(Kind, seedName, problems.Length == 0 ? null : problems, nowMs + LifetimeMs);
    }
}
