namespace ClusterMonitor.Seed.Web;

/// <summary>Finds the address at which other devices can reach a web UI that has no public URL. This type is thread-safe.</summary>
/// <param name="publicHost">The value of <c>monitor.seed.public-host</c>, if it is set.</param>
internal sealed class LinkHostResolver(IPAddress listenAddress, string? publicHost, TimeProvider time)
{
    /// <summary>Listing the interfaces is slow, but the network can come up or change its address while the seed runs.</summary>
    private static readonly TimeSpan CacheDuration = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private (string Host, long Timestamp)? _cached;

    public string GetHost()
    {
        if (!LocalAddressResolver.IsWildcard(listenAddress.ToString()))
        {
            return listenAddress.ToString();
        }

        if (publicHost is not null)
        {
            return publicHost;
        }

        lock (_lock)
        {
            if (_cached is not { } cached || time.GetElapsedTime(cached.Timestamp) >= CacheDuration)
            {
                // A phone often cannot resolve the name of a host on the LAN, so the address is preferred.
                _cached = cached = (LocalAddressResolver.GetPrimaryAddress() ?? Environment.MachineName, time.GetTimestamp());
            }

            return cached.Host;
        }
    }
}
