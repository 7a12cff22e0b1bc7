using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects the usage and limits of the file handle and connection tracking tables. See admin-guide/sysctl/fs and
/// networking/nf_conntrack-sysctl in the kernel documentation.
/// </summary>
internal sealed class KernelTableCollector(string procPath) : LowFrequencyCollector("kernel-tables", 30)
{
    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        using var handles = new KernelFile($"{procPath}/sys/fs/file-nr");
        if (File.Exists(handles.Path))
        {
            var fields = new KernelTextReader(handles.Read());
            readings.AddGauge("system.linux.file_handles.usage", "{handle}", 0, fields.ReadInt64());
            fields.Skip(1);

            // systemd raises the limit to 2^63 - 1, whose sum in a rollup would overflow at scale 0.
            var limit = fields.ReadInt64();
            var scale = ValueScaler.ChooseScale(limit);
            readings.AddGauge("system.linux.file_handles.limit", "{handle}", scale, ValueScaler.ToStoredValue(limit, scale));
        }

        // The files exist only while the nf_conntrack module is loaded.
        var conntrack = $"{procPath}/sys/net/netfilter/nf_conntrack";
        if (Sysfs.ReadNumber($"{conntrack}_count") is >= 0 and var count)
        {
            readings.AddGauge("system.linux.conntrack.usage", "{entry}", 0, count);
            readings.AddGauge("system.linux.conntrack.limit", "{entry}", 0, Sysfs.ReadNumber($"{conntrack}_max"));
        }
    }
}
