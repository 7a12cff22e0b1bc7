using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ClusterMonitor.Seed.Storage;

internal interface IVersionedDocument
{
    /// <summary>The format version. Documents with a different version are rejected.</summary>
    int Version { get; }
}

/// <summary>Stores a single document with atomic updates.</summary>
internal interface IDocumentStore<T>
{
    T Read();

    /// <summary>Updates the document under an exclusive lock.</summary>
    /// <param name="update">Returns the updated document and a result for the caller.</param>
    TResult Update<TResult>(Func<T, (T Document, TResult Result)> update);
}

/// <summary>
/// Stores a document in a JSON file that is shared between CLI commands and the running seed. Updates are serialized by a file lock and
/// written atomically. The file is readable only by its owner.
/// </summary>
/// <param name="recoveryHint">The recovery instructions appended to errors about a corrupt file.</param>
internal sealed class JsonFileStore<T>(string path, JsonTypeInfo<T> typeInfo, T empty, string recoveryHint) : IDocumentStore<T>
    where T : class, IVersionedDocument
{
    /// <summary>The maximum time to wait for the file lock, which other processes normally hold for only a few milliseconds.</summary>
    private static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private FileStamp _cachedFileStamp;
    private T? _cachedDocument;

    public string LockFile { get; init; } = path + ".lock";

    public FileStamp CurrentFileStamp => FileStamp.FromPath(path);

    /// <exception cref="UserError">The file is corrupt or cannot be read.</exception>
    public T Read()
    {
        var stamp = CurrentFileStamp;
        lock (_lock)
        {
            if (_cachedDocument is null || stamp != _cachedFileStamp)
            {
                _cachedDocument = Load();
                _cachedFileStamp = stamp;
            }

            return _cachedDocument;
        }
    }

    /// <summary>Updates the document. The file is written only if the content has changed.</summary>
    /// <param name="update">Returns the updated document and a result for the caller.</param>
    /// <exception cref="UserError">The file cannot be written, or acquiring the lock timed out.</exception>
    public TResult Update<TResult>(Func<T, (T Document, TResult Result)> update)
    {
        try
        {
            using var fileLock = AcquireLock();

            // Bypass the cache. Two writes of equal length have the same file stamp if they occur within the file system's timestamp
            // resolution.
            var current = Load();
            var (document, result) = update(current);
            if (!document.Equals(current))
            {
                Write(JsonSerializer.SerializeToUtf8Bytes(document, typeInfo));
                lock (_lock)
                {
                    _cachedDocument = null;
                }
            }

            return result;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "write", e);
        }
    }

    // Use the disk reserve so that access can be revoked even when the disk is full.
    private void Write(byte[] content) => DiskReserve.WriteFile(path, content);

    private FileStream AcquireLock()
    {
        try
        {
            return FileModes.AcquireLock(LockFile, LockTimeout);
        }
        catch (IOException e) when (e is not DirectoryNotFoundException)
        {
            throw new UserError($"cannot lock {LockFile}: {e.Message.TrimEnd('.')}; another command may still be running", e);
        }
    }

    private T Load()
    {
        try
        {
            if (!PathProbe.FileExists(path))
            {
                return empty;
            }

            if (JsonSerializer.Deserialize(File.ReadAllBytes(path), typeInfo) is not { } document)
            {
                throw new UserError($"{path} is corrupt (empty document); {recoveryHint}");
            }

            if (document.Version == empty.Version)
            {
                return document;
            }

            throw new UserError($"{path} has unsupported version {document.Version} (expected {empty.Version}); {recoveryHint}");
        }
        catch (JsonException e)
        {
            throw new UserError($"{path} is corrupt (line {e.LineNumber + 1}: {e.Message.TrimEnd('.')}); {recoveryHint}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "read", e);
        }
    }
}
