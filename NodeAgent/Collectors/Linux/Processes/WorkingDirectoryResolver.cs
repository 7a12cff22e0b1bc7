using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>
/// Finds the directories of scripts in the background, because a file system can hang. Those of other users require CAP_SYS_PTRACE, and
/// are read by the helper. This class is thread-safe.
/// </summary>
internal sealed class WorkingDirectoryResolver(string procPath, HelperClient helper, TimeProvider time)
{
    private const int MaxProcessesPerRequest = 2_000;

    /// <summary>
    /// The maximum number of requests in a burst, after which one is allowed per interval. Requests are limited because each one can start
    /// a helper process.
    /// </summary>
    private const int MaxBurst = 5;

    private static readonly TimeSpan RequestInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, Entry> _entries = [];
    private readonly List<Entry> _waiting = [];
    private TimeSpan _nextRequest = TimeSpan.MinValue;
    private bool _isRefused;

    /// <summary>Gets a task that completes when the current request has a result.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    /// <summary>Returns the directory, an empty string if it cannot be read, or null if it is not known yet.</summary>
    /// <param name="mayRequest">Whether to include the process in the next request.</param>
    public string? Find(TrackedProcess process, bool mayRequest)
    {
        var current = ScriptDirectory.ReadWorkingDirectory(process.Directory);
        var environment = current is null ? null : ProcessReadGuard.ReadFile($"{process.Directory}/environ");
        if (current is not null && ScriptDirectory.FindWithoutAccess(process.Directory, current, environment ?? []) is { } directory)
        {
            return directory;
        }

        // A script can change its directory and then start another program in the same process.
        var program = (process.Stat.StartTicks, process.Stat.Name);
        lock (_lock)
        {
            if (_entries.TryGetValue(process.Pid, out var entry) && entry.Program == program)
            {
                return entry.Directory;
            }

            if (current is null && (_isRefused || !helper.IsAvailable))
            {
                return "";
            }

            if (mayRequest)
            {
                _waiting.Add(_entries[process.Pid] = new Entry(process.Pid, program));
            }

            return null;
        }
    }

    /// <summary>Starts a request for the waiting processes, unless one is in progress or the rate limit has been reached.</summary>
    public void StartRequest()
    {
        lock (_lock)
        {
            var now = time.GetElapsedTime(0);
            if (_waiting.Count == 0 || now < _nextRequest || !Completion.IsCompleted)
            {
                return;
            }

            foreach (var pid in _entries.Keys.Where(pid => !Directory.Exists($"{procPath}/{pid}")))
            {
                _entries.Remove(pid);
            }

            _waiting.RemoveAll(entry => _entries.GetValueOrDefault(entry.Pid) != entry);
            var entries = _waiting.Take(MaxProcessesPerRequest).ToList();
            _waiting.RemoveRange(0, entries.Count);
            if (entries.Count > 0)
            {
                var earliest = now - ((MaxBurst - 1) * RequestInterval);
                _nextRequest = (_nextRequest > earliest ? _nextRequest : earliest) + RequestInterval;
                Completion = Task.Run(() => RequestAsync(entries));
            }
        }
    }

    private async Task RequestAsync(List<Entry> entries)
    {
        var pids = entries.ConvertAll(entry => entry.Pid);
        Dictionary<int, string> directories = [];
        var isRefused = false;
        try
        {
            directories = ReadWithoutHelper(pids);
            var denied = pids.Except(directories.Keys).Select(pid => $"{pid}").ToList();
            if (denied.Count > 0 && helper.IsAvailable)
            {
                var lines = await helper.RequestWithStartupRetriesAsync(ReadWorkingDirectoriesTask.Name, denied).ConfigureAwait(false);
                foreach (var (pid, directory) in lines.Select(ReadWorkingDirectoriesTask.ParseLine))
                {
                    directories[pid] = directory;
                }
            }
        }
        catch (IOException e)
        {
            // The helper logs why it has refused or failed, and these programs are named without their directory.
            isRefused = e is HelperException { IsRejection: true };
        }

        lock (_lock)
        {
            _isRefused |= isRefused;
            foreach (var entry in entries)
            {
                entry.Directory = directories.GetValueOrDefault(entry.Pid, "");
            }
        }
    }

    private Dictionary<int, string> ReadWithoutHelper(List<int> pids)
    {
        var reads = pids.ConvertAll(pid => new DirectoryRead($"{procPath}/{pid}"));
        using var guard = new ProcessReadGuard();
        guard.Run([.. reads]);
        Dictionary<int, string> directories = [];
        foreach (var (pid, read) in pids.Zip(reads))
        {
            if ((read.IsComplete ? read.Result : ScriptDirectory.ReadWorkingDirectory($"{procPath}/{pid}")) is { } directory)
            {
                directories[pid] = directory;
            }
        }

        return directories;
    }

    private sealed class DirectoryRead(string processPath) : ProcessRead($"{processPath}/cwd")
    {
        public string? Result { get; private set; }

        public override void Execute() => Result = ScriptDirectory.Read(processPath);
    }

    private sealed class Entry(int pid, (long StartTicks, ProcessName Name) program)
    {
        public int Pid => pid;

        public (long StartTicks, ProcessName Name) Program => program;

        public string? Directory { get; set; }
    }
}
