using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Btrfs;

/// <summary>Wraps the requests from linux/btrfs.h that need no privileges other than read access to the mount point.</summary>
internal static class BtrfsIoctl
{
    private const uint StartSyncRequest = 0x80089418;
    private const uint DeviceInfoRequest = 0xD000941E;
    private const uint FileSystemInfoRequest = 0x8400941F;

    // Field offsets and size of struct btrfs_ioctl_dev_info_args, in 64-bit words.
    private const int DeviceIdField = 0;
    private const int BytesUsedField = 3;
    private const int TotalBytesField = 4;
    private const int DeviceInfoLength = 512;

    // Field offsets and size of struct btrfs_ioctl_fs_info_args, in 64-bit words.
    private const int FlagsField = 6;
    private const int GenerationField = 7;
    private const int FileSystemInfoLength = 128;

    // BTRFS_FS_INFO_FLAG_GENERATION, EACCES and EROFS.
    private const int GenerationFlag = 2;
    private const int AccessDenied = 13;
    private const int ReadOnlyFileSystem = 30;

    public static bool IsDenied(Mount mount) => Send(mount, FileSystemInfoRequest, stackalloc long[FileSystemInfoLength]) == AccessDenied;

    /// <summary>Returns the number of bytes on a device that are not allocated to a chunk, or null if the request fails.</summary>
    public static long? GetUnallocatedBytes(Mount mount, long deviceId)
    {
        Span<long> fields = stackalloc long[DeviceInfoLength];
        fields.Clear();
        fields[DeviceIdField] = deviceId;
        return Send(mount, DeviceInfoRequest, fields) == 0 ? fields[TotalBytesField] - fields[BytesUsedField] : null;
    }

    /// <summary>Returns the number of the latest transaction, or null if the request fails.</summary>
    public static long? GetGeneration(Mount mount)
    {
        Span<long> fields = stackalloc long[FileSystemInfoLength];
        fields.Clear();
        fields[FlagsField] = GenerationFlag;
        return Send(mount, FileSystemInfoRequest, fields) == 0 ? fields[GenerationField] : null;
    }

    /// <summary>Requests a commit of the running transaction, if any, and returns whether it was refused. This call can block.</summary>
    public static bool IsCommitRefused(Mount mount) => Send(mount, StartSyncRequest, stackalloc long[1]) == ReadOnlyFileSystem;

    /// <summary>Returns 0 or the error number. The mount point is not kept open, because that would prevent an unmount.</summary>
    private static int Send(Mount mount, uint request, Span<long> argument)
    {
        var fd = NativeMethods.Open(mount.Path, nonBlocking: true);
        if (fd < 0)
        {
            return Marshal.GetLastPInvokeError();
        }

        var error = NativeMethods.TryControl(fd, request, argument) ? 0 : Marshal.GetLastPInvokeError();
        NativeMethods.Close(fd);
        return error;
    }
}
