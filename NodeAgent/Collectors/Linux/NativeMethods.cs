using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Helper;
using Microsoft.Win32.SafeHandles;

[assembly: DisableRuntimeMarshalling]

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>The result of statvfs(3). Block counts are in units of <see cref="BlockBytes"/>.</summary>
internal readonly record struct FileSystemSize(
    long BlockBytes, long Blocks, long FreeBlocks, long AvailableBlocks, long Inodes, long FreeInodes)
{
    /// <summary>Gets the ID of the file system, or 0 if its type has none.</summary>
    public ulong Id { get; init; }

    /// <summary>
    /// Reads the first nine fields of a struct statvfs. Values are clamped so that sizes in bytes cannot overflow. ZFS uses blocks of up to
    /// 16 MiB.
    /// </summary>
    public static FileSystemSize FromStatvfs(ReadOnlySpan<ulong> fields)
    {
        var blockBytes = (long)Math.Clamp(fields[1], 1, 1UL << 40);
        var maxBlocks = (ulong)(long.MaxValue / blockBytes);
        return new FileSystemSize(
            blockBytes,
            ClampBlocks(fields[2]),
            ClampBlocks(fields[3]),
            ClampBlocks(fields[4]),
            (long)Math.Min(fields[5], long.MaxValue),
            (long)Math.Min(fields[6], long.MaxValue))
        {
            Id = fields[8],
        };

        long ClampBlocks(ulong blocks) => (long)Math.Min(blocks, maxBlocks);
    }
}

/// <summary>Wraps system calls for which .NET has no allocation-free API.</summary>
internal static unsafe partial class NativeMethods
{
    // RLIMIT_NOFILE. See getrlimit(2).
    private const int RlimitNoFile = 7;

    // O_RDONLY | O_CLOEXEC. The value is the same on all architectures that .NET supports.
    private const int ReadOnlyCloseOnExec = 0x80000;

    // The system call numbers of statx(2), AT_FDCWD and EIO.
    private const int StatxOnX64 = 332;
    private const int StatxOnArm64 = 291;
    private const int AtCurrentDirectory = -100;
    private const int IOError = 5;

    /// <summary>Opens a null-terminated path for reading. Returns the file descriptor, or -1 on error.</summary>
    public static int Open(ReadOnlySpan<byte> path, bool nonBlocking = false)
    {
        fixed (byte* p = path)
        {
            return open(p, ReadOnlyCloseOnExec | (nonBlocking ? NonBlockingFile.OpenFlag : 0));
        }
    }

    /// <summary>
    /// Opens a file for reading without an advisory lock. File.OpenHandle fails if another process holds a lock, and any user can lock a
    /// readable file in /proc.
    /// </summary>
    /// <param name="nonBlocking">True to accept only a regular file, without waiting for the writer of a FIFO.</param>
    /// <exception cref="NotSupportedException">The file is not a regular file.</exception>
    /// <exception cref="IOException">The file cannot be opened. <see cref="Exception.HResult"/> is the errno value.</exception>
    public static SafeFileHandle OpenUnlocked(string path, bool nonBlocking = false)
    {
        var fd = Open([.. Encoding.UTF8.GetBytes(path), 0], nonBlocking);
        if (fd < 0)
        {
            var error = Marshal.GetLastPInvokeError();
            throw new IOException($"cannot open {path}", hresult: error);
        }

        return nonBlocking ? NonBlockingFile.CreateHandle(fd) : new SafeFileHandle(fd, ownsHandle: true);
    }

    public static int GetMaxOpenFiles()
    {
        var limits = stackalloc ulong[2];
        return getrlimit(RlimitNoFile, limits) == 0 ? (int)Math.Min(limits[0], int.MaxValue) : 1024;
    }

    /// <summary>Returns the target of a link without accessing it, or null if the link cannot be read.</summary>
    public static string? ReadLink(string path)
    {
        var buffer = stackalloc byte[4096];
        fixed (byte* p = Encoding.UTF8.GetBytes(path + '\0'))
        {
            return readlink(p, buffer, 4096) is >= 0 and var length ? Encoding.UTF8.GetString(buffer, (int)length) : null;
        }
    }

    /// <summary>Looks up an account through NSS, which can block. Returns null if it does not exist or the lookup fails.</summary>
    public static (string Name, string Shell)? GetAccount(uint userId)
    {
        // On 64-bit Linux, struct passwd has six words. The first points to the name, and the last to the shell.
        var fields = stackalloc nint[6];
        var buffer = new byte[64 * 1024];
        nint* result;
        fixed (byte* b = buffer)
        {
            return getpwuid_r(userId, fields, b, buffer.Length, &result) == 0 && result != null
                ? (Marshal.PtrToStringUTF8(fields[0]) ?? "", Marshal.PtrToStringUTF8(fields[5]) ?? "")
                : null;
        }
    }

