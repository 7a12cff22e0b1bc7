using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Hosting;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>
/// Receives a database of Uptime Kuma in parts, extracts its settings and deletes it. A new upload replaces the previous one, which bounds
/// the disk space.
/// </summary>
internal sealed class KumaUploadService(DataFolder folder, TimeProvider time, Action<string> logWarning) : IHostedService
{
    public const string FilePattern = FileName + "*";
    public const long MaxDatabaseBytes = 32L << 30;
    public const long MaxWalBytes = 1L << 30;

    public static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(2);

    private const string FileName = "kuma-upload.db";

    /// <summary>The space that an upload leaves for the history.</summary>
    private const long ReserveBytes = 256 << 20;

    private readonly Lock _lock = new();
    private readonly string _path = Path.Combine(folder.SeedDirectory, FileName);
    private KumaDatabasePart? _expected;
    private ITimer? _idleTimer;

    public Func<string, long> GetAvailableBytes { get; init; } = directory => DiskSpace.Read(directory).Available;

    /// <summary>Deletes the files that a crash has left.</summary>
    public Task StartAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            Discard();
        }

        return Task.CompletedTask;
    }

    /// <exception cref="UserError">The part is out of order, or the database is damaged or too large.</exception>
    public KumaDatabaseReceipt Receive(KumaDatabasePart part)
    {
        lock (_lock)
        {
            if (part.Offset == 0)
            {
                Discard();
                RequireSpace(part);
            }
            else if (!WithoutData(part).Equals(_expected))
            {
                throw new UserError($"{part.Name}: the upload was interrupted, or another one has replaced it; try again");
            }

            _expected = null;
            try
            {
                return Store(part);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new UserError($"{part.Name}: the seed cannot store its temporary copy: {e.Message}", e);
            }
            finally
            {
                if (_expected is null)
                {
                    Discard();
                }
            }
        }
    }

    private static KumaDatabasePart WithoutData(KumaDatabasePart part) => new(part) { Data = ByteString.Empty };

    private static void Append(string path, ReadOnlySpan<byte> data)
    {
        var options = new FileStreamOptions { Mode = FileMode.Append, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = FileModes.OwnerFile;
        }

        using var file = new FileStream(path, options);
        file.Write(data);
    }

    private void RequireSpace(KumaDatabasePart part)
    {
        if (part.DatabaseSize is <= 0 or > MaxDatabaseBytes || part.WalSize is < 0 or > MaxWalBytes)
        {
            throw new UserError(
                $"{part.Name}: the database must not be empty or exceed {MaxDatabaseBytes >> 30} GiB, and its write-ahead log must not "
                    + $"exceed {MaxWalBytes >> 30} GiB; import a copy without the heartbeats");
        }

        var requiredBytes = part.DatabaseSize + part.WalSize + ReserveBytes;
        if (GetAvailableBytes(folder.SeedDirectory) < requiredBytes)
        {
            throw new UserError(
                $"{part.Name}: the seed needs {requiredBytes >> 20} MiB of free space in its data directory for a temporary copy; "
                    + "free up space, or import a copy without the heartbeats");
        }
    }

    private KumaDatabaseReceipt Store(KumaDatabasePart part)
    {
        var end = part.Offset + part.Data.Length;
        var remainingBytes = part.WalSize + part.DatabaseSize - end;
        if (part.Data.IsEmpty || remainingBytes < 0)
        {
            throw new UserError($"{part.Name}: the upload does not have the declared size");
        }

        var walLength = (int)Math.Clamp(part.WalSize - part.Offset, 0, part.Data.Length);
        if (walLength > 0)
        {
            Append($"{_path}-wal", part.Data.Span[..walLength]);
        }

        Append(_path, part.Data.Span[walLength..]);
        if (remainingBytes == 0)
        {
            return new KumaDatabaseReceipt { Settings = KumaDatabaseReader.Read(_path, part.Name, part.HasWalSize, time) };
        }

        _idleTimer?.Dispose();
        _expected = new KumaDatabasePart(WithoutData(part)) { Offset = end };
        _idleTimer = time.CreateTimer(DiscardIfStillExpected, _expected, IdleTimeout, Timeout.InfiniteTimeSpan);
        return new KumaDatabaseReceipt();
    }

    private void DiscardIfStillExpected(object? part)
    {
        lock (_lock)
        {
            if (ReferenceEquals(part, _expected))
            {
                Discard();
            }
        }
    }

    private void Discard()
    {
        _expected = null;
        _idleTimer?.Dispose();
        try
        {
            foreach (var file in Directory.GetFiles(folder.SeedDirectory, FilePattern))
            {
                File.Delete(file);
            }
        }
        catch (DirectoryNotFoundException)
        {
            // The files were deleted with the data directory.
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logWarning($"Failed to delete {_path}, the temporary copy of an imported database: {e.Message}");
        }
    }
}
