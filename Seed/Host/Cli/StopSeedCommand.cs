using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Implements <c>seed stop</c>. It signals the process that locks the data directory, so there is no stale PID file.</summary>
internal static class StopSeedCommand
{
    private const string Unit = "clustermonitor-seed.service";

    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public static void AddTo(ProgramCommand seed) =>
        seed.AddCommand("stop", "Stop the seed on this host", SeedLookup.Local).SetPrivilegedHandler(RunAsync);

    private static async Task<int> RunAsync(CommandInvocation run)
    {
        run.EnsureLocalSeed();
        var folder = run.GetDataFolder();
        if (!IsLocked(folder))
        {
            return await run.PrintAsync($"No seed is running with data directory {folder.Path}.").ConfigureAwait(false);
        }

        await (OperatingSystem.IsWindows() ? StopOnWindowsAsync(folder, run.Context.Time) : StopOnLinuxAsync(folder, run.Context.Time))
            .ConfigureAwait(false);
        return await run.PrintAsync($"Stopped the seed with data directory {folder.Path}.").ConfigureAwait(false);
    }

    private static async Task StopOnLinuxAsync(DataFolder folder, TimeProvider time)
    {
        var pid = SeedLock.FindOwner(folder) ?? throw new UserError(
            $"cannot find the process that uses {folder.Path}; run this command with sudo or, for a container, stop the container");
        EnsureIsSeed(pid, folder);
        await RequestStopAsync(pid).ConfigureAwait(false);
        await WaitUntilStoppedAsync(folder, time, $"run `kill -9 {pid}`").ConfigureAwait(false);
    }

    private static async Task StopOnWindowsAsync(DataFolder folder, TimeProvider time)
    {
        var request = new StopRequestFile(folder);
        request.Create();
        try
        {
            await WaitUntilStoppedAsync(folder, time, "end its process in Task Manager").ConfigureAwait(false);
        }
        finally
        {
            request.Delete();
        }
    }

    private static async Task WaitUntilStoppedAsync(DataFolder folder, TimeProvider time, string forceHint)
    {
        var startTimestamp = time.GetTimestamp();
        while (IsLocked(folder))
        {
            if (time.GetElapsedTime(startTimestamp) > StopTimeout)
            {
                throw new UserError($"the seed did not stop within {StopTimeout.TotalSeconds}s; to force it, {forceHint}");
            }

            await Task.Delay(PollInterval, time).ConfigureAwait(false);
        }
    }

    private static bool IsLocked(DataFolder folder)
    {
        using var account = ServiceAccountScope.Enter(folder);
        using var seedLock = SeedLock.TryAcquire(folder, out _);
        return seedLock is null;
    }

    private static void EnsureIsSeed(int pid, DataFolder folder)
    {
        // The executable can be Seed, clustermonitor or dotnet, but each of them loads this assembly.
        var arguments = File.ReadAllText($"/proc/{pid}/cmdline").Split('\0');
        if (!File.ReadAllText($"/proc/{pid}/maps").Contains("/Seed.dll", StringComparison.Ordinal))
        {
            throw new UserError($"{folder.Path} is locked by process {pid} ({arguments[0]}), which is not a seed; wait for it or stop it");
        }

        if (!arguments.Contains("run") && arguments.Any(argument => argument is "restore" or "migrate"))
        {
            throw new UserError($"process {pid} is restoring or migrating the data; wait for it to finish");
        }
    }

    private static async Task RequestStopAsync(int pid)
    {
        // systemd would restart a service that exits after a signal.
        if (File.ReadAllText($"/proc/{pid}/cgroup").Contains($"/{Unit}\n", StringComparison.Ordinal))
        {
            using var systemctl = ProcessLauncher.Start(new ProcessStartInfo("systemctl", ["stop", Unit]));
            await systemctl.WaitForExitAsync().ConfigureAwait(false);
            if (systemctl.ExitCode != 0)
            {
                throw new UserError($"failed to stop the service; run `sudo systemctl stop {Unit}`");
            }
        }
        else
        {
            try
            {
                using var seed = Process.GetProcessById(pid);
                seed.Signal(PosixSignal.SIGTERM);
            }
            catch (Exception e) when (e is Win32Exception or ArgumentException)
            {
                throw new UserError($"cannot stop process {pid}: {e.Message}", e);
            }
        }
    }
}
