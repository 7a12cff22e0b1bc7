namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Converts a counter that can wrap or reset into a monotonic total, starting from the first reading.</summary>
internal sealed class SnmpCounter
{
    private SnmpValue _previous;
    private ulong _previousIncrease;
    private long _total = MetricValue.Missing;

    /// <summary>Prevents the next reading from being compared with the previous one.</summary>
    public void DiscardBaseline() => _previous = default;

    /// <summary>Returns the total, or <see cref="MetricValue.Missing"/> if the reading is not a number.</summary>
    /// <param name="wasReset">Whether the device has restarted since the previous reading.</param>
    /// <param name="maxIncrease">The largest plausible increase, which distinguishes a wrap from a reset that was not reported.</param>
    public long Update(SnmpValue reading, bool wasReset, ulong maxIncrease)
    {
        if (reading.Type != SnmpType.Counter64 && reading.Number is null)
        {
            // The next reading would otherwise be compared with one from before the reset.
            if (wasReset)
            {
                _previous = default;
            }

            return MetricValue.Missing;
        }

        var mask = reading.Type == SnmpType.Counter64 ? ulong.MaxValue : uint.MaxValue;
        reading = reading with { Bits = reading.Bits & mask };
        if (_total == MetricValue.Missing)
        {
            _total = (long)(reading.Bits & long.MaxValue);
        }
        else if (reading.Type == _previous.Type)
        {
            // Virtual interfaces can exceed their nominal speed, so allow up to twice the previous increase.
            _previousIncrease = GetIncrease(reading.Bits, mask, wasReset, Math.Max(maxIncrease, 2 * _previousIncrease));
            _total = (long)(((ulong)_total + _previousIncrease) & long.MaxValue);
        }

        _previous = reading;
        return _total;
    }

    private ulong GetIncrease(ulong current, ulong mask, bool wasReset, ulong maxIncrease)
    {
        // OS counters are not reset when only the SNMP service restarts, so a plausible increase is kept.
        if (current >= _previous.Bits)
        {
            return wasReset && current - _previous.Bits > maxIncrease ? 0 : current - _previous.Bits;
        }

        var increase = wasReset ? current : unchecked(current - _previous.Bits) & mask;
        return increase <= maxIncrease ? increase : 0;
    }
}
