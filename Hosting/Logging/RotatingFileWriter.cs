namespace ClusterMonitor.Hosting.Logging;

/// <summary>
/// A log file with size-based rotation. A full file is renamed to <c>NAME.1</c>, older backups are shifted, and the oldest is deleted.
/// Every write is flushed. Write failures are counted instead of thrown so that a full disk does not stop monitoring.
/// </summary>
public sealed class RotatingFileWriter : TextWriter
{
    private readonly string _path;
    private readonly long _maxSize;
    private readonly int _maxBackups;
    private readonly object _lock = new();
    private FileStream? _stream;

    /// <param name="maxSize">The file size in bytes that triggers rotation.</param>
    public RotatingFileWriter(string path, long maxSize, int maxBackups)
    {
        _path = path;
        _maxSize = maxSize;
        _maxBackups = maxBackups;
        try
        {
            _stream = Open();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "write to", e);
        }
    }

    public override Encoding Encoding => Encoding.UTF8;

    public long FailedWriteCount { get; private set; }

    public override void Write(char value) => Write(value.ToString());

    public override void WriteLine(string? value) => Write(value + "\n");

    public override void Write(string? value)
    {
        var bytes = Encoding.UTF8.GetBytes(value ?? "");
        lock (_lock)
        {
            try
            {
                _stream ??= Open();
                if (_stream.Length > 0 && _stream.Length + bytes.Length > _maxSize)
                {
                    Rotate();
                }

                _stream!.Write(bytes);
                _stream.Flush();
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                FailedWriteCount++;
            }
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            lock (_lock)
            {
                _stream?.Dispose();
                _stream = null;
            }
        }

        base.Dispose(disposing);
    }

    private FileStream Open()
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.Append,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite | FileShare.Delete,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = FileModes.OwnerFile;

            // Restrict access to group-readable files created by earlier releases, because the log can contain a sign-in link.
            if (File.Exists(_path) && new FileInfo(_path) is { UnixFileMode: FileModes.GroupFile } file)
            {
                file.UnixFileMode = FileModes.OwnerFile;
            }
        }
        else if (!File.Exists(_path))
        {
            FileModes.WriteAtomically(_path, [], FileModes.OwnerFile);
        }

        return new FileStream(_path, options);
    }

    private void Rotate()
    {
        _stream?.Dispose();
        _stream = null;
        if (TryMoveAside($"{_path}.0"))
        {
            File.Delete($"{_path}.{_maxBackups}");
            for (var i = _maxBackups - 1; i >= 0; i--)
            {
                if (File.Exists($"{_path}.{i}"))
                {
                    File.Move($"{_path}.{i}", $"{_path}.{i + 1}", overwrite: true);
                }
            }
        }

        _stream = Open();
    }

    /// <summary>On Windows, a file cannot be renamed while a program such as <c>Get-Content -Wait</c> reads it. It then grows.</summary>
    private bool TryMoveAside(string destination)
    {
        try
        {
            File.Move(_path, destination, overwrite: true);
            return true;
        }
        catch (IOException e) when (OperatingSystem.IsWindows() || e is FileNotFoundException)
        {
            return false;
        }
    }
}
