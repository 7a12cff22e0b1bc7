using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Maps the supplies of Printer-MIB (RFC 3805) and the printer's error state to metrics.</summary>
internal static class PrinterMib
{
    public const int MaxSupplies = 32;
    public const string StatusMetric = "hw.printer.status";
    public const string SupplyLevelMetric = "hw.printer.supply.level";

    private const int MaxNameChars = 100;
    private const int PercentUnit = 19;

    private static readonly SnmpOid Description = SnmpOid.Parse("1.3.6.1.2.1.43.11.1.1.6");
    private static readonly SnmpOid SupplyUnit = SnmpOid.Parse("1.3.6.1.2.1.43.11.1.1.7");
    private static readonly SnmpOid MaxCapacity = SnmpOid.Parse("1.3.6.1.2.1.43.11.1.1.8");
    private static readonly SnmpOid Level = SnmpOid.Parse("1.3.6.1.2.1.43.11.1.1.9");
    private static readonly SnmpOid DetectedErrorState = SnmpOid.Parse("1.3.6.1.2.1.25.3.5.1.2");

    // The first octet of hrPrinterDetectedErrorState (RFC 2790), in which bit 0 is the most significant bit.
    private static readonly (string State, int Mask)[] ErrorStates =
        [("no_paper", 0x40), ("low_toner", 0x20), ("no_toner", 0x10), ("door_open", 0x08), ("jammed", 0x04), ("service_requested", 0x01)];

    public static IReadOnlyList<SnmpOid> Columns { get; } = [Description, SupplyUnit, MaxCapacity, Level, DetectedErrorState];

    public static void AddReadings(SnmpTable table, ReadingsBuilder readings, SnmpWarnings warnings)
    {
        var names = new SnmpNameSet();
        var supplies = table.GetRows(Level).Select(index => (Index: index, Name: names.AddUnique(GetName(table, index)))).ToList();
        warnings.ApplyLimit(supplies, MaxSupplies, "printer supplies", supply => supply.Name);
        foreach (var (index, name) in supplies)
        {
            readings.AddGauge(SupplyLevelMetric, "1", -4, GetLevel(table, index), ("device", name));
        }

        if (table.GetScalar(DetectedErrorState) is { Type: SnmpType.OctetString } errors)
        {
            foreach (var (state, mask) in ErrorStates)
            {
                var isActive = errors.Bytes is [var bits, ..] && (bits & mask) != 0;
                readings.AddGauge(StatusMetric, "1", 0, isActive ? 1 : 0, ("device", "printer"), ("state", state));
            }
        }
    }

    private static string GetName(SnmpTable table, SnmpOid index) =>
        table.Get(Description, index).GetText(MaxNameChars) is { Length: > 0 } name ? name : "supply";

    // The level of a waste container is its remaining space, so a low level always needs attention. Negative values mean "unlimited",
    // "unknown" and "some remaining".
    private static long GetLevel(SnmpTable table, SnmpOid index)
    {
        var capacity = table.Get(MaxCapacity, index).Number is > 0 and { } max ? max
            : table.Get(SupplyUnit, index).Number == PercentUnit ? 100
            : 0;
        return table.Get(Level, index).Number switch
        {
            0 => 0,
            > 0 and { } level => PermyriadMath.FromRatio(Math.Min(level, capacity), capacity),
            _ => MetricValue.Missing,
        };
    }
}