    /// <summary>Reads from offset 0. Returns the number of bytes read, or -1 on error.</summary>
    public static int Read(int fd, Span<byte> buffer)
    {
        fixed (byte* b = buffer)
        {
            return (int)pread(fd, b, buffer.Length, 0);
        }
    }

    public static void Close(int fd) => _ = close(fd);

    /// <summary>Reads directory entries as <c>linux_dirent64</c> records. Returns 0 at the end of the directory.</summary>
    public static int ReadDirectory(int directoryFd, Span<byte> buffer)
    {
        fixed (byte* b = buffer)
        {
            return (int)getdents64(directoryFd, b, buffer.Length);
        }
    }

    public static void Rewind(int directoryFd) => _ = lseek(directoryFd, 0, 0);

    /// <summary>Gets the size of the file system at a null-terminated path. Returns false and sets errno if statvfs fails.</summary>
    public static bool TryGetFileSystemSize(ReadOnlySpan<byte> path, out FileSystemSize size)
    {
        // On 64-bit Linux, struct statvfs has eleven fields plus reserved space in both glibc and musl.
        var fields = stackalloc ulong[24];
        int result;
        fixed (byte* p = path)
        {
            result = sizeof(nint) == 8 ? statvfs(p, fields) : -1;
        }

        size = result != 0 ? default : FileSystemSize.FromStatvfs(new ReadOnlySpan<ulong>(fields, 9));
        return result == 0;
    }

    /// <summary>Returns false if reading the attributes of a null-terminated path fails with an I/O error.</summary>
    public static bool TryGetStatus(ReadOnlySpan<byte> path)
    {
        // struct statx has 256 bytes on all architectures. Older C libraries have no wrapper for stat(2) or statx(2).
        var buffer = stackalloc byte[256];
        var number = GetStatxNumber();
        fixed (byte* p = path)
        {
            return number == 0 || syscall(number, AtCurrentDirectory, p, 0, 0, buffer) == 0 || Marshal.GetLastPInvokeError() != IOError;
        }
    }

    /// <summary>Returns null if the file does not exist or is inaccessible.</summary>
    public static long? GetInode(string path)
    {
        // The mask STATX_INO requests stx_ino, which is at offset 32.
        var fields = stackalloc long[32];
        var number = GetStatxNumber();
        fixed (byte* p = Encoding.UTF8.GetBytes(path + '\0'))
        {
            return number != 0 && syscall(number, AtCurrentDirectory, p, 0, 0x100, (byte*)fields) == 0 ? fields[4] : null;
        }
    }

    /// <summary>Reads the clock state without changing it. Returns null if the call is denied.</summary>
    public static ClockStatus? GetClockStatus()
    {
        // On 64-bit Linux, struct timex has 208 bytes. A modes field of 0 requests no change.
        Span<long> fields = stackalloc long[26];
        fields.Clear();
        fixed (long* p = fields)
        {
            return sizeof(nint) == 8 && adjtimex(p) is >= 0 and var state
                ? ClockStatus.FromTimex(state, fields) with { UnixSeconds = fields[9] }
                : null;
        }
    }

    private static int GetStatxNumber() => RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => StatxOnX64,
        Architecture.Arm64 => StatxOnArm64,
        _ => 0,
    };

    [LibraryImport("libc")]
    private static partial int adjtimex(long* buffer);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int open(byte* path, int flags);

    [LibraryImport("libc")]
    private static partial nint readlink(byte* path, byte* buffer, nint size);

    [LibraryImport("libc")]
    private static partial int getpwuid_r(uint userId, nint* entry, byte* buffer, nint size, nint** result);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint pread(int fd, byte* buffer, nint count, nint offset);

    [LibraryImport("libc")]
    private static partial int close(int fd);

    [LibraryImport("libc")]
    private static partial nint getdents64(int directoryFd, byte* buffer, nint count);

    [LibraryImport("libc")]
    private static partial nint lseek(int fd, nint offset, int whence);

    [LibraryImport("libc")]
    private static partial int getrlimit(int resource, ulong* limits);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint syscall(nint number, nint directoryFd, byte* path, nint flags, nint mask, byte* buffer);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int statvfs(byte* path, ulong* buffer);
}
