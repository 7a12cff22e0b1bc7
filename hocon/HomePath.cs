namespace Hocon;

/// <summary>
/// Expands a leading <c>~</c> in paths. Shells only expand <c>~</c> at the start of a word, so it is not expanded in arguments such as
/// <c>--data=~/x</c> or in config files.
/// </summary>
public static class HomePath
{
    /// <summary>Replaces a leading <c>~</c> with the home directory. Other paths are returned unchanged.</summary>
    /// <param name="problem">An error message fragment that follows the name of the path or setting, or null on success.</param>
    public static string Expand(string path, Func<string, string?> environment, out string? problem)
    {
        problem = null;
        if (!path.StartsWith('~'))
        {
            return path;
        }

        var home = path.Length == 1 || path[1] == '/' || path[1] == Path.DirectorySeparatorChar
            ? environment(OperatingSystem.IsWindows() ? "USERPROFILE" : "HOME")
            : null;
        if (string.IsNullOrEmpty(home))
        {
            problem = "starts with ~, but the home directory is unknown; use an absolute path (or ./~ for a directory named ~)";
            return path;
        }

        return home.TrimEnd('/') + path[1..] is { Length: > 0 } expanded ? expanded : "/";
    }
}
