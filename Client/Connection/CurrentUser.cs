namespace ClusterMonitor.Client.Connection;

/// <summary>Identifies the user who is running the dashboard.</summary>
internal static class CurrentUser
{
    /// <summary>Returns <c>user@host</c>. In an SSH session, the host is the address of the SSH client.</summary>
    public static string GetName(Func<string, string?> environment)
    {
        var user = environment("USER") is { Length: > 0 } name ? name : Environment.UserName;
        var sshClient = environment("SSH_CONNECTION")?.Split(' ')[0];
        return $"{user}@{(sshClient is { Length: > 0 } ? sshClient : Environment.MachineName)}";
    }

    /// <summary>
    /// Determines whether the user may be connected from another host. This includes sudo sessions, because sudo clears the SSH environment
    /// variables.
    /// </summary>
    public static bool MayBeRemote(Func<string, string?> environment) =>
        environment("SSH_CONNECTION") is { Length: > 0 } || environment("SUDO_USER") is { Length: > 0 };
}
