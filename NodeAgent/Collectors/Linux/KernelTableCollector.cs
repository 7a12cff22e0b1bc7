using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects the usage of the kernel's system-wide limits, at which opening a file or connection or starting a process fails. See
/// admin-guide/sysctl, networking/ip-sysctl and networking/nf_conntrack-sysctl in the kernel documentation.
/// </summary>
internal sealed class KernelTableCollector(string procPath) : LowFrequencyCollector("kernel-tables", 30)
{
    private readonly Dictionary<string, KernelFile> _files = [];

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        if (ReadNumber("sys/fs/file-nr") is >= 0 and var handles)
        {
            // systemd raises the limit to 2^63 - 1, whose sum in a rollup would overflow at scale 0.
            var limit = ReadNumber("sys/fs/file-nr", skipTokens: 2);
            var scale = ValueScaler.ChooseScale(limit);
            readings.AddGauge("system.linux.file_handles.usage", "{handle}", 0, handles);
            readings.AddGauge("system.linux.file_handles.limit", "{handle}", scale, ValueScaler.ToStoredValue(limit, scale));
            AddUtilization(readings, "file handles", "fs.file-max", handles, limit);
        }

        // The files exist only while the nf_conntrack module is loaded.
        if (ReadNumber("sys/net/netfilter/nf_conntrack_count") is >= 0 and var connections)
        {
            var limit = ReadNumber("sys/net/netfilter/nf_conntrack_max");
            readings.AddGauge("system.linux.conntrack.usage", "{entry}", 0, connections);
            readings.AddGauge("system.linux.conntrack.limit", "{entry}", 0, limit);
            AddUtilization(readings, "tracked connections", "net.netfilter.nf_conntrack_max", connections, limit);
        }

        // Each thread has a process ID. The file ends in "RUNNABLE/TOTAL LAST_PID".
        var threads = ReadNumber("loadavg", "/"u8);
        AddUtilization(readings, "process IDs", "kernel.pid_max", threads, ReadNumber("sys/kernel/pid_max"));
        AddUtilization(readings, "threads", "kernel.threads-max", threads, ReadNumber("sys/kernel/threads-max"));

        // The line is "TCP: inuse N orphan N tw N alloc N mem PAGES".
        var tcpPages = ReadNumber("net/sockstat", "\nTCP:"u8, skipTokens: 9);
        AddUtilization(readings, "TCP memory", "net.ipv4.tcp_mem", tcpPages, ReadNumber("sys/net/ipv4/tcp_mem", skipTokens: 2));
        var orphans = ReadNumber("net/sockstat", "\nTCP:"u8, skipTokens: 3);
        AddUtilization(readings, "orphaned sockets", "net.ipv4.tcp_max_orphans", orphans, ReadNumber("sys/net/ipv4/tcp_max_orphans"));
        AddSemaphores(readings);
    }

    /// <summary>Reports the utilization of System V semaphores and semaphore sets. See proc_sys_kernel(5).</summary>
    private void AddSemaphores(ReadingsBuilder readings)
    {
        var lines = new KernelTextReader(Read("sysvipc/sem"));
        if (!lines.TryReadLine(out _))
        {
            return;
        }

        // After the header, each line starts with "KEY ID PERMISSIONS SEMAPHORES".
        var sets = 0L;
        var semaphores = 0L;
        while (lines.TryReadLine(out var line))
        {
            line.Skip(3);
            semaphores += line.ReadInt64();
            sets++;
        }

        AddUtilization(readings, "semaphores", "kernel.sem", semaphores, ReadNumber("sys/kernel/sem", skipTokens: 1));
        AddUtilization(readings, "semaphore sets", "kernel.sem", sets, ReadNumber("sys/kernel/sem", skipTokens: 3));
    }

    private static void AddUtilization(ReadingsBuilder readings, string resource, string sysctl, long usage, long limit)
    {
        if (usage >= 0 && limit > 0)
        {
            var utilization = PermyriadMath.FromRatio(Math.Min(usage, limit), limit);
            readings.AddGauge("system.linux.limit.utilization", "1", -4, utilization, ("resource", resource), ("sysctl", sysctl));
        }
    }

    /// <summary>Returns the number after a key, or <see cref="MetricValue.Missing"/> if the file does not exist.</summary>
    private long ReadNumber(string name, ReadOnlySpan<byte> key = default, int skipTokens = 0) =>
        Read(name) is { IsEmpty: false } text ? KernelTextReader.FindNumber(text, key, skipTokens) : MetricValue.Missing;

    /// <summary>Returns the content of a file, or an empty span if the file does not exist.</summary>
    private ReadOnlySpan<byte> Read(string name)
    {
        if (!_files.TryGetValue(name, out var file))
        {
            _files[name] = file = new KernelFile($"{procPath}/{name}", initialBufferSize: 128);
        }

        // Only the buffer is reused, because a module can be reloaded.
        using (file)
        {
            return File.Exists(file.Path) ? file.Read() : [];
        }
    }
}
