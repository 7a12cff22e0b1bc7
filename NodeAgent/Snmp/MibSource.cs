using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Reads one MIB or profile of a device. A failure affects only the series of this source.</summary>
internal sealed class MibSource(
    string name,
    MibTracker tracker,
    Func<SnmpClient, SnmpWarnings, Task<SnmpTable>> readTable,
    Action<SnmpTable, ReadingsBuilder, SnmpWarnings> addReadings)
{
    public MibSource(string name, IReadOnlyList<SnmpOid> columns, Action<SnmpTable, ReadingsBuilder, SnmpWarnings> addReadings)
        : this(name, new MibTracker(name), (client, warnings) => client.WalkAsync(columns, warnings), addReadings)
    {
    }

    public string Name => name;

    public MibTracker Tracker => tracker;

    public static MibSource FromProfile(SnmpProfile profile)
    {
        var mib = new ProfileMib(profile.Mappings);
        var name = $"profile {profile.Name}";

        // Built-in profiles contain no table cells, and most devices lack some of their columns.
        var readInstances = !SnmpProfile.BuiltIn.Contains(profile);
        return new MibSource(
            name,
            new MibTracker(name, "to stop polling it, set the check's profile to none"),
            (client, warnings) => mib.ReadAsync(client, readInstances, warnings),
            (table, readings, warnings) =>
            {
                mib.AddReadings(table, readings, warnings);
                if (readings.Metrics.Count == 0)
                {
                    warnings.Add($"the device has no values for {name}; check that its SNMP view includes 1.3.6.1.4.1");
                }
            });
    }

    public static MibSource FromOids(IReadOnlyList<OidMapping> mappings)
    {
        const string SourceName = "custom OIDs";
        var mib = new ProfileMib(mappings);
        return new MibSource(
            SourceName,
            new MibTracker(SourceName, "to stop polling them, remove the check's oids setting"),
            (client, warnings) => mib.ReadAsync(client, readInstances: true, warnings),
            (table, readings, warnings) =>
            {
                mib.AddReadings(table, readings, warnings);
                if (mib.GetUnmatchedNames(table) is { Count: > 0 } names)
                {
                    warnings.Add($"the device has no usable value for these custom OIDs: {SnmpWarnings.FormatNames(names)}");
                }
            });
    }

    public async Task<List<SnmpSeries>> ReadAsync(SnmpClient client, SnmpWarnings warnings)
    {
        try
        {
            var table = await readTable(client, warnings).ConfigureAwait(false);
            var readings = new ReadingsBuilder();
            addReadings(table, readings, warnings);
            var series = readings.Metrics.Zip(readings.Values, (descriptor, value) => new SnmpSeries(descriptor, value));
            return tracker.RecordWalk(table, [.. series], warnings);
        }
        catch (SnmpException e)
        {
            return tracker.RecordFailure(e.Message, warnings);
        }
    }
}
