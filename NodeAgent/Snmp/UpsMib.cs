using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Maps UPS-MIB (RFC 1628) to the same metrics as <see cref="UpsCollector"/>.</summary>
internal static class UpsMib
{
    public const string Device = "ups";

    private const int BatteryNormal = 2;
    private const int BatteryLow = 3;
    private const int BatteryDepleted = 4;
    private const int SourceNone = 2;
    private const int SourceBypass = 4;
    private const int SourceBattery = 5;
    private const int TestInProgress = 5;
    private const uint CommunicationsLostAlarm = 20;

    // Well below any mains voltage.
    private const int MinInputVolts = 50;

    // upsAlarmBatteryBad, TempBad, OutputBad, OutputOverload, ChargerFailed, FanFailure, FuseFailure, GeneralFault and
    // DiagnosticTestFailed. InputBad and BypassBad describe the mains supply, so they are also active during an ordinary outage.
    private static readonly uint[] FaultAlarms = [1, 5, 7, 8, 13, 16, 17, 18, 19];

    private static readonly SnmpOid BatteryStatus = SnmpOid.Parse("1.3.6.1.2.1.33.1.2.1");
    private static readonly SnmpOid MinutesRemaining = SnmpOid.Parse("1.3.6.1.2.1.33.1.2.3");
    private static readonly SnmpOid ChargeRemaining = SnmpOid.Parse("1.3.6.1.2.1.33.1.2.4");
    private static readonly SnmpOid InputVoltage = SnmpOid.Parse("1.3.6.1.2.1.33.1.3.3.1.3");
    private static readonly SnmpOid OutputSource = SnmpOid.Parse("1.3.6.1.2.1.33.1.4.1");
    private static readonly SnmpOid OutputPercentLoad = SnmpOid.Parse("1.3.6.1.2.1.33.1.4.4.1.5");
    private static readonly SnmpOid AlarmDescr = SnmpOid.Parse("1.3.6.1.2.1.33.1.6.2.1.2");
    private static readonly SnmpOid WellKnownAlarms = SnmpOid.Parse("1.3.6.1.2.1.33.1.6.3");
    private static readonly SnmpOid TestResultsSummary = SnmpOid.Parse("1.3.6.1.2.1.33.1.7.3");

    public static IReadOnlyList<SnmpOid> Columns { get; } =
        [BatteryStatus, MinutesRemaining, ChargeRemaining, InputVoltage, OutputSource, OutputPercentLoad, AlarmDescr, TestResultsSummary];

    public static (string, string)[] Attributes { get; } = [("type", "ups"), ("device", Device)];

    public static void AddReadings(SnmpTable table, ReadingsBuilder readings)
    {
        if (table.IsEmpty)
        {
            return;
        }

        // After the network card loses contact with the UPS, it keeps reporting the last values.
        var alarms = table.GetColumn(AlarmDescr).Select(alarm => alarm.Value.Oid.GetChildId(WellKnownAlarms)).OfType<uint>().ToList();
        var isStale = alarms.Contains(CommunicationsLostAlarm);
        if (isStale)
        {
            table = new SnmpTable(Columns);
        }

        var battery = table.GetScalar(BatteryStatus).Number;
        var source = table.GetScalar(OutputSource).Number;

        // A self-test runs on battery. The input voltage ensures that a stale test status does not mask an outage.
        var isTesting = table.GetScalar(TestResultsSummary).Number == TestInProgress
            && table.GetColumn(InputVoltage).Exists(line => line.Value.Number >= MinInputVolts);
        var isOutage = source is null ? (bool?)null : source == SourceBattery && !isTesting;

        // Devices report unknown values as -1, or as zero minutes with a normal battery.
        var charge = table.GetScalar(ChargeRemaining).Number;
        var minutes = table.GetScalar(MinutesRemaining).Number;
        var hasRuntime = minutes is > 0 and <= int.MaxValue || (minutes == 0 && battery != BatteryNormal);
        var load = table.GetColumn(OutputPercentLoad).Select(line => line.Value.Number).Where(n => n is >= 0 and <= 200).Max();
        readings.AddGauge("hw.battery.charge", "1", -4, charge is >= 0 and <= 100 ? 100 * charge.Value : MetricValue.Missing, Attributes);
        readings.AddGauge("hw.battery.time_left", "s", 0, hasRuntime ? 60 * minutes!.Value : MetricValue.Missing, Attributes);
        readings.AddGauge("hw.ups.utilization", "1", -4, 100 * load ?? MetricValue.Missing, Attributes);
        readings.AddStatus("ups", Device, "discharging", isOutage);

        // Ignore a low battery while it is recharging.
        readings.AddStatus("ups", Device, "low", battery is null ? null : battery is BatteryLow or BatteryDepleted && isOutage != false);

        var isDegraded = (source is SourceNone or SourceBypass && !isTesting) || load > 100 || alarms.Exists(FaultAlarms.Contains);
        readings.AddHealth("ups", Device, isStale ? HardwareState.Failed : isDegraded ? HardwareState.Degraded : HardwareState.Good);
    }
}
