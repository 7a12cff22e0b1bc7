using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>The state of a process that is retained between scans.</summary>
internal sealed class TrackedProcess(int pid, string directory)
{
    public int Pid => pid;

    /// <summary>Gets the path of /proc/PID.</summary>
    public string Directory => directory;

    public ProcessStat Stat { get; set; }

    /// <summary>Gets or sets the resident memory, which is read again for the programs that are reported.</summary>
    public long ResidentPages { get; set; }

    /// <summary>Gets or sets the parent as of the last time that the process ran. It may have exited since.</summary>
    public TrackedProcess? Parent { get; set; }

    public bool HasExited { get; set; }

    /// <summary>Gets or sets whether the process may have run since it was identified.</summary>
    public bool HasRun { get; set; }

    public CpuAccount Cpu { get; } = new();

    public ProcessIdentity Identity { get; set; } = ProcessIdentity.Unknown;

    /// <summary>Gets or sets the main process of the application, if this process is one of its workers.</summary>
    public TrackedProcess? Leader { get; set; }

    public ProgramName Name => (Leader ?? this).Identity.Name;

    public bool IsNamePending => (Leader ?? this) is { Identity.IsNamePending: true, HasExited: false };

    public IdentitySchedule Schedule { get; } = new();

    /// <summary>Gets or sets the program in which the process was last counted.</summary>
    public ProgramUsage? Program { get; set; }
}
