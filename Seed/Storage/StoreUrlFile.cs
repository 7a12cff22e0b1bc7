namespace ClusterMonitor.Seed.Storage;

/// <summary>
/// Records the URL of the shared database in the data directory, so that commands such as <c>user remove</c> find the settings
/// without <c>--config</c>. The seed itself never reads the file.
/// </summary>
internal static class StoreUrlFile
{
    public const string FileName = "store.url";

    /// <param name="warn">Called if the file cannot be written. A full disk must not prevent the seed from starting.</param>
    public static void Save(DataFolder folder, MonitorSettings settings, Action<string> warn)
    {
        var path = GetPath(folder);
        var url = settings.GetString(SeedStorageOptions.StoreKey);
        try
        {
            if (!PathProbe.FileExists(path) || File.ReadAllText(path) != url)
            {
                FileModes.WriteAtomically(path, Encoding.UTF8.GetBytes(url), FileModes.OwnerFile);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warn(DataFolder.CreateIOError(path, "write", e).Message);
        }
    }

    /// <summary>Uses the recorded URL as the default if the data directory is associated with a shared database.</summary>
    public static MonitorSettings Apply(DataFolder folder, MonitorSettings settings)
    {
        var path = GetPath(folder);
        try
        {
            return PathProbe.FileExists(folder.StoreMarkerFile) && PathProbe.FileExists(path)
                && SeedStorageOptions.FromSettings(settings).ConnectionString is null
                ? settings.WithDefault(SeedStorageOptions.StoreKey, File.ReadAllText(path).Trim(), path)
                : settings;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "read", e);
        }
    }

    private static string GetPath(DataFolder folder) => Path.Combine(folder.SeedDirectory, FileName);
}
