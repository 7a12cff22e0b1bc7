using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

[assembly: DisableRuntimeMarshalling]

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Result of statvfs(3): blocks of <see cref="BlockBytes"/>, and inodes.</summary>
internal readonly record struct FileSystemSize(long BlockBytes, long Blocks, long Free, long Available, long Inodes, long FreeInodes)
{
    /// <summary>
    /// Reads the first nine words of a struct statvfs. ZFS has blocks of up to 16 MiB; whatever a file system claims, sizes in bytes don't
    /// overflow.
    /// </summary>
    public static FileSystemSize Of(ReadOnlySpan<ulong> words)
    {
        var blockBytes = (long)Math.Clamp(words[1], 1, 1UL << 40);
        var mostBlocks = (ulong)(long.MaxValue / blockBytes);
        return new FileSystemSize(
            blockBytes,
            Bounded(words[2]),
            Bounded(words[3]),
            Bounded(words[4]),
            (long)Math.Min(words[5], long.MaxValue),
            (long)Math.Min(words[6], long.MaxValue));

        long Bounded(ulong blocks) => (long)Math.Min(blocks, mostBlocks);
    }
}

/// <summary>The system calls that .NET has no allocation-free way to make.</summary>
internal static unsafe partial class Native
{
    // RLIMIT_NOFILE of getrlimit(2).
    private const int OpenFiles = 7;

    // O_RDONLY | O_CLOEXEC; the same on all architectures that .NET runs on.
    private const int ReadOnlyCloseOnExec = 0x80000;

    // O_NONBLOCK.
    private const int NeverWait = 0x800;

    /// <summary>Opens a file for reading; the path ends with a zero byte. -1 when it cannot be.</summary>
    public static int Open(ReadOnlySpan<byte> path, bool neverWait = false)
    {
        fixed (byte* p = path)
        {
            return open(p, ReadOnlyCloseOnExec | (neverWait ? NeverWait : 0));
        }
    }

    /// <summary>
    /// Opens a file for reading, as a path of .NET's. File.OpenHandle would lock it, and fail when somebody else has: every user may lock
    /// in /proc that they can read.
    /// </summary>
    /// <param name="neverWait">Opening a pipe without a writer doesn't wait for one; the pipe is empty.</param>
    public static SafeFileHandle OpenUnlocked(string path, bool neverWait = false) =>
        Open([.. Encoding.UTF8.GetBytes(path), 0], neverWait) is >= 0 and var file
        ? new SafeFileHandle(file, ownsHandle: true)
        : throw new IOException($"{path} can't be opened");

    public static int MostOpenFiles()
    {
        var limits = stackalloc ulong[2];
        return getrlimit(OpenFiles, limits) == 0 ? (int)Math.Min(limits[0], int.MaxValue) : 1024;
    }

    public static int OpenAt(int folder, ReadOnlySpan<byte> path)
    {
        fixed (byte* p = path)
        {
            return openat(folder, p, ReadOnlyCloseOnExec);
        }
    }

    /// <summary>Reads from the start of a file; -1 on any error.</summary>
    public static int Read(int file, Span<byte> into)
    {
        fixed (byte* b = into)
        {
            return (int)pread(file, b, into.Length, 0);
        }
    }

    public static void Close(int file) => _ = close(file);

    /// <summary>Entries of a folder, as <c>linux_dirent64</c> records; 0 at the end.</summary>
    public static int ReadFolder(int folder, Span<byte> into)
    {
        fixed (byte* b = into)
        {
            return (int)getdents64(folder, b, into.Length);
        }
    }

    public static void Rewind(int folder) => _ = lseek(folder, 0, 0);

    /// <summary>Sizes of the file system at a path that ends with a zero byte; false when it does not answer.</summary>
    public static bool TryGetFileSystemSize(ReadOnlySpan<byte> path, out FileSystemSize size)
    {
        // struct statvfs has eleven words and some reserve on 64-bit Linux, with glibc and with musl.
        var words = stackalloc ulong[24];
        int result;
        fixed (byte* p = path)
        {
            result = sizeof(nint) == 8 ? statvfs(p, words) : -1;
        }

        size = result != 0 ? default : FileSystemSize.Of(new ReadOnlySpan<ulong>(words, 9));
        return result == 0;
    }

    [LibraryImport("libc")]
    private static partial int open(byte* path, int flags);

    [LibraryImport("libc")]
    private static partial int openat(int folder, byte* path, int flags);

    [LibraryImport("libc")]
    private static partial nint pread(int file, byte* buffer, nint count, nint offset);

    [LibraryImport("libc")]
    private static partial int close(int file);

    [LibraryImport("libc")]
    private static partial nint getdents64(int folder, byte* buffer, nint count);

    [LibraryImport("libc")]
    private static partial nint lseek(int file, nint offset, int whence);

    [LibraryImport("libc")]
    private static partial int getrlimit(int resource, ulong* limits);

    [LibraryImport("libc")]
    private static partial int statvfs(byte* path, ulong* buffer);
}
