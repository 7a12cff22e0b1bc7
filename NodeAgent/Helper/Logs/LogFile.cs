using System.Buffers.Binary;
using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Helper.Actions;
using ClusterMonitor.NodeAgent.Helper.Logs.Counting;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Helper.Logs;

internal enum LogFileFormat
{
    Text,
    Utf16,
    Binary,
}

/// <summary>An open regular file that the node's configuration allows as a log.</summary>
internal sealed partial class LogFile : IDisposable
{
    public const int MaxFiles = 1_000;

    private const int BinaryProbeBytes = 32;
    private const int NotFoundErrno = 2; // ENOENT
    private const int NoDataErrno = 6; // ENXIO
    private const int CloseOnExec = 0x80000; // O_CLOEXEC
    private const int PathOnly = 0x200000; // O_PATH
    private const int CurrentDirectory = -100; // AT_FDCWD
    private const int EmptyPath = 0x1000; // AT_EMPTY_PATH
    private const uint TypeAndInodeMask = 0x101; // STATX_TYPE | STATX_INO
    private const int FileTypeMask = 0xf000; // S_IFMT
    private const int RegularFileType = 0x8000; // S_IFREG
    private const int SeekData = 3; // SEEK_DATA
    private const int SkipBufferBytes = 8192;

    private readonly string _compressionExtension;

    private LogFile(SafeFileHandle handle, string path, (ulong Device, ulong Inode) id)
    {
        _compressionExtension = RotatedLogName.GetCompressionExtension(path);
        Stream = new FileStream(handle, FileAccess.Read, bufferSize: 0);
        Id = id;
    }

    /// <summary>Gets the unbuffered contents.</summary>
    public FileStream Stream { get; }

    /// <summary>Gets the identity of the file, which does not change when log rotation renames it.</summary>
    public (ulong Device, ulong Inode) Id { get; }

    public bool IsDeleted => ResolvePath(Stream.SafeFileHandle).EndsWith(" (deleted)", StringComparison.Ordinal);

    /// <summary>Returns the existing paths that match a pattern, without the root prefix. Does not check permissions.</summary>
    /// <exception cref="IOException">The pattern matches more than <see cref="MaxFiles"/> paths.</exception>
    public static IReadOnlyList<string> Expand(string root, string pattern)
    {
        List<string> paths = [""];
        foreach (var segment in pattern[1..].Split('/'))
        {
            paths = [.. paths.SelectMany(parent => FindNames($"{root}{parent}/", segment), (p, name) => $"{p}/{name}").Take(MaxFiles + 1)];
            if (paths.Count > MaxFiles)
            {
                throw new IOException($"{pattern} matches more than {MaxFiles} files; use a more specific pattern");
            }
        }

        return [.. paths.Where(path => PathProbe.GetKind(root + path) is PathKind.File or PathKind.Inaccessible)
            .Order(StringComparer.Ordinal)];
    }

    /// <summary>Opens a file if both its path and the path that remains after resolving symbolic links are allowed.</summary>
    /// <exception cref="NotAllowedException">The file is not allowed.</exception>
    /// <exception cref="FileNotFoundException">The file does not exist.</exception>
    /// <exception cref="IOException">The file cannot be opened or is not a regular file.</exception>
    public static LogFile Open(string root, string path, ActionPermissions permissions)
    {
        permissions.EnsureLogAllowed(new LogSource(LogSourceKind.File, path));

        // O_PATH neither blocks on a FIFO nor opens a device. All checks use the descriptor, so replacing the path cannot bypass them.
        using var location = OpenHandle(root + path, PathOnly, path);
        using var rootLocation = OpenHandle(root + "/", PathOnly, path);
        var (target, prefix) = (ResolvePath(location), ResolvePath(rootLocation).TrimEnd('/'));
        if (!target.StartsWith(prefix + "/", StringComparison.Ordinal)
            || !permissions.IsLogAllowed(new LogSource(LogSourceKind.File, target[prefix.Length..])))
        {
            throw new NotAllowedException($"reading the symbolic link target of {path}", ActionPermissions.LogConfigKey);
        }

        return statx((int)location.DangerousGetHandle(), "", EmptyPath, TypeAndInodeMask, out var status) == 0
            && (status.Mode & FileTypeMask) == RegularFileType
                ? new LogFile(OpenHandle(GetDescriptorPath(location), NonBlockingFile.OpenFlag, path), path, (status.Device, status.Inode))
                : throw new IOException($"{path} is not a regular file");
    }

    /// <summary>Returns the identity of a regular file without opening it, or null if there is no such file.</summary>
    public static (ulong Device, ulong Inode)? FindId(string path) =>
        statx(CurrentDirectory, path, 0, TypeAndInodeMask, out var status) == 0 && (status.Mode & FileTypeMask) == RegularFileType
            ? (status.Device, status.Inode)
            : null;

    /// <summary>Returns the first bytes of the text, after any leading NUL bytes.</summary>
    /// <exception cref="InvalidDataException">A compressed file is corrupt.</exception>
    public byte[] ReadHead(
        bool isCompressed = false, int length = FileCursor.FingerprintBytes, CancellationToken cancellationToken = default)
    {
        Stream.Position = isCompressed ? 0 : FindTextStart(cancellationToken);
        using var decompressed = isCompressed ? OpenDecompressed(out _, cancellationToken) : null;
        var head = new byte[length];
        return head[..(decompressed ?? Stream).ReadAtLeast(head, head.Length, throwOnEndOfStream: false)];
    }

