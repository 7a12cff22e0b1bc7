namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Recognizes the programs that the agent's helper runs. Samples identify a process only by its name.</summary>
internal static class HelperPrograms
{
    /// <param name="hasPackageChanges">Whether packages changed. The helper only simulates upgrades, so someone else has run them.</param>
    public static bool IsRunByAgent(string name, bool hasPackageChanges) => name.Split(' ') switch
    {
        ["apt-get" or "dnf" or "dnf5" or "apk", ..] or [_, "dnf", ..] => !hasPackageChanges,
        ["smartctl" or "dmsetup" or "journalctl", ..] => true,
        _ => false,
    };
}
