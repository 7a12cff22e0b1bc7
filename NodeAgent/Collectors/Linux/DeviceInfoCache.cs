namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Caches /sys information by device name until <see cref="Clear"/> is called. The information rarely changes, and a host can have a
/// thousand virtual devices.
/// </summary>
internal sealed class DeviceInfoCache<T>(Func<string, T> load)
{
    // The kernel limits interface names to 15 bytes and disk names to 31 bytes.
    private const int MaxNameLength = 64;

    private readonly Dictionary<string, T> _cache = new(StringComparer.Ordinal);

    /// <summary>Returns the information for a device, given its raw kernel name.</summary>
    public T GetOrLoad(ReadOnlySpan<byte> name)
    {
        Span<char> text = stackalloc char[MaxNameLength];
        text = text[..Encoding.UTF8.GetChars(name[..Math.Min(name.Length, MaxNameLength)], text)];
        if (!_cache.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(text, out var info))
        {
            var key = text.ToString();
            _cache.Add(key, info = load(key));
        }

        return info;
    }

    public void Clear() => _cache.Clear();
}
