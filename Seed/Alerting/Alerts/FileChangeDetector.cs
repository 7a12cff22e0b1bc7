namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>
/// Detects file changes by polling. Editors may truncate a file before writing it, so a change is only reported after two consecutive polls
/// see the same state.
/// </summary>
/// <param name="path">The file to poll, which does not have to exist.</param>
internal sealed class FileChangeDetector(string path)
{
    private FileStamp? _acceptedStamp;
    private FileStamp _lastStamp;

    /// <summary>Whether the file existed at the last poll.</summary>
    public bool Exists => _lastStamp != default;

    /// <summary>Whether a change has been observed but not reported yet.</summary>
    public bool HasPendingChange => _acceptedStamp != _lastStamp;

    /// <summary>Polls the file. Returns true on the first call and once for each subsequent change.</summary>
    public bool HasChanged()
    {
        var current = GuardedFile.GetStamp(path);
        var previous = _lastStamp;
        _lastStamp = current;
        if (_acceptedStamp == current || (_acceptedStamp is not null && current != previous))
        {
            return false;
        }

        _acceptedStamp = current;
        return true;
    }

    /// <summary>Causes the next poll to report a change.</summary>
    public void Reset() => _acceptedStamp = null;
}
