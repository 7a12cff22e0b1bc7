using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>What a process runs and who owns it. The command line is not retained, because it can be long and contain secrets.</summary>
internal sealed record ProcessIdentity(ProgramName Name)
{
    public static ProcessIdentity Unknown { get; } = new(new ProgramName("unknown"));

    /// <summary>Gets the real user ID, or that of the person who runs a rootless container. It is null if it is unknown.</summary>
    public uint? UserId { get; init; }

    /// <summary>Gets whether the user ID belongs to the image of a container, and therefore not to an account of the host.</summary>
    public bool IsContainerAccount { get; init; }

    /// <summary>Gets whether the name can still change, because the directory of the script is not known yet.</summary>
    public bool IsNamePending { get; init; }

    /// <summary>Gets the name that the program had before version 0.8.0.</summary>
    public string FormerName { get; init; } = "";

    /// <summary>Gets the interpreter if the process runs a script or an application, whose workers then belong to it.</summary>
    public Interpreter? Interpreter { get; init; }

    /// <summary>Gets whether the process runs code that only starts a worker, as Python's multiprocessing does.</summary>
    public bool IsBootstrap { get; init; }

    /// <summary>Gets one bit for each pattern of a process rule that matches, or null if the command line could not be read.</summary>
    public ulong? Matches { get; init; }

    /// <summary>Gets a hash of the files that the identity was derived from, or null if it must be derived again.</summary>
    public int? SourceHash { get; init; }
}

/// <summary>
/// Decides when a process is identified again. A process can change its title, its user and even its program without changing the name in
/// its stat file. It usually does so soon after it starts, so the interval grows. Times are scan numbers.
/// </summary>
internal sealed class IdentitySchedule
{
    private (ProcessName Name, bool IsForked)? _seen;
    private long _firstScan;
    private long _lastScan;

    /// <summary>Gets the number of scans since the process was found or changed its program.</summary>
    public long Age => _lastScan - _firstScan;

    public bool HasChanged(in ProcessStat stat) => _seen != (stat.Name, stat.IsForked);

    public bool IsDue(long scan, int maxInterval) => scan - _lastScan >= Math.Min(3 * Age, maxInterval);

    public void Record(in ProcessStat stat, long scan)
    {
        if (HasChanged(stat))
        {
            _seen = (stat.Name, stat.IsForked);
            _firstScan = scan;
        }

        _lastScan = scan;
    }
}
