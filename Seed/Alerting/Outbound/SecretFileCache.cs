using System.Collections.Concurrent;

namespace ClusterMonitor.Seed.Alerting.Outbound;

/// <summary>Caches the last value of each receiver secret file, so that notifications continue if the file becomes unreadable.</summary>
internal static class SecretFileCache
{
    private static readonly ConcurrentDictionary<string, string?> ValuesByPath = new(StringComparer.Ordinal);

    /// <summary>Reads a file ahead of its first use. An error is reported when the secret is needed.</summary>
    public static void Preload(string path)
    {
        ValuesByPath.TryAdd(path, null);
        try
        {
            Read(new Secret("file:" + path), _ => null);
        }
        catch (SecretException)
        {
            ValuesByPath[path] = null;
        }
    }

    /// <exception cref="SecretException">The secret is missing, empty or unreadable.</exception>
    public static string Read(Secret secret, Func<string, string?> getEnvironmentVariable)
    {
        if (secret.FilePath is not { } path || !ValuesByPath.TryGetValue(path, out var lastValue))
        {
            return secret.Read(getEnvironmentVariable);
        }

        if (lastValue is not null && GuardedFile.GetStamp(path) == FileStamp.Unreadable)
        {
            return lastValue;
        }

        if (!GuardedFile.TryRun(path, () => secret.Read(getEnvironmentVariable), out var value))
        {
            return lastValue ?? throw new SecretException($"cannot read secret {secret.Reference}: the file system is not responding");
        }

        return ValuesByPath[path] = value;
    }
}
