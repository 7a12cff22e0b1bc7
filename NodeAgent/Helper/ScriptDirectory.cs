namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Finds the directory in which a script was started. That is the working directory, unless the script has changed it, as daemons do. The
/// variable PWD is set by the shell and never follows such a change, but other launchers pass on a stale value. If the two differ, the one
/// that contains the script is used. The parameter <c>processPath</c> is the path of /proc/PID. See proc_pid_cwd(5).
/// </summary>
internal static class ScriptDirectory
{
    /// <summary>The maximum number of arguments to search for the script, which follows the options of its interpreter.</summary>
    private const int MaxArguments = 10;

    /// <summary>Returns null if the process has exited or access is denied. The directory itself is not accessed.</summary>
    public static string? ReadWorkingDirectory(string processPath) =>
        new FileInfo($"{processPath}/cwd").LinkTarget?.Replace(" (deleted)", "", StringComparison.Ordinal);

    /// <summary>Returns the directory if it is known without accessing a file system, and otherwise null.</summary>
    /// <param name="environment">The content of the environ file.</param>
    public static string? FindWithoutAccess(string processPath, string workingDirectory, byte[] environment)
    {
        // A process that systemd has started has no PWD, and is named after its service instead. See systemd.exec(5).
        if (FindVariable(environment, "SYSTEMD_EXEC_PID") == Path.GetFileName(processPath))
        {
            return "";
        }

        return FindVariable(environment, "PWD") is ['/', ..] and var other && other != workingDirectory ? null : workingDirectory;
    }

    /// <summary>Returns null if the process has exited or access is denied. Blocks if the process or a file system hangs.</summary>
    public static string? Read(string processPath)
    {
        if (ReadWorkingDirectory(processPath) is not { } current)
        {
            return null;
        }

        var environment = ReadFile($"{processPath}/environ");
        if (FindWithoutAccess(processPath, current, environment) is { } directory)
        {
            return directory;
        }

        // These links also lead into the file system of a container.
        var other = FindVariable(environment, "PWD");
        foreach (var argument in Split(ReadFile($"{processPath}/cmdline")).Skip(1).Take(MaxArguments))
        {
            if (File.Exists($"{processPath}/cwd/{argument}"))
            {
                return current;
            }

            if (File.Exists($"{processPath}/root{other}/{argument}"))
            {
                return other;
            }
        }

        return current;
    }

    private static string[] Split(byte[] content) => Encoding.UTF8.GetString(content).Split('\0');

    private static string? FindVariable(byte[] environment, string name) =>
        Array.Find(Split(environment), variable => variable.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..];

    private static byte[] ReadFile(string path)
    {
        try
        {
            return File.ReadAllBytes(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return []; // The process has exited.
        }
    }
}
