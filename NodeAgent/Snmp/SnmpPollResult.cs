namespace ClusterMonitor.NodeAgent.Snmp;

/// <param name="Value">The stored integer for the descriptor's scale, or <see cref="MetricValue.Missing"/>.</param>
internal readonly record struct SnmpSeries(MetricDescriptor Descriptor, long Value);

/// <param name="Name">The sysName, or an empty string.</param>
/// <param name="Description">The sysDescr as a single line, or an empty string.</param>
/// <param name="Uptime">Null if the device does not report sysUpTime.</param>
/// <param name="Series">
/// Unique series in a stable order. Counters only increase, but their totals are comparable only between results of the same poller.
/// </param>
/// <param name="Warnings">Messages about omitted or potentially inaccurate data.</param>
internal sealed record SnmpPollResult(
    string Name, string Description, TimeSpan? Uptime, IReadOnlyList<SnmpSeries> Series, IReadOnlyList<string> Warnings)
{
    /// <summary>Gets the MIBs that repeatedly could not be read, each with the reason.</summary>
    public IReadOnlyList<CollectorError> Errors { get; init; } = [];

    /// <inheritdoc cref="DeviceReading.Coverage"/>
    public string Coverage { get; init; } = "";

    public PortStates Ports { get; init; } = new([], [], []);
}

/// <summary>The port names that the seed needs to track link state across pollers. See <see cref="DeviceReading.DownPorts"/>.</summary>
internal sealed record PortStates(List<string> Used, List<string> Disabled, HashSet<string> Down);
