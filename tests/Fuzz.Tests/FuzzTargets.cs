using ClusterMonitor.Fuzz.Tests.Readers;

namespace ClusterMonitor.Fuzz.Tests;

internal static class FuzzTargets
{
    public static IReadOnlyList<IFuzzTarget> All { get; } =
    [
        new JournalRowFuzzTarget(), new StateRecoveryFuzzTarget(), new SampleBlockFuzzTarget(), ConfigFuzzTarget.HoconConfig,
        ConfigFuzzTarget.ChecksConfig, new SnmpFuzzTarget(), new PromQLFuzzTarget(),
    ];
}
