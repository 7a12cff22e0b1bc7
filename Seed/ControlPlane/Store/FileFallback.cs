namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>The content that is used in place of an invalid config file.</summary>
/// <param name="Skipped">The invalid entries, with their errors.</param>
/// <param name="Effect">Describes the content for logs and alerts.</param>
internal sealed record FileFallback<T>(T Content, IReadOnlyList<ConfigProblem> Skipped, string Effect)
{
    /// <summary>Gets whether the content includes all entries of a valid version of the file.</summary>
    public bool IsComplete { get; init; }

    /// <summary>Gets whether <see cref="Skipped"/> accounts for the error in the file, which is not the case for a syntax error.</summary>
    public bool ExplainsError { get; init; }
}

/// <summary>Finds the content to use in place of an invalid config file.</summary>
internal sealed class FileFallbackReader<T>(IConfigFileReader<T> reader, ConfigSnapshot snapshot)
    where T : class
{
    private const int MaxListedNames = 5;

    /// <summary>
    /// Combines the last valid version with the new, valid entries of the file. Nothing is changed or removed, because a misspelled section
    /// or a misplaced brace can hide keys. The stored version is invalid if it uses an environment variable that is no longer set.
    /// </summary>
    /// <param name="lastValid">The last valid version in memory, or null to read it from the store.</param>
    /// <param name="previous">The fallback that is in effect, which is kept if the file has a syntax error.</param>
    /// <returns>The fallback, or null if no version can be parsed.</returns>
    public FileFallback<T>? Find(T? lastValid, FileFallback<T>? previous)
    {
        var stored = SharedFile.GetOverrides(snapshot, reader.Name, reader.FilePath);
        lastValid ??= ReadStored();
        if (TryRead(null, new InvalidEntryFilter()) is { } current)
        {
            current = current with { ExplainsError = current.Skipped.Count > 0 };
            return lastValid is null ? current : current with
            {
                Content = reader.AddNewEntries(lastValid, current.Content),
                Effect = FileFallback.MergedEffect,
                IsComplete = true,
            };
        }

        return previous is not null ? previous with { ExplainsError = false }
            : lastValid is not null ? new FileFallback<T>(lastValid, [], FileFallback.LastValidEffect) { IsComplete = true }
            : stored is null ? null
            : TryRead(stored, new InvalidEntryFilter());
    }

    /// <summary>Returns the content of the stored version, or null if it is missing or invalid.</summary>
    public T? ReadStored() =>
        SharedFile.GetOverrides(snapshot, reader.Name, reader.FilePath) is { } stored ? TryRead(stored, null)?.Content : null;

    private FileFallback<T>? TryRead(Func<string, string?>? getOverride, InvalidEntryFilter? filter)
    {
        try
        {
            var content = reader.ReadContent(snapshot, GuardedFile.ReadHocon(getOverride), filter);
            var skipped = filter?.Skipped ?? [];
            var names = string.Join(", ", skipped.Take(MaxListedNames).Select(entry => entry.Source))
                + (skipped.Count > MaxListedNames ? $" and {skipped.Count - MaxListedNames} more" : "");
            var effect = getOverride is null ? "its entries are in effect" : FileFallback.LastValidEffect;
            return new FileFallback<T>(content, skipped, skipped.Count == 0 ? effect : $"{effect}, except {names}")
            {
                IsComplete = skipped.Count == 0,
            };
        }
        catch (HoconException)
        {
            // The caller reports the error in the local file.
            return null;
        }
    }
}

internal static class FileFallback
{
    public const string LastValidEffect = "the last valid version is in effect";
    public const string MergedEffect = LastValidEffect + ", with the valid new checks and rules";
    public const string NoEffect = "none of its entries are in effect";
}
