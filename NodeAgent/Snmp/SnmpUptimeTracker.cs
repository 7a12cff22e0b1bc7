namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Detects restarts from sysUpTime, which counts hundredths of a second in 32 bits and wraps after 497 days.</summary>
internal sealed class SnmpUptimeTracker(TimeProvider timeProvider)
{
    private const int MillisecondsPerTick = 10;

    // Allows for response delays and cached values.
    private static readonly TimeSpan WrapTolerance = TimeSpan.FromMinutes(1);

    private long _timestamp;
    private uint _ticks;

    /// <summary>Gets the uptime including the wraps that were observed, or null if the device does not report it.</summary>
    public TimeSpan? Uptime { get; private set; }

    public int RestartCount { get; private set; }

    public void Update(SnmpValue sysUpTime)
    {
        if (sysUpTime.Number is not { } number)
        {
            Uptime = null;
            return;
        }

        var ticks = (uint)number;
        var reported = ToTimeSpan(ticks);
        if (Uptime is null)
        {
            Uptime = reported;
        }
        else
        {
            var elapsed = timeProvider.GetElapsedTime(_timestamp);
            var increase = ToTimeSpan(unchecked(ticks - _ticks));

            // After an outage, the uptime of a restarted device can exceed the last value, but it is shorter than the outage.
            var hasRestarted = ticks < _ticks ? (increase - elapsed).Duration() > WrapTolerance + (elapsed / 100) : reported < elapsed;
            Uptime = hasRestarted ? reported : Uptime + increase;
            RestartCount += hasRestarted ? 1 : 0;
        }

        _ticks = ticks;
        _timestamp = timeProvider.GetTimestamp();
    }

    private static TimeSpan ToTimeSpan(uint ticks) => TimeSpan.FromMilliseconds((long)ticks * MillisecondsPerTick);
}
