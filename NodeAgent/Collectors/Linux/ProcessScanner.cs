using System.Buffers.Binary;
using System.Buffers.Text;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Scans all processes once per tick without allocating, in less than a millisecond per hundred processes.</summary>
/// <remarks>
/// The process list is reloaded only when the last PID in /proc/loadavg changes, and file descriptors are kept open up to a limit. The stat
/// file of a single-threaded process is skipped if the run time in /proc/PID/schedstat is unchanged.
/// </remarks>
internal sealed class ProcessScanner(string procPath, int maxOpenFiles = 2048) : IDisposable
{
    private readonly KernelFile _loadavgFile = new($"{procPath}/loadavg");
    private readonly byte[] _procPathBytes = Encoding.UTF8.GetBytes(procPath + "\0");
    private readonly byte[] _direntBuffer = new byte[32 * 1024];
    private readonly byte[] _readBuffer = new byte[16 * 1024];
    private readonly byte[] _pathBuffer = new byte[32];
    private ProcessSlot[] _current = new ProcessSlot[256];
    private ProcessSlot[] _previous = new ProcessSlot[256];
    private int _previousCount;
    private int _procFd = -1;
    private int _openFileCount;
    private bool _hasLoadavg;
    private long _lastPid = -1;
    private long _maxStartTicks = long.MaxValue;
    private long _currentMaxStartTicks;

    public int Count { get; private set; }

    /// <summary>Gets the processes in ascending PID order.</summary>
    public Span<ProcessSlot> Processes => _current.AsSpan(0, Count);

    public int OpenFileCount => _openFileCount;

    public void Scan()
    {
        _hasLoadavg = _hasLoadavg || File.Exists(_loadavgFile.Path);
        var loadavg = _hasLoadavg ? _loadavgFile.Read() : [];
        var lastPid = new KernelTextReader(loadavg[(loadavg.LastIndexOf((byte)' ') + 1)..]).ReadInt64();
        _currentMaxStartTicks = 0;
        if (_hasLoadavg && lastPid == _lastPid && Count > 0)
        {
            RefreshKnownProcesses();
        }
        else
        {
            EnumerateProcesses();
        }

        _lastPid = lastPid;
        _maxStartTicks = Math.Max(_maxStartTicks == long.MaxValue ? 0 : _maxStartTicks, _currentMaxStartTicks);
    }

    /// <summary>
    /// Reads the resident page count from /proc/PID/statm. The value in /proc/PID/stat is an estimate that can be off by hundreds of pages
    /// per core and is not updated while the process sleeps. See proc_pid_statm(5).
    /// </summary>
    /// <returns>The resident pages, and those among them that belong to files or shared memory.</returns>
    public (long Resident, long Shared) ReadMemoryPages(in ProcessSlot process)
    {
        var fd = -1;
        var bytesRead = ReadFile(process.Pid, ref fd, "statm"u8);
        CloseFile(ref fd);
        if (bytesRead <= 0)
        {
            return (process.ResidentPages, 0);
        }

        var reader = new KernelTextReader(_readBuffer.AsSpan(0, bytesRead));
        reader.Skip(1);
        var resident = Math.Min(reader.ReadInt64(), 1L << 42);
        return (resident, Math.Min(reader.ReadInt64(), resident));
    }

    /// <summary>Returns the proportional set size, or <see cref="MetricValue.Missing"/> if it cannot be read.</summary>
    public long ReadProportionalKibibytes(in ProcessSlot process)
    {
        var fd = -1;
        var bytesRead = ReadFile(process.Pid, ref fd, "smaps_rollup"u8);
        CloseFile(ref fd);
        return KernelTextReader.FindNumber(_readBuffer.AsSpan(0, Math.Max(0, bytesRead)), "\nPss:"u8);
    }

    /// <summary>Returns the path of a process's cgroup, or an empty string if it is the root cgroup or unknown. See cgroups(7).</summary>
    /// <param name="prefix">The text that precedes the path in the line of the hierarchy.</param>
    public string ReadCgroup(in ProcessSlot process, ReadOnlySpan<byte> prefix)
    {
        var fd = -1;
        var bytesRead = ReadFile(process.Pid, ref fd, "cgroup"u8);
        CloseFile(ref fd);
        var text = _readBuffer.AsSpan(0, Math.Max(0, bytesRead));
        var index = text.IndexOf(prefix);
        if (index < 0)
        {
            return "";
        }

        var reader = new KernelTextReader(text[(index + prefix.Length)..]);
        return reader.TryReadTo((byte)'\n', out var path) ? Encoding.UTF8.GetString(path) : "";
    }

