namespace ClusterMonitor.Seed.Clustering.Replication;

/// <summary>The last known version of each peer seed.</summary>
internal sealed class PeerVersions
{
    private readonly Dictionary<string, (ulong Incarnation, string Version)> _versions = new(StringComparer.Ordinal);

    public void Record(string name, ulong incarnation, string version) => _versions[name] = (incarnation, version);

    /// <summary>Returns false if the version of the sending process is unknown, and must be taken from its status.</summary>
    public bool TryRecord(SeedHello hello)
    {
        // Seeds without a configuration store do not know the status request.
        if (hello.Version.Length > 0 || hello.Config is null)
        {
            Record(hello.Name, hello.Incarnation, hello.Version);
        }

        return _versions.TryGetValue(hello.Name, out var known) && known.Incarnation == hello.Incarnation;
    }

    /// <summary>Returns null unless the last known version of a seed is too old.</summary>
    public string? GetRefusal(string name) =>
        _versions.TryGetValue(name, out var known) ? MinimumVersion.Seed.GetRefusal(name, known.Version) : null;
}
