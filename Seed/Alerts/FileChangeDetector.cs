namespace ClusterMonitor.Seed.Alerts;

/// <summary>
/// Notices when people have changed a file. An editor may empty it before it writes it, so a change counts when a second look finds the
/// file as the first one did.
/// </summary>
/// <param name="path">It need not exist.</param>
internal sealed class FileChangeDetector(string path)
{
    private FileStamp? _taken;
    private FileStamp _seen;

    /// <summary>There was one at the last look.</summary>
    public bool Exists => _seen != default;

    /// <summary>It has another content than the one that counts, for now.</summary>
    public bool IsBeingWritten => _taken != _seen;

    /// <summary>Looks. True once for each change; the first look of all finds one.</summary>
    public bool HasChanged()
    {
        var now = FileStamp.Of(path);
        var before = _seen;
        _seen = now;
        if (_taken == now || (_taken is not null && now != before))
        {
            return false;
        }

        _taken = now;
        return true;
    }

    /// <summary>The reader starts over: the next check finds a change.</summary>
    public void Anew() => _taken = null;
}
