using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Kinds;

/// <summary>Caches a config file, or the content that is in effect while the file is invalid. Thread-safe.</summary>
/// <param name="read">Throws a <see cref="HoconException"/> if the file is invalid.</param>
/// <param name="getDefault">Returns the value for a file that is missing or has no fallback.</param>
internal sealed class ConfigFileCache<T>(
    string path, IConfigSource config, Func<T> read, FileFallbackReader<T> fallbackReader, Func<T> getDefault)
    where T : class
{
    private readonly Lock _lock = new();
    private FileStamp _stamp;
    private T? _value;
    private FileFallback<T>? _fallback;

    /// <summary>
    /// The snapshot at the last failed read. The read is retried when the snapshot changes, because adding a receiver that a route
    /// references can make the file valid.
    /// </summary>
    private ConfigSnapshot? _failedSnapshot;

    public T Get()
    {
        lock (_lock)
        {
            if (GuardedFile.GetStamp(path) != _stamp || (_failedSnapshot is not null && _failedSnapshot != config.Current))
            {
                try
                {
                    Reload();
                }
                catch (HoconException)
                {
                    // An invalid file must not block changes to stored entries. The actor that uses the file reports the error.
                }
            }

            return _fallback?.Content ?? _value ?? getDefault();
        }
    }

    /// <summary>
    /// Reads the file. Must be called on every change, so that a valid version is cached before an invalid one can replace it.
    /// </summary>
    /// <exception cref="HoconException">The file is invalid.</exception>
    public void Reload()
    {
        lock (_lock)
        {
            _stamp = GuardedFile.GetStamp(path);
            _failedSnapshot = config.Current;
            try
            {
                _value = _stamp == default ? null : read();
            }
            catch (HoconException)
            {
                _fallback = fallbackReader.Find(config.Current, _value, _fallback);
                throw;
            }

            _fallback = null;
            _failedSnapshot = null;
        }
    }
}
