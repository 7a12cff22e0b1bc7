using System.Collections.Concurrent;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>A read of files in /proc/PID that can block. It stores its result in its own fields only.</summary>
/// <param name="path">The file that can block.</param>
internal abstract class ProcessRead(string path)
{
    public string Path => path;

    /// <summary>Gets or sets whether the result is valid.</summary>
    public bool IsComplete { get; set; }

    /// <summary>
    /// Gets or sets a task that completes when a blocked read returns, or null if the read has never blocked. Such a read still belongs to
    /// its thread, and must not be run again.
    /// </summary>
    public Task? Abandoned { get; set; }

    public abstract void Execute();
}

/// <summary>
/// Reads the files of processes on a thread that is abandoned if it blocks. The kernel locks the memory map of a process for its cmdline
/// and smaps_rollup files, and waits for the end of an exec for its stat and io files. Both take forever if the process hangs on a network
/// file system. This class is not thread-safe.
/// </summary>
internal sealed class ProcessReadGuard : IDisposable
{
    private const int MaxBlockedThreads = 256;

    /// <summary>Limits the delay of a run to about 0.6 s, however many processes hang.</summary>
    private const int MaxBlockedReadsPerRun = 2;

    private const int ChecksUntilBlocked = 3;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    // All instances share the set, so that each file occupies at most one thread.
    private static readonly ConcurrentDictionary<string, bool> BlockedPaths = new(StringComparer.Ordinal);
    private static readonly ProcessReadGuard Shared = new();

    private Batch? _batch;

    /// <summary>Reads one file. Returns null if the process has exited, access is denied or the read blocks.</summary>
    public static byte[]? ReadFile(string path)
    {
        var read = new ProcessFileRead(path);
        lock (Shared)
        {
            Shared.Run([read]);
        }

        return read.IsComplete ? read.Content : null;
    }

    /// <summary>Runs the reads, except for those whose file is blocked, and sets <see cref="ProcessRead.IsComplete"/>.</summary>
    /// <returns>False if some reads were not attempted, because several others have blocked.</returns>
    public bool Run(ReadOnlySpan<ProcessRead> reads)
    {
        var batch = _batch ??= new Batch();
        var hasBlockedPaths = !BlockedPaths.IsEmpty;
        foreach (var read in reads)
        {
            read.IsComplete = false;
            if (!hasBlockedPaths || !BlockedPaths.ContainsKey(read.Path))
            {
                batch.Reads.Add(read);
            }
        }

        for (var blockedCount = 0; blockedCount < MaxBlockedReadsPerRun; blockedCount++)
        {
            if (batch.Run() is not { } blocked)
            {
                return true;
            }

            Abandon(batch.Reads[blocked.Index], blocked.Completion);
            _batch = new Batch();
            _batch.Reads.AddRange(batch.Reads.Skip(blocked.Index + 1));
            batch = _batch;
        }

        batch.Reads.Clear();
        return false;
    }

    /// <summary>Stops the thread. The next call to <see cref="Run"/> starts a new one.</summary>
    public void Dispose()
    {
        _batch?.Stop();
        _batch = null;
    }

    private static void Abandon(ProcessRead read, Task completion)
    {
        read.Abandoned = completion;
        BlockedPaths[read.Path] = true;
        _ = completion.ContinueWith(_ => BlockedPaths.TryRemove(read.Path, out var _), TaskScheduler.Default);
    }

    /// <summary>A thread with its own list of reads, which it keeps if it is abandoned.</summary>
    private sealed class Batch
    {
        private readonly Action<int> _execute;
        private CallThread? _thread;

        public Batch() => _execute = index => Reads[index].Execute();

        public List<ProcessRead> Reads { get; } = [];

        /// <summary>Returns the read that has blocked, or null if all have returned.</summary>
        public BlockedCall? Run()
        {
            if (Reads.Count == 0)
            {
                return null;
            }

            if (_thread is null && BlockedPaths.Count >= MaxBlockedThreads)
            {
                Reads.Clear();
                throw new IOException($"{MaxBlockedThreads} processes hang, probably on a network file system");
            }

            var thread = _thread ??= new CallThread("process files");
            thread.Start(Reads.Count, _execute);
            var blocked = Wait(thread);
            for (var i = 0; i < (blocked?.Index ?? Reads.Count); i++)
            {
                Reads[i].IsComplete = true;
            }

            if (blocked is null)
            {
                Reads.Clear();
            }

            return blocked;
        }

        public void Stop() => _thread?.Stop();

        private static BlockedCall? Wait(CallThread thread)
        {
            var index = 0;
            var checks = 0;
            while (thread.Wait(CheckInterval) is { } currentIndex)
            {
                // A thread that only waits for CPU time on a busy host is not blocked.
                checks = thread.IsSleeping ? (currentIndex == index ? checks : 0) + 1 : 0;
                index = currentIndex;
                if (checks == ChecksUntilBlocked)
                {
                    return thread.Stop();
                }
            }

            return null;
        }
    }
}

/// <summary>Reads a whole file of a process.</summary>
internal sealed class ProcessFileRead(string path) : ProcessRead(path)
{
    /// <summary>Gets the content, or null if the process has exited or access is denied.</summary>
    public byte[]? Content { get; private set; }

    /// <summary>Reads a file on the calling thread. Returns null if the process has exited or access is denied.</summary>
    public static byte[]? ReadAll(string path)
    {
        var fd = NativeMethods.Open([.. Encoding.UTF8.GetBytes(path), 0]);
        if (fd < 0)
        {
            return null;
        }

        try
        {
            // A command line with a long class path can have several hundred kilobytes. The kernel limits it to 6 MiB.
            Span<byte> buffer = stackalloc byte[4096];
            int length;
            while ((length = NativeMethods.Read(fd, buffer)) == buffer.Length)
            {
                buffer = new byte[4 * buffer.Length];
            }

            return length < 0 ? null : buffer[..length].ToArray();
        }
        finally
        {
            NativeMethods.Close(fd);
        }
    }

    public override void Execute() => Content = ReadAll(Path);
}
