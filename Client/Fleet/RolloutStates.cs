namespace ClusterMonitor.Client.Fleet;

/// <summary>The values of <see cref="Rollout.State"/> and <see cref="RolloutNode.State"/>.</summary>
internal static class RolloutStates
{
    public const string Planned = "planned";
    public const string Ready = "ready";
    public const string Blocked = "blocked";
    public const string Running = "running";
    public const string Verifying = "verifying";
    public const string Succeeded = "succeeded";
    public const string Failed = "failed";
    public const string Skipped = "skipped";
    public const string Stopped = "stopped";
}
