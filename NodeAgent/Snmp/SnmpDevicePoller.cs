using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>
/// Reads the metrics of one device. Keep one instance per device, because it holds the counter totals and the SNMPv3 keys. It holds no
/// socket between calls, and calls must not overlap. The caller resolves the host, so that it can apply its egress policy.
/// </summary>
internal sealed class SnmpDevicePoller(SnmpTarget target, TimeProvider timeProvider)
{
    private const int MaxTextChars = 255;
    private const string InterfaceMibName = "IF-MIB";

    private static readonly SnmpOid SysDescr = SnmpOid.Parse("1.3.6.1.2.1.1.1.0");
    private static readonly SnmpOid SysUpTime = SnmpOid.Parse("1.3.6.1.2.1.1.3.0");
    private static readonly SnmpOid SysName = SnmpOid.Parse("1.3.6.1.2.1.1.5.0");

    private readonly OptionalMib[] _optionalMibs =
    [
        new("UPS-MIB", UpsMib.Columns, (table, readings, _) => UpsMib.AddReadings(table, readings)),
        new("Printer-MIB", PrinterMib.Columns, PrinterMib.AddReadings),

        // Polled last, because an unresponsive network mount can block the storage table walk until the timeout.
        new("HOST-RESOURCES-MIB", HostResourcesMib.Columns, HostResourcesMib.AddReadings),
    ];

    private readonly ISnmpSecurityModel _security = ISnmpSecurityModel.Create(target, timeProvider);
    private readonly SnmpRequestSize _requestSize = new();
    private readonly SnmpUptimeTracker _uptime = new(timeProvider);
    private readonly InterfaceMib _interfaces = new(timeProvider);
    private readonly MibTracker _interfaceTracker = new(InterfaceMibName);

    public SnmpTarget Target => target;

    /// <summary>Reads only sysUpTime. Returns null if the device does not support it.</summary>
    /// <exception cref="SnmpException">The device cannot be read.</exception>
    public async Task<TimeSpan?> PingAsync(IPAddress address, CancellationToken cancellationToken)
    {
        using var session = new SnmpSession(target, address, _security, timeProvider, cancellationToken);
        _uptime.Update(await new SnmpClient(session, _requestSize).GetAsync(SysUpTime).ConfigureAwait(false));
        return _uptime.Uptime;
    }

    /// <summary>Reads all supported MIBs. A failure in a MIB other than IF-MIB is a warning.</summary>
    /// <param name="cancellationToken">Should allow more time than <see cref="SnmpTarget.Timeout"/>, or the failure reason is lost.</param>
    /// <exception cref="SnmpException">The device cannot be read.</exception>
    public async Task<SnmpPollResult> PollAsync(IPAddress address, CancellationToken cancellationToken)
    {
        using var session = new SnmpSession(target, address, _security, timeProvider, cancellationToken);
        var client = new SnmpClient(session, _requestSize);
        _requestSize.OnPollStarted();
        _uptime.Update(await client.GetAsync(SysUpTime).ConfigureAwait(false));
        var name = await client.GetAsync(SysName).ConfigureAwait(false);
        var description = await client.GetAsync(SysDescr).ConfigureAwait(false);

        var warnings = new List<string>();
        var interfaces = target.ExcludedMibs.Contains(InterfaceMibName)
            ? new SnmpTable(InterfaceMib.Columns)
            : await client.WalkAsync(InterfaceMib.Columns, warnings).ConfigureAwait(false);
        var centiseconds = _uptime.Uptime?.Ticks / (10 * TimeSpan.TicksPerMillisecond);
        var ports = new List<SnmpSeries>();
        var portStates = _interfaces.AddSeries(interfaces, _uptime.RestartCount, centiseconds, ports, warnings);
        ports = _interfaceTracker.RecordWalk(interfaces, ports, warnings);

        var optional = await ReadOptionalMibsAsync(client, warnings).ConfigureAwait(false);
        List<SnmpSeries> series = [new(SystemMetrics.Uptime, centiseconds ?? MetricValue.Missing), .. ports, .. optional];
        List<string> errors = [.. _optionalMibs.Select(mib => mib.Tracker.Error).Prepend(_interfaceTracker.Error).OfType<string>()];
        if (interfaces.IsEmpty && optional.Count == 0 && warnings.Count == 0 && errors.Count == 0 && target.ExcludedMibs.Count == 0)
        {
            warnings.Add("the device exposes none of the supported MIBs; check that its SNMP view includes 1.3.6.1.2.1");
        }

        return new SnmpPollResult(name.GetText(MaxTextChars), description.GetText(MaxTextChars), _uptime.Uptime, series, warnings)
        {
            Errors = errors,
            Ports = portStates,
        };
    }

    private async Task<List<SnmpSeries>> ReadOptionalMibsAsync(SnmpClient client, List<string> warnings)
    {
        var series = new List<SnmpSeries>();
        foreach (var mib in _optionalMibs.Where(m => !target.ExcludedMibs.Contains(m.Name)))
        {
            try
            {
                var table = await client.WalkAsync(mib.Columns, warnings).ConfigureAwait(false);
                var readings = new ReadingsBuilder();
                mib.AddReadings(table, readings, warnings);
                var values = readings.Metrics.Zip(readings.Values, (descriptor, value) => new SnmpSeries(descriptor, value));
                series.AddRange(mib.Tracker.RecordWalk(table, [.. values], warnings));
            }
            catch (SnmpException e)
            {
                series.AddRange(mib.Tracker.RecordFailure(e.Message, warnings));
            }
        }

        return series;
    }

    private sealed record OptionalMib(
        string Name, IReadOnlyList<SnmpOid> Columns, Action<SnmpTable, ReadingsBuilder, ICollection<string>> AddReadings)
    {
        public MibTracker Tracker { get; } = new(Name);
    }
}
