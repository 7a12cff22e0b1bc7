namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>The reasons of a node that is up again after an unclean reboot.</summary>
internal static class RebootReasons
{
    public const string KernelCrash = "rebooted after a kernel crash";
    public const string Unclean = "rebooted without a clean shutdown";

    /// <summary>Returns null unless the agent process is the first one after an unclean reboot.</summary>
    public static string? Find(NodeHello hello) => hello.Interruptions.LastOrDefault() switch
    {
        { IsKernelCrash: true } => KernelCrash,
        { BootedMs: not 0, IsClean: false } => Unclean,
        _ => null,
    };
}
