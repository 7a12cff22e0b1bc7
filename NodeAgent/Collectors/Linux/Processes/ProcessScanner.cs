using System.Buffers.Binary;
using System.Buffers.Text;
using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>Scans all processes in less than a millisecond per hundred processes, and allocates only for new ones.</summary>
/// <remarks>The process list is reloaded only when the last PID in /proc/loadavg changes. This class is not thread-safe.</remarks>
/// <param name="maxOpenFiles">The number of files that stay open between scans.</param>
internal sealed class ProcessScanner(string procPath, ProcessIdentifier identifier, int maxOpenFiles = 0) : IDisposable
{
    private readonly KernelFile _loadavgFile = new($"{procPath}/loadavg");
    private readonly byte[] _procPathBytes = Encoding.UTF8.GetBytes(procPath + "\0");
    private readonly byte[] _direntBuffer = new byte[32 * 1024];
    private readonly OpenFileBudget _openFiles = new(maxOpenFiles);
    private readonly ProcessReadGuard _guard = new();
    private readonly CpuAccountant _cpu = new();
    private readonly Dictionary<int, Entry> _entries = [];
    private readonly List<int> _pids = [];
    private readonly List<ProcessRead> _reads = [];
    private readonly List<TrackedProcess> _processes = [];
    private readonly List<TrackedProcess> _exited = [];
    private int _procFd = -1;
    private bool _hasLoadavg;
    private bool _hadInit;
    private long _lastPid = -1;
    private long _scanNumber;
    private long? _maxStartTicks;

    /// <summary>Gets the processes in ascending PID order.</summary>
    public ReadOnlySpan<TrackedProcess> Processes => CollectionsMarshal.AsSpan(_processes);

    /// <summary>Gets the processes that exited between the last two scans.</summary>
    public IReadOnlyList<TrackedProcess> Exited => _exited;

    /// <inheritdoc cref="CpuAccountant.ExitedTicks"/>
    public IReadOnlyList<(TrackedProcess Process, long Ticks)> ExitedTicks => _cpu.ExitedTicks;

    /// <summary>Gets whether a scan has succeeded.</summary>
    public bool HasScanned => _maxStartTicks is not null;

    /// <summary>Gets why the processes of other users are missing, or null if they are not.</summary>
    public string? HiddenReason { get; private set; }

    public ProcessIdentifier Identifier => identifier;

    public int OpenFileCount => _openFiles.Count;

    /// <summary>Returns false, and keeps the previous results, if several processes have started to hang since the last scan.</summary>
    public bool Scan()
    {
        ListProcesses();
        _scanNumber++;
        _reads.Clear();
        foreach (var pid in _pids)
        {
            ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_entries, pid, out _);
            entry ??= new Entry(pid, $"{procPath}/{pid}");
            _reads.Add(entry.GetRead(_openFiles));
        }

        if (!_guard.Run(CollectionsMarshal.AsSpan(_reads)))
        {
            return false;
        }

