using System.Security.Cryptography;

namespace ClusterMonitor.Seed.Common;

/// <summary>
/// A file that reserves disk space for the few writes that must succeed on a full disk: SQLite's shared-memory file, without which the
/// database can't be read, and small files such as the list of access tokens. All operations are best effort.
/// </summary>
/// <param name="directory">The directory of the files that need the space.</param>
internal sealed class DiskReserve(string directory)
{
    public const string FileName = "journal.db.reserve";

    private const int Size = 1 << 20;

    // Several times the 32 KiB of the shared-memory file, and enough for file system metadata.
    private const int Step = 128 << 10;
    private const int BlockSize = 4096;

    private readonly string _path = Path.Combine(directory, FileName);

    /// <summary>Frees part of the reserve unless the disk has room for a small write of this size.</summary>
    /// <returns>Whether anything was freed.</returns>
    public bool MakeRoom(long bytes = 0)
    {
        try
        {
            if (!File.Exists(_path) || new DriveInfo(directory).AvailableFreeSpace >= bytes + Step)
            {
                return false;
            }

            using var file = File.OpenHandle(_path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            RandomAccess.SetLength(file, Math.Max(0, RandomAccess.GetLength(file) - bytes - Step));
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The write that needs the space reports the error.
            return false;
        }
    }

    /// <summary>Creates the reserve, or grows it as far as the free space allows.</summary>
    public void Refill()
    {
        try
        {
            if (!File.Exists(_path))
            {
                FileModes.WriteAtomically(_path, [], FileModes.OwnerFile);
            }

            using var file = File.OpenHandle(_path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            for (var length = RandomAccess.GetLength(file); length < Size; length += BlockSize)
            {
                // Zeros would take no space on a file system that compresses.
                RandomAccess.Write(file, RandomNumberGenerator.GetBytes(BlockSize), length);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The disk is full or the directory is gone. The journal reports both, and the next call continues from here.
        }
    }
}
