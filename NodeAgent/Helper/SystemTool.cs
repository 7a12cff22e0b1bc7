using System.Diagnostics;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>An external program, such as smartctl, that is run by a helper task.</summary>
/// <param name="Path">The absolute path of the executable.</param>
internal sealed record SystemTool(string Path)
{
    private static readonly string[] SearchDirectories = ["/usr/sbin", "/usr/bin", "/sbin", "/bin"];
    private static readonly SafeFileHandle NullInput = File.OpenNullHandle();

    /// <summary>Searches the system directories for a program. Returns null if the program is not installed.</summary>
    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    public static SystemTool? Find(string root, string name) =>
        SearchDirectories.Select(directory => $"{root}{directory}/{name}").FirstOrDefault(File.Exists) is { } path
            ? new SystemTool(path)
            : null;

    /// <summary>Returns the command lines of all running processes with the same name as this program.</summary>
    public List<string[]> GetRunningCommandLines() =>
        [.. Directory.EnumerateDirectories("/proc").Select(ReadCommandLine).OfType<string[]>()];

    /// <summary>Runs the program in the C locale and returns its exit code and standard output.</summary>
    /// <exception cref="OperationCanceledException">The operation timed out or was canceled. The process is killed.</exception>
    public async Task<(int ExitCode, string Output)> RunAsync(
        IEnumerable<string> arguments, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutCts.CancelAfter(timeout);
        var startInfo = CreateStartInfo(arguments);
        startInfo.RedirectStandardOutput = true;
        using var process = ProcessLauncher.Start(startInfo);
        try
        {
            var output = await process.StandardOutput.ReadToEndAsync(timeoutCts.Token).ConfigureAwait(false);
            await process.WaitForExitAsync(timeoutCts.Token).ConfigureAwait(false);
            return (process.ExitCode, output);
        }
        finally
        {
            KillIfRunning(process);
        }
    }

    /// <summary>Runs the program in the C locale and streams its standard output and standard error line by line.</summary>
    /// <returns>The exit code.</returns>
    /// <exception cref="OperationCanceledException">The operation was canceled. The process is killed.</exception>
    public async Task<int> RunStreamingAsync(
        IEnumerable<string> arguments, Func<string, Task> writeLine, CancellationToken cancellationToken)
    {
        // Both streams share one pipe, which preserves the order of their lines.
        SafeFileHandle.CreateAnonymousPipe(out var readEnd, out var writeEnd, asyncRead: true);
        using var output = new StreamReader(new FileStream(readEnd, FileAccess.Read, bufferSize: 0, isAsync: true));
        using var process = StartWithOutput(arguments, writeEnd);
        try
        {
            await foreach (var line in OutputLineReader.ReadAsync(output, cancellationToken).ConfigureAwait(false))
            {
                await writeLine(line).ConfigureAwait(false);
            }

            await process.WaitForExitAsync(cancellationToken).ConfigureAwait(false);
            return process.ExitCode;
        }
        finally
        {
            KillIfRunning(process);
        }
    }

    private string[]? ReadCommandLine(string processDirectory)
    {
        try
        {
            // The name is compared first, because reading the command line of an unrelated process can block.
            var isMatch = char.IsAsciiDigit(processDirectory[^1])
                && File.ReadAllText($"{processDirectory}/comm").TrimEnd() == System.IO.Path.GetFileName(Path);
            return isMatch ? File.ReadAllText($"{processDirectory}/cmdline").TrimEnd('\0').Split('\0') : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null; // The process has exited or is hidden.
        }
    }

    /// <summary>Closes the handle, so that the reader sees the end of the output when the process exits.</summary>
    private Process StartWithOutput(IEnumerable<string> arguments, SafeFileHandle output)
    {
        using (output)
        {
            var startInfo = CreateStartInfo(arguments);
            startInfo.StandardOutputHandle = output;
            startInfo.StandardErrorHandle = output;
            return ProcessLauncher.Start(startInfo);
        }
    }

    private ProcessStartInfo CreateStartInfo(IEnumerable<string> arguments) => new(Path, arguments)
    {
        StandardInputHandle = NullInput,
        WorkingDirectory = "/",
        Environment = { ["LC_ALL"] = "C" },
    };

    private static void KillIfRunning(Process process)
    {
        if (!process.HasExited)
        {
            process.Kill(entireProcessTree: true);
        }
    }
}
