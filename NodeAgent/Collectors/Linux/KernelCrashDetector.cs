namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Finds the kernel logs that systemd-pstore.service(8) and kdump save after a kernel crash.</summary>
internal static class KernelCrashDetector
{
    private static readonly string[] Directories = ["/var/lib/systemd/pstore", "/var/crash"];

    // With EFI, the log is in pstore/TIME/COUNT.
    private static readonly EnumerationOptions Options = new() { RecurseSubdirectories = true, MaxRecursionDepth = 2 };

    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    public static bool HasCrashedSince(string root, long unixMs) => Directories
        .Select(directory => new DirectoryInfo(root + directory))
        .Where(directory => directory.Exists)
        .SelectMany(directory => directory.EnumerateFiles("*dmesg*", Options))
        .Any(file => file.Extension != ".crash" && file.LastWriteTimeUtc >= DateTime.UnixEpoch.AddMilliseconds(unixMs));
}
