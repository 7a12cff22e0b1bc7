namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// The processes of a cgroup, by their numbers as /proc has them. Null or empty: it can't be read, as it has ended or is hidden.
/// </summary>
internal sealed class CgroupProcesses(string proc)
{
    // A service may have thousands; the oldest are listed first, or nearly so.
    private const int MostCompared = 8;

    // crun moves the processes to SCOPE/container, and a systemd in there moves them on to container/init.scope.
    private const int MaxDepth = 3;

    public static string? FirstOf(string folder) => ListOf(folder).FirstOrDefault();

    /// <summary>The command lines of its first processes.</summary>
    public IEnumerable<string[]> CommandsOf(string folder) => ListOf(folder).Take(MostCompared).Select(CommandOf);

    /// <summary>When its oldest process started, in hundredths of a second since the machine did; 0: it has none.</summary>
    public long StartOf(string folder) => ListOf(folder)
        .Take(MostCompared)
        .Select(process => ProcessStat.TryParse(Bytes($"{proc}/{process}/stat"), out var stat) ? stat.StartTicks : 0)
        .Where(start => start > 0)
        .DefaultIfEmpty()
        .Min();

    public string? ParentOf(string process)
    {
        var stat = Encoding.UTF8.GetString(Bytes($"{proc}/{process}/stat"));
        return stat[(stat.LastIndexOf(')') + 1)..].Split(' ') is [_, _, var parent, ..] ? parent : null;
    }

    /// <summary>The command line; the first word is the program.</summary>
    public string[] CommandOf(string? process) =>
        process is null ? [""] : Encoding.UTF8.GetString(Bytes($"{proc}/{process}/cmdline")).Split('\0');

    /// <summary>Its own processes or, if it has none, those of its child cgroups.</summary>
    private static IEnumerable<string> ListOf(string folder, int depth = 0)
    {
        var own = Encoding.UTF8.GetString(Bytes($"{folder}/cgroup.procs")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return own.Length > 0 || depth == MaxDepth
            ? own
            : CgroupTree.FoldersIn(folder, "*").Order(StringComparer.Ordinal).SelectMany(child => ListOf(child, depth + 1));
    }

    private static byte[] Bytes(string path)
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
