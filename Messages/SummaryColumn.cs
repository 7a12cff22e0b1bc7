using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Messages;

/// <summary>
/// Defines one value of the per-node summary (<see cref="NodeSummary"/>). The seed computes the summary from these definitions, which are
/// also used for lists, sorting, filters, the map, rankings and JSON output.
/// </summary>
/// <param name="Title">The name shown on the map and in rankings, for example <c>net rx</c>.</param>
/// <param name="Heading">The column heading, for example <c>RX/s</c>. The filter keyword is derived from it.</param>
/// <param name="JsonName">The stable JSON property name, for example <c>rx_bytes_per_s</c>.</param>
/// <param name="Unit">The UCUM unit, such as <c>By/s</c>, <c>{thread}</c>, or <c>1</c> for a ratio from 0 to 1.</param>
/// <param name="Metric">The name of the source metric. Counters are converted to rates.</param>
/// <param name="Get">Reads the value from a summary. Returns NaN if the node does not report the metric.</param>
/// <param name="Set">Writes the value to a summary.</param>
public sealed record SummaryColumn(
    string Title,
    string Heading,
    string JsonName,
    string Unit,
    string Metric,
    Func<NodeSummary, double> Get,
    Action<NodeSummary, double> Set)
{
    private static readonly string[] RemoteFilesystems =
    [
        "nfs", "nfs4", "cifs", "smb3", "smbfs", "9p", "ceph", "glusterfs", "lustre", "afs", "virtiofs", "vboxsf", "beegfs", "gpfs", "fuse",
    ];
    private static readonly string[] ImageFilesystems = ["squashfs", "iso9660", "erofs", "udf", "cramfs"];

    /// <summary>Gets the CPU utilization column, which excludes idle and I/O wait time.</summary>
    public static SummaryColumn Cpu { get; } = new(
        "cpu", "CPU", "cpu", "1", "system.cpu.utilization", v => v.Cpu, (v, x) => v.Cpu = (float)x)
    {
        Includes = MetricStates.IsSelectedByName,
        ListRank = 1,
    };

    /// <summary>
    /// Gets the column for the highest utilization among local file systems. Historical data covers only a single mount point.
    /// </summary>
    public static SummaryColumn Disk { get; } = new(
        "disk used", "DISK", "disk", "1", "system.filesystem.utilization", v => v.Disk, (v, x) => v.Disk = (float)x)
    {
        Attribute = new("mountpoint", "/"),
        Includes = IsLocal,
        IsHighest = true,
        HistoryTitle = "root file system",
        ListRank = 5,
    };

    /// <summary>Gets all columns in display order.</summary>
    public static IReadOnlyList<SummaryColumn> All { get; } =
    [
        Cpu,
        new("memory", "MEM", "mem", "1", "system.memory.utilization", v => v.Memory, (v, x) => v.Memory = (float)x) { ListRank = 2 },
        new("swap", "SWAP", "swap", "1", "system.paging.utilization", v => v.Swap, (v, x) => v.Swap = (float)x) { ListRank = 8 },
        Disk,
        new("net rx", "RX/s", "rx_bytes_per_s", "By/s", "system.network.io", v => v.RxBytesPerS, (v, x) => v.RxBytesPerS = x)
        {
            Attribute = new("direction", "receive"),
            ListRank = 4,
        },
        new("net tx", "TX/s", "tx_bytes_per_s", "By/s", "system.network.io", v => v.TxBytesPerS, (v, x) => v.TxBytesPerS = x)
        {
            Attribute = new("direction", "transmit"),
            ListRank = 4,
        },
        new("disk read", "READ/s", "read_bytes_per_s", "By/s", "system.disk.io", v => v.ReadBytesPerS, (v, x) => v.ReadBytesPerS = x)
        {
            Attribute = new("direction", "read"),
        },
        new("disk write", "WRITE/s", "write_bytes_per_s", "By/s", "system.disk.io", v => v.WriteBytesPerS, (v, x) => v.WriteBytesPerS = x)
        {
            Attribute = new("direction", "write"),
        },
        new("load", "LOAD", "load1", "{thread}", "system.cpu.load_average.1m", v => v.Load1, (v, x) => v.Load1 = (float)x) { ListRank = 7 },
        new(
            "updates",
            "UPDATES",
            "updates",
            "{update}",
            "system.updates.waiting",
            v => v.HasUpdates ? v.Updates : double.NaN,
            (v, x) => v.Updates = (float)x),
    ];

    /// <summary>
    /// Gets the attribute used in history queries. If several series share the metric name, only those with this attribute are included.
    /// </summary>
    public KeyValuePair<string, string>? Attribute { get; init; }

    /// <summary>
    /// Gets the rank used to hide columns when the list is too narrow. Columns with a higher rank are hidden first. If null, the column
    /// appears only on the map and in rankings.
    /// </summary>
    public int? ListRank { get; init; }

    /// <summary>Gets a value indicating whether multiple series are aggregated by maximum instead of by sum.</summary>
    public bool IsHighest { get; private init; }

    /// <summary>Gets the keyword used in filters, such as <c>load</c> or <c>rx</c>.</summary>
    public string FilterWord { get; } = Heading.Replace("/s", "", StringComparison.Ordinal).ToLowerInvariant();

    /// <summary>
    /// Gets the title used in rankings. It can differ from the regular title because historical data may cover fewer series than the
    /// summary.
    /// </summary>
    public string HistoryTitle { get; private init; } = Title;

    private Func<MetricDescriptor, bool>? Includes { get; init; }

    /// <summary>Returns the column for a filter keyword or title, such as <c>mem</c> or <c>memory</c>, or null if none matches.</summary>
    public static SummaryColumn? Find(string word) =>
        All.FirstOrDefault(c => word.Equals(c.FilterWord, StringComparison.OrdinalIgnoreCase)
            || word.Equals(c.Title, StringComparison.OrdinalIgnoreCase));

    public static NodeSummary NothingKnown()
    {
        var summary = new NodeSummary();
        foreach (var column in All)
        {
            column.Set(summary, double.NaN);
        }

        return summary;
    }

    /// <summary>
    /// Determines whether a series contributes to this column. Only used memory and disk space are included, and the loopback interface is
    /// excluded.
    /// </summary>
    public bool Counts(MetricDescriptor metric) => metric.Name == Metric
        && (Includes?.Invoke(metric)
            ?? (MetricStates.IsDefault(metric) && metric.Attribute("device") != "lo"
                && (Attribute is not { } required || metric.Attribute(required.Key) == required.Value)));

    /// <summary>Returns the indexes of the schema columns that contribute to this value, in ascending order.</summary>
    public int[] ColumnsOf(MetricSchema schema) => [.. Enumerable.Range(0, schema.Count).Where(i => Counts(schema.Descriptors[i]))];

    /// <summary>Creates the selector for a history query.</summary>
    /// <param name="value">Overrides the value of <see cref="Attribute"/> if not null.</param>
    public MetricSelector Selector(string? value = null)
    {
        var selector = new MetricSelector { Metric = Metric };
        if (Attribute is { } attribute)
        {
            selector.Attributes[attribute.Key] = value ?? attribute.Value;
        }

        return selector;
    }

    /// <summary>
    /// Excludes disk images such as snaps and CDs, which are always full, and network shares, which are monitored on the file server.
    /// </summary>
    public static bool IsLocalFilesystem(string type) =>
        !(RemoteFilesystems.Contains(type) || ImageFilesystems.Contains(type) || type.StartsWith("fuse.", StringComparison.Ordinal));

    private static bool IsLocal(MetricDescriptor metric) => metric.Attribute("type") is not { } type || IsLocalFilesystem(type);
}
