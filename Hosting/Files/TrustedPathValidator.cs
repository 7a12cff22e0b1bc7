namespace ClusterMonitor.Hosting.Files;

/// <summary>Verifies that only root and the current user can modify a file before it is executed or loaded as configuration.</summary>
public static class TrustedPathValidator
{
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

        return PathWalker.Walk(path).Select(CheckEntry).FirstOrDefault(error => error is not null);
    }

    private static string? CheckEntry(PathEntry entry)
    {
        if (entry.Error is not null)
        {
            return entry.Error;
        }

        if (entry.User != 0 && entry.User != FileOwnership.EffectiveUser())
        {
            return $"{entry.Path} is owned by another user (uid {entry.User}); "
                + $"run chown {(entry.IsSymlink ? "-h " : "")}root {ShellQuoting.QuoteIfNeeded(entry.Path)}";
        }

        // The group bits also hold the ACL mask, so they cover named users and groups.
        return (entry.EffectiveMode & (UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)) != 0
            ? $"{entry.Path} is writable by other users; run chmod go-w {ShellQuoting.QuoteIfNeeded(entry.Path)}"
            : null;
    }
}
