using System.Net.NetworkInformation;

namespace ClusterMonitor.Seed.Tests.Fleet;

public sealed class RemoteContactTrackerTests
{
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);

    [Fact]
    public async Task A_delivery_to_another_host_is_a_contact()
    {
        var contacts = new RemoteContactTracker(_time);

        // The address is reserved for documentation (RFC 5737), and is only compared with the local ones.
        await contacts.RecordDeliveryAsync("203.0.113.7");
        _time.Advance(TimeSpan.FromSeconds(3));

        Assert.Equal(3_000, contacts.IdleMs);
    }

    [Fact]
    public async Task A_delivery_to_the_own_host_is_not_a_contact()
    {
        var contacts = new RemoteContactTracker(_time);
        var addresses = NetworkInterface.GetAllNetworkInterfaces().SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses);

        foreach (var host in addresses.Select(own => own.Address.ToString()).Concat(["localhost", "127.0.0.53", "0.0.0.0"]))
        {
            await contacts.RecordDeliveryAsync(host);
        }

        Assert.Null(contacts.IdleMs);
    }
}
