using System.Buffers.Text;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Reads a procfs or sysfs file repeatedly. The handle and the buffer are reused to avoid allocating on every tick.</summary>
internal sealed class KernelFile(string path, int initialBufferSize = 4096) : IDisposable
{
    // The limit is above the size of the largest expected file, which is a command line of up to 6 MiB. See execve(2).
    private const int MaxBytes = 8 * 1024 * 1024;

    private const int NoSuchFile = 2; // ENOENT

    private SafeFileHandle? _handle;
    private bool _hasExisted;
    private byte[] _buffer = new byte[initialBufferSize];

    public string Path => path;

    /// <summary>Gets whether a platform can lack the file. It is still an error if the file disappears.</summary>
    public bool IsOptional { get; init; }

    /// <summary>Reads the entire file. The returned span is valid until the next read.</summary>
    /// <exception cref="SourceUnsupportedException">The file is optional and has never existed.</exception>
    /// <exception cref="IOException">The file does not exist or cannot be read.</exception>
    public ReadOnlySpan<byte> Read()
    {
        _handle ??= Open();
        try
        {
            return ReadAll(_handle, path, ref _buffer);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Reads a file once. <see cref="File.ReadAllBytes"/> fails on lxcfs, which reports a size larger than the content.</summary>
    public static byte[] ReadAllBytes(string path)
    {
        using var file = new KernelFile(path);
        return file.Read().ToArray();
    }

    /// <summary>Reads an open file to the end, growing the buffer as needed.</summary>
    /// <exception cref="IOException">The file cannot be read or exceeds the maximum size.</exception>
    public static ReadOnlySpan<byte> ReadAll(SafeFileHandle file, string path, ref byte[] buffer)
    {
        var length = 0;
        while (true)
        {
            if (length == buffer.Length)
            {
                if (length >= MaxBytes)
                {
                    throw new IOException($"{path} exceeds the maximum size of {MaxBytes} bytes");
                }

                Array.Resize(ref buffer, length * 2);
            }

            // The kernel can return short reads, so only a zero-length read indicates the end of the file.
            var bytesRead = RandomAccess.Read(file, buffer.AsSpan(length), length);
            if (bytesRead == 0)
            {
                return buffer.AsSpan(0, length);
            }

            length += bytesRead;
        }
    }

    /// <summary>
    /// Reads a short value, such as a device name, and sanitizes it for display. Returns null if the file is missing, unreadable or empty.
    /// </summary>
    public static string? ReadTextOrNull(string path)
    {
        try
        {
            if (!File.Exists(path))
            {
                return null;
            }

            using var file = new KernelFile(path, initialBufferSize: 128);
            var text = NameSanitizer.Sanitize(file.Read().Trim(" \n"u8), 60);
            return text.Length == 0 ? null : text;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null; // The file was removed or access was denied.
        }
    }

    /// <summary>Returns true if the directory exists and contains an entry that matches the pattern.</summary>
    public static bool HasEntries(string directory, string pattern)
    {
        try
        {
            return Directory.Exists(directory) && Directory.EnumerateFileSystemEntries(directory, pattern).Any();
        }
        catch (DirectoryNotFoundException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        _handle?.Dispose();
        _handle = null;
    }

    private SafeFileHandle Open()
    {
        try
        {
            var handle = NativeMethods.OpenUnlocked(path);
            _hasExisted = true;
            return handle;
        }
        catch (IOException e) when (e.HResult == NoSuchFile && IsOptional && !_hasExisted)
        {
            throw new SourceUnsupportedException($"{path} does not exist");
        }
    }
}

/// <summary>A forward-only tokenizer for procfs and sysfs text. Missing tokens are read as 0 or as an empty span.</summary>
internal ref struct KernelTextReader(ReadOnlySpan<byte> text)
{
    private ReadOnlySpan<byte> _remaining = text;

    public readonly ReadOnlySpan<byte> Remaining => _remaining;

    /// <summary>
    /// Returns the number that follows a key, or <see cref="MetricValue.Missing"/> if the key is not found. This is faster than parsing
    /// line by line.
    /// </summary>
    /// <param name="skipTokens">The number of tokens between the key and the value.</param>
    public static long FindNumber(ReadOnlySpan<byte> text, ReadOnlySpan<byte> key, int skipTokens = 0)
    {
        var index = text.IndexOf(key);
        var reader = new KernelTextReader(index < 0 ? default : text[(index + key.Length)..]);
        reader.Skip(skipTokens);
        return index < 0 ? MetricValue.Missing : reader.ReadInt64();
    }

    /// <summary>Reads the next line, excluding the line terminator. Returns false at the end of the input.</summary>
    public bool TryReadLine(out KernelTextReader line)
    {
        if (_remaining.IsEmpty)
        {
            line = default;
            return false;
        }

        var end = _remaining.IndexOf((byte)'\n');
        line = new KernelTextReader(end < 0 ? _remaining : _remaining[..end]);
        _remaining = end < 0 ? default : _remaining[(end + 1)..];
        return true;
    }

    public ReadOnlySpan<byte> ReadToken()
    {
        SkipWhitespace();
        var end = _remaining.IndexOfAny((byte)' ', (byte)'\t', (byte)'\n');
        var token = end < 0 ? _remaining : _remaining[..end];
        _remaining = _remaining[token.Length..];
        return token;
    }

    /// <summary>
    /// Parses the next token as an unsigned integer, clamped to <see cref="long.MaxValue"/>. Returns 0 if the token is not a number.
    /// </summary>
    public long ReadInt64()
    {
        SkipWhitespace();
        if (!Utf8Parser.TryParse(_remaining, out ulong value, out var length))
        {
            ReadToken();
            return 0;
        }

        _remaining = _remaining[length..];
        return value > long.MaxValue ? long.MaxValue : (long)value;
    }

    /// <summary>
    /// Parses the next token as a decimal number scaled by 10^<paramref name="decimals"/>. For example, "1.25" with 2 decimals returns 125.
    /// </summary>
    public long ReadFixedPoint(int decimals)
    {
        var token = ReadToken();
        var isNegative = token.StartsWith("-"u8);
        var remainingDecimals = decimals;
        var isFraction = false;
        long value = 0;
        var digits = isNegative ? token[1..] : token;
        foreach (var c in digits)
        {
            if (c == '.')
            {
                isFraction = true;
            }
            else if (c is < (byte)'0' or > (byte)'9' || value > long.MaxValue / 100)
            {
                return 0;
            }
            else if (!isFraction || remainingDecimals > 0)
            {
                value = (value * 10) + (c - '0');
                remainingDecimals -= isFraction ? 1 : 0;
            }
        }

        for (; remainingDecimals > 0; remainingDecimals--)
        {
            value *= 10;
        }

        return isNegative ? -value : value;
    }

    /// <summary>Reads up to the separator and advances past it. Returns false without advancing if the separator is not found.</summary>
    public bool TryReadTo(byte separator, out ReadOnlySpan<byte> segment)
    {
        var index = _remaining.IndexOf(separator);
        segment = index < 0 ? default : _remaining[..index];
        if (index >= 0)
        {
            _remaining = _remaining[(index + 1)..];
        }

        return index >= 0;
    }

    public void Skip(int tokenCount)
    {
        for (; tokenCount > 0; tokenCount--)
        {
            ReadToken();
        }
    }

    private void SkipWhitespace()
    {
        var start = _remaining.IndexOfAnyExcept((byte)' ', (byte)'\t');
        _remaining = start < 0 ? default : _remaining[start..];
    }
}
