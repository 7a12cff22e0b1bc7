namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>
/// Finds the directory in which a script was started. That is the working directory, unless the script has changed it, as daemons do. The
/// variable PWD is set by the shell and never follows such a change, but other launchers pass on a stale value. If the two differ, the one
/// that contains the script is used. See proc_pid_cwd(5) and proc_pid_environ(5).
/// </summary>
/// <param name="processPath">The path of /proc/PID.</param>
internal sealed class ScriptDirectoryRead(string processPath) : ProcessRead($"{processPath}/cwd")
{
    private string? _initialDirectory;

    /// <summary>Returns null if the process has exited or access is denied. The directory itself is not accessed.</summary>
    public static string? ReadWorkingDirectory(string processPath) =>
        NativeMethods.ReadLink($"{processPath}/cwd")?.Replace(" (deleted)", "", StringComparison.Ordinal);

    /// <summary>Returns PWD if it differs from the working directory.</summary>
    /// <param name="environment">The content of the environ file.</param>
    public static string? FindOtherDirectory(byte[]? environment, string? workingDirectory)
    {
        var variables = Encoding.UTF8.GetString(environment ?? []).Split('\0');
        var directory = Array.Find(variables, variable => variable.StartsWith("PWD=/", StringComparison.Ordinal))?["PWD=".Length..];
        return directory == workingDirectory ? null : directory;
    }

    /// <summary>Returns the directories by PID, without those that cannot be read. Blocks briefly if a file system hangs.</summary>
    public static Dictionary<int, string> ReadAll(string procPath, IReadOnlyList<int> pids)
    {
        var reads = pids.Select(pid => new ScriptDirectoryRead($"{procPath}/{pid}")).ToList();
        using var guard = new ProcessReadGuard();
        guard.Run([.. reads]);
        Dictionary<int, string> directories = [];
        foreach (var (pid, read) in pids.Zip(reads))
        {
            if (((read.IsComplete ? read._initialDirectory : null) ?? ReadWorkingDirectory($"{procPath}/{pid}")) is { } directory)
            {
                directories[pid] = directory;
            }
        }

        return directories;
    }

    public override void Execute()
    {
        if (FindOtherDirectory(ProcessFileRead.ReadAll($"{processPath}/environ"), ReadWorkingDirectory(processPath)) is not { } other)
        {
            return;
        }

        // These links also lead into the file system of a container.
        var script = ProcessCommandLine.Parse(ProcessFileRead.ReadAll($"{processPath}/cmdline") ?? []).ScriptPath;
        if (script.Length > 0 && !File.Exists($"{processPath}/cwd/{script}") && File.Exists($"{processPath}/root{other}/{script}"))
        {
            _initialDirectory = other;
        }
    }
}
