using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Helper.DiskScans;

/// <summary>The fields of struct statx that a scan uses. The layout is the same on all architectures. See statx(2).</summary>
[StructLayout(LayoutKind.Explicit, Size = 256)]
internal readonly struct FileStatus
{
    private const int TypeMask = 0xF000;
    private const int DirectoryType = 0x4000;
    private const int BlockBytes = 512;

    [FieldOffset(16)]
    public readonly uint Links;

    [FieldOffset(28)]
    public readonly ushort Mode;

    [FieldOffset(32)]
    public readonly ulong Inode;

    [FieldOffset(48)]
    public readonly long Blocks;

    [FieldOffset(112)]
    public readonly long ModifiedUnixSeconds;

    /// <summary>The major and minor number.</summary>
    [FieldOffset(136)]
    public readonly ulong Device;

    /// <summary>The first field of the mount's line in mountinfo. Linux 5.8 and later always set it, and older versions leave 0.</summary>
    [FieldOffset(144)]
    public readonly ulong MountId;

    public bool IsDirectory => (Mode & TypeMask) == DirectoryType;

    public long AllocatedBytes => Blocks * BlockBytes;
}

/// <summary>The system calls of a scan. They take null-terminated bytes, because .NET cannot open names that are not valid UTF-8.</summary>
internal static unsafe partial class ScanSyscalls
{
    public const int CurrentDirectory = -100; // AT_FDCWD
    public const int NotFound = 2; // ENOENT
    public const int NotDirectory = 20; // ENOTDIR

    private const int CloseOnExec = 0x80000; // O_CLOEXEC
    private const int NoFollowLink = 0x100; // AT_SYMLINK_NOFOLLOW
    private const int CachedWithoutAutomount = 0x4800; // AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT
    private const int BasicStats = 0x7ff; // STATX_BASIC_STATS
    private const int IdleIOPriority = 3 << 13; // IOPRIO_CLASS_IDLE
    private const int LowestNiceValue = 19;
    private const uint GetSubvolumeFlags = 0x80089419; // BTRFS_IOC_SUBVOL_GETFLAGS
    private const ulong ReadOnlySubvolume = 2; // BTRFS_SUBVOL_RDONLY

    private static readonly bool IsArm64 = RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    // O_DIRECTORY | O_NOFOLLOW
    private static readonly int DirectoryWithoutLink = IsArm64 ? 0xC000 : 0x30000;

    // Older C libraries have no wrappers for these calls.
    private static readonly int StatxNumber = IsArm64 ? 291 : 332;
    private static readonly int GetDirectoryEntriesNumber = IsArm64 ? 61 : 217;
    private static readonly int SetIOPriorityNumber = IsArm64 ? 30 : 251;

    public static int LastError => Marshal.GetLastPInvokeError();

    /// <summary>Applies only to the calling thread. If a call fails, the scan runs at normal priority.</summary>
    public static void UseIdlePriority()
    {
        _ = setpriority(which: 0, user: 0, LowestNiceValue);
        _ = syscall(SetIOPriorityNumber, 1, 0, IdleIOPriority, 0, 0);
    }

    /// <summary>Returns -1 if the name cannot be opened or is a symbolic link.</summary>
    public static int OpenDirectory(int parent, ReadOnlySpan<byte> name)
    {
        fixed (byte* path = name)
        {
            return openat(parent, path, DirectoryWithoutLink | CloseOnExec);
        }
    }

    /// <summary>Closing a directory that was only read cannot lose data, so errors are ignored.</summary>
    public static void Close(int directory) => _ = close(directory);

    /// <summary>Fills the buffer with linux_dirent64 records, and returns their length, or -1. See getdents(2).</summary>
    public static int ReadEntries(int directory, Span<byte> buffer)
    {
        fixed (byte* records = buffer)
        {
            return (int)syscall(GetDirectoryEntriesNumber, directory, (nint)records, buffer.Length, 0, 0);
        }
    }

    public static bool TryGetStatus(int parent, ReadOnlySpan<byte> name, bool followLink, out FileStatus status)
    {
        status = default;
        fixed (byte* path = name)
        fixed (FileStatus* result = &status)
        {
            var flags = CachedWithoutAutomount | (followLink ? 0 : NoFollowLink);
            return syscall(StatxNumber, parent, (nint)path, flags, BasicStats, (nint)result) == 0;
        }
    }

    /// <summary>Returns zeros if the call fails. See statvfs(3).</summary>
    public static (long UsedBytes, long SizeBytes, double Utilization) GetCapacity(int directory)
    {
        var fields = stackalloc long[24];
        if (fstatvfs(directory, fields) != 0)
        {
            return default;
        }

        var (blockBytes, usedBlocks, usedInodes) = (fields[1], fields[2] - fields[3], fields[5] - fields[6]);
        var usableBlocks = usedBlocks + fields[4];
        var utilization = Math.Max((double)usedBlocks / Math.Max(1, usableBlocks), (double)usedInodes / Math.Max(1, fields[5]));
        return (usedBlocks * blockBytes, fields[2] * blockBytes, utilization);
    }

    /// <summary>The directory must be on btrfs. The call requires no privileges.</summary>
    public static bool IsReadOnlySubvolume(int parent, ReadOnlySpan<byte> name)
    {
        var directory = OpenDirectory(parent, name);
        if (directory < 0)
        {
            return false;
        }

        ulong flags = 0;
        var isSubvolume = ioctl(directory, GetSubvolumeFlags, &flags) == 0;
        Close(directory);
        return isSubvolume && (flags & ReadOnlySubvolume) != 0;
    }

    /// <summary>Returns an empty span if the link cannot be read.</summary>
    public static ReadOnlySpan<byte> ReadLink(ReadOnlySpan<byte> link, Span<byte> buffer)
    {
        fixed (byte* path = link, target = buffer)
        {
            return buffer[..(int)Math.Max(0, readlink(path, target, buffer.Length))];
        }
    }

    [LibraryImport("libc")]
    private static partial int close(int descriptor);

    [LibraryImport("libc")]
    private static partial int fstatvfs(int descriptor, long* fields);

    [LibraryImport("libc")]
    private static partial int ioctl(int descriptor, nuint request, ulong* result);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int openat(int directory, byte* path, int flags);

    [LibraryImport("libc")]
    private static partial nint readlink(byte* path, byte* buffer, nint size);

    [LibraryImport("libc")]
    private static partial int setpriority(int which, int user, int priority);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint syscall(nint number, nint first, nint second, nint third, nint fourth, nint fifth);
}
