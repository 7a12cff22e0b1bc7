using ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// Reads information about the processes in a cgroup from /proc. Methods return null or an empty result if the process has exited, hangs or
/// is not visible.
/// </summary>
internal sealed class CgroupProcessReader(string procPath)
{
    // A service can have thousands of processes, and the oldest ones are generally listed first.
    private const int MaxInspectedProcesses = 8;

    // crun moves processes to SCOPE/container, and systemd inside the container moves them to container/init.scope.
    private const int MaxDepth = 3;

    public static string? GetFirstPid(string directory) => ListPids(directory).FirstOrDefault();

    /// <summary>Returns the command lines of the first few processes in the cgroup.</summary>
    public IEnumerable<string[]> GetCommandLines(string directory) =>
        ListPids(directory).Take(MaxInspectedProcesses).Select(GetCommandLine);

    /// <summary>Returns the start time of the oldest process in hundredths of a second since boot, or 0 if the cgroup is empty.</summary>
    public long GetStartTicks(string directory) => ListPids(directory)
        .Take(MaxInspectedProcesses)
        .Select(pid => ProcessStat.TryParse(ReadProcessFile(pid, "stat"), out var stat) ? stat.StartTicks : 0)
        .Where(start => start > 0)
        .DefaultIfEmpty()
        .Min();

    public string? GetParentPid(string pid)
    {
        var stat = Encoding.UTF8.GetString(ReadProcessFile(pid, "stat"));
        return stat[(stat.LastIndexOf(')') + 1)..].Split(' ') is [_, _, var parent, ..] ? parent : null;
    }

    /// <summary>Returns the command-line arguments. The first element is the executable.</summary>
    public string[] GetCommandLine(string? pid) =>
        pid is null ? [""] : Encoding.UTF8.GetString(ReadProcessFile(pid, "cmdline")).Split('\0');

    /// <summary>Reads <c>/proc/PID/FILE</c> as UTF-8 text.</summary>
    public string ReadText(int pid, string fileName) => Encoding.UTF8.GetString(ReadProcessFile($"{pid}", fileName));

    /// <summary>Returns the PIDs in the cgroup, or the PIDs in its child cgroups if it is empty.</summary>
    private static IEnumerable<string> ListPids(string directory, int depth = 0)
    {
        var pids = Encoding.UTF8.GetString(ReadBytesOrEmpty($"{directory}/cgroup.procs"))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return pids.Length > 0 || depth == MaxDepth
            ? pids
            : CgroupTree.GetSubdirectories(directory, "*").Order(StringComparer.Ordinal).SelectMany(child => ListPids(child, depth + 1));
    }

    private byte[] ReadProcessFile(string pid, string fileName)
    {
        var path = $"{procPath}/{pid}/{fileName}";
        return fileName is "cmdline" or "stat" ? ProcessReadGuard.ReadFile(path) ?? [] : ReadBytesOrEmpty(path);
    }

    private static byte[] ReadBytesOrEmpty(string path)
    {
        try
        {
            using var file = new KernelFile(path);
            return file.Read().ToArray();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
