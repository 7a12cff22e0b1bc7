using System.Buffers.Binary;
using System.Security.Cryptography;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>Computes hashes of the per-seed configuration files that should be identical on all seeds.</summary>
/// <param name="files">The file paths, keyed by name.</param>
internal sealed class ConfigFileHasher(IReadOnlyDictionary<string, string> files)
{
    private readonly Dictionary<string, (FileStamp Stamp, ulong Hash)> _cache = [];

    /// <summary>Returns the hash of each file, reading only files that have changed. A missing file is treated as empty.</summary>
    public IEnumerable<KeyValuePair<string, ulong>> GetHashes()
    {
        foreach (var (name, path) in files)
        {
            var stamp = FileStamp.FromPath(path);
            if (!_cache.TryGetValue(name, out var cached) || cached.Stamp != stamp)
            {
                _cache[name] = cached = (stamp, ComputeHash(path));
            }

            yield return new(name, cached.Hash);
        }
    }

    private static ulong ComputeHash(string path)
    {
        try
        {
            return BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(File.Exists(path) ? File.ReadAllBytes(path) : []));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The actor that loads the file reports the error.
            return 0;
        }
    }
}