        UpdateProcesses();
        identifier.Update(Processes, _guard);
        _cpu.Update(Processes, _exited);
        return true;
    }

    /// <summary>Closes all files and resets the state. The scanner can be reused afterward.</summary>
    public void Dispose()
    {
        foreach (var entry in _entries.Values)
        {
            entry.Close();
        }

        if (_procFd >= 0)
        {
            NativeMethods.Close(_procFd);
        }

        _procFd = -1;
        _lastPid = -1;
        _maxStartTicks = null;
        _entries.Clear();
        _processes.Clear();
        _exited.Clear();
        _cpu.Reset();
        _guard.Dispose();
        _loadavgFile.Dispose();
    }

    private void ListProcesses()
    {
        _hasLoadavg = _hasLoadavg || File.Exists(_loadavgFile.Path);
        var loadavg = _hasLoadavg ? _loadavgFile.Read() : [];
        var lastPid = new KernelTextReader(loadavg[(loadavg.LastIndexOf((byte)' ') + 1)..]).ReadInt64();
        if (_hasLoadavg && lastPid == _lastPid)
        {
            return;
        }

        if (_procFd < 0 && (_procFd = NativeMethods.Open(_procPathBytes)) < 0)
        {
            throw new IOException($"cannot open {procPath}");
        }

        NativeMethods.Rewind(_procFd);
        _pids.Clear();
        int length;
        while ((length = NativeMethods.ReadDirectory(_procFd, _direntBuffer)) > 0)
        {
            for (var offset = 0; offset < length; offset += BinaryPrimitives.ReadUInt16LittleEndian(_direntBuffer.AsSpan(offset + 16)))
            {
                // struct linux_dirent64: inode (8 bytes), offset (8), record length (2), type (1), name.
                var name = _direntBuffer.AsSpan(offset + 19, length - offset - 19);
                if (Utf8Parser.TryParse(name, out int pid, out var digits) && name[digits] == 0)
                {
                    _pids.Add(pid);
                }
            }
        }

        if (length < 0)
        {
            throw new IOException($"cannot list processes in {procPath}");
        }

        _pids.Sort();
        _lastPid = lastPid;
    }

    private void UpdateProcesses()
    {
        _processes.Clear();
        _exited.Clear();
        var maxStartTicks = _maxStartTicks ?? 0;
        var listedCount = 0;
        foreach (var pid in CollectionsMarshal.AsSpan(_pids))
        {
            var entry = _entries[pid];
            if (!Refresh(entry))
            {
                continue;
            }

            entry.LastScan = _scanNumber;
            CollectionsMarshal.AsSpan(_pids)[listedCount++] = pid;
            if (entry.Process is { } process)
            {
                _processes.Add(process);
                maxStartTicks = Math.Max(maxStartTicks, process.Stat.StartTicks);
            }
        }

        CollectionsMarshal.SetCount(_pids, listedCount);
        if (_entries.Count > listedCount)
        {
            RemoveExited();
        }

        foreach (var process in _processes)
        {
            if (process.Parent?.Pid != process.Stat.ParentPid && _entries.TryGetValue(process.Stat.ParentPid, out var parent))
            {
                process.Parent = parent.Process;
            }
        }

        // PID 1 always exists, and belongs to root.
        if (_entries.ContainsKey(1))
        {
            HiddenReason = null;
        }
        else if (!HasScanned || _hadInit)
        {
            HiddenReason = HiddenProcesses.FindReason(procPath);
        }

        _hadInit = _entries.ContainsKey(1);
        _maxStartTicks = maxStartTicks;
    }

    /// <summary>Returns false if the process has exited. One that hangs keeps its previous values.</summary>
    private bool Refresh(Entry entry)
    {
        if (entry.Read is not { IsComplete: true } read || read.Activity == entry.Activity)
        {
            return true;
        }

        entry.Activity = read.Activity;
        if (read.Stat is not { } stat)
        {
            return false;
        }

        var isNew = entry.Process?.Stat.StartTicks != stat.StartTicks;
        if (isNew)
        {
            MarkExited(entry.Process);
            entry.Process = new TrackedProcess(entry.Pid, entry.Directory);
        }

        var process = entry.Process!;
        process.Stat = stat;
        process.ResidentPages = stat.ResidentPages;
        process.HasRun = true;

        // If a process has started after the last scan, all of its CPU time belongs to this interval.
        if (isNew && (_maxStartTicks is null || stat.StartTicks < _maxStartTicks))
        {
            CpuAccountant.SkipPast(process);
        }

        return true;
    }

    private void RemoveExited()
    {
        foreach (var (pid, entry) in _entries)
        {
            if (entry.LastScan != _scanNumber)
            {
                _entries.Remove(pid);
                entry.Close();
                MarkExited(entry.Process);
            }
        }
    }

    private void MarkExited(TrackedProcess? process)
    {
        if (process is not null)
        {
            process.HasExited = true;
            _exited.Add(process);
        }
    }

    /// <summary>A PID, which has no process until its stat file has been read.</summary>
    private sealed class Entry(int pid, string directory)
    {
        public int Pid => pid;

        public string Directory => directory;

        public StatRead? Read { get; private set; }

        public long Activity { get; set; }

        public long LastScan { get; set; }

        public TrackedProcess? Process { get; set; }

        public StatRead GetRead(OpenFileBudget budget)
        {
            if (Read is not { Abandoned: null })
            {
                Close();
                Read = new StatRead(directory, budget);
                Activity = 0;
            }

            return Read;
        }

        public void Close()
        {
            if (Read is { Abandoned: { } abandoned } read)
            {
                _ = abandoned.ContinueWith(_ => read.Dispose(), TaskScheduler.Default);
            }
            else
            {
                Read?.Dispose();
            }
        }
    }
}
