using System.Runtime.InteropServices;

namespace ClusterMonitor.Seed.Storage;

/// <summary>The size of a file system, in bytes.</summary>
/// <param name="Available">The free space that this process can use, which excludes reserves and considers quotas.</param>
internal readonly partial record struct DiskSpace(long Total, long Free, long Available)
{
    /// <exception cref="IOException">The directory does not exist or cannot be accessed.</exception>
    public static DiskSpace Read(string directory)
    {
        if (!OperatingSystem.IsWindows())
        {
            var drive = new DriveInfo(directory);
            return new DiskSpace(drive.TotalSize, drive.TotalFreeSpace, drive.AvailableFreeSpace);
        }

        // DriveInfo uses only the drive letter, so it rejects network shares and ignores volumes that are mounted in a folder. The name of
        // a share must end in a backslash.
        if (!GetDiskFreeSpace(Path.TrimEndingDirectorySeparator(directory) + '\\', out var available, out var total, out _))
        {
            throw new IOException($"cannot read the free space of {directory}: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        // With a quota, only the available space refers to the same limit as the total.
        return new DiskSpace(total, available, available);
    }

    [LibraryImport("kernel32", EntryPoint = "GetDiskFreeSpaceExW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetDiskFreeSpace(string directory, out long available, out long total, out long free);
}
