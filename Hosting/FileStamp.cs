namespace ClusterMonitor.Hosting;

/// <summary>Shows whether a file was written since the last look, without reading it.</summary>
/// <param name="Ticks">Time of its last change; 0 = no such file.</param>
public readonly record struct FileStamp(long Ticks, long Length)
{
    /// <summary>
    /// Stamp of the file behind this path, through all links: Kubernetes, certbot and distributions renew files by changing what a link
    /// leads to, and the link keeps its own time.
    /// </summary>
    public static FileStamp Of(string path)
    {
        try
        {
            var file = new FileInfo(path);
            if (file.Exists && file.Attributes.HasFlag(FileAttributes.ReparsePoint))
            {
                file = file.ResolveLinkTarget(returnFinalTarget: true) as FileInfo ?? file;
            }

            return file.Exists ? new FileStamp(file.LastWriteTimeUtc.Ticks, file.Length) : default;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Reading the file reports the error.
            return default;
        }
    }
}
