using System.Buffers.Binary;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.Seed.Storage.Journal;

/// <summary>
/// Overwrites two preallocated files alternately, so that a write needs no free space and an interrupted write leaves the previous value.
/// </summary>
/// <remarks>
/// Each file holds a SHA-256 checksum of the rest of the record, a 64-bit generation, a 32-bit length and the value, followed by padding.
/// The numbers are little-endian. Instances are not thread-safe.
/// </remarks>
internal sealed class UnwrittenStateFile(string directory) : IUnwrittenStateFile
{
    public const string FilePattern = "unwritten-alerts.*";
    public const int ReservedBytes = 1 << 20;
    public const int MaxBytes = 32 << 20;

    private const int GenerationOffset = SHA256.HashSizeInBytes;
    private const int LengthOffset = GenerationOffset + sizeof(long);
    private const int HeaderBytes = LengthOffset + sizeof(int);

    /// <summary>On a disk with less free space, the database needs it more.</summary>
    private const int MinFreeBytes = 8 << 20;

    private long? _generation;

    /// <summary>Allocates the space for both files if the disk has room for it.</summary>
    public void Reserve()
    {
        foreach (var path in (string[])[GetPath(0), GetPath(1)])
        {
            if (FileStamp.FromPath(path).Length < ReservedBytes && DiskSpace.Read(directory).Available >= MinFreeBytes)
            {
                using var file = Open(path);

                // Write random data because zeros use no space on a compressing file system.
                var length = (int)RandomAccess.GetLength(file);
                RandomAccess.Write(file, RandomNumberGenerator.GetBytes(ReservedBytes - length), length);
            }
        }
    }

    public byte[] Read()
    {
        var (even, odd) = (ReadRecord(GetPath(0)), ReadRecord(GetPath(1)));
        (_generation, var value) = even.Generation > odd.Generation ? even : odd;
        return value;
    }

    public void Write(byte[] value)
    {
        if (value.Length > MaxBytes)
        {
            throw new IOException($"the state exceeds the limit of {MaxBytes >> 20} MiB");
        }

        if (_generation is null)
        {
            Read();
        }

        var generation = _generation.GetValueOrDefault() + 1;
        var record = new byte[HeaderBytes + value.Length];
        BinaryPrimitives.WriteInt64LittleEndian(record.AsSpan(GenerationOffset), generation);
        BinaryPrimitives.WriteInt32LittleEndian(record.AsSpan(LengthOffset), value.Length);
        value.CopyTo(record, HeaderBytes);
        SHA256.HashData(record.AsSpan(GenerationOffset), record.AsSpan(0, GenerationOffset));
        using var file = Open(GetPath(generation));
        RandomAccess.Write(file, record, fileOffset: 0);
        RandomAccess.FlushToDisk(file);
        _generation = generation;
    }

    private static SafeFileHandle Open(string path)
    {
        if (!PathProbe.FileExists(path))
        {
            FileModes.WriteAtomically(path, [], FileModes.OwnerFile);
        }

        return File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
    }

    /// <summary>Returns generation 0 for a file that is missing, was never written, or whose write was interrupted.</summary>
    private static (long Generation, byte[] Value) ReadRecord(string path)
    {
        ReadOnlySpan<byte> content = PathProbe.FileExists(path) ? File.ReadAllBytes(path) : [];
        if (content.Length < HeaderBytes)
        {
            return (0, []);
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(content[LengthOffset..]);
        if (length < 0 || length > content.Length - HeaderBytes)
        {
            return (0, []);
        }

        var record = content[..(HeaderBytes + length)];
        return record.StartsWith(SHA256.HashData(record[GenerationOffset..]))
            ? (BinaryPrimitives.ReadInt64LittleEndian(record[GenerationOffset..]), record[HeaderBytes..].ToArray())
            : (0, []);
    }

    private string GetPath(long generation) => Path.Combine(directory, $"unwritten-alerts.{generation % 2}");
}
