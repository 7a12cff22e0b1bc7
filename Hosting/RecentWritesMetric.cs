namespace ClusterMonitor.Hosting;

/// <summary>The series that reports how many bytes a unit or container wrote to a block device in a sliding window.</summary>
public static class RecentWritesMetric
{
    /// <summary>The metric name. The attributes are <c>device</c> and either <c>unit</c> or <c>container</c>.</summary>
    public const string Name = "cgroup.disk.recent_writes";

    /// <summary>The length of the window. Stored values depend on it, so it must not change.</summary>
    public const int WindowMinutes = 10;
}
