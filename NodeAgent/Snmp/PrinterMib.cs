using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Maps the supplies of Printer-MIB (RFC 3805) to metrics.</summary>
internal static class PrinterMib
{
    public const int MaxSupplies = 32;

    private const int MaxNameChars = 100;
    private const int PercentUnit = 19;

    private static readonly SnmpOid Description = SnmpOid.Parse("1.3.6.1.2.1.43.11.1.1.6");
    private static readonly SnmpOid SupplyUnit = SnmpOid.Parse("1.3.6.1.2.1.43.11.1.1.7");
    private static readonly SnmpOid MaxCapacity = SnmpOid.Parse("1.3.6.1.2.1.43.11.1.1.8");
    private static readonly SnmpOid Level = SnmpOid.Parse("1.3.6.1.2.1.43.11.1.1.9");

    public static IReadOnlyList<SnmpOid> Columns { get; } = [Description, SupplyUnit, MaxCapacity, Level];

    public static void AddReadings(SnmpTable table, ReadingsBuilder readings, ICollection<string> warnings)
    {
        var names = new SnmpNameSet();
        var supplies = table.GetRows(Level).Select(index => (Index: index, Name: names.AddUnique(GetName(table, index)))).ToList();
        SnmpWarnings.ApplyLimit(supplies, MaxSupplies, "printer supplies", supply => supply.Name, warnings);
        foreach (var (index, name) in supplies)
        {
            readings.AddGauge("hw.printer.supply.level", "1", -4, GetLevel(table, index), ("device", name));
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
        return table.Get(Level, index).Number is >= 0 and { } level
            ? PermyriadMath.FromRatio(Math.Min(level, capacity), capacity)
            : MetricValue.Missing;
    }
}
