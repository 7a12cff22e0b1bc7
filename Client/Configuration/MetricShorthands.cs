using Hocon;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Converts between short metric names, such as <c>cpu</c>, and the settings of a rule.</summary>
internal static class MetricShorthands
{
    private static readonly string[] ExcludedFilesystems =
    [
        "!squashfs", "!iso9660", "!erofs", "!udf", "!cramfs", "!nfs*", "!cifs", "!smb*", "!ceph", "!9p", "!virtiofs", "!vboxsf", "!afs",
        "!beegfs", "!glusterfs", "!gpfs", "!lustre", "!fuse", "!fuse.*",
    ];

    /// <summary>Returns null if the metric has no short name or has a separate short name for each direction.</summary>
    public static string? FindName(string metric) =>
        SummaryColumn.All.Where(column => column.Metric == metric).ToList() is [var only] ? only.FilterWord : null;

    /// <summary>Selects the same series as the summary column so that the rule evaluates the value shown on screen.</summary>
    public static List<KeyValuePair<string, HoconValue>> GetRuleFields(SummaryColumn column)
    {
        List<KeyValuePair<string, HoconValue>> fields = [new("metric", Quote(column.Metric))];
        if (column == SummaryColumn.Disk)
        {
            var types = new HoconArray([.. ExcludedFilesystems.Select(Quote)], default);
            fields.Add(new("attributes", new HoconObject([new("type", types)], default)));
        }
        else if (column.Attribute is var (key, value))
        {
            List<KeyValuePair<string, HoconValue>> attributes = [new(key, Quote(value))];
            if (column.FilterWord is "rx" or "tx")
            {
                attributes.Add(new("device", Quote("!lo")));
            }

            fields.Add(new("attributes", new HoconObject(attributes, default)));
            fields.Add(new("sum", Quote("on")));
        }

        return fields;
    }

    private static HoconScalar Quote(string text) => new(text, quoted: true, default);
}
