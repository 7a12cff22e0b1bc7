using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>The exit code and captured output of a process.</summary>
internal sealed record ProgramResult(int ExitCode, string Out, string Error)
{
    /// <summary>Returns the standard output, or throws if the exit code is not zero.</summary>
    public string GetOutputOrThrow() => ExitCode == 0 ? Out : throw new InvalidOperationException($"exit code {ExitCode}: {Error}{Out}");

    /// <summary>
    /// The mean values in the output of <c>metric history --json</c>, keyed by Unix time in seconds. Empty if the command failed.
    /// </summary>
    public IReadOnlyDictionary<long, double> MeansByTimestamp =>
        ExitCode != 0 ? new Dictionary<long, double>() : JsonDocument.Parse(Out).RootElement
            .GetProperty("points").EnumerateArray().ToDictionary(p => p[0].GetInt64() / 1000, p => p[2].GetDouble());

    /// <summary>The lines of standard error, excluding log lines, which start with a timestamp.</summary>
    public IReadOnlyList<string> ErrorLines =>
        [.. Error.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(l => !char.IsAsciiDigit(l[0]))];
}

/// <summary>A child process under test. The process is killed when this instance is disposed.</summary>
internal sealed partial class RunningProgram : ProgramRun
{
    public const int SigKill = 9;
    public const int SigTerm = 15;
    public const int SigCont = 18;
    public const int SigStop = 19;

    private readonly Process _process;
    private readonly Task _readTask;

    private RunningProgram(string name, Process process)
        : base(name)
    {
        _process = process;
        _process.Start();
        _readTask = Task.WhenAll(ReadAsync(_process.StandardOutput, AppendOutput), ReadAsync(_process.StandardError, AppendError));
    }

    public int Id => _process.Id;

    public override bool HasExited => _process.HasExited;

    public static string DotnetHostPath { get; } = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") is { Length: > 0 } host
        ? host
        : "dotnet";

    /// <summary>Starts one of the <see cref="Programs"/> or an arbitrary executable.</summary>
    public static RunningProgram Start(string program, string workingDirectory, params string[] args)
    {
        string[] command = [.. Programs.GetCommand(program), .. args];
        var process = new Process { StartInfo = CreateStartInfo(command, workingDirectory) };
        return new RunningProgram(string.Join(' ', command.Take(2).Select(Path.GetFileName)), process);
    }

    public static ProcessStartInfo CreateStartInfo(string[] command, string workingDirectory)
    {
        var startInfo = new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = workingDirectory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // Do not let MONITOR_* settings from the test environment affect the child process.
        foreach (var name in startInfo.Environment.Keys.Where(k => k.StartsWith("MONITOR_", StringComparison.Ordinal)).ToList())
        {
            startInfo.Environment.Remove(name);
        }

        foreach (var (name, value) in CreateEnvironment(workingDirectory))
        {
            startInfo.Environment[name] = value;
        }

        return startInfo;
    }

    /// <summary>Starts a program and waits for it to exit.</summary>
    public static async Task<ProgramResult> RunAsync(string program, string workingDirectory, params string[] args)
    {
        await using var running = Start(program, workingDirectory, args);
        return await running.WaitForExitAsync();
    }

    public void Signal(int signal) => Signal(_process.Id, signal);

    /// <summary>
    /// Kills the process to simulate a crash and waits for it to exit. A process that is blocked in a disk sync does not exit until the
    /// sync completes.
    /// </summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await WaitForExitAsync();
    }

    /// <summary>Sends SIGKILL and ignores the error if the process has already exited.</summary>
    public static void KillIfRunning(int pid) => _ = Kill(pid, SigKill);

    public static void Signal(int pid, int signal)
    {
        if (Kill(pid, signal) != 0)
        {
            throw new InvalidOperationException($"kill -{signal} {pid}: errno {Marshal.GetLastPInvokeError()}");
        }
    }

    /// <summary>Writes the keys to standard input.</summary>
    public void SendKeys(string keys)
    {
        _process.StandardInput.Write(keys);
        _process.StandardInput.Flush();
    }

    /// <summary>Sends SIGTERM and waits for the process to exit.</summary>
    public override Task<ProgramResult> StopAsync()
    {
        Signal(SigTerm);
        return WaitForExitAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    protected override async Task<int> GetExitCodeAsync()
    {
        await _process.WaitForExitAsync();
        await _readTask;
        return _process.ExitCode;
    }

    // Read characters instead of lines, because terminal output is not line-delimited.
    private static async Task ReadAsync(StreamReader reader, Action<string> append)
    {
        var buffer = new char[4096];
        for (int count; (count = await reader.ReadAsync(buffer)) > 0;)
        {
            append(new string(buffer, 0, count));
        }
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int Kill(int pid, int signal);
}
