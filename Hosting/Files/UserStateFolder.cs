namespace ClusterMonitor.Hosting.Files;

/// <summary>The per-user state directory, which is <c>~/.local/state/clustermonitor</c> by default.</summary>
public sealed class UserStateFolder
{
    private UserStateFolder(string path) => Path = path;

    public string Path { get; }

    /// <summary>Gets the data directory that holds the certificate and seed address saved by <c>clustermonitor login</c>.</summary>
    public DataFolder Login => new(System.IO.Path.Combine(Path, "login"));

    /// <summary>Gets the file that points to the data directory of the user's last <c>clustermonitor seed run</c>.</summary>
    public PathFile LastSeed => new(System.IO.Path.Combine(Path, "last-seed"));

    /// <summary>Returns the directory without creating it, or null if the user has no home directory.</summary>
    public static UserStateFolder? Locate(Func<string, string?> getEnvironmentVariable)
    {
        // The XDG Base Directory Specification says to ignore a relative path.
        var parent = getEnvironmentVariable("XDG_STATE_HOME") is var stateHome && System.IO.Path.IsPathRooted(stateHome) ? stateHome
            : getEnvironmentVariable("HOME") is { Length: > 0 } home ? System.IO.Path.Combine(home, ".local", "state")
            : getEnvironmentVariable("LOCALAPPDATA");
        return System.IO.Path.IsPathRooted(parent) ? new UserStateFolder(System.IO.Path.Combine(parent, CliProgram.Name)) : null;
    }
}
