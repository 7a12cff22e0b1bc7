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

    // The session allows three attempts, so the last one uses GETNEXT.
    private const int MaxBulkTimeouts = 2;

    // Retrying GETBULK can cost a quarter of the poll's timeout.
    private const int PollsBeforeBulkRetry = 100;

    private int _pollsSinceChange;
    private int _pollsWithoutBulk;
    private int _bulkTimeouts;

    /// <summary>Gets whether to use GETBULK, which some SNMPv2c devices silently discard.</summary>
    public bool CanUseBulk => _bulkTimeouts < MaxBulkTimeouts;

    public int MaxValues { get; private set; } = DefaultMaxValues;

    /// <summary>Limits requests to half the size of one that failed.</summary>
    public void Reduce(int failedValueCount)
    {
        MaxValues = Math.Max(1, failedValueCount / 2);
        _pollsSinceChange = 0;
    }

    public void OnBulkResponse() => _bulkTimeouts = 0;

    public void OnTimeout(int valueCount, bool isBulk)
    {
        // If GETNEXT also times out, the cause may be an outage, so GETBULK gets another attempt.
        _bulkTimeouts = isBulk ? _bulkTimeouts + 1 : Math.Min(_bulkTimeouts, MaxBulkTimeouts - 1);
        if (valueCount > SmallRequestValues)
        {
            Reduce(valueCount);
        }
    }

    public void OnPollStarted()
    {
        _pollsWithoutBulk = CanUseBulk ? 0 : _pollsWithoutBulk + 1;
        if (_pollsWithoutBulk >= PollsBeforeBulkRetry)
        {
            _bulkTimeouts = MaxBulkTimeouts - 1;
        }

        if (++_pollsSinceChange >= PollsBeforeIncrease)
        {
            MaxValues = Math.Min(DefaultMaxValues, 2 * MaxValues);
            _pollsSinceChange = 0;
        }
    }
}
