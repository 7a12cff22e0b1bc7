using System.Security.Cryptography;

namespace ClusterMonitor.Seed.Storage;

/// <summary>
/// Reserves disk space for writes that must succeed on a full disk. Examples are the access token list and SQLite's shared-memory file,
/// which is required to read the database. All operations are best effort.
/// </summary>
/// <param name="directory">The directory that contains the files that need the space.</param>
internal sealed class DiskReserve(string directory)
{
    public const string FileName = "journal.db.reserve";

    private const int ReserveBytes = 1 << 20;

    // Enough space for the 32 KiB shared-memory file and file system metadata, plus a safety margin.
    private const int HeadroomBytes = 128 << 10;
    private const int BlockSize = 4096;

    private readonly string _path = Path.Combine(directory, FileName);

    /// <summary>Replaces a small private file, and uses the reserve of its directory if the disk is full.</summary>
    public static void WriteFile(string path, byte[] content)
    {
        var reserve = new DiskReserve(Path.GetDirectoryName(Path.GetFullPath(path))!);
        var usesReserve = reserve.ReleaseIfNeeded(content.Length);
        FileModes.WriteAtomically(path, content, FileModes.OwnerFile);
        if (usesReserve)
        {
            reserve.Refill();
        }
    }

    /// <summary>Returns true if the disk has too little space to open a database.</summary>
    public bool IsDiskFull()
    {
        try
        {
            return DiskSpace.Read(directory).Available < HeadroomBytes;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // Opening the database reports the error.
            return false;
        }
    }

    /// <summary>Releases part of the reserve if the disk does not have enough free space for a write of the given size.</summary>
    /// <returns>True if space was released.</returns>
    public bool ReleaseIfNeeded(long bytes = 0)
    {
        try
        {
            if (!PathProbe.FileExists(_path) || DiskSpace.Read(directory).Available >= bytes + HeadroomBytes)
            {
                return false;
            }

            using var file = File.OpenHandle(_path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            RandomAccess.SetLength(file, Math.Max(0, RandomAccess.GetLength(file) - bytes - HeadroomBytes));
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The subsequent write will report the error.
            return false;
        }
    }

    /// <summary>Creates the reserve, or grows it as far as the free space allows.</summary>
    public void Refill()
    {
        try
        {
            if (!PathProbe.FileExists(_path))
            {
                FileModes.WriteAtomically(_path, [], FileModes.OwnerFile);
            }

            using var file = File.OpenHandle(_path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            for (var length = RandomAccess.GetLength(file); length < ReserveBytes; length += BlockSize)
            {
                // Write random data because zeros use no space on a compressing file system.
                RandomAccess.Write(file, RandomNumberGenerator.GetBytes(BlockSize), length);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The journal already reports a full disk or missing directory. The next call resumes from the current length.
        }
    }
}
