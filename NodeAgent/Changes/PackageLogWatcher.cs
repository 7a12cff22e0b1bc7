namespace ClusterMonitor.NodeAgent.Changes;

/// <summary>Returns each package change in the dpkg log once.</summary>
/// <param name="readUntilMs">The time before which changes have already been returned.</param>
internal sealed class PackageLogWatcher(string? logDirectory, long readUntilMs, TimeProvider time)
{
    /// <summary>Allows for the coarse clock of file timestamps, and for a line that is written after its second has ended.</summary>
    private const long WriteDelayMs = 1_000;

    public long ReadUntilMs { get; private set; } = readUntilMs;

    /// <summary>Gets why package changes are missing, or null if the last read succeeded.</summary>
    public string? Error { get; private set; }

    public List<ChangeEvent> ReadNew()
    {
        // The log has a resolution of one second, so only complete seconds are read.
        var untilMs = (time.GetUtcNow().ToUnixTimeMilliseconds() - WriteDelayMs) / 1000 * 1000;
        var changes = new List<ChangeEvent>();
        try
        {
            var files = DpkgLogReader.FindFiles(logDirectory);
            Error = files.Count == 0 ? "Package changes are missing: the node has no dpkg log." : null;
            foreach (var file in files.Where(IsModified))
            {
                AddChanges(file, untilMs, changes);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Error = $"Package changes are missing: {e.Message}";
            return [];
        }

        ReadUntilMs = untilMs;
        return changes;
    }

    private bool IsModified(FileInfo file) =>
        file.Length > 0 && new DateTimeOffset(file.LastWriteTimeUtc).ToUnixTimeMilliseconds() + WriteDelayMs >= ReadUntilMs;

    private void AddChanges(FileInfo file, long untilMs, List<ChangeEvent> changes)
    {
        try
        {
            changes.AddRange(DpkgLogReader.Read(file, time.LocalTimeZone).Where(e => e.TimeMs >= ReadUntilMs && e.TimeMs < untilMs));
        }
        catch (InvalidDataException e)
        {
            // A retry cannot succeed, so the other files are still read.
            Error = $"Package changes in {file.Name} are missing: {e.Message}";
        }
    }
}
