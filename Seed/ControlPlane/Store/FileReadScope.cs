namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>
/// Makes the current thread read each config file once. A batch then sees one version of it, and does not wait for the file system for
/// each entry.
/// </summary>
internal sealed class FileReadScope : IDisposable
{
    [ThreadStatic]
    private static Dictionary<object, object>? _results;

    private FileReadScope()
    {
    }

    public static FileReadScope Begin()
    {
        _results = [];
        return new FileReadScope();
    }

    /// <summary>Outside a scope, calls <paramref name="read"/> each time.</summary>
    public static T Read<T>(object file, Func<T> read)
        where T : class
    {
        if (_results is not { } results)
        {
            return read();
        }

        return (T)(results.GetValueOrDefault(file) ?? (results[file] = read()));
    }

    public void Dispose() => _results = null;
}
