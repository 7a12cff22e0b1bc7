namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Adapts the number of values per request to what a device and the network path to it can handle.</summary>
internal sealed class SnmpRequestSize
{
    // This many counters fit in one Ethernet frame, even with an SNMPv3 header. Firewalls often drop fragments.
    private const int DefaultMaxValues = 48;

    // A request this small does not time out because of its size.
    private const int SmallRequestValues = 8;

    // Packet loss also reduces the size, so a reduction must not be permanent.
    private const int PollsBeforeIncrease = 10;

    private int _pollsSinceChange;

    public int MaxValues { get; private set; } = DefaultMaxValues;

    /// <summary>Limits requests to half the size of one that failed.</summary>
    public void Reduce(int failedValueCount)
    {
        MaxValues = Math.Max(1, failedValueCount / 2);
        _pollsSinceChange = 0;
    }

    public void OnTimeout(int valueCount)
    {
        if (valueCount > SmallRequestValues)
        {
            Reduce(valueCount);
        }
    }

    public void OnPollStarted()
    {
        if (++_pollsSinceChange >= PollsBeforeIncrease)
        {
            MaxValues = Math.Min(DefaultMaxValues, 2 * MaxValues);
            _pollsSinceChange = 0;
        }
    }
}
