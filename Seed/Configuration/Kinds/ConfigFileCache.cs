namespace ClusterMonitor.Seed.Configuration.Kinds;

/// <summary>Parses a file on demand and caches the result until the file changes. Thread-safe.</summary>
/// <param name="getDefault">Returns the value for a missing file.</param>
internal sealed class ConfigFileCache<T>(string path, Func<T> read, Func<T> getDefault)
    where T : class
{
    private readonly Lock _lock = new();
    private FileStamp _stamp;
    private T? _value;

    /// <summary>Returns the content of the file. If the file has a syntax error, returns the last content that was read.</summary>
    public T Get()
    {
        lock (_lock)
        {
            if (FileStamp.FromPath(path) is var stamp && stamp != _stamp)
            {
                _stamp = stamp;
                try
                {
                    _value = stamp == default ? null : read();
                }
                catch (HoconException)
                {
                    // The actor that uses the file reports the error. It must not prevent changes to stored entries.
                }
            }

            return _value ?? getDefault();
        }
    }
}
