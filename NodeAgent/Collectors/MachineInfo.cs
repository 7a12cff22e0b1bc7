namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// Describes the host. Any value can change while the agent runs, for example when a VM is resized, the OS is upgraded or the clock is
/// adjusted.
/// </summary>
/// <param name="Os">The operating system name, such as "Debian GNU/Linux 12 (bookworm)".</param>
/// <param name="Kernel">The kernel release, such as "6.1.0-18-amd64".</param>
/// <param name="Cores">The number of online cores, including those that this process cannot use.</param>
/// <param name="MemoryBytes">The total memory, or 0 if unknown.</param>
/// <param name="BootTimeMs">The boot time in Unix milliseconds according to the current clock, or 0 if unknown.</param>
internal sealed record MachineInfo(string Os, string Kernel, int Cores, long MemoryBytes, long BootTimeMs)
{
    // The maximum boot time drift allowed between two readings. Clock slewing adjusts the clock by less than this amount per minute.
    private const long ClockToleranceMs = 2000;

    /// <summary>A value that changes with every boot, or empty if the operating system provides none.</summary>
    public string BootId { get; init; } = "";

    public bool IsEquivalentTo(MachineInfo other) =>
        Math.Abs(other.BootTimeMs - BootTimeMs) < ClockToleranceMs && other with { BootTimeMs = BootTimeMs } == this;
}
