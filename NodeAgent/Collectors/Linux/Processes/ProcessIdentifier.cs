using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>Finds the program and the user of each scanned process, and the patterns of process rules that it matches.</summary>
internal sealed class ProcessIdentifier(ProcessCgroups cgroups, WorkingDirectoryResolver directories)
{
    private const int MaxIntervalScans = 60;
    private const int MaxIntervalScansWithPatterns = 5;

    private readonly List<ProcessRead> _reads = [];
    private ImmutableArray<string> _patterns = [];
    private long _scan;

    /// <summary>Gets or sets the patterns for the next update. There are at most 64.</summary>
    public ImmutableArray<string> NextPatterns { get; set; } = [];

    /// <summary>Gets the patterns that <see cref="ProcessIdentity.Matches"/> refers to.</summary>
    public ImmutableArray<string> Patterns => _patterns;

    public void Update(ReadOnlySpan<TrackedProcess> processes, ProcessReadGuard guard)
    {
        _scan++;
        var hasNewPatterns = _patterns != NextPatterns;
        _patterns = NextPatterns;
        foreach (var process in processes)
        {
            if (process.Stat.IsKernelThread)
            {
                IdentifyKernelThread(process);
                continue;
            }

            if (hasNewPatterns)
            {
                process.Identity = process.Identity with { Matches = null, SourceHash = null };
            }

            if (IsDue(process))
            {
                _reads.Add(new IdentityRead(process));
            }
        }

        if (_reads.Count == 0)
        {
            return;
        }

        try
        {
            guard.Run(CollectionsMarshal.AsSpan(_reads));

            // A worker takes the name of its parent, which has started earlier.
            foreach (var read in _reads.Cast<IdentityRead>().OrderBy(read => read.Process.Stat.StartTicks))
            {
                Identify(read);
            }

            directories.StartRequest();
        }
        finally
        {
            _reads.Clear();
        }
    }

    /// <summary>A forked process and a bootstrap process are workers of the application that has started them.</summary>
    private static TrackedProcess? FindLeader(TrackedProcess process)
    {
        if (process.Parent is not { } parent || (parent.Leader ?? parent) is not { Identity.Interpreter: { IsShell: false } } leader)
        {
            return null;
        }

        var isBootstrap = process.Identity.IsBootstrap && Interpreter.Find(process.Identity.Name.Executable) == leader.Identity.Interpreter;
        return isBootstrap || IsForkedByParent(process) ? leader : null;
    }

    /// <summary>
    /// Determines whether a process was forked by its running parent. PID 1 is excluded because it also adopts daemons that other processes
    /// have forked.
    /// </summary>
    private static bool IsForkedByParent(TrackedProcess process) =>
        process is { Stat.IsForked: true, Parent: { HasExited: false, Pid: not 1 } };

    private void IdentifyKernelThread(TrackedProcess process)
    {
        if (process.Schedule.HasChanged(process.Stat))
        {
            process.Schedule.Record(process.Stat, _scan);
            process.Identity = new ProcessIdentity(new ProgramName(process.Stat.Name.ToString())) { UserId = 0, Matches = 0 };
        }
    }

    private bool IsDue(TrackedProcess process)
    {
        if (process.Schedule.HasChanged(process.Stat) || process.Identity is { Matches: null } or { IsNamePending: true })
        {
            return true;
        }

        return (process.HasRun || process.Identity.SourceHash is null)
            && process.Schedule.IsDue(_scan, _patterns.IsEmpty ? MaxIntervalScans : MaxIntervalScansWithPatterns);
    }

    private void Identify(IdentityRead read)
    {
        var process = read.Process;
        var previous = process.Identity;
        var hasChanged = process.Schedule.HasChanged(process.Stat);
        process.Schedule.Record(process.Stat, _scan);
        var commandLine = read.IsComplete ? read.CommandLine ?? [] : null;
        if (commandLine is not { Length: > 0 } && !hasChanged)
        {
            // The process hangs or is exiting, and keeps its name.
            process.Identity = commandLine is null ? previous : previous with { Matches = 0, SourceHash = null, IsNamePending = false };
            return;
        }

        process.HasRun = false;

        // Unlike the command line, these files do not wait for the process.
        var userId = KernelTextReader.FindNumber(ProcessFileRead.ReadAll($"{process.Directory}/status"), "\nUid:"u8);
        var hash = new HashCode();
        hash.AddBytes(commandLine);
        hash.Add(userId);
        if (!hasChanged && previous.SourceHash == hash.ToHashCode())
        {
            return;
        }

        var line = ProcessCommandLine.Parse(commandLine);
        var kernelName = process.Stat.Name.ToString();
        var cgroup = cgroups.Read(process);
        var isProvisional = line.IsEmpty;
        var isNamePending = false;
        var name = ProgramNamer.GetName(line, kernelName, new ProcessLocation(GetWorkingDirectory, GetService));
        if (isNamePending)
        {
            name = new ProgramName(name.Executable, ProgramMetrics.UnknownDirectory + name.Script);
        }

        var isBootstrap = line.HasInlineCode || line.Script.StartsWith("joblib.externals.loky.", StringComparison.Ordinal);

        // A short command can exit during the scan. It has most likely run as the user of its parent.
        var hasExited = userId == MetricValue.Missing;
        var lastKnown = previous.UserId is null ? process.Parent?.Identity ?? previous : previous;
        process.Identity = new ProcessIdentity(name)
        {
            UserId = hasExited ? lastKnown.UserId : cgroup.ContainerOwner ?? (uint)userId,
            IsContainerAccount = hasExited ? lastKnown.IsContainerAccount : cgroup is { Container: not null, ContainerOwner: null },
            FormerName = isNamePending ? "" : ProgramNamer.GetFormerName(line, kernelName),
            Interpreter = line.Script.Length > 0 ? line.Interpreter : null,
            IsBootstrap = isBootstrap,
            Matches = commandLine is null ? null : Match(line, name),
            IsNamePending = isNamePending,
            SourceHash = isProvisional || isNamePending ? null : hash.ToHashCode(),
        };

        // A worker whose main process has exited keeps its name.
        process.Leader = FindLeader(process) ?? (hasChanged || process.Leader is { Identity.IsNamePending: true } ? null : process.Leader);

        string GetWorkingDirectory()
        {
            // A forked worker uses the directory of its parent, because a server can fork faster than the helper can be queried.
            var source = IsForkedByParent(process) ? process.Parent!.Leader ?? process.Parent : process;

            // Most scripts exit before the second scan, so the request is deferred until then.
            var directory = directories.Find(source, mayRequest: process.Schedule.Age > 0);
            isNamePending = directory is null;
            return directory ?? "";
        }

        string GetService()
        {
            var service = isNamePending ? null : cgroups.GetService(cgroup, TimeSpan.FromSeconds(process.Schedule.Age));
            isProvisional = service is null;
            return service ?? "";
        }
    }

    private ulong Match(ProcessCommandLine line, ProgramName name)
    {
        ulong matches = 0;
        for (var i = 0; i < _patterns.Length; i++)
        {
            if (ProgramNamer.Matches(_patterns[i], line, name))
            {
                matches |= 1UL << i;
            }
        }

        return matches;
    }

    private sealed class IdentityRead(TrackedProcess process) : ProcessRead($"{process.Directory}/cmdline")
    {
        public TrackedProcess Process => process;

        public byte[]? CommandLine { get; private set; }

        public override void Execute() => CommandLine = ProcessFileRead.ReadAll(Path);
    }
}
