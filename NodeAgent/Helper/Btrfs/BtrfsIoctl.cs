using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Helper.Btrfs;

/// <summary>
/// Wraps the requests from linux/btrfs.h that need no privileges other than read access to the mount point. Paths are null-terminated.
/// </summary>
internal static partial class BtrfsIoctl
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
    private const int MaxDeviceIdField = 0;
    private const int FlagsField = 6;
    private const int GenerationField = 7;
    private const int FileSystemInfoLength = 128;

    // BTRFS_FS_INFO_FLAG_GENERATION, EACCES and EROFS.
    private const int GenerationFlag = 2;
    private const int AccessDenied = 13;
    private const int ReadOnlyFileSystem = 30;

    // O_RDONLY | O_NONBLOCK | O_CLOEXEC
    private const int OpenFlags = 0x80800;

    // Device IDs are assigned in sequence. The limit guards against a corrupted value.
    private const int MaxDeviceId = 10_000;

    public static bool IsDenied(byte[] path) => Send(path, FileSystemInfoRequest, stackalloc long[FileSystemInfoLength]) == AccessDenied;

    /// <summary>Returns null if the request fails. The kernel answers from memory, even if a disk hangs.</summary>
    public static BtrfsInfo? GetInfo(byte[] path)
    {
        Span<long> fields = stackalloc long[FileSystemInfoLength];
        fields.Clear();
        fields[FlagsField] = GenerationFlag;
        if (Send(path, FileSystemInfoRequest, fields) != 0)
        {
            return null;
        }

        var unallocatedBytes = new Dictionary<long, long>();
        for (var id = 1; id <= Math.Min(fields[MaxDeviceIdField], MaxDeviceId); id++)
        {
            if (GetUnallocatedBytes(path, id) is { } bytes)
            {
                unallocatedBytes[id] = bytes;
            }
        }

        return new BtrfsInfo(fields[GenerationField], unallocatedBytes);
    }

    /// <summary>Requests a commit of the running transaction, if any, and returns whether it was refused. This call can block.</summary>
    public static bool IsCommitRefused(byte[] path) => Send(path, StartSyncRequest, stackalloc long[1]) == ReadOnlyFileSystem;

    private static long? GetUnallocatedBytes(byte[] path, long deviceId)
    {
        Span<long> fields = stackalloc long[DeviceInfoLength];
        fields.Clear();
        fields[DeviceIdField] = deviceId;
        return Send(path, DeviceInfoRequest, fields) == 0 ? fields[TotalBytesField] - fields[BytesUsedField] : null;
    }

    /// <summary>Returns 0 or the error number. The mount point is not kept open, because that would prevent an unmount.</summary>
    private static int Send(byte[] path, uint request, Span<long> argument)
    {
        var fd = open(path, OpenFlags);
        if (fd < 0)
        {
            return Marshal.GetLastPInvokeError();
        }

        var error = ioctl(fd, request, argument) >= 0 ? 0 : Marshal.GetLastPInvokeError();
        _ = close(fd);
        return error;
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int open(ReadOnlySpan<byte> path, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int ioctl(int fd, nuint request, Span<long> argument);

    [LibraryImport("libc")]
    private static partial int close(int fd);
}
