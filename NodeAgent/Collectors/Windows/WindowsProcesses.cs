namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>A process, from its first look on.</summary>
/// <param name="created">100 ns since 1601.</param>
/// <param name="name">Its file without the folder: <c>nginx.exe</c>.</param>
internal sealed class WindowsProcess(int id, long created, string name)
{
    private ProcessCommandLine? _commandLine;
    private bool _isUnreadable;
    private string? _user;

    public int Id => id;

    public long Created => created;

    public string Name => name;

    /// <summary>Unix milliseconds.</summary>
    public long StartedMs => Math.Max(0, DateTimeOffset.FromFileTime(created).ToUnixTimeMilliseconds());

    public int Parent { get; set; }

    public int Threads { get; set; }

    public long ResidentBytes { get; set; }

    /// <summary>Since it began.</summary>
    public ProcessUse Use { get; set; }

    /// <summary>Between the last two looks.</summary>
    public ProcessUse Latest { get; set; }

    /// <summary>It never changes. Where this user may not read it, the name must do.</summary>
    public ProcessCommandLine CommandLine(IWindows windows)
    {
        if (_commandLine is null)
        {
            var text = windows.CommandLine(id);
            _isUnreadable = text.Length == 0;
            _commandLine = ProcessCommandLine.OfWindows(text, name);
        }

        return _commandLine;
    }

    /// <summary>Whether the command line is unreadable and could match the pattern, judging by the name of the executable.</summary>
    public bool MayMatch(IWindows windows, string pattern)
    {
        var line = CommandLine(windows);
        if (!_isUnreadable)
        {
            return false;
        }

        // The program is the first word, but a path may contain spaces.
        var words = pattern.Replace("\"", "", StringComparison.Ordinal).Replace('\\', '/').Split(' ');
        return words.Where((word, i) => i == 0 || (words[0].Contains('/') && word.Contains('/')))
            .Select(word => word[(word.LastIndexOf('/') + 1)..])
            .Any(file => line.Is(file.IndexOf('*') is >= 0 and var star ? file[..(star + 1)] : file) || MayRun(file));
    }

    // A name without an extension is taken for an executable: otherwise any running interpreter would hide that nginx is down.
    private bool MayRun(string script)
    {
        var program = Path.GetFileNameWithoutExtension(name).ToLowerInvariant();
        var interpreter = Path.GetExtension(script).ToLowerInvariant() switch
        {
            "" or ".exe" => null,
            ".py" or ".pyw" => "py",
            ".jar" => "java",
            ".js" or ".mjs" or ".cjs" => "node",
            ".dll" => "dotnet",
            _ => "",
        };
        return interpreter is not null && program.StartsWith(interpreter, StringComparison.Ordinal)
            && Interpreter.FindOnWindows(program) is not null;
    }

    /// <summary>Without the domain; empty where this user may not ask.</summary>
    public string User(IWindows windows) => _user ??= SafeName.Of(windows.User(id).Split('\\')[^1], 32);
}

/// <param name="Cpu">100 ns.</param>
/// <param name="Read">Bytes.</param>
/// <param name="Written">Bytes.</param>
internal readonly record struct ProcessUse(long Cpu, long Read, long Written)
{
    public ProcessUse Since(in ProcessUse before) =>
        new(Math.Max(0, Cpu - before.Cpu), Math.Max(0, Read - before.Read), Math.Max(0, Written - before.Written));

    /// <summary>A second; 0 without a look before.</summary>
    public static long Rate(long bytes, TimeSpan elapsed) => elapsed > TimeSpan.Zero ? (long)(bytes / elapsed.TotalSeconds) : 0;

    /// <summary>Share of one core in 1/10000.</summary>
    public int CpuPermyriad(TimeSpan elapsed) =>
        elapsed <= TimeSpan.Zero ? 0 : (int)Math.Min(int.MaxValue, Math.Round(Cpu * 10_000.0 / elapsed.Ticks));
}

/// <summary>All processes, from one look to the next.</summary>
internal sealed class WindowsProcesses(IWindows windows)
{
    // SYSTEM_PROCESS_INFORMATION, which begins with the distance to the next, 0 at the last.
    private const int ThreadsAt = 4;
    private const int CreatedAt = 32;
    private const int UserTimeAt = 40;
    private const int KernelTimeAt = 48;
    private const int NameBytesAt = 56;
    private const int NameAt = 64;
    private const int IdAt = 80;
    private const int ParentAt = 88;
    private const int WorkingSetAt = 144;
    private const int BytesReadAt = 232;
    private const int BytesWrittenAt = 240;

    private Dictionary<int, WindowsProcess> _all = [];
    private Dictionary<int, WindowsProcess> _before = [];
    private byte[] _buffer = [];

    /// <summary>The processes of the last look, by id.</summary>
    public IReadOnlyDictionary<int, WindowsProcess> All => _all;

    public void Look() => Take(windows.Ask(WindowsInfoClass.Processes, ref _buffer));

    /// <summary>
    /// The number of processes that match; null if none does, but one may. Without SeDebugPrivilege the command lines of most other
    /// accounts are unreadable.
    /// </summary>
    public int? Count(string pattern)
    {
        var count = _all.Values.Count(p => p.CommandLine(windows).Is(pattern));
        return count == 0 && _all.Values.Any(p => p.MayMatch(windows, pattern)) ? null : count;
    }

    private void Take(in WindowsInfoBuffer answer)
    {
        (_all, _before) = (_before, _all);
        _all.Clear();
        for (int at = 0, next = answer.Bytes.Length; next > 0; at += next)
        {
            next = answer.At<int>(at);
            var id = answer.At<int>(at + IdAt);
            if (id == 0)
            {
                continue; // what cores do that have nothing to do
            }

            var created = answer.At<long>(at + CreatedAt);
            var use = new ProcessUse(
                answer.At<long>(at + UserTimeAt) + answer.At<long>(at + KernelTimeAt),
                answer.At<long>(at + BytesReadAt),
                answer.At<long>(at + BytesWrittenAt));
            if (_before.TryGetValue(id, out var process) && process.Created == created)
            {
                process.Latest = use.Since(process.Use);
            }
            else
            {
                // All that a process has used counts if it was started since the last look.
                var name = answer.Text(answer.At<long>(at + NameAt), answer.At<ushort>(at + NameBytesAt) / sizeof(char));
                process = new WindowsProcess(id, created, SafeName.Of(name)) { Latest = _before.Count > 0 ? use : default };
            }

            process.Use = use;
            process.Parent = answer.At<int>(at + ParentAt);
            process.Threads = answer.At<int>(at + ThreadsAt);
            process.ResidentBytes = answer.At<long>(at + WorkingSetAt);
            _all[id] = process;
        }
    }
}
