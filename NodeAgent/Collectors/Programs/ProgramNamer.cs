namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>Where a process runs, which tells applications with the same script apart.</summary>
/// <param name="GetWorkingDirectory">Returns the working directory, or an empty string. It is called only if it is needed.</param>
/// <param name="GetService">Returns the container or systemd service, or an empty string. It is called only if it is needed.</param>
internal sealed record ProcessLocation(Func<string> GetWorkingDirectory, Func<string> GetService)
{
    public static ProcessLocation Unknown { get; } = new(() => "", () => "");
}

/// <summary>
/// Names a process after its command line. A name consists of the executable, the script or application that it runs, and the directory or
/// service of that application. It never contains another argument, because arguments can be secrets. See docs/reference/programs.md.
/// </summary>
internal static class ProgramNamer
{
    /// <param name="kernelName">The thread name on Linux, which has at most 15 bytes, or the file name on Windows.</param>
    public static ProgramName GetName(ProcessCommandLine line, string kernelName, ProcessLocation location)
    {
        if (line.IsEmpty)
        {
            return new ProgramName(ProcessTitle.GetFirstWord(kernelName));
        }

        var title = ProcessTitle.Parse(line, kernelName);
        var executable = line.IsWindows ? kernelName : RemoveVersion(title.Executable);
        if (line.Interpreter is null && title.Application is null && !Launcher.IsKnown(executable))
        {
            var executed = FindExecutedScript(line, kernelName);
            return new ProgramName(executable, executed is null ? "" : DescribeScript(executable, executed, [""], location));
        }

        var script = title.Application ?? line.ScriptPath;
        var launcher = line.Interpreter is null ? executable : line.Script;
        var arguments = line.Interpreter is null ? line.Arguments[1..] : line.ScriptArguments;
        var directory = line.Arguments[0].Contains("venv/bin/", StringComparison.Ordinal) ? GetDirectory(line.Arguments[0]) : "";
        var isInWorkingDirectory = title.Application is not null || ApplicationPath.IsScriptFile(script) || script is ".";
        if (title.Application is null && Launcher.Find(launcher, arguments) is { } launched)
        {
            executable = launched.Server ?? executable;
            directory = script.StartsWith('/') ? GetDirectory(script) : directory;
            script = launched.Application;
            isInWorkingDirectory = true;
        }

        var workingDirectory = isInWorkingDirectory && !script.StartsWith('/') ? location.GetWorkingDirectory() : "";
        return new ProgramName(executable, DescribeScript(executable, script, [workingDirectory, directory], location));
    }

    /// <summary>Returns the name that agents before version 0.8.0 reported, which rules may still use.</summary>
    public static string GetFormerName(ProcessCommandLine line, string kernelName) =>
        ProgramMetrics.GetProgramName(ProcessSample.FormatName(kernelName, NameSanitizer.Sanitize(line.Script)));

    /// <summary>Determines whether a process rule counts a process, either by its command line or by the name of its program.</summary>
    public static bool Matches(string pattern, ProcessCommandLine line, ProgramName name) =>
        line.Matches(pattern) || (pattern == name.Text && !line.IsEmpty && !ProcessTitle.IsSubordinate(line));

    /// <summary>
    /// Finds the script of an unknown interpreter. For a file that starts with #!, the kernel inserts its path after the interpreter and
    /// at most one option, and names the process after it. See execve(2).
    /// </summary>
    private static string? FindExecutedScript(ProcessCommandLine line, string kernelName)
    {
        if (line.IsWindows || ProcessTitle.IsKernelName(kernelName, ProcessCommandLine.GetFileName(line.Arguments[0])))
        {
            return null;
        }

        return line.Arguments.Skip(1).Take(2).FirstOrDefault(
            path => path is ['/' or '.', ..] && ProcessTitle.IsKernelName(kernelName, ProcessCommandLine.GetFileName(path)));
    }

    /// <param name="directories">The directories that can identify the application if the path of the script does not.</param>
    private static string DescribeScript(string executable, string path, string[] directories, ProcessLocation location)
    {
        var isDirectory = path is "." || (path.Contains('/') && ApplicationPath.IsGeneric(ProcessCommandLine.GetFileName(path)));
        var file = isDirectory ? "" : ApplicationPath.RemoveRelease(ProcessCommandLine.GetFileName(path));
        var directory = isDirectory ? path : GetDirectory(path);
        var application = directories
            .Select(parent => ApplicationPath.FindApplication(path.StartsWith('/') ? directory : $"{parent}/{directory}"))
            .FirstOrDefault(found => found.Length > 0);
        if (application is not null)
        {
            return Mentions(file, application) ? file : $"{application}/{file}".TrimEnd('/');
        }

        var service = location.GetService();
        if (service.Length == 0 || Mentions($"{executable} {file}", service))
        {
            return file;
        }

        // The package of a long class name is shortened, so that the service is not cut off.
        while ($"{executable} {file} ({service})".Length > ProgramMetrics.MaxNameLength && file.Count('.') > 1)
        {
            file = file[(file.IndexOf('.') + 1)..];
        }

        return $"{file} ({service})".TrimStart();
    }

    private static string GetDirectory(string path) => path[..(path.LastIndexOf('/') + 1)];

    /// <summary>Determines whether a name contains the words of another, as <c>shop.wsgi</c> contains <c>shop</c>.</summary>
    private static bool Mentions(string name, string words)
    {
        return Normalize(name).Contains(Normalize(words), StringComparison.OrdinalIgnoreCase);

        static string Normalize(string text) => $" {string.Join(' ', text.Split(' ', '.', '-', '_', '/'))} ";
    }

    /// <summary>Keeps the name the same across upgrades. The 3 of python3 stays, because it is part of the usual command.</summary>
    private static string RemoveVersion(string executable)
    {
        if (executable.StartsWith("python3", StringComparison.Ordinal) && Interpreter.Find(executable) is not null)
        {
            return "python3";
        }

        var name = ApplicationPath.RemoveRelease(executable);
        var stem = name.TrimEnd("0123456789.".ToCharArray());
        return stem.Length > 0 && name.AsSpan(stem.Length).Contains('.') ? stem : name;
    }
}
