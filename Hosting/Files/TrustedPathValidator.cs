namespace ClusterMonitor.Hosting.Files;

/// <summary>Verifies that only root and the current user can modify a file before it is executed or loaded as configuration.</summary>
public static class TrustedPathValidator
{
    /// <summary>The value of MAXSYMLINKS on Linux.</summary>
    private const int MaxSymlinks = 40;

    private const int FileTypeMask = 0xf000;
    private const int DirectoryType = 0x4000;
    private const int SymlinkType = 0xa000;

    /// <summary>
    /// Resolves the path as the kernel does and checks the owner and mode of every component. A shared directory with the sticky bit, such
    /// as /tmp, is accepted because other users cannot replace its entries. On Windows, checks the access control lists instead.
    /// </summary>
    /// <returns>An error message with a suggested fix, or null if the file is trusted.</returns>
    public static string? Validate(string path)
    {
        if (!OperatingSystem.IsLinux())
        {
            return OperatingSystem.IsWindows() ? WindowsPermissions.ValidateProgram(path) : null;
        }

        // Avoid Path.GetFullPath, which removes "link/.." without following the link.
        var absolute = Path.IsPathRooted(path) ? path : Path.Combine(Environment.CurrentDirectory, path);
        var pending = new Stack<string>(absolute.Split('/').Reverse());
        var current = "/";
        var linkCount = 0;
        while (pending.TryPop(out var name))
        {
            var entry = name switch
            {
                "" or "." => current,
                ".." => Path.GetDirectoryName(current) ?? "/",
                _ => Path.Combine(current, name),
            };
            if (FileOwnership.GetStatus(entry, followLink: false) is not { } status)
            {
                return $"{entry} does not exist or is not accessible";
            }

            if (CheckEntry(entry, status.User, status.Mode) is { } error)
            {
                return error;
            }

            if ((status.Mode & FileTypeMask) != SymlinkType)
            {
                current = entry;
                continue;
            }

            if (++linkCount > MaxSymlinks || new FileInfo(entry).LinkTarget is not { } target)
            {
                return $"cannot resolve symbolic link {entry}";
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

        return null;
    }

    private static string? CheckEntry(string entry, uint owner, int statusMode)
    {
        var type = statusMode & FileTypeMask;
        var mode = (UnixFileMode)(statusMode & ~FileTypeMask);
        if (owner != 0 && owner != FileOwnership.EffectiveUser())
        {
            return $"{entry} is owned by another user (uid {owner}); "
                + $"run chown {(type == SymlinkType ? "-h " : "")}root {ShellQuoting.QuoteIfNeeded(entry)}";
        }

        // The group bits also hold the ACL mask, so they cover named users and groups.
        var isWritableByOthers = (mode & (UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)) != 0;
        var ignoresMode = type == SymlinkType || (type == DirectoryType && mode.HasFlag(UnixFileMode.StickyBit));
        return isWritableByOthers && !ignoresMode
            ? $"{entry} is writable by other users; run chmod go-w {ShellQuoting.QuoteIfNeeded(entry)}"
            : null;
    }
}
