namespace ClusterMonitor.Hosting.Files;

/// <summary>The modification time and size of a file, used to detect changes without reading the file.</summary>
/// <param name="LastWriteTicks">The last write time, or 0 if the file does not exist.</param>
public readonly record struct FileStamp(long LastWriteTicks, long Length)
{
    /// <summary>Gets the stamp of a file that cannot be accessed, which differs from that of a missing file.</summary>
    public static FileStamp Unreadable { get; } = new(-2, -1);

    /// <summary>
    /// Returns the stamp of a file, following symbolic links. Kubernetes, certbot and package managers update files by changing a link's
    /// target, which does not change the timestamp of the link itself.
    /// </summary>
    public static FileStamp FromPath(string path)
    {
        try
        {
            var file = new FileInfo(path);
            if (file.Exists && file.Attributes.HasFlag(FileAttributes.ReparsePoint))
            {
                file = file.ResolveLinkTarget(returnFinalTarget: true) as FileInfo ?? file;
            }

            // Unlike Exists, Attributes throws for any error other than "not found".
            _ = file.Attributes;
            return file.Exists ? new FileStamp(file.LastWriteTimeUtc.Ticks, file.Length) : default;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The error is reported when the file is read.
            return Unreadable;
        }
    }
}
