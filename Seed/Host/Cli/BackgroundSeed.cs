using System.Diagnostics;
using ClusterMonitor.Seed.Host.Startup;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Restarts an interactive seed in a new session. A restart is required because the shell waits for the process that it started, and a
/// .NET process cannot fork.
/// </summary>
internal static class BackgroundSeed
{
    private const string EnvironmentVariable = "CLUSTERMONITOR_BACKGROUND";

    public static bool IsCurrentProcess(ProgramContext context) => context.Environment.ContainsKey(EnvironmentVariable);

    /// <summary>Sends the line that <see cref="StartAsync"/> waits for. Does nothing in other seeds.</summary>
    public static void NotifyReady(ProgramContext context)
    {
        if (IsCurrentProcess(context))
        {
            // Unlike context.Out, the console ignores a closed pipe, so the seed keeps running if its parent was interrupted.
            Console.Out.WriteLine("ready");
        }
    }

    /// <summary>Repeats the current command line without a terminal. The data directory must no longer be locked.</summary>
    public static async Task StartAsync(CommandInvocation run)
    {
        var logFile = run.GetDataFolder().SeedLogFile;
        string[] command = [.. DashboardProcess.GetProgramCommand(), .. Environment.GetCommandLineArgs()[1..]];
        var startInfo = OperatingSystem.IsWindows() ? CreateWindowsStartInfo(command) : CreateUnixStartInfo(command, logFile);
        startInfo.RedirectStandardOutput = true;
        startInfo.Environment[EnvironmentVariable] = "1";
        run.Context.WriteError("restarting the seed in the background");
        using var process = ProcessLauncher.Start(startInfo);
        if (await process.StandardOutput.ReadLineAsync().ConfigureAwait(false) is null)
        {
            if (startInfo.RedirectStandardError)
            {
                var error = await process.StandardError.ReadToEndAsync().ConfigureAwait(false);
                await run.Context.Error.WriteAsync(error).ConfigureAwait(false);
            }

            throw new UserError($"the seed failed to start in the background and is not running; see {logFile}");
        }

        await run.PrintAsync($"The seed is running in the background and logs to {logFile}.").ConfigureAwait(false);
    }

    public static async Task<int> PrintHintsAsync(CommandInvocation run)
    {
        var program = CliProgram.Invocation;
        await run.PrintAsync(CliProgram.CanInstallService
            ? $"It will not start again after a reboot, unless you run `{program} seed install`."
            : "It will not start again after a reboot.").ConfigureAwait(false);
        return await run.PrintAsync($"Run `{program}` to open the dashboard, or `{program} seed stop` to stop the seed.")
            .ConfigureAwait(false);
    }

    /// <summary>The shell opens the log, because a handle from <see cref="FileMode.Append"/> does not append in another process.</summary>
    private static ProcessStartInfo CreateUnixStartInfo(string[] command, string logFile) =>
        new("/bin/sh", ["-c", """exec "$@" 2>>"$0" """, logFile, .. command]) { StartDetached = true };

    /// <summary>The process gets a hidden console of its own, so it is not ended when the user closes the current one.</summary>
    private static ProcessStartInfo CreateWindowsStartInfo(string[] command) =>
        new(command[0], command[1..]) { CreateNoWindow = true, RedirectStandardInput = true, RedirectStandardError = true };
}
