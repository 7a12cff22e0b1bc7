using System.Collections.Concurrent;

namespace ClusterMonitor.Seed.Common;

/// <summary>
/// Accesses files on other threads, so that a hung mount cannot block an actor. A system call cannot be canceled, so each path has at most
/// one call that is stuck, and further calls fail immediately until it has returned. This type is thread-safe.
/// </summary>
internal static class GuardedFile
{
    private const string TimeoutReason = "the file system is not responding";

    /// <summary>The timeout is counted in slices, so that a pause of the whole process uses up only one of them.</summary>
    private const int SliceMs = 100;

    private const int MaxSlices = 20;

    /// <summary>Applies while another path is stuck, because the paths are probably on the same mount.</summary>
    private const int MaxSlicesWhileStuck = 3;

    /// <summary>
    /// How long a path still counts as stuck after its call has returned. This covers two polls, so that a file whose read timed out is
    /// always read again.
    /// </summary>
    private static readonly TimeSpan RecoveryDelay = TimeSpan.FromSeconds(3);

    private static readonly ConcurrentDictionary<string, Task> StuckCalls = new(StringComparer.Ordinal);
    private static readonly ConcurrentBag<BlockingCollection<Action>> IdleThreads = [];

    /// <summary>Differs from the stamp of any file, so that both the start and the end of a hang count as a change.</summary>
    public static FileStamp UnknownStamp { get; } = new(-1, -1);

    /// <summary>
    /// Returns <see cref="FileStamp.Unreadable"/> if the file cannot be opened, so that loss of access is detected as a change.
    /// </summary>
    public static FileStamp GetStamp(string path) => TryRun(path, () => ReadStamp(path), out var stamp) ? stamp : UnknownStamp;

    /// <summary>Returns overrides for <see cref="HoconFile.ReadWithOverrides"/> that read the remaining files with a timeout.</summary>
    public static Func<string, string?> ReadHocon(Func<string, string?>? getOverride = null) => path =>
        getOverride?.Invoke(path)
            ?? (TryRun(path, () => ReadOrNull(path), out var text)
                ? text
                : throw new HoconException(new HoconOrigin(path, 0, 0), $"cannot read file: {TimeoutReason}"));

    /// <returns>False if the file system did not respond in time. Exceptions from <paramref name="access"/> are rethrown.</returns>
    public static bool TryRun<T>(string path, Func<T> access, out T result)
    {
        result = default!;
        if (StuckCalls.ContainsKey(path))
        {
            return false;
        }

        var call = new Task<T>(access);
        var thread = IdleThreads.TryTake(out var idle) ? idle : StartThread();
        thread.Add(() => call.RunSynchronously(TaskScheduler.Default));
        for (var slices = StuckCalls.IsEmpty ? MaxSlices : MaxSlicesWhileStuck; slices > 0; slices--)
        {
            if (Task.WaitAny([call], SliceMs) == 0)
            {
                IdleThreads.Add(thread);
                result = call.GetAwaiter().GetResult();
                return true;
            }
        }

        thread.CompleteAdding();
        _ = MarkStuckAsync(path, call);
        return false;
    }

    /// <summary>Runs a call that can take long, such as the start of a program, until it completes or the caller cancels.</summary>
    /// <exception cref="IOException">An earlier call for the path has not returned.</exception>
    public static async Task<T> RunAsync<T>(string path, Func<T> access, CancellationToken cancellationToken)
    {
        if (StuckCalls.ContainsKey(path))
        {
            throw new IOException($"{path}: {TimeoutReason}");
        }

        var call = DedicatedThread.Run(access);
        try
        {
            return await call.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!call.IsCompleted)
        {
            _ = MarkStuckAsync(path, call);
            throw;
        }
    }

    private static async Task MarkStuckAsync(string path, Task call)
    {
        StuckCalls[path] = call;
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var timer = new PeriodicTimer(RecoveryDelay);
        await timer.WaitForNextTickAsync().ConfigureAwait(false);
        StuckCalls.TryRemove(KeyValuePair.Create(path, call));
    }

    /// <summary>Threads are reused, because several files are polled every second.</summary>
    private static BlockingCollection<Action> StartThread()
    {
        var calls = new BlockingCollection<Action>();
        new Thread(Run) { IsBackground = true, Name = "file access" }.UnsafeStart();
        return calls;

        void Run()
        {
            foreach (var call in calls.GetConsumingEnumerable())
            {
                call();
            }
        }
    }

    private static FileStamp ReadStamp(string path)
    {
        var stamp = FileStamp.FromPath(path);
        if (stamp == default)
        {
            return PathProbe.GetKind(path) == PathKind.Missing ? stamp : FileStamp.Unreadable;
        }

        try
        {
            // A named pipe has no length, and opening it would block.
            if (stamp.Length > 0)
            {
                File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete).Dispose();
            }

            return stamp;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return FileStamp.Unreadable;
        }
    }

    /// <summary>
    /// Returns null if the file is missing or unreadable. The parser then opens the file itself and reports the error, which is safe
    /// because the file system has just responded.
    /// </summary>
    private static string? ReadOrNull(string path)
    {
        try
        {
            return PathProbe.FileExists(path) ? TextFile.Read(path, HoconFile.MaxLength) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return null;
        }
    }
}
