namespace ClusterMonitor.Hosting;

/// <summary>Checks that only root and the current user can change a file, before it is executed or obeyed.</summary>
public static class TrustedPath
{
    /// <summary>MAXSYMLINKS of Linux.</summary>
    private const int MaxLinks = 40;

    private const int TypeMask = 0xf000;
    private const int Folder = 0x4000;
    private const int Link = 0xa000;

    /// <summary>
    /// Resolves the path as the kernel does, and checks the owner and mode of every folder, link and file on the way. A shared folder
    /// with the sticky bit, such as /tmp, is accepted because other users can't replace the entries in it.
    /// </summary>
    /// <returns>What is wrong and how to fix it, or null if the file is trusted. Always null on systems other than Linux.</returns>
    public static string? FindProblem(string path)
    {
        if (!OperatingSystem.IsLinux())
        {
            return null;
        }

        // Not Path.GetFullPath: it removes "link/.." without following the link.
        var absolute = Path.IsPathRooted(path) ? path : Path.Combine(Environment.CurrentDirectory, path);
        var pending = new Stack<string>(absolute.Split('/').Reverse());
        var current = "/";
        var links = 0;
        while (pending.TryPop(out var name))
        {
            var entry = name switch
            {
                "" or "." => current,
                ".." => Path.GetDirectoryName(current) ?? "/",
                _ => Path.Combine(current, name),
            };
            if (FileOwners.GetStatus(entry, followLink: false) is not { } status)
            {
                return $"{entry} does not exist or is not accessible";
            }

            if (Check(entry, status.User, status.Mode) is { } problem)
            {
                return problem;
            }

            if ((status.Mode & TypeMask) != Link)
            {
                current = entry;
                continue;
            }

            if (++links > MaxLinks || new FileInfo(entry).LinkTarget is not { } target)
            {
                return $"the symbolic link {entry} can't be resolved";
            }

            current = target.StartsWith('/') ? "/" : current;
            foreach (var part in target.Split('/').Reverse())
            {
                pending.Push(part);
            }
        }

        return null;
    }

    private static string? Check(string entry, uint owner, int statusMode)
    {
        var type = statusMode & TypeMask;
        var mode = (UnixFileMode)(statusMode & ~TypeMask);
        if (owner != 0 && owner != FileOwners.EffectiveUser())
        {
            return $"{entry} is owned by another user (uid {owner}); run chown {(type == Link ? "-h " : "")}root {ShellQuoting.Of(entry)}";
        }

        // The group bits also hold the mask of an access control list, so they cover named users and groups.
        var isShared = (mode & (UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)) != 0;
        var ignoresMode = type == Link || (type == Folder && mode.HasFlag(UnixFileMode.StickyBit));
        return isShared && !ignoresMode ? $"{entry} is writable by other users; run chmod go-w {ShellQuoting.Of(entry)}" : null;
    }
}
