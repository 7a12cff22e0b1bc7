namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>Detects deleted config files and includes whose deletion removed entries.</summary>
internal sealed class MissingFileDetector<T>(IConfigFileReader<T> reader, ConfigSnapshot snapshot)
    where T : class
{
    private const int MaxListedEntries = 5;

    /// <summary>Returns a problem for each such file until it exists again or is no longer included.</summary>
    /// <param name="previous">The version in effect, or null at startup to compare with the stored version.</param>
    /// <param name="missingPaths">The paths that were not found while reading <paramref name="content"/>.</param>
    public List<ConfigProblem> Find(FileState<T>? previous, T? content, IReadOnlyCollection<string> missingPaths)
    {
        var problems = previous?.MissingFiles.Where(problem => missingPaths.Contains(problem.Source)).ToList() ?? [];
        var stored = previous is null ? SharedFile.Find(snapshot, reader.Name) : null;
        var vanished = missingPaths
            .Where(path => previous?.Paths.Contains(path) ?? stored?.Files.ContainsKey(SharedFile.GetKey(reader.FilePath, path)) ?? false)
            .ToList();
        if (vanished.Count == 0)
        {
            return problems;
        }

        var previousContent = previous is null ? new FileFallbackReader<T>(reader, snapshot).ReadStored() : previous.Content;
        var lost = reader.ListEntries(previousContent).Except(reader.ListEntries(content)).ToList();
        if (lost.Count > 0)
        {
            var entries = string.Join(", ", lost.Take(MaxListedEntries))
                + (lost.Count > MaxListedEntries ? $" and {lost.Count - MaxListedEntries} more" : "");
            problems.AddRange(vanished.Select(path => new ConfigProblem(
                path, $"{path} is missing, which removes {entries}; restore the file, or create an empty one to confirm the removal")));
        }

        return problems;
    }
}
