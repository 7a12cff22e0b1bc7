using System.Buffers.Text;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Provides the live process list. Command-line arguments are never sent because they can contain passwords, but the script name is
/// included for interpreters. See proc_pid_stat(5), proc_pid_status(5) and proc_pid_io(5).
/// </summary>
internal sealed class LiveProcessTable(string procPath, string passwdPath) : ILiveTable
{
    /// <summary>
    /// The maximum number of processes to list, ordered by CPU usage. Additional processes are only included in the total.
    /// </summary>
    private const int MaxProcesses = 3000;

    private const int MaxNameLength = 60;
    private const int ClockTicksPerSecond = 100;

    private readonly Dictionary<string, string> _userNamesByUid = new(StringComparer.Ordinal);
    private Dictionary<int, ProcessCounters> _previousCountersByPid = [];
    private long _lastRefreshTimestamp;
    private byte[] _buffer = new byte[4096];

    public bool HasBaseline => _previousCountersByPid.Count > 0;

    public void Reset()
    {
        _previousCountersByPid = [];
        _userNamesByUid.Clear();
    }

    /// <summary>Reads all processes. Rates are computed since the previous call and are zero on the first call.</summary>
    public ProcessList Refresh(TimeProvider time)
    {
        var now = time.GetTimestamp();
        var seconds = HasBaseline ? time.GetElapsedTime(_lastRefreshTimestamp, now).TotalSeconds : 0;
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        if (_userNamesByUid.Count == 0)
        {
            ReadUsers();
        }

        var uptimeMs = KernelUptime.ReadMs(procPath);
        var countersByPid = new Dictionary<int, ProcessCounters>();
        var rows = new List<ProcessLine>();
        foreach (var directory in Directory.EnumerateDirectories(procPath))
        {
            if (int.TryParse(Path.GetFileName(directory.AsSpan()), NumberStyles.None, CultureInfo.InvariantCulture, out var pid)
                && ReadProcess(pid, directory, countersByPid, seconds, nowMs - uptimeMs) is { } line)
            {
                rows.Add(line);
            }
        }

        _previousCountersByPid = countersByPid;
        _lastRefreshTimestamp = now;
        var list = new ProcessList { TimeMs = nowMs, Total = rows.Count };
        list.Processes.Add(rows.OrderByDescending(l => l.CpuPermyriad).ThenByDescending(l => l.ResidentBytes).Take(MaxProcesses));
        return list;
    }

    object ILiveTable.CreateSnapshot(TimeProvider time) => Refresh(time);

    private ProcessLine? ReadProcess(
        int pid, string directory, Dictionary<int, ProcessCounters> countersByPid, double seconds, long bootTimeMs)
    {
        var text = ReadFile($"{directory}/stat");
        if (!ProcessStat.TryParse(text, out var stat))
        {
            return null; // The process has exited.
        }

        var fields = new KernelTextReader(text[(text.LastIndexOf((byte)')') + 1)..]);
        var state = Encoding.ASCII.GetString(fields.ReadToken());
        var parent = (int)Math.Min(int.MaxValue, fields.ReadInt64());
        var (read, written) = ReadIoCounters(directory);
        var now = new ProcessCounters(stat.StartTicks, stat.CpuTicks, read, written);
        countersByPid[pid] = now;

        // Compare start times to detect PID reuse.
        var previous = _previousCountersByPid.TryGetValue(pid, out var existing) && existing.StartTicks == stat.StartTicks ? existing
            : seconds > 0 ? now with { CpuTicks = 0 }
            : now;
        return new ProcessLine
        {
            Pid = pid,
            Parent = parent,
            User = ReadUserName(directory),
            Name = GetDisplayName(directory, stat.Name.ToString()),
            CpuPermyriad = ProcessCollector.ToCpuPermyriad(Math.Max(0, stat.CpuTicks - previous.CpuTicks), TimeSpan.FromSeconds(seconds)),
            ResidentBytes = stat.ResidentPages * Environment.SystemPageSize,
            Threads = stat.Threads,
            ReadBytesPerS = ComputeRate(read, previous.BytesRead, seconds),
            WriteBytesPerS = ComputeRate(written, previous.BytesWritten, seconds),
            StartedMs = bootTimeMs + (stat.StartTicks * (1000 / ClockTicksPerSecond)),
            State = state,
        };
    }

    private static long ComputeRate(long current, long previous, double seconds) =>
        current < 0 || previous < 0 ? -1 : seconds > 0 ? (long)(Math.Max(0, current - previous) / seconds) : 0;

    /// <summary>
    /// Returns the bytes read and written, or -1 if the counters cannot be read, for example because another user owns the process.
    /// </summary>
    private (long Read, long Written) ReadIoCounters(string directory)
    {
        var text = new KernelTextReader(ReadFile($"{directory}/io"));
        var read = -1L;
        var written = -1L;
        while (text.TryReadLine(out var line))
        {
            var key = line.ReadToken();
            if (key.SequenceEqual("read_bytes:"u8))
            {
                read = line.ReadInt64();
            }

            if (key.SequenceEqual("write_bytes:"u8))
            {
                written = line.ReadInt64();
            }
        }

        return (read, written);
    }

    private string ReadUserName(string directory)
    {
        var text = new KernelTextReader(ReadFile($"{directory}/status"));
        while (text.TryReadLine(out var line))
        {
            if (line.ReadToken().SequenceEqual("Uid:"u8))
            {
                var id = Encoding.ASCII.GetString(line.ReadToken());
                return _userNamesByUid.GetValueOrDefault(id, id);
            }
        }

        return "";
    }

    private string GetDisplayName(string directory, string name)
    {
        var script = ProcessCommandLine.Parse(ReadFile($"{directory}/cmdline")).Script;
        return script.Length == 0 ? name : NameSanitizer.Sanitize(Encoding.UTF8.GetBytes($"{name} {script}"), MaxNameLength);
    }

    /// <summary>Loads user names from passwd(5). Users from a directory service are not listed there and are shown by UID.</summary>
    private void ReadUsers()
    {
        var text = new KernelTextReader(ReadFile(passwdPath));
        while (text.TryReadLine(out var line))
        {
            var rest = line.Remaining;
            var nameEnd = rest.IndexOf((byte)':');
            var uidStart = nameEnd < 0 ? -1 : rest[(nameEnd + 1)..].IndexOf((byte)':') + nameEnd + 2;
            if (uidStart > nameEnd + 1 && Utf8Parser.TryParse(rest[uidStart..], out uint uid, out _))
            {
                _userNamesByUid.TryAdd(uid.ToString(CultureInfo.InvariantCulture), NameSanitizer.Sanitize(rest[..nameEnd], 32));
            }
        }
    }

    /// <summary>Reads a small file. Returns an empty span if the file is missing or access is denied.</summary>
    private ReadOnlySpan<byte> ReadFile(string path)
    {
        try
        {
            using var file = NativeMethods.OpenUnlocked(path);
            return KernelFile.ReadAll(file, path, ref _buffer);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return default;
        }
    }

    private readonly record struct ProcessCounters(long StartTicks, long CpuTicks, long BytesRead, long BytesWritten);
}
