using System.Text.Json;

namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>Persists selected entries that are not yet in the database, so that a restart does not undo them. Thread-safe.</summary>
/// <param name="description">What the entries mean to a user, in the plural.</param>
internal sealed class PendingEntryFile(DataFolder folder, string fileName, string description, Func<ConfigEntry, bool> isSelected)
{
    private readonly string _path = Path.Combine(folder.SeedDirectory, fileName);
    private readonly Lock _lock = new();
    private ConfigEntry[] _saved = [];

    public string Description => description;

    /// <exception cref="UserError">The file is corrupt or cannot be read.</exception>
    public ConfigEntry[] Load()
    {
        try
        {
            return _saved = PathProbe.FileExists(_path)
                ? JsonSerializer.Deserialize(File.ReadAllBytes(_path), ConfigEntryJsonContext.Default.ConfigEntryArray) ?? []
                : [];
        }
        catch (JsonException e)
        {
            throw new UserError($"{_path} is corrupt; delete it", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(_path, "read", e);
        }
    }

    /// <summary>Writes the selected pending entries if they have changed, or deletes the file if there are none.</summary>
    /// <exception cref="UserError">The file cannot be written.</exception>
    public void Save(ConfigStore store)
    {
        lock (_lock)
        {
            var entries = store.GetPendingEntries().Where(isSelected).ToArray();
            if (entries.SequenceEqual(_saved))
            {
                return;
            }

            try
            {
                if (entries.Length == 0)
                {
                    File.Delete(_path);
                }
                else
                {
                    var content = JsonSerializer.SerializeToUtf8Bytes(entries, ConfigEntryJsonContext.Default.ConfigEntryArray);
                    FileModes.WriteAtomically(_path, content, FileModes.OwnerFile);
                }

                _saved = entries;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw DataFolder.CreateIOError(_path, "write", e);
            }
        }
    }
}