    /// <summary>Returns the script that a process runs, or an empty string if it is not an interpreter or has exited.</summary>
    public string ReadScript(in ProcessSlot process)
    {
        var fd = -1;
        var bytesRead = ReadFile(process.Pid, ref fd, "cmdline"u8);
        CloseFile(ref fd);

        // The last argument is incomplete if the command line exceeds the buffer.
        var commandLine = _readBuffer.AsSpan(0, Math.Max(0, bytesRead));
        return ProcessCommandLine.Parse(commandLine[..(commandLine.LastIndexOf((byte)0) + 1)]).SanitizedScript;
    }

    /// <summary>Closes all file descriptors and resets the state. The scanner can be reused afterward.</summary>
    public void Dispose()
    {
        foreach (ref var slot in Processes)
        {
            CloseFiles(ref slot);
        }

        if (_procFd >= 0)
        {
            NativeMethods.Close(_procFd);
        }

        _procFd = -1;
        Count = 0;
        _lastPid = -1;
        _maxStartTicks = long.MaxValue;
        _loadavgFile.Dispose();
    }

    // Used when no process has started since the last scan, in which case /proc does not need to be enumerated.
    private void RefreshKnownProcesses()
    {
        var liveCount = 0;
        for (var i = 0; i < Count; i++)
        {
            if (TryRefresh(ref _current[i]))
            {
                if (liveCount != i)
                {
                    _current[liveCount] = _current[i];
                }

                liveCount++;
            }
            else
            {
                CloseFiles(ref _current[i]);
            }
        }

        Count = liveCount;
    }

    // Both the kernel listing and the previous snapshot are sorted by PID, so they can be merged in a single pass.
    private void EnumerateProcesses()
    {
        EnsureProcDirectoryOpen();
        NativeMethods.Rewind(_procFd);
        (_current, _previous) = (_previous, _current);
        _previousCount = Count;
        Count = 0;
        var previousIndex = 0;
        int length;
        while ((length = NativeMethods.ReadDirectory(_procFd, _direntBuffer)) > 0)
        {
            for (var offset = 0; offset < length; offset += BinaryPrimitives.ReadUInt16LittleEndian(_direntBuffer.AsSpan(offset + 16)))
            {
                // struct linux_dirent64: inode (8 bytes), offset (8), record length (2), type (1), name.
                var name = _direntBuffer.AsSpan(offset + 19, length - offset - 19);
                if (Utf8Parser.TryParse(name, out int pid, out var digits) && name[digits] == 0)
                {
                    AddProcess(pid, ref previousIndex);
                }
            }
        }

        CloseExitedProcesses(ref previousIndex, int.MaxValue);
        if (length < 0)
        {
            Dispose();
            throw new IOException($"cannot list processes in {procPath}");
        }
    }

    private void AddProcess(int pid, ref int previousIndex)
    {
        CloseExitedProcesses(ref previousIndex, pid);
        if (Count == _current.Length)
        {
            Array.Resize(ref _current, 2 * Count);
        }

        ref var slot = ref _current[Count];
        if (previousIndex < _previousCount && _previous[previousIndex].Pid == pid)
        {
            slot = _previous[previousIndex++];
            if (TryRefresh(ref slot))
            {
                Count++;
                return;
            }

            // The PID was reused by a new process, so the files must be reopened.
            CloseFiles(ref slot);
        }

        slot = new ProcessSlot { Pid = pid, StatFd = -1, SchedstatFd = -1 };
        if (TryRefresh(ref slot))
        {
            Count++;
        }
        else
        {
            CloseFiles(ref slot);
        }
    }

    private void CloseExitedProcesses(ref int previousIndex, int pid)
    {
        while (previousIndex < _previousCount && _previous[previousIndex].Pid < pid)
        {
            CloseFiles(ref _previous[previousIndex++]);
        }
    }

