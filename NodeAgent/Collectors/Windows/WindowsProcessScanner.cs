using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>Holds the state of a process across scans.</summary>
/// <param name="creationTime">The creation time as a FILETIME (100-nanosecond intervals since 1601).</param>
/// <param name="name">The executable file name without the directory, such as <c>nginx.exe</c>.</param>
internal sealed class WindowsProcess(int id, long creationTime, string name)
{
    private ProcessCommandLine? _commandLine;
    private bool _isCommandLineUnreadable;
    private ProgramName? _programName;
    private string? _user;

    public int Id => id;

    public long CreationTime => creationTime;

    public string Name => name;

    /// <summary>Gets the start time in Unix milliseconds.</summary>
    public long StartedMs => Math.Max(0, DateTimeOffset.FromFileTime(creationTime).ToUnixTimeMilliseconds());

    public int ParentId { get; set; }

    public int Threads { get; set; }

    public long ResidentBytes { get; set; }

    /// <summary>Gets or sets the part of the working set that cannot be shared with other processes.</summary>
    public long PrivateBytes { get; set; }

    /// <summary>Gets or sets the cumulative usage since the process started.</summary>
    public ProcessUsage TotalUsage { get; set; }

    /// <summary>Gets or sets the usage between the last two scans.</summary>
    public ProcessUsage RecentUsage { get; set; }

    /// <summary>Returns the command line, which is read once and cached. Falls back to the executable name if access is denied.</summary>
    public ProcessCommandLine GetCommandLine(IWindowsApi windows)
    {
        if (_commandLine is null)
        {
            var text = windows.GetCommandLine(id);
            _isCommandLineUnreadable = text.Length == 0;
            _commandLine = ProcessCommandLine.ParseWindows(text, name);
        }

        return _commandLine;
    }

    public ProgramName GetProgramName(IWindowsApi windows) =>
        _programName ??= ProgramNamer.GetName(GetCommandLine(windows), name, ProcessLocation.Unknown);

    /// <summary>Returns true if the command line is unreadable and the executable name is consistent with the pattern.</summary>
    public bool CouldMatch(IWindowsApi windows, string pattern)
    {
        var commandLine = GetCommandLine(windows);
        if (!_isCommandLineUnreadable)
        {
            return false;
        }

        // The executable is the first token, but its path can contain spaces.
        var tokens = pattern.Replace("\"", "", StringComparison.Ordinal).Replace('\\', '/').Split(' ');
        return tokens.Where((token, i) => i == 0 || (tokens[0].Contains('/') && token.Contains('/')))
            .Select(token => token[(token.LastIndexOf('/') + 1)..])
            .Any(file => commandLine.Matches(file.IndexOf('*') is >= 0 and var wildcardIndex ? file[..(wildcardIndex + 1)] : file)
                || CouldRunScript(file));
    }

    // A name without an extension is assumed to be an executable, not a script. Otherwise, any running interpreter would be a possible
    // match and would hide an outage of a program such as nginx.
    private bool CouldRunScript(string script)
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

    /// <summary>Returns the user name without the domain, or an empty string if access is denied.</summary>
    public string GetUserName(IWindowsApi windows) => _user ??= NameSanitizer.Sanitize(windows.GetProcessUser(id).Split('\\')[^1], 32);
}

/// <param name="CpuTicks">The CPU time in 100-nanosecond units.</param>
internal readonly record struct ProcessUsage(long CpuTicks, long BytesRead, long BytesWritten)
{
    public ProcessUsage Subtract(in ProcessUsage previous) =>
        new(Math.Max(0, CpuTicks - previous.CpuTicks), Math.Max(0, BytesRead - previous.BytesRead), Math.Max(
            0, BytesWritten - previous.BytesWritten));

    /// <summary>Returns the rate in bytes per second, or 0 if no time has elapsed.</summary>
    public static long ComputeRate(long bytes, TimeSpan elapsed) => elapsed > TimeSpan.Zero ? (long)(bytes / elapsed.TotalSeconds) : 0;

    /// <summary>Returns the CPU usage in units of 1/10000 of a core.</summary>
    public int GetCpuPermyriad(TimeSpan elapsed) =>
        elapsed <= TimeSpan.Zero ? 0 : (int)Math.Min(int.MaxValue, Math.Round(CpuTicks * 10_000.0 / elapsed.Ticks));
}

