using System.Collections.Immutable;

namespace ClusterMonitor.Client.Fleet;

/// <summary>A resource that a file system can run out of before it runs out of space.</summary>
/// <param name="Name">The label in lists, which is also part of the metric name.</param>
/// <param name="MinUtilization">The utilization above which lists can show the resource instead of disk space.</param>
internal sealed record DiskResource(string Name, string Description, double MinUtilization, Func<NodeSummary, double> GetUtilization)
{
    public static DiskResource Inodes { get; } = new("inodes", "inode usage", 0, summary => summary.Inodes);

    /// <summary>Gets the btrfs metadata resource. Its usage includes a reserve, so it exceeds space usage on a new file system.</summary>
    public static DiskResource Metadata { get; } = new("metadata", "btrfs metadata usage", 0.5, summary => summary.DiskMetadata)
    {
        ShortName = "meta",
    };

    public static ImmutableArray<DiskResource> All { get; } = [Inodes, Metadata];

    public string Metric => $"system.filesystem.{Name}.utilization";

    /// <summary>Gets the label for terminal columns, which has at most six characters.</summary>
    public string ShortName { get; private init; } = Name;

    /// <summary>Gets the letter that follows a percentage in columns that are too narrow for the name.</summary>
    public char Suffix => Name[0];

    /// <summary>Returns the node's most utilized resource, or null if disk space is the most utilized.</summary>
    public static DiskResource? FindFullest(NodeSummary summary)
    {
        DiskResource? fullest = null;
        foreach (var resource in All)
        {
            if (resource.IsFuller(resource.GetUtilization(summary), fullest?.GetUtilization(summary) ?? summary.Disk))
            {
                fullest = resource;
            }
        }

        return fullest;
    }

    /// <summary>Compares whole percentages, as lists display them. Returns false if either value is NaN.</summary>
    public bool IsFuller(double utilization, double otherUtilization) =>
        Math.Round(utilization * 100) > Math.Round(Math.Max(MinUtilization, otherUtilization) * 100);
}
