namespace ClusterMonitor.Hosting;

/// <summary>The values of <see cref="Messages.LogWarning.Kind"/>.</summary>
public static class LogWarningKinds
{
    /// <summary>The node's configuration does not allow reading the log.</summary>
    public const string Refused = "refused";

    /// <summary>The agent is not connected or did not respond.</summary>
    public const string Offline = "offline";

    /// <summary>The agent is too old.</summary>
    public const string Unsupported = "unsupported";

    /// <summary>A log could not be read.</summary>
    public const string Failed = "failed";

    /// <summary>The search stopped early or skipped data.</summary>
    public const string Incomplete = "incomplete";

    /// <summary>There are more matches than the response can hold.</summary>
    public const string Truncated = "truncated";
}