/// <summary>Enumerates processes and tracks their resource usage between scans.</summary>
internal sealed class WindowsProcessScanner(IWindowsApi windows)
{
    // Field offsets in SYSTEM_PROCESS_INFORMATION. Each entry starts with the offset of the next entry, which is 0 for the last one.
    private const int ThreadCountOffset = 4;
    private const int CreateTimeOffset = 32;
    private const int UserTimeOffset = 40;
    private const int KernelTimeOffset = 48;
    private const int NameLengthOffset = 56;
    private const int NameOffset = 64;
    private const int ProcessIdOffset = 80;
    private const int ParentIdOffset = 88;
    private const int WorkingSetOffset = 144;
    private const int PrivateWorkingSetOffset = 8;
    private const int BytesReadOffset = 232;
    private const int BytesWrittenOffset = 240;

    private Dictionary<int, WindowsProcess> _current = [];
    private Dictionary<int, WindowsProcess> _previous = [];
    private byte[] _buffer = [];

    /// <summary>Gets the processes from the last scan, keyed by process ID.</summary>
    public IReadOnlyDictionary<int, WindowsProcess> Processes => _current;

    public void Refresh() => ApplySnapshot(windows.Query(WindowsInfoClass.Processes, ref _buffer));

    /// <summary>
    /// Returns the number of matching processes. Returns null if no process matches but a process with an unreadable command line might.
    /// Without SeDebugPrivilege, the command lines of most processes owned by other accounts cannot be read.
    /// </summary>
    public int? CountMatches(string pattern)
    {
        var count = _current.Values.Count(p => ProgramNamer.Matches(pattern, p.GetCommandLine(windows), p.GetProgramName(windows)));
        return count == 0 && _current.Values.Any(p => p.CouldMatch(windows, pattern)) ? null : count;
    }

    private void ApplySnapshot(in WindowsInfoBuffer info)
    {
        (_current, _previous) = (_previous, _current);
        _current.Clear();
        for (int offset = 0, nextEntryOffset = info.Bytes.Length; nextEntryOffset > 0; offset += nextEntryOffset)
        {
            nextEntryOffset = info.Read<int>(offset);
            var id = info.Read<int>(offset + ProcessIdOffset);
            if (id == 0)
            {
                continue; // Skip the System Idle Process.
            }

            var creationTime = info.Read<long>(offset + CreateTimeOffset);
            var usage = new ProcessUsage(
                info.Read<long>(offset + UserTimeOffset) + info.Read<long>(offset + KernelTimeOffset),
                info.Read<long>(offset + BytesReadOffset),
                info.Read<long>(offset + BytesWrittenOffset));
            if (_previous.TryGetValue(id, out var process) && process.CreationTime == creationTime)
            {
                process.RecentUsage = usage.Subtract(process.TotalUsage);
            }
            else
            {
                // If the process started after the last scan, all of its usage belongs to this interval.
                var name = info.ReadString(
                    info.Read<long>(offset + NameOffset), info.Read<ushort>(offset + NameLengthOffset) / sizeof(char));
                process = new WindowsProcess(
                    id, creationTime, NameSanitizer.Sanitize(name))
                { RecentUsage = _previous.Count > 0 ? usage : default };
            }

            process.TotalUsage = usage;
            process.ParentId = info.Read<int>(offset + ParentIdOffset);
            process.Threads = info.Read<int>(offset + ThreadCountOffset);
            process.ResidentBytes = info.Read<long>(offset + WorkingSetOffset);
            process.PrivateBytes = Math.Min(info.Read<long>(offset + PrivateWorkingSetOffset), process.ResidentBytes);
            _current[id] = process;
        }
    }
}
