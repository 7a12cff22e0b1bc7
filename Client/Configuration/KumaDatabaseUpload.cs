using System.Security.Cryptography;
using Google.Protobuf;

namespace ClusterMonitor.Client.Configuration;

/// <summary>
/// Splits a database of Uptime Kuma into the parts that the seed receives. It takes no database locks, so Uptime Kuma can keep running. The
/// write-ahead log is read first, because a checkpoint moves pages from there to the database.
/// </summary>
internal sealed class KumaDatabaseUpload
{
    public const int PartBytes = 512 << 10;

    /// <summary>Exceeds the time that the seed may take to read the database after the last part.</summary>
    public static readonly TimeSpan PartTimeout = TimeSpan.FromSeconds(50);

    /// <summary>SQLite changes the header whenever it starts to overwrite the log.</summary>
    private const int WalHeaderBytes = 32;

    private readonly KumaDatabasePart _next;
    private readonly string _walPath;
    private readonly ByteString _walHeader = ByteString.Empty;

    /// <exception cref="IOException">A file cannot be read. <see cref="UnauthorizedAccessException"/> can also be thrown.</exception>
    public KumaDatabaseUpload(string path)
    {
        // File.ResolveLinkTarget resolves a relative target incorrectly if the path has no directory.
        var target = new FileInfo(path).ResolveLinkTarget(returnFinalTarget: true)?.FullName ?? path;
        _walPath = $"{target}-wal";
        _next = new KumaDatabasePart { UploadId = RandomNumberGenerator.GetHexString(32), Name = path };
        if (new FileInfo(_walPath) is { Exists: true } wal)
        {
            _next.WalSize = wal.Length;
            _walHeader = Read(_walPath, 0, Math.Min(WalHeaderBytes, wal.Length));
        }

        _next.DatabaseSize = new FileInfo(target).Length;
    }

    public double Progress => (double)_next.Offset / (_next.WalSize + _next.DatabaseSize);

    /// <summary>Call this until the seed responds with the settings.</summary>
    /// <exception cref="UserError">A file has become unreadable or has been rewritten.</exception>
    public KumaDatabasePart ReadPart()
    {
        try
        {
            using var rootAccess = ServiceAccountScope.AccessAsRoot(_next.Name);
            var part = new KumaDatabasePart(_next) { Data = _next.Offset < _next.WalSize ? ReadWal() : ReadDatabase() };
            _next.Offset += part.Data.Length;
            return part;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError($"cannot read {_next.Name}: {e.Message.TrimEnd('.')}; try again, or stop Uptime Kuma first", e);
        }
    }

    private static ByteString Read(string path, long offset, long remainingBytes)
    {
        var buffer = new byte[Math.Min(remainingBytes, PartBytes)];
        using var file = KumaFileReader.OpenShared(path);
        file.Position = offset;
        file.ReadExactly(buffer);
        return UnsafeByteOperations.UnsafeWrap(buffer);
    }

    private ByteString ReadWal()
    {
        var data = Read(_walPath, _next.Offset, _next.WalSize - _next.Offset);
        return Read(_walPath, 0, _walHeader.Length) == _walHeader ? data : throw new IOException("it changed during the upload");
    }

    private ByteString ReadDatabase()
    {
        var offset = _next.Offset - _next.WalSize;
        return Read(_next.Name, offset, _next.DatabaseSize - offset);
    }
}
