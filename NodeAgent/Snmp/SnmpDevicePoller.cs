using ClusterMonitor.NodeAgent.Collectors;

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
    private static readonly SnmpOid SysObjectId = SnmpOid.Parse("1.3.6.1.2.1.1.2.0");
    private static readonly SnmpOid SysUpTime = SnmpOid.Parse("1.3.6.1.2.1.1.3.0");
    private static readonly SnmpOid SysName = SnmpOid.Parse("1.3.6.1.2.1.1.5.0");

    private readonly MibSource _ups = new("UPS-MIB", UpsMib.Columns, (table, readings, _) => UpsMib.AddReadings(table, readings));
    private readonly MibSource _printer = new("Printer-MIB", PrinterMib.Columns, PrinterMib.AddReadings);
    private readonly MibSource _hostResources = new("HOST-RESOURCES-MIB", HostResourcesMib.Columns, HostResourcesMib.AddReadings);
    private readonly MibSource? _customOids = target.Profiles.Oids.Count > 0 ? MibSource.FromOids(target.Profiles.Oids) : null;
    private readonly ISnmpSecurityModel _security = ISnmpSecurityModel.Create(target, timeProvider);
    private readonly SnmpRequestSize _requestSize = new();
    private readonly SnmpUptimeTracker _uptime = new(timeProvider);
    private readonly InterfaceMib _interfaces = new(timeProvider, target.Version);
    private readonly MibTracker _interfaceTracker = new(InterfaceMibName);
    private SnmpOid _sysObjectId = new([]);
    private MibSource? _profile;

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
        var description = (await client.GetAsync(SysDescr).ConfigureAwait(false)).GetText(MaxTextChars);

        var warnings = new SnmpWarnings();
        var interfaces = target.ExcludedMibs.Contains(InterfaceMibName)
            ? new SnmpTable(InterfaceMib.Columns)
            : await client.WalkAsync(InterfaceMib.Columns, warnings).ConfigureAwait(false);
        var centiseconds = _uptime.Uptime?.Ticks / (10 * TimeSpan.TicksPerMillisecond);
        var ports = new List<SnmpSeries>();
        var portStates = _interfaces.AddSeries(interfaces, _uptime.RestartCount, centiseconds, ports, warnings);
        ports = _interfaceTracker.RecordWalk(interfaces, ports, warnings);

        await SelectProfileAsync(client, warnings).ConfigureAwait(false);

        // HOST-RESOURCES-MIB is polled last, because an unresponsive network mount can block the storage table walk until the timeout.
        MibSource[] sources = [.. new[] { _ups, _printer, _customOids, _profile, _hostResources }.OfType<MibSource>()
            .Where(source => !target.ExcludedMibs.Contains(source.Name))];
        var optional = new SnmpSeriesMerger();
        List<string> sourceNames = ports.Count > 0 ? [InterfaceMibName] : [];
        foreach (var source in sources)
        {
            var sourceSeries = await source.ReadAsync(client, warnings).ConfigureAwait(false);
            optional.Add(sourceSeries);
            if (sourceSeries.Count > 0 || source == _profile)
            {
                sourceNames.Add(source.Name);
            }
        }

        List<SnmpSeries> series = [new(SystemMetrics.Uptime, centiseconds ?? MetricValue.Missing), .. ports, .. optional.Series];
        var errors = sources.Select(source => source.Tracker.Error).Prepend(_interfaceTracker.Error).OfType<CollectorError>().ToList();
        if (interfaces.IsEmpty && series.Count == 1 && warnings.Count == 0 && errors.Count == 0 && target.ExcludedMibs.Count == 0)
        {
            warnings.Add("the device exposes none of the supported MIBs; check that its SNMP view includes 1.3.6.1.2.1");
        }

        if (DeviceCoverage.IsUnmonitoredUps(description, series) && !target.ExcludedMibs.Contains(_ups.Name))
        {
            warnings.Add("this UPS does not report its battery state, so ups-on-battery cannot fire; enable UPS-MIB or add a profile");
        }

        var isUnmatched = _profile is null && target.Profiles.Name == SnmpProfileOptions.Auto && !_sysObjectId.Parts.IsEmpty;
        return new SnmpPollResult(name.GetText(MaxTextChars), description, _uptime.Uptime, series, warnings)
        {
            Errors = [.. errors, .. warnings.LimitErrors],
            Ports = portStates,
            Coverage = DeviceCoverage.Describe(series, sourceNames) + (isUnmatched ? $"; no profile for sysObjectID {_sysObjectId}" : ""),
        };
    }

    // A profile stays selected until sysObjectID changes, so that missing objects are reported as an error instead of resolving alerts.
    private async Task SelectProfileAsync(SnmpClient client, SnmpWarnings warnings)
    {
        var options = target.Profiles;
        if (options.Name != SnmpProfileOptions.Auto)
        {
            _profile ??= options.AllProfiles.FirstOrDefault(p => p.Name == options.Name) is { } named ? MibSource.FromProfile(named) : null;
            return;
        }

        try
        {
            var value = await client.GetAsync(SysObjectId).ConfigureAwait(false);
            if (value.Type == SnmpType.ObjectIdentifier && value.Oid.CompareTo(_sysObjectId) != 0)
            {
                _sysObjectId = value.Oid;
                _profile = null;
            }

            foreach (var profile in options.AllProfiles.Where(p => _profile is null && p.Matches(_sysObjectId)))
            {
                if (profile.ProbeOid is not { } probe || (await client.GetAsync(probe).ConfigureAwait(false)).Exists)
                {
                    _profile = MibSource.FromProfile(profile);
                }
            }
        }
        catch (SnmpException e)
        {
            warnings.Add($"cannot select a profile: {e.Message}");
        }
    }
}
