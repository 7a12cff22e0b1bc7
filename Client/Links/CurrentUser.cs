namespace ClusterMonitor.Client;

/// <summary>The person at the dashboard.</summary>
internal static class CurrentUser
{
    /// <summary>user@host; over SSH the host that they came from.</summary>
    public static string Name(Func<string, string?> environment)
    {
        var user = environment("USER") is { Length: > 0 } name ? name : Environment.UserName;
        var from = environment("SSH_CONNECTION")?.Split(' ')[0];
        return $"{user}@{(from is { Length: > 0 } ? from : Environment.MachineName)}";
    }

    /// <summary>Whether they may be at another machine than this one. sudo removes the variables of SSH.</summary>
    public static bool IsElsewhere(Func<string, string?> environment) =>
        environment("SSH_CONNECTION") is { Length: > 0 } || environment("SUDO_USER") is { Length: > 0 };
}
