namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>Limits the files that are kept open between scans.</summary>
internal sealed class OpenFileBudget(int limit)
{
    private int _count;

    public int Count => Volatile.Read(ref _count);

    public bool IsEmpty => limit == 0;

    public bool TryTake()
    {
        if (Interlocked.Increment(ref _count) <= limit)
        {
            return true;
        }

        Return();
        return false;
    }

    public void Return() => Interlocked.Decrement(ref _count);
}

/// <summary>
/// Reads /proc/PID/stat repeatedly without allocating. The file is skipped for a single-threaded process whose run time in
/// /proc/PID/schedstat is unchanged.
/// </summary>
internal sealed class StatRead(string directory, OpenFileBudget budget) : ProcessRead($"{directory}/stat"), IDisposable
{
    private int _statFd = -1;
    private int _schedstatFd = -1;
    private long _runTimeNs;

    /// <summary>Gets the latest values, or null if the process has exited.</summary>
    public ProcessStat? Stat { get; private set; }

    /// <summary>Gets a number that increases whenever the process may have run.</summary>
    public long Activity { get; private set; }

    public override void Execute()
    {
        // The fields that are needed end within the first 600 bytes.
        Span<byte> buffer = stackalloc byte[768];
        if (Stat is { Threads: 1, IsExiting: false } && !budget.IsEmpty)
        {
            // If the kernel does not provide schedstat, the run time stays 0 and the file is never skipped.
            var runTimeNs = ProcessStat.ParseRunTimeNs(Read(ref _schedstatFd, "/schedstat"u8, buffer));
            if (runTimeNs > 0 && runTimeNs == _runTimeNs)
            {
                // Opening a file costs more than reading it, so only an idle process gives up its stat file.
                Close(ref _statFd);
                return;
            }

            _runTimeNs = runTimeNs;
        }

        var wasOpen = _statFd >= 0;
        var text = Read(ref _statFd, "/stat"u8, buffer);
        if (text.IsEmpty && wasOpen)
        {
            // The PID may have been reused by a new process, whose files must be opened again.
            Dispose();
            text = Read(ref _statFd, "/stat"u8, buffer);
        }

        // The CPU time of a dead process already belongs to its parent, and its own fields can be zero.
        var previous = Stat;
        Stat = ProcessStat.TryParse(text, out var stat) && stat is { Threads: > 0, State: not 'X' } ? stat : null;
        Activity++;
        if (stat.StartTicks != previous?.StartTicks)
        {
            Close(ref _schedstatFd);
            _runTimeNs = 0;
        }

        // Most processes are idle, and the budget should go to their schedstat files first.
        if (stat.Threads == 1 && previous is null)
        {
            Close(ref _statFd);
        }
    }

    public void Dispose()
    {
        Close(ref _statFd);
        Close(ref _schedstatFd);
    }

    private ReadOnlySpan<byte> Read(ref int fd, ReadOnlySpan<byte> name, Span<byte> buffer)
    {
        if (fd >= 0)
        {
            return buffer[..Math.Max(0, NativeMethods.Read(fd, buffer))];
        }

        var length = Encoding.UTF8.GetBytes(directory, buffer);
        name.CopyTo(buffer[length..]);
        buffer[length + name.Length] = 0;
        var newFd = NativeMethods.Open(buffer);
        if (newFd < 0)
        {
            return [];
        }

        var bytesRead = NativeMethods.Read(newFd, buffer);
        if (budget.TryTake())
        {
            fd = newFd;
        }
        else
        {
            NativeMethods.Close(newFd);
        }

        return buffer[..Math.Max(0, bytesRead)];
    }

    private void Close(ref int fd)
    {
        if (fd >= 0)
        {
            NativeMethods.Close(fd);
            fd = -1;
            budget.Return();
        }
    }
}
