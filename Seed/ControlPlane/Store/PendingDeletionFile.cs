using System.Text.Json;

namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>Persists deletions that are not yet in the database, so that a restart does not undo a sign-out. Thread-safe.</summary>
internal sealed class PendingDeletionFile(DataFolder folder)
{
    private readonly string _path = Path.Combine(folder.SeedDirectory, "pending-deletions.json");
    private readonly Lock _lock = new();
    private ConfigEntry[] _saved = [];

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

    /// <summary>Writes the store's pending deletions if they have changed, or deletes the file if there are none.</summary>
    /// <exception cref="UserError">The file cannot be written.</exception>
    public void Save(ConfigStore store)
    {
        lock (_lock)
        {
            var tombstones = store.GetPendingTombstones();
            if (tombstones.SequenceEqual(_saved))
            {
                return;
            }

            try
            {
                if (tombstones.Length == 0)
                {
                    File.Delete(_path);
                }
                else
                {
                    var content = JsonSerializer.SerializeToUtf8Bytes(tombstones, ConfigEntryJsonContext.Default.ConfigEntryArray);
                    FileModes.WriteAtomically(_path, content, FileModes.OwnerFile);
                }

                _saved = tombstones;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw DataFolder.CreateIOError(_path, "write", e);
            }
        }
    }
}
