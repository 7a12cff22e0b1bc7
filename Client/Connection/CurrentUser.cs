namespace ClusterMonitor.Client.Connection;

/// <summary>Identifies the user who is running the dashboard or a command.</summary>
internal static class CurrentUser
{
    /// <summary>Returns <c>user@host</c>. In an SSH session, the host is the address of the SSH client.</summary>
    public static string GetName(Func<string, string?> environment)
    {
        var user = GetLoginName(environment);
        var sshClient = environment("SSH_CONNECTION")?.Split(' ')[0];
        return $"{user}@{(sshClient is { Length: > 0 } ? sshClient : Environment.MachineName)}";
    }

    /// <summary>Returns the user name without a host. For a process that runs as root through sudo, this is the invoking user.</summary>
    public static string GetLoginName(Func<string, string?> environment) =>
        GetLoginName(environment, Environment.IsPrivilegedProcess || ServiceAccountScope.IsActive);

    internal static string GetLoginName(Func<string, string?> environment, bool isRoot) =>
        isRoot && environment("SUDO_USER") is { Length: > 0 } sudoUser ? sudoUser
        : environment("USER") is { Length: > 0 } user ? user
        : ServiceAccountScope.IsActive ? "root"
        : Environment.UserName;

    /// <summary>
    /// Determines whether the user may be connected from another host. This includes sudo sessions, because sudo clears the SSH environment
    /// variables.
    /// </summary>
    public static bool MayBeRemote(Func<string, string?> environment) =>
        environment("SSH_CONNECTION") is { Length: > 0 } || environment("SUDO_USER") is { Length: > 0 };
}
