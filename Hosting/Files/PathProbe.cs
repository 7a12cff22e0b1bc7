using System.Diagnostics.CodeAnalysis;

namespace ClusterMonitor.Hosting.Files;

public enum PathKind
{
    Missing,

    /// <summary>Anything but a directory, including a symbolic link whose target is missing or inaccessible.</summary>
    File,
    Directory,

    /// <summary>It is unknown whether the path exists, for example because its directory cannot be searched.</summary>
    Inaccessible,
}

/// <summary>
/// Tests whether a path exists. Unlike <c>File.Exists</c> and <c>Directory.Exists</c>, it does not report an inaccessible path as missing.
/// </summary>
public static class PathProbe
{
    /// <summary>The value of <see cref="FileSystemInfo.Attributes"/> for a path that was not found. Other errors throw.</summary>
    private const FileAttributes NotFound = (FileAttributes)(-1);

    /// <exception cref="UnauthorizedAccessException">Access to the path is denied.</exception>
    /// <exception cref="IOException">The file system reported another error.</exception>
    public static bool FileExists([NotNullWhen(true)] string? path) => GetKindOrThrow(path) == PathKind.File;

    /// <exception cref="UnauthorizedAccessException">Access to the path or to the target of its link is denied.</exception>
    /// <exception cref="IOException">The target of its link is missing, or the file system reported another error.</exception>
    public static bool DirectoryExists([NotNullWhen(true)] string? path)
    {
        var kind = GetKindOrThrow(path);
        if (kind == PathKind.File && File.ResolveLinkTarget(path!, returnFinalTarget: true) is { } target
            && GetKindOrThrow(target.FullName) == PathKind.Missing)
        {
            throw new IOException($"{path} is a symbolic link to {target.FullName}, which does not exist");
        }

        return kind == PathKind.Directory;
    }

    /// <summary>Returns the kind of a path without throwing. The caller must handle <see cref="PathKind.Inaccessible"/>.</summary>
    public static PathKind GetKind(string? path)
    {
        try
        {
            return GetKindOrThrow(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return PathKind.Inaccessible;
        }
    }

    private static PathKind GetKindOrThrow(string? path)
    {
        if (string.IsNullOrWhiteSpace(path) || path.Contains('\0', StringComparison.Ordinal))
        {
            return PathKind.Missing;
        }

        return new FileInfo(path).Attributes switch
        {
            NotFound => PathKind.Missing,
            var attributes => attributes.HasFlag(FileAttributes.Directory) ? PathKind.Directory : PathKind.File,
        };
    }
}
