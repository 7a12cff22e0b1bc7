using System.Buffers.Text;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// All processes with who runs them and what they do, for somebody who looks: proc_pid_stat(5), proc_pid_status(5), proc_pid_io(5).
/// Arguments stay on the machine, as they may be passwords; of an interpreter the script is named.
/// </summary>
internal sealed class RunningProcesses(string proc, string passwd) : ILiveTable
{
    /// <summary>More are counted, not named; the busiest are.</summary>
    private const int Most = 3000;

    private const int MostOfName = 60;
    private const int TicksPerSecond = 100;

    private readonly Dictionary<string, string> _users = new(StringComparer.Ordinal);
    private Dictionary<int, Seen> _before = [];
    private long _lookedAt;
    private byte[] _buffer = new byte[4096];

    public bool HasLooked => _before.Count > 0;

    public void Forget()
    {
        _before = [];
        _users.Clear();
    }

    /// <summary>Reads all of them. Rates are since the last call; the first one has none.</summary>
    public ProcessList Look(TimeProvider time)
    {
        var now = time.GetTimestamp();
        var seconds = HasLooked ? time.GetElapsedTime(_lookedAt, now).TotalSeconds : 0;
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        if (_users.Count == 0)
        {
            ReadUsers();
        }

        var upMs = (long)(new KernelText(Read($"{proc}/uptime")).NextDecimal(2) * 10);
        var seen = new Dictionary<int, Seen>();
        var lines = new List<ProcessLine>();
        foreach (var folder in Directory.EnumerateDirectories(proc))
        {
            if (int.TryParse(Path.GetFileName(folder.AsSpan()), NumberStyles.None, CultureInfo.InvariantCulture, out var pid)
                && Look(pid, folder, seen, seconds, nowMs - upMs) is { } line)
            {
                lines.Add(line);
            }
        }

        _before = seen;
        _lookedAt = now;
        var list = new ProcessList { TimeMs = nowMs, Total = lines.Count };
        list.Processes.Add(lines.OrderByDescending(l => l.CpuPermyriad).ThenByDescending(l => l.ResidentBytes).Take(Most));
        return list;
    }

    object ILiveTable.Look(TimeProvider time) => Look(time);

    private ProcessLine? Look(int pid, string folder, Dictionary<int, Seen> seen, double seconds, long bootedMs)
    {
        var text = Read($"{folder}/stat");
        if (!ProcessStat.TryParse(text, out var stat))
        {
            return null; // it has ended
        }

        var fields = new KernelText(text[(text.LastIndexOf((byte)')') + 1)..]);
        var state = Encoding.ASCII.GetString(fields.NextWord());
        var parent = (int)Math.Min(int.MaxValue, fields.NextNumber());
        var (read, written) = Io(folder);
        var now = new Seen(stat.StartTicks, stat.CpuTicks, read, written);
        seen[pid] = now;

        // Its id may have been that of another one before.
        var before = _before.TryGetValue(pid, out var same) && same.StartTicks == stat.StartTicks ? same
            : seconds > 0 ? now with { CpuTicks = 0 }
            : now;
        return new ProcessLine
        {
            Pid = pid,
            Parent = parent,
            User = User(folder),
            Name = Name(folder, stat.Name.ToString()),
            CpuPermyriad = ProcessCollector.Permyriad(Math.Max(0, stat.CpuTicks - before.CpuTicks), TimeSpan.FromSeconds(seconds)),
            ResidentBytes = stat.ResidentPages * Environment.SystemPageSize,
            Threads = stat.Threads,
            ReadBytesPerS = Rate(read, before.Read, seconds),
            WriteBytesPerS = Rate(written, before.Written, seconds),
            StartedMs = bootedMs + (stat.StartTicks * (1000 / TicksPerSecond)),
            State = state,
        };
    }

    private static long Rate(long now, long before, double seconds) =>
        now < 0 || before < 0 ? -1 : seconds > 0 ? (long)(Math.Max(0, now - before) / seconds) : 0;

    /// <summary>Bytes it read and wrote; -1 where the kernel shows that to its owner only.</summary>
    private (long Read, long Written) Io(string folder)
    {
        var text = new KernelText(Read($"{folder}/io"));
        var read = -1L;
        var written = -1L;
        while (text.NextLine(out var line))
        {
            var key = line.NextWord();
            read = key.SequenceEqual("read_bytes:"u8) ? line.NextNumber() : read;
            written = key.SequenceEqual("write_bytes:"u8) ? line.NextNumber() : written;
        }

        return (read, written);
    }

    private string User(string folder)
    {
        var text = new KernelText(Read($"{folder}/status"));
        while (text.NextLine(out var line))
        {
            if (line.NextWord().SequenceEqual("Uid:"u8))
            {
                var id = Encoding.ASCII.GetString(line.NextWord());
                return _users.GetValueOrDefault(id, id);
            }
        }

        return "";
    }

    private string Name(string folder, string name)
    {
        var script = ProcessCommandLine.Parse(Read($"{folder}/cmdline")).Script;
        return script.Length == 0 ? name : SafeName.Of(Encoding.UTF8.GetBytes($"{name} {script}"), MostOfName);
    }

    /// <summary>name:password:id:…, see passwd(5). Users of a directory service keep their numbers.</summary>
    private void ReadUsers()
    {
        var text = new KernelText(Read(passwd));
        while (text.NextLine(out var line))
        {
            var rest = line.Rest;
            var name = rest.IndexOf((byte)':');
            var id = name < 0 ? -1 : rest[(name + 1)..].IndexOf((byte)':') + name + 2;
            if (id > name + 1 && Utf8Parser.TryParse(rest[id..], out uint number, out _))
            {
                _users.TryAdd(number.ToString(CultureInfo.InvariantCulture), SafeName.Of(rest[..name], 32));
            }
        }
    }

    /// <summary>A small file; empty when it is gone or not for everybody.</summary>
    private ReadOnlySpan<byte> Read(string path)
    {
        try
        {
            using var file = Native.OpenUnlocked(path);
            return KernelFile.ReadAll(file, path, ref _buffer);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return default;
        }
    }

    private readonly record struct Seen(long StartTicks, long CpuTicks, long Read, long Written);
}