    // Returns false if the process has exited.
    private bool TryRefresh(ref ProcessSlot slot)
    {
        if (slot.IsInitialized && slot.Threads == 1)
        {
            var length = ReadFile(slot.Pid, ref slot.SchedstatFd, "schedstat"u8);
            var runTime = length > 0 ? ProcessStat.ParseRunTimeNs(_readBuffer.AsSpan(0, length)) : 0;
            if (length > 0 && runTime > 0 && runTime == slot.RunTimeNs)
            {
                slot.CpuDelta = 0;
                return true;
            }

            // If the kernel does not provide schedstat, the run time stays 0 and the fast path is never taken.
            slot.RunTimeNs = runTime;
        }

        var bytesRead = ReadFile(slot.Pid, ref slot.StatFd, "stat"u8);
        if (bytesRead <= 0 || !ProcessStat.TryParse(_readBuffer.AsSpan(0, bytesRead), out var stat))
        {
            return false;
        }

        UpdateSlot(ref slot, stat);
        if (slot.Threads == 1 && slot.CpuDelta == 0)
        {
            // Idle processes are polled through schedstat, so the stat descriptor can be released.
            CloseFile(ref slot.StatFd);
        }

        return true;
    }

    private void UpdateSlot(ref ProcessSlot slot, in ProcessStat stat)
    {
        if (slot.IsInitialized && slot.StartTicks == stat.StartTicks)
        {
            slot.CpuDelta = Math.Max(0, stat.CpuTicks - slot.CpuTicks);
        }
        else
        {
            // If the process started after the last scan, all of its CPU time belongs to this interval.
            slot.CpuDelta = stat.StartTicks >= _maxStartTicks ? stat.CpuTicks : 0;
            slot.RunTimeNs = 0;
            slot.Program = null;
        }

        if (slot.Name != stat.Name)
        {
            slot.Name = stat.Name;
            slot.Program = null;
        }

        slot.IsInitialized = true;
        slot.CpuTicks = stat.CpuTicks;
        slot.StartTicks = stat.StartTicks;
        slot.Threads = stat.Threads;
        slot.ResidentPages = stat.ResidentPages;
        _currentMaxStartTicks = Math.Max(_currentMaxStartTicks, stat.StartTicks);
    }

    private int ReadFile(int pid, ref int fd, ReadOnlySpan<byte> name)
    {
        if (fd >= 0)
        {
            return NativeMethods.Read(fd, _readBuffer);
        }

        EnsureProcDirectoryOpen();
        Utf8Formatter.TryFormat(pid, _pathBuffer, out var length);
        _pathBuffer[length++] = (byte)'/';
        name.CopyTo(_pathBuffer.AsSpan(length));
        _pathBuffer[length + name.Length] = 0;
        var newFd = NativeMethods.OpenAt(_procFd, _pathBuffer);
        if (newFd < 0)
        {
            return -1;
        }

        var bytesRead = NativeMethods.Read(newFd, _readBuffer);
        if (_openFileCount < maxOpenFiles)
        {
            fd = newFd;
            _openFileCount++;
        }
        else
        {
            NativeMethods.Close(newFd);
        }

        return bytesRead;
    }

    private void EnsureProcDirectoryOpen()
    {
        if (_procFd < 0)
        {
            _procFd = NativeMethods.Open(_procPathBytes);
        }

        if (_procFd < 0)
        {
            throw new IOException($"cannot open {procPath}");
        }
    }

    private void CloseFiles(ref ProcessSlot slot)
    {
        CloseFile(ref slot.StatFd);
        CloseFile(ref slot.SchedstatFd);
    }

    private void CloseFile(ref int fd)
    {
        if (fd >= 0)
        {
            NativeMethods.Close(fd);
            fd = -1;
            _openFileCount--;
        }
    }
}

/// <summary>Holds the per-process state that is retained between scans.</summary>
internal struct ProcessSlot
{
    public int Pid;
    public int StatFd;
    public int SchedstatFd;
    public bool IsInitialized;
    public int Threads;
    public long RunTimeNs;
    public long StartTicks;
    public long CpuTicks;
    public long CpuDelta;
    public long ResidentPages;
    public ProcessName Name;
    public ProgramUsage? Program;
}
