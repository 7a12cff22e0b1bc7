using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Messages;

/// <summary>
/// One number of the summary that lists show for every node (<see cref="NodeVitals"/>): its names and its metric.
/// The seed computes the summary from these rows; list, sorting, filter, map, rankings and JSON use the same ones.
/// </summary>
/// <param name="Title">Its name on the map and in rankings: <c>net rx</c>.</param>
/// <param name="Heading">The heading of its column: <c>RX/s</c>. In small letters and without <c>/s</c> it is the word for filters.</param>
/// <param name="JsonName">Its name in JSON, where a name is a contract: <c>rx_bytes_per_s</c>.</param>
/// <param name="Unit">UCUM: <c>1</c> for a share of 0 to 1, <c>By/s</c>, <c>{thread}</c>.</param>
/// <param name="Metric">The metric it is computed from; a counter by its rate.</param>
/// <param name="Get">Reads it from a summary; NaN when the node has no such metric.</param>
/// <param name="Set">Writes it to a summary.</param>
public sealed record SummaryColumn(
    string Title,
    string Heading,
    string JsonName,
    string Unit,
    string Metric,
    Func<NodeVitals, double> Get,
    Action<NodeVitals, double> Set)
{
    private static readonly string[] RemoteFilesystems =
    [
        "nfs", "nfs4", "cifs", "smb3", "smbfs", "9p", "ceph", "glusterfs", "lustre", "afs", "fuse.sshfs",
    ];
    private static readonly string[] ImageFilesystems = ["squashfs", "iso9660", "erofs", "udf", "cramfs"];

    /// <summary>Busy processors: neither idle nor waiting for a disk.</summary>
    public static SummaryColumn Cpu { get; } = new(
        "cpu", "CPU", "cpu", "1", "system.cpu.utilization", v => v.Cpu, (v, x) => v.Cpu = (float)x)
    {
        Includes = d => d.Attribute("cpu") is null && d.Attribute("state") is not (null or "idle" or "iowait"),
        ListRank = 1,
    };

    /// <summary>The fullest local file system. Its history is that of one mount point.</summary>
    public static SummaryColumn Disk { get; } = new(
        "disk used", "DISK", "disk", "1", "system.filesystem.utilization", v => v.Disk, (v, x) => v.Disk = (float)x)
    {
        Attribute = new("mountpoint", "/"),
        Includes = d => IsUsed(d) && IsLocal(d),
        IsHighest = true,
        HistoryTitle = "root file system",
        ListRank = 5,
    };

    /// <summary>All columns, in the order in which they are shown.</summary>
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

    /// <summary>The attribute that its history is asked for with; of several metrics of this name only those with it are counted.</summary>
    public KeyValuePair<string, string>? Attribute { get; init; }

    /// <summary>
    /// In a narrow list the column with the highest rank is left out first. Null: it is not in lists, only on the map and in rankings.
    /// </summary>
    public int? ListRank { get; init; }

    /// <summary>The highest of several series counts, not their sum.</summary>
    public bool IsHighest { get; private init; }

    /// <summary>Its word in filters: <c>load</c>, <c>rx</c>.</summary>
    public string FilterWord { get; } = Heading.Replace("/s", "", StringComparison.Ordinal).ToLowerInvariant();

    /// <summary>Its name in rankings, where the history covers less than the summary.</summary>
    public string HistoryTitle { get; private init; } = Title;

    private Func<MetricDescriptor, bool>? Includes { get; init; }

    /// <summary>The column of a word in a filter, <c>mem</c> or <c>memory</c>, or null.</summary>
    public static SummaryColumn? Find(string word) =>
        All.FirstOrDefault(c => word.Equals(c.FilterWord, StringComparison.OrdinalIgnoreCase)
            || word.Equals(c.Title, StringComparison.OrdinalIgnoreCase));

    public static NodeVitals NothingKnown()
    {
        var vitals = new NodeVitals();
        foreach (var column in All)
        {
            column.Set(vitals, double.NaN);
        }

        return vitals;
    }

    /// <summary>
    /// Whether the summary counts this metric: the used part of memory and disks, and all network interfaces except loopback.
    /// </summary>
    public bool Counts(MetricDescriptor metric) => metric.Name == Metric
        && (Includes?.Invoke(metric)
            ?? (IsUsed(metric) && metric.Attribute("device") != "lo"
                && (Attribute is not { } wanted || metric.Attribute(wanted.Key) == wanted.Value)));

    /// <summary>The columns of a schema that it is made of, ascending.</summary>
    public int[] ColumnsOf(MetricSchema schema) => [.. Enumerable.Range(0, schema.Count).Where(i => Counts(schema.Descriptors[i]))];

    /// <summary>The selector for the seed's history.</summary>
    /// <param name="value">Another value of <see cref="Attribute"/>, or null.</param>
    public MetricSelector Selector(string? value = null)
    {
        var selector = new MetricSelector { Metric = Metric };
        if (Attribute is { } attribute)
        {
            selector.Attributes[attribute.Key] = value ?? attribute.Value;
        }

        return selector;
    }

    private static bool IsUsed(MetricDescriptor metric) => metric.Attribute("state") is null or "used";

    private static bool IsLocal(MetricDescriptor metric)
    {
        // A full image (a snap, a CD) is how it should be, and a full share is its server's matter.
        var type = metric.Attribute("type");
        return type is null || (!RemoteFilesystems.Contains(type) && !ImageFilesystems.Contains(type));
    }
}
