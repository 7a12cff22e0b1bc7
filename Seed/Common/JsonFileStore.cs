using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ClusterMonitor.Seed.Common;

internal interface IVersionedDocument
{
    /// <summary>Version of the format; a program reads only its own.</summary>
    int Version { get; }
}

/// <summary>Where a book is kept.</summary>
internal interface IDocumentStore<T>
{
    T Read();

    /// <summary>Changes the content, while nobody else does.</summary>
    /// <param name="change">Returns the new content, and a result for the caller.</param>
    TResult Update<TResult>(Func<T, (T Book, TResult Result)> change);
}

/// <summary>
/// A JSON file that commands and a running seed change, one at a time, each under a lock. It is written whole or not at all, and only its
/// owner reads it.
/// </summary>
/// <param name="remedy">What to do about a damaged file, to follow a semicolon.</param>
internal sealed class JsonFileStore<T>(string path, JsonTypeInfo<T> type, T empty, string remedy) : IDocumentStore<T>
    where T : class, IVersionedDocument
{
    /// <summary>Others hold the lock for milliseconds.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private FileStamp _stamp;
    private T? _book;

    public string LockFile { get; init; } = path + ".lock";

    public FileStamp Stamp => FileStamp.Of(path);

    /// <exception cref="UserError">The file is damaged or can't be read.</exception>
    public T Read()
    {
        var stamp = Stamp;
        lock (_gate)
        {
            if (_book is null || stamp != _stamp)
            {
                _book = Load();
                _stamp = stamp;
            }

            return _book;
        }
    }

    /// <summary>Changes the content. The file is written only if it differs.</summary>
    /// <param name="change">Returns the new content, and a result for the caller.</param>
    /// <exception cref="UserError">The file can't be written, or others hold it for too long.</exception>
    public TResult Update<TResult>(Func<T, (T Book, TResult Result)> change)
    {
        try
        {
            using var held = Hold();

            // Not from memory: two changes of the same length within a tick of the file system's clock have the same stamp.
            var before = Load();
            var (book, result) = change(before);
            if (!book.Equals(before))
            {
                Write(JsonSerializer.SerializeToUtf8Bytes(book, type));
                lock (_gate)
                {
                    _book = null;
                }
            }

            return result;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.Unusable(path, "write", e);
        }
    }

    // Revoking access must work on a full disk too.
    private void Write(byte[] content)
    {
        var reserve = new DiskReserve(Path.GetDirectoryName(Path.GetFullPath(path))!);
        var usesReserve = reserve.MakeRoom(content.Length);
        FileModes.WriteAtomically(path, content, FileModes.OwnerFile);
        if (usesReserve)
        {
            reserve.Refill();
        }
    }

    private FileStream Hold()
    {
        try
        {
            return FileModes.Lock(LockFile, Patience);
        }
        catch (IOException e) when (e is not DirectoryNotFoundException)
        {
            throw new UserError($"can't lock {LockFile}: {e.Message.TrimEnd('.')}; does another Seed command hang?", e);
        }
    }

    private T Load()
    {
        try
        {
            return !File.Exists(path) ? empty
                : JsonSerializer.Deserialize(File.ReadAllBytes(path), type) is not { } book
                    ? throw new UserError($"{path} is damaged (it is empty); {remedy}")
                : book.Version == empty.Version ? book
                : throw new UserError($"{path} has version {book.Version}, and this program reads {empty.Version}; {remedy}");
        }
        catch (JsonException e)
        {
            throw new UserError($"{path} is damaged (line {e.LineNumber + 1}: {e.Message.TrimEnd('.')}); {remedy}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.Unusable(path, "read", e);
        }
    }
}
