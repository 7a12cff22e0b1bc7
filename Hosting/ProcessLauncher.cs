using System.ComponentModel;
using System.Diagnostics;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Starts other programs. <c>Process.Start</c> searches the current directory before PATH, so anyone who can write to that directory
/// could replace a program such as <c>pg_dump</c>.
/// </summary>
public static class ProcessLauncher
{
    // ENOENT on Linux, and ERROR_FILE_NOT_FOUND on Windows.
    private const int FileNotFound = 2;

    private const string DefaultSearchPath = "/usr/bin:/bin";
    private const UnixFileMode AnyExecute = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <exception cref="Win32Exception">The program does not exist or cannot be started.</exception>
    public static Process Start(ProcessStartInfo startInfo)
    {
        var searchPath = startInfo.Environment.TryGetValue("PATH", out var value) ? value : null;
        startInfo.FileName = Resolve(startInfo.FileName, searchPath ?? DefaultSearchPath)
            ?? throw new Win32Exception(FileNotFound, $"{startInfo.FileName} was not found in PATH");
#pragma warning disable RS0030 // The path is absolute, so no directory is searched.
        return Process.Start(startInfo)!;
#pragma warning restore RS0030
    }

    /// <summary>Returns the absolute path of a program, or null if it is not found. A name with a directory is not searched for.</summary>
    /// <param name="searchPath">The value of PATH. Empty and relative entries depend on the current directory, and are ignored.</param>
    public static string? Resolve(string program, string searchPath)
    {
        if (Path.GetFileName(program) != program)
        {
            return Path.GetFullPath(program);
        }

        // CreateProcess adds only this extension.
        var fileName = OperatingSystem.IsWindows() && !Path.HasExtension(program) ? $"{program}.exe" : program;
        return searchPath.Split(Path.PathSeparator)
            .Select(directory => directory.Trim('"'))
            .Where(directory => Path.IsPathFullyQualified(directory))
            .Select(directory => Path.Combine(directory, fileName))
            .FirstOrDefault(IsExecutable);
    }

    private static bool IsExecutable(string path)
    {
        try
        {
            return File.Exists(path) && (OperatingSystem.IsWindows() || (File.GetUnixFileMode(path) & AnyExecute) != 0);
        }
        catch (FileNotFoundException)
        {
            return false; // The path is a broken symbolic link.
        }
    }
}
