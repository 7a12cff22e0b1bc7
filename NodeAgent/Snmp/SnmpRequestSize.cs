namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Adapts the number of values per request to the limits of the device and the network path.</summary>
internal sealed class SnmpRequestSize
{
    // This many counters fit in one Ethernet frame, even with an SNMPv3 header. Firewalls often drop fragments.
    private const int DefaultMaxValues = 48;

    // At or below this size, a timeout does not reduce the request size.
    private const int SmallRequestValues = 8;

    // Increase the size periodically, because a reduction may have been caused by transient packet loss.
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
