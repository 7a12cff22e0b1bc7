using static ClusterMonitor.Hosting.RotatedLogName;

namespace ClusterMonitor.NodeAgent.Helper.Logs.Counting;

/// <summary>A rotated copy in the directory of a log, such as <c>app.log.1</c> or <c>app.log-20260131.gz</c>.</summary>
/// <param name="Suffix">The text that rotation appended to the file name, without the compression extension.</param>
/// <param name="Extension">The compression extension, or an empty string.</param>
internal sealed record RotatedLogFile(string LogPath, string Suffix, string Extension, long ModifiedTicks)
{
    public string FullPath => LogPath + Suffix + Extension;

    private bool IsCompressed => Extension.Length > 0;

    /// <summary>Returns the rotated copies of a log, oldest first.</summary>
    public static List<RotatedLogFile> Find(HelperRequest request, string path)
    {
        var log = new FileInfo(request.Root + path);
        List<RotatedLogFile> files = log.Directory is not { Exists: true } directory ? [] :
        [
            .. from file in directory.EnumerateFiles(log.Name + "*")
               where file.Name.StartsWith(log.Name, StringComparison.Ordinal) && file.LinkTarget is null
               let fullSuffix = file.Name[log.Name.Length..]
               let extension = GetCompressionExtension(fullSuffix)
               let suffix = fullSuffix[..^extension.Length]
               where IsRotationSuffix(suffix)
               orderby file.LastWriteTimeUtc.Ticks
               select new RotatedLogFile(path, suffix, extension, file.LastWriteTimeUtc.Ticks),
        ];
        var uncompressed = files.Where(f => !f.IsCompressed).Select(f => f.Suffix).ToHashSet(StringComparer.Ordinal);
        return files.FindAll(
            f => !ReadableExtensions.Contains(f.Extension) || !uncompressed.Contains(f.Suffix) || !f.IsBeingCompressed(request));
    }

    /// <summary>Opens the file, even if it was compressed after it was found. Returns null if it no longer exists.</summary>
    public LogFile? Open(HelperRequest request, out bool isCompressed)
    {
        var file = TryOpen(request, Suffix + Extension);
        isCompressed = IsCompressed || file is null;
        return file ?? ReadableExtensions.Select(extension => TryOpen(request, Suffix + extension)).FirstOrDefault(f => f is not null);
    }

    // Compares the contents, because an uncompressed file with the same number can also be left over from before compression was enabled.
    private bool IsBeingCompressed(HelperRequest request)
    {
        using var original = TryOpen(request, Suffix);
        using var compressed = TryOpen(request, Suffix + Extension);
        try
        {
            return original is null || compressed is null
                || original.ReadHead().AsSpan().StartsWith(compressed.ReadHead(isCompressed: true));
        }
        catch (InvalidDataException)
        {
            // A Zstandard file is unreadable until its first block is complete.
            return true;
        }
    }

    private LogFile? TryOpen(HelperRequest request, string suffix)
    {
        try
        {
            return LogFile.Open(request.Root, LogPath + suffix, request.Permissions.WithLogFileSuffix(suffix));
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }
}
