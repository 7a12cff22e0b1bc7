using System.Text;

namespace Hocon;

/// <summary>
/// Reads text files as UTF-8 or in the encoding given by a byte order mark. The length limit is enforced while reading, because pipes and
/// devices report no length.
/// </summary>
public static class TextFile
{
    /// <summary>
    /// The character that replaces invalid UTF-8 sequences. U+FFFF is a Unicode noncharacter reserved for internal use, so it does not
    /// occur in valid text.
    /// </summary>
    public const char Unreadable = '\uffff';

    private static readonly Encoding Utf8 = Encoding.GetEncoding(
        "utf-8", EncoderFallback.ExceptionFallback, new DecoderReplacementFallback(Unreadable.ToString()));

    /// <summary>The maximum time to wait for a writer to open a named pipe.</summary>
    private static readonly TimeSpan PipeOpenTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Creates a reader that replaces invalid UTF-8 sequences with <see cref="Unreadable"/>.</summary>
    public static StreamReader CreateReader(Stream stream) => new(stream, Utf8, detectEncodingFromByteOrderMarks: true);

    /// <summary>Reads a text file up to a length limit. Invalid UTF-8 sequences are replaced with <see cref="Unreadable"/>.</summary>
    /// <param name="most">The maximum number of characters to read.</param>
    /// <returns>The file contents, or null if the file exceeds the limit.</returns>
    public static string? Read(string path, int most) => Read(Open(path), most);

    /// <summary>Like <see cref="Read(string, int)"/>, for a stream that is closed afterward.</summary>
    public static string? Read(Stream stream, int most)
    {
        using var reader = CreateReader(stream);
        var text = new StringBuilder();
        var buffer = new char[16 * 1024];
        int length;
        while ((length = reader.Read(buffer)) > 0)
        {
            if (text.Append(buffer, 0, length).Length > most)
            {
                return null;
            }
        }

        return text.ToString();
    }

    /// <summary>Opens the file with a timeout, because opening a named pipe blocks until a writer connects.</summary>
    private static FileStream Open(string path)
    {
        if (new FileInfo(path) is not { Exists: true, Length: 0 })
        {
            return File.OpenRead(path);
        }

        var openTask = Task.Factory.StartNew(
            () => File.OpenRead(path), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        if (Task.WaitAny([openTask], PipeOpenTimeout) == 0)
        {
            return openTask.GetAwaiter().GetResult();
        }

        // Unblock the waiting thread and close its handle, so that it cannot consume data from a later writer.
        var closeTask = openTask.ContinueWith(
            completed => completed.Result.Dispose(),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        try
        {
            using var writer = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            closeTask.Wait();
        }
        catch (UnauthorizedAccessException)
        {
            // Without write access to the pipe, the waiting thread cannot be unblocked.
        }

        throw new IOException("timed out waiting for a writer on the named pipe");
    }
}
