namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// The files of one cgroup, which stay open. A container that is started again gets a folder of the same name, and files of the old one
/// can no longer be read.
/// </summary>
internal sealed class CgroupFiles : IDisposable
{
    private readonly bool _isSecondVersion;
    private readonly CgroupFile _cpu;
    private readonly CgroupFile _throttling;
    private readonly CgroupFile _memory;
    private readonly CgroupFile _memoryStat;
    private readonly CgroupFile _limit;
    private readonly CgroupFile _kills;
    private readonly CgroupFile _io;

    public CgroupFiles(CgroupTree tree, string path)
    {
        _isSecondVersion = tree.IsSecondVersion;
        var cpu = tree.FolderOf(path, "cpu");
        var memory = tree.FolderOf(path, "memory");
        _throttling = new CgroupFile($"{cpu}/cpu.stat");
        _memoryStat = new CgroupFile($"{memory}/memory.stat");
        (_cpu, _memory, _limit, _kills, _io) = _isSecondVersion
            ? (_throttling, File("memory.current"), File("memory.max"), File("memory.events"), File("io.stat"))
            : (new CgroupFile($"{tree.FolderOf(path, "cpuacct")}/cpuacct.usage"),
                File("memory.usage_in_bytes"),
                File("memory.limit_in_bytes"),
                File("memory.oom_control"),
                new CgroupFile($"{tree.FolderOf(path, "blkio")}/blkio.throttle.io_service_bytes_recursive"));

        CgroupFile File(string name) => new($"{memory}/{name}");
    }

    /// <summary>CPU time in microseconds; missing: the folder is gone.</summary>
    public long ReadCpu(Span<byte> buffer)
    {
        var text = _cpu.Read(buffer);
        return text.IsEmpty ? MetricValue.Missing
            : _isSecondVersion ? KernelText.Find(text, "usage_usec "u8)
            : new KernelText(text).NextNumber() / 1000;
    }

    /// <param name="buffer">The longest of the files, memory.stat, has about 2 KB.</param>
    public CgroupUsage Read(Span<byte> buffer, DiskLayers disks)
    {
        var throttled = _isSecondVersion
            ? KernelText.Find(_throttling.Read(buffer), "throttled_usec "u8)
            : KernelText.Find(_throttling.Read(buffer), "throttled_time "u8) is var ns and >= 0 ? ns / 1000 : MetricValue.Missing;
        Span<byte> usage = stackalloc byte[32];
        var memory = CgroupUsage.ParseMemory(
            _memory.Read(usage), _memoryStat.Read(buffer), _isSecondVersion ? "\ninactive_file "u8 : "\ntotal_inactive_file "u8);
        var limit = CgroupUsage.ParseLimit(_limit.Read(buffer));
        var kills = KernelText.Find(_kills.Read(buffer), "oom_kill "u8);
        var io = _io.Read(buffer);
        var (read, written) = _io.IsOpen
            ? _isSecondVersion ? CgroupUsage.ParseIo(io, disks) : CgroupUsage.ParseFormerIo(io, disks)
            : (MetricValue.Missing, MetricValue.Missing);
        return new CgroupUsage(throttled, memory, limit, read, written, kills);
    }

    public void Dispose()
    {
        foreach (var file in new[] { _cpu, _throttling, _memory, _memoryStat, _limit, _kills, _io })
        {
            file.Dispose();
        }
    }
}

/// <summary>A file that is opened when it is first read, and closed when it can no longer be read.</summary>
internal sealed class CgroupFile(string path) : IDisposable
{
    private readonly byte[] _path = [.. Encoding.UTF8.GetBytes(path), 0];
    private int _file = -1;

    public bool IsOpen => _file >= 0;

    /// <summary>Empty when there is no such file, or nothing in it.</summary>
    public ReadOnlySpan<byte> Read(Span<byte> buffer)
    {
        if (_file < 0 && (_file = Native.Open(_path)) < 0)
        {
            return default;
        }

        var read = Native.Read(_file, buffer);
        if (read < 0)
        {
            Dispose();
        }

        return buffer[..Math.Max(0, read)];
    }

    public void Dispose()
    {
        if (_file >= 0)
        {
            Native.Close(_file);
            _file = -1;
        }
    }
}