    /// <param name="head">The result of <see cref="ReadHead"/>.</param>
    public LogFileFormat DetectFormat(ReadOnlySpan<byte> head, bool isCompressed = false)
    {
        var probe = head[..Math.Min(head.Length, BinaryProbeBytes)];
        if (probe is [0xff, 0xfe, ..] or [0xfe, 0xff, ..] || IsMostlyUtf16Ascii(probe))
        {
            return LogFileFormat.Utf16;
        }

        // Both ends are checked, because a text log can start with NUL bytes after copytruncate, or end with them after a crash.
        return probe.Contains((byte)0) && (isCompressed || HasBinaryTail()) ? LogFileFormat.Binary : LogFileFormat.Text;
    }

    /// <summary>
    /// Returns the offset of the first non-NUL byte. A program that writes without O_APPEND keeps its offset after copytruncate,
    /// which leaves a hole at the start of the file.
    /// </summary>
    public long FindTextStart(CancellationToken cancellationToken = default)
    {
        var length = Stream.Length;
        long start = lseek((int)Stream.SafeFileHandle.DangerousGetHandle(), 0, SeekData);
        if (start < 0 && Marshal.GetLastPInvokeError() == NoDataErrno)
        {
            return length;
        }

        Stream.Position = start = Math.Max(0, start);
        return start + CountLeadingNulBytes(Stream, cancellationToken);
    }

    /// <summary>Returns the decompressed contents of the file, without leading NUL bytes.</summary>
    /// <exception cref="InvalidDataException">The file is corrupt.</exception>
    public Stream OpenDecompressed(out long skippedBytes, CancellationToken cancellationToken)
    {
        using (var probe = Decompress())
        {
            skippedBytes = CountLeadingNulBytes(probe, cancellationToken);
        }

        var decompressed = Decompress();
        Span<byte> buffer = stackalloc byte[SkipBufferBytes];
        for (var remaining = skippedBytes; remaining > 0 && !cancellationToken.IsCancellationRequested; remaining -= buffer.Length)
        {
            decompressed.ReadExactly(buffer[..(int)Math.Min(remaining, buffer.Length)]);
        }

        return decompressed;

        Stream Decompress()
        {
            Stream.Position = 0;
            return RotatedLogName.Decompress(Stream, _compressionExtension);
        }
    }

    /// <summary>Checks the ISIZE field of RFC 1952, because .NET reports truncated input only for Zstandard.</summary>
    public bool IsTruncatedGzip(long decompressedBytes)
    {
        if (_compressionExtension != RotatedLogName.GzipExtension)
        {
            return false;
        }

        Span<byte> size = stackalloc byte[sizeof(uint)];
        RandomAccess.Read(Stream.SafeFileHandle, size, Math.Max(0, Stream.Length - size.Length));
        return BinaryPrimitives.ReadUInt32LittleEndian(size) != unchecked((uint)decompressedBytes);
    }

    public void Dispose() => Stream.Dispose();

    // Without its leading NUL byte, big-endian text also has the little-endian pattern.
    private static bool IsMostlyUtf16Ascii(ReadOnlySpan<byte> bytes)
    {
        var asciiCount = 0;
        for (var i = 0; i + 1 < bytes.Length; i += 2)
        {
            asciiCount += bytes[i] is >= (byte)'\t' and <= (byte)'~' && bytes[i + 1] == 0 ? 1 : 0;
        }

        return asciiCount >= Math.Max(2, bytes.Length / 4);
    }

    private bool HasBinaryTail()
    {
        Span<byte> buffer = stackalloc byte[1024];
        var tail = buffer[..RandomAccess.Read(Stream.SafeFileHandle, buffer, Math.Max(0, Stream.Length - buffer.Length))];
        return tail.Contains((byte)0) && tail[^1] != '\n';
    }

    private static long CountLeadingNulBytes(Stream stream, CancellationToken cancellationToken)
    {
        Span<byte> buffer = stackalloc byte[SkipBufferBytes];
        var count = 0L;
        while (stream.Read(buffer) is > 0 and var length)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (buffer[..length].IndexOfAnyExcept((byte)0) is >= 0 and var index)
            {
                return count + index;
            }

            count += length;
        }

        return count;
    }

    private static IEnumerable<string> FindNames(string directory, string pattern) =>
        PathProbe.GetKind(directory) is PathKind.Missing or PathKind.File ? []
        : !ActionPermissions.HasWildcard(pattern) ? [pattern]
        : Directory.EnumerateFileSystemEntries(directory)
            .Select(entry => Path.GetFileName(entry))
            .Where(name => NamePattern.Matches(pattern, name));

    private static string GetDescriptorPath(SafeFileHandle handle) => $"/proc/self/fd/{handle.DangerousGetHandle()}";

    private static string ResolvePath(SafeFileHandle handle) =>
        new FileInfo(GetDescriptorPath(handle)).LinkTarget ?? throw new IOException("reading log files requires /proc");

    private static SafeFileHandle OpenHandle(string path, int flags, string displayPath)
    {
        if (open(path, flags | CloseOnExec) is >= 0 and var descriptor)
        {
            return flags == NonBlockingFile.OpenFlag
                ? NonBlockingFile.CreateHandle(descriptor)
                : new SafeFileHandle(descriptor, ownsHandle: true);
        }

        if (Marshal.GetLastPInvokeError() == NotFoundErrno)
        {
            throw new FileNotFoundException($"{displayPath} not found on this node");
        }

        throw new IOException($"cannot open {displayPath}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint lseek(int descriptor, nint offset, int whence);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statx(int descriptor, string path, int flags, uint mask, out StatxResult status);

    /// <summary>The layout is the same on all architectures. See statx(2).</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct StatxResult
    {
        [FieldOffset(28)]
        public ushort Mode;

        [FieldOffset(32)]
        public ulong Inode;

        [FieldOffset(136)]
        public ulong Device;
    }
}
