namespace ClusterMonitor.Hosting.Files;

/// <summary>Resolves a path on Linux one component at a time, as the kernel does. See path_resolution(7).</summary>
internal static class PathWalker
{
    /// <summary>The value of MAXSYMLINKS on Linux.</summary>
    private const int MaxSymlinks = 40;

    /// <summary>Returns every directory, link and file on the way. If the path cannot be resolved, the last entry has an error.</summary>
    public static IEnumerable<PathEntry> Walk(string path)
    {
        // Avoid Path.GetFullPath, which removes "link/.." without following the link.
        var absolute = Path.IsPathRooted(path) ? path : Path.Combine(Environment.CurrentDirectory, path);
        var pending = new Stack<string>(absolute.Split('/').Reverse());
        var current = "/";
        var linkCount = 0;
        while (pending.TryPop(out var name))
        {
            var entryPath = name switch
            {
                "" or "." => current,
                ".." => Path.GetDirectoryName(current) ?? "/",
                _ => Path.Combine(current, name),
            };
            if (FileOwnership.GetStatus(entryPath, followLink: false) is not { } status)
            {
                yield return new PathEntry(entryPath) { Error = $"{entryPath} does not exist or is not accessible" };
                yield break;
            }

            var entry = new PathEntry(entryPath, status.User, status.Group, status.Mode);
            yield return entry;
            if (!entry.IsSymlink)
            {
                current = entryPath;
                continue;
            }

            if (++linkCount > MaxSymlinks || new FileInfo(entryPath).LinkTarget is not { } target)
            {
                yield return new PathEntry(entryPath) { Error = $"cannot resolve symbolic link {entryPath}" };
                yield break;
            }

            if (target.StartsWith('/'))
            {
                current = "/";
            }

            foreach (var part in target.Split('/').Reverse())
            {
                pending.Push(part);
            }
        }
    }
}

/// <param name="StatusMode">The <c>st_mode</c> field, which includes the file type.</param>
internal sealed record PathEntry(string Path, uint User = 0, uint Group = 0, int StatusMode = 0)
{
    private const int FileTypeMask = 0xf000;
    private const int DirectoryType = 0x4000;
    private const int SymlinkType = 0xa000;

    public string? Error { get; init; }

    public bool IsDirectory => (StatusMode & FileTypeMask) == DirectoryType;

    public bool IsSymlink => (StatusMode & FileTypeMask) == SymlinkType;

    /// <summary>
    /// Gets the permissions. They are empty for a link, whose mode has no effect, and for a directory with the sticky bit, such as /tmp, in
    /// which users cannot replace each other's entries.
    /// </summary>
    public UnixFileMode EffectiveMode
    {
        get
        {
            var mode = (UnixFileMode)(StatusMode & ~FileTypeMask);
            return IsSymlink || (IsDirectory && mode.HasFlag(UnixFileMode.StickyBit)) ? UnixFileMode.None : mode;
        }
    }
}
