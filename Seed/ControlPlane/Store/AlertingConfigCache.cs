using System.Text.Json;

namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>
/// Caches the entries needed to send notifications on disk, so that a seed that starts while the shared database is down can report the
/// outage. This type is not thread-safe.
/// </summary>
internal sealed class AlertingConfigCache(DataFolder folder)
{
    public const string FileName = "alerting-cache.json";

    private static readonly string[] Kinds = ["rules", "receivers", "routes", SharedFile.Kind, "settings"];

    private readonly string _path = Path.Combine(folder.SeedDirectory, FileName);
    private ConfigSnapshot? _saved;

    /// <summary>Writes the file if the cached kinds have changed.</summary>
    /// <exception cref="UserError">The file cannot be written.</exception>
    public void Save(ConfigSnapshot snapshot)
    {
        if (_saved is { } saved && Array.TrueForAll(Kinds, kind => ReferenceEquals(saved.GetAll(kind), snapshot.GetAll(kind))))
        {
            return;
        }

        try
        {
            ConfigEntry[] entries = [.. Kinds.SelectMany(kind => snapshot.GetAll(kind).Values)];
            var content = JsonSerializer.SerializeToUtf8Bytes(entries, ConfigEntryJsonContext.Default.ConfigEntryArray);
            if (PathProbe.FileExists(_path) ? !File.ReadAllBytes(_path).AsSpan().SequenceEqual(content) : entries.Length > 0)
            {
                FileModes.WriteAtomically(_path, content, FileModes.OwnerFile);
            }

            _saved = snapshot;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(_path, "write", e);
        }
    }

    /// <exception cref="UserError">The file is corrupt or cannot be read.</exception>
    public ConfigSnapshot Load()
    {
        try
        {
            var entries = PathProbe.FileExists(_path)
                ? JsonSerializer.Deserialize(File.ReadAllBytes(_path), ConfigEntryJsonContext.Default.ConfigEntryArray)
                : null;
            return (entries ?? []).Aggregate(ConfigSnapshot.Empty, (snapshot, entry) => snapshot.With(entry));
        }
        catch (JsonException e)
        {
            throw new UserError($"{_path} is corrupt; it will be rewritten when the database is available again", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(_path, "read", e);
        }
    }
}
