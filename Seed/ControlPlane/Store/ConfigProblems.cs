namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>Stores each seed's config file problems so that the leader can raise an alert.</summary>
internal static class ConfigProblems
{
    private const string Kind = "problems";

    /// <summary>Limits the number of alerts when many entries have the same cause, such as a missing environment variable.</summary>
    private const int MaxProblemsPerFile = 10;

    /// <summary>A report expires unless it is renewed, so that a stopped or removed seed does not keep the alert firing.</summary>
    private const long LifetimeMs = 10 * 60_000;

    public static IReadOnlyList<string> GetAll(ConfigSnapshot snapshot, long nowMs, string kind = Kind) =>
        [.. snapshot.GetAll(kind).Values.Where(e => e.ExpiresMs > nowMs).Select(e => $"seed {e.Name}: {e.Body}")];

    /// <summary>Describes an invalid file and the skipped stored entries, each of which raises its own <c>seed-config</c> alert.</summary>
    public static IReadOnlyList<ConfigProblem> Describe<T>(
        string fileName, FileState<T> file, IReadOnlyList<ConfigProblem> skippedStoredEntries)
        where T : class
    {
        var (error, fallback) = (file.ErrorMessage, file.Fallback);
        var prefix = $"{fileName} is invalid ({file.Effect}): ";
        List<ConfigProblem> problems =
        [
            .. error.Length == 0 || fallback is { ExplainsError: true } ? [] : new[] { new ConfigProblem(fileName, prefix + error) },
            .. (fallback?.Skipped ?? []).Select(entry => new ConfigProblem($"{fileName} ({entry.Source})", prefix + entry.Text)),
            .. file.Warnings,
            .. skippedStoredEntries,
        ];
        return Truncate(fileName, problems);
    }

    /// <summary>Replaces the problems that exceed the limit with a summary.</summary>
    public static IReadOnlyList<ConfigProblem> Truncate(string source, IReadOnlyList<ConfigProblem> problems)
    {
        if (problems.Count <= MaxProblemsPerFile)
        {
            return problems;
        }

        return
        [
            .. problems.Take(MaxProblemsPerFile),
            new($"{source} (other entries)", $"{problems[MaxProblemsPerFile].Text} (and {problems.Count - MaxProblemsPerFile - 1} more)"),
        ];
    }

    public static string Get(ConfigSnapshot snapshot, string seedName) => snapshot.Find(Kind, seedName)?.Body ?? "";

    /// <param name="problems">The seed's current problems, or an empty string if there are none.</param>
    /// <returns>The change that updates the seed's report, or null if the report is current.</returns>
    public static ConfigChange? GetChange(ConfigSnapshot snapshot, string seedName, string problems, long nowMs, string kind = Kind)
    {
        var entry = snapshot.Find(kind, seedName);
        var isCurrent = entry is null ? problems.Length == 0 : entry.Body == problems && entry.ExpiresMs - nowMs > LifetimeMs / 2;
        return isCurrent ? null : new ConfigChange(kind, seedName, problems.Length == 0 ? null : problems, nowMs + LifetimeMs);
    }
}
