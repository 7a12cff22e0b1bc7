namespace ClusterMonitor.Seed.Configuration.Store;

/// <summary>The content that is used in place of an invalid config file.</summary>
/// <param name="Skipped">The names of the entries that are omitted from the content.</param>
/// <param name="Effect">Describes the content for logs and alerts.</param>
internal sealed record FileFallback<T>(T Content, IReadOnlyList<string> Skipped, string Effect);

/// <summary>Finds a fallback for a config file that is invalid and has no valid version in memory.</summary>
internal static class FileFallback
{
    public const string LastValidEffect = "the last valid version is in effect";
    public const string NoEffect = "none of its entries are in effect";

    private const int MaxListedNames = 5;

    /// <summary>
    /// Tries the last valid version in the store, then the valid entries of the file, then the valid entries of the stored version. The
    /// stored version is invalid if it uses an environment variable that is no longer set, for example.
    /// </summary>
    /// <param name="read">
    /// Reads the file with optional overrides (see <see cref="HoconFile.ReadWithOverrides"/>) and an optional filter.
    /// </param>
    /// <returns>The fallback, or null if neither version can be parsed.</returns>
    public static FileFallback<T>? Find<T>(
        ConfigSnapshot snapshot, string name, string path, Func<Func<string, string?>?, InvalidEntryFilter?, T> read)
    {
        var stored = SharedFile.GetOverrides(snapshot, name, path);
        return (stored is null ? null : TryRead(stored, null))
            ?? TryRead(null, new InvalidEntryFilter())
            ?? (stored is null ? null : TryRead(stored, new InvalidEntryFilter()));

        FileFallback<T>? TryRead(Func<string, string?>? getOverride, InvalidEntryFilter? filter)
        {
            try
            {
                var content = read(getOverride, filter);
                var skipped = filter?.Skipped ?? [];
                var names = string.Join(", ", skipped.Take(MaxListedNames).Select(FreeTextTruncator.Truncate))
                    + (skipped.Count > MaxListedNames ? $" and {skipped.Count - MaxListedNames} more" : "");
                var effect = getOverride is null ? "its entries are in effect" : LastValidEffect;
                return new FileFallback<T>(content, skipped, skipped.Count == 0 ? effect : $"{effect}, except {names}");
            }
            catch (HoconException)
            {
                // The caller reports the error in the local file.
                return null;
            }
        }
    }
}
