using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace ClusterMonitor.Seed.Fleet;

/// <summary>Tracks when the seed last reached another host, which shows that its network was working. This type is thread-safe.</summary>
internal sealed class RemoteContactTracker(TimeProvider clock)
{
    private readonly Lock _lock = new();
    private long? _lastContactTimestamp;

    /// <summary>Gets the time since the last contact, or null if there has been none.</summary>
    public long? IdleMs
    {
        get
        {
            lock (_lock)
            {
                return _lastContactTimestamp is { } timestamp ? (long)clock.GetElapsedTime(timestamp).TotalMilliseconds : null;
            }
        }
    }

    /// <summary>Records a contact with a host that is known to be remote.</summary>
    public void RecordContact() => Record(clock.GetTimestamp());

    /// <summary>Records that a host has accepted a message, unless it is the seed's own host.</summary>
    public async Task RecordDeliveryAsync(string host)
    {
        var timestamp = clock.GetTimestamp();
        if (!await IsLocalAsync(host).ConfigureAwait(false))
        {
            Record(timestamp);
        }
    }

    private static async Task<bool> IsLocalAsync(string host)
    {
        IPAddress[] addresses;
        try
        {
            addresses = IPAddress.TryParse(host, out var literal) ? [literal] : await Dns.GetHostAddressesAsync(host).ConfigureAwait(false);
        }
        catch (SocketException)
        {
            // A name that only a proxy can resolve is treated as remote.
            return false;
        }

        return addresses.Any(address => IPAddress.IsLoopback(address) || LocalAddressResolver.IsWildcard(address.ToString()))
            || NetworkInterface.GetAllNetworkInterfaces()
                .SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses)
                .Any(own => addresses.Contains(own.Address));
    }

    private void Record(long timestamp)
    {
        lock (_lock)
        {
            _lastContactTimestamp = Math.Max(timestamp, _lastContactTimestamp ?? timestamp);
        }
    }
}
