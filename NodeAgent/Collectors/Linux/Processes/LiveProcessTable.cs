using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>Provides the live process list. Arguments are never sent, because they can contain passwords. See proc_pid_io(5).</summary>
internal sealed class LiveProcessTable(ProcessSources sources) : ILiveTable, IDisposable
{
    /// <summary>The maximum number of processes to list. Additional processes are only included in the total.</summary>
    private const int MaxProcesses = 3000;

    private const int MillisecondsPerClockTick = 10;

    private readonly ProcessScanner _scanner = sources.CreateScanner();
    private Dictionary<TrackedProcess, (long Read, long Written)> _previousIo = [];
    private long _lastScanTimestamp;
    private TimeSpan _interval;

    public bool HasBaseline => _scanner.HasScanned;

    public void Reset()
    {
        _scanner.Dispose();
        _previousIo = [];
    }

    public void Dispose() => Reset();

    /// <summary>Reads all processes. Rates are computed since the previous call and are zero on the first call.</summary>
    public ProcessList Refresh(TimeProvider time)
    {
        var now = time.GetTimestamp();
        var interval = HasBaseline ? time.GetElapsedTime(_lastScanTimestamp, now) : TimeSpan.Zero;
        if (_scanner.Scan())
        {
            _lastScanTimestamp = now;
            _interval = interval;
        }

        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var bootTimeMs = nowMs - KernelUptime.ReadMs(sources.ProcPath);
        var io = ReadIoCounters();
        var rows = io.Select(pair => CreateRow(pair.Key, pair.Value, bootTimeMs)).ToList();
        _previousIo = io;

        // An idle process can be among the largest.
        var listed = rows.OrderByDescending(row => row.ResidentBytes).Take(MaxProcesses / 2)
            .UnionBy(rows.OrderByDescending(row => row.CpuPermyriad), row => row.Pid)
            .Take(MaxProcesses);
        var list = new ProcessList { TimeMs = nowMs, Total = rows.Count, Notice = _scanner.HiddenReason ?? "" };
        list.Processes.Add(listed.OrderByDescending(row => row.CpuPermyriad).ThenByDescending(row => row.ResidentBytes));
        return list;
    }

    object ILiveTable.CreateSnapshot(TimeProvider time) => Refresh(time);

    private ProcessLine CreateRow(TrackedProcess process, (long Read, long Written) io, long bootTimeMs)
    {
        var account = sources.Users.Get(process.Identity);
        var previous = _previousIo.GetValueOrDefault(process, io);
        return new ProcessLine
        {
            Pid = process.Pid,
            Parent = process.Stat.ParentPid,
            User = account.Name,
            IsPerson = account.IsPerson,
            Name = process.Name.Text,
            CpuPermyriad = ProcessCollector.ToCpuPermyriad(process.Cpu.DeltaTicks, _interval),
            ResidentBytes = process.ResidentPages * Environment.SystemPageSize,
            Threads = process.Stat.Threads,
            ReadBytesPerS = ComputeRate(io.Read, previous.Read),
            WriteBytesPerS = ComputeRate(io.Written, previous.Written),
            StartedMs = bootTimeMs + (process.Stat.StartTicks * MillisecondsPerClockTick),
            State = $"{process.Stat.State}",
        };
    }

    /// <summary>Returns -1 if the counter cannot be read, for example because another user owns the process.</summary>
    private long ComputeRate(long current, long previous)
    {
        if (current == MetricValue.Missing || previous == MetricValue.Missing)
        {
            return -1;
        }

        return _interval > TimeSpan.Zero ? (long)(Math.Max(0, current - previous) / _interval.TotalSeconds) : 0;
    }

    private Dictionary<TrackedProcess, (long Read, long Written)> ReadIoCounters()
    {
        var processes = _scanner.Processes.ToArray();
        var reads = Array.ConvertAll(processes, process => new ProcessFileRead($"{process.Directory}/io"));
        using var guard = new ProcessReadGuard();
        guard.Run(reads);
        Dictionary<TrackedProcess, (long Read, long Written)> counters = [];
        foreach (var (process, read) in processes.Zip(reads))
        {
            var text = read.IsComplete ? read.Content : null;
            counters[process] =
                (KernelTextReader.FindNumber(text, "\nread_bytes:"u8), KernelTextReader.FindNumber(text, "\nwrite_bytes:"u8));
        }

        return counters;
    }
}
