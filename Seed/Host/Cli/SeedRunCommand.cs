using ClusterMonitor.Seed.Clustering;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Host.Backup;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Implements <c>seed run</c>, which runs the service and shows the dashboard when attached to a terminal.</summary>
internal static class SeedRunCommand
{
    private const string LogSource = "seed";

    /// <summary>Runs the seed until it is stopped and returns the exit code.</summary>
    public static async Task<int> RunAsync(CommandInvocation run)
    {
        if (EmbeddedDashboard.IsRequested(run.Context))
        {
            return await EmbeddedDashboard.RunAsync(run).ConfigureAwait(false);
        }

        var choice = QuitChoice.Stop;
        var exitCode = await RunSeedAsync(run, chosen => choice = chosen).ConfigureAwait(false);
        if (choice == QuitChoice.Stop)
        {
            return exitCode;
        }

        // The seed also runs in the background while the service is built.
        await BackgroundSeed.StartAsync(run).ConfigureAwait(false);
        return await (choice == QuitChoice.InstallService ? InstallSeedCommand.RunAsync(run) : BackgroundSeed.PrintHintsAsync(run))
            .ConfigureAwait(false);
    }

    private static async Task<int> RunSeedAsync(CommandInvocation run, Action<QuitChoice> onQuit)
    {
        var context = run.Context;
        var folder = new DataFolder(run.Settings.GetString("monitor.data"));
        var settings = JoinSeedCommand.ApplySavedSettings(folder, run.Settings);
        var showDashboard = context.Terminals.IsInteractive && !settings.GetBoolean("monitor.seed.headless");
        folder.CreateSubdirectory(folder.SeedDirectory);
        if (OperatingSystem.IsWindows())
        {
            WindowsPermissions.EnsureNotWritableByAll(folder.Path);
        }

        using var seedLock = SeedLock.TryAcquire(folder, out var runningAddress);
        if (seedLock is null)
        {
            return showDashboard && runningAddress is { } other
                ? await EmbeddedDashboard.AttachAsync(run, other).ConfigureAwait(false)
                : throw CreateAlreadyRunningError(folder, runningAddress);
        }

        if (showDashboard)
        {
            context.WriteError($"starting the seed; logging to {folder.SeedLogFile}");
        }

        // A seed that was killed leaves its URL behind, and this run may have the web UI disabled.
        new WebUrlFile(folder).Set(null);
        using var log = showDashboard || BackgroundSeed.IsCurrentProcess(context)
            ? ProgramLog.CreateForFile(context, settings, folder.SeedLogFile)
            : ProgramLog.CreateForStandardError(context, settings);
        log.WriteInBackground();
        var options = SeedOptions.Load(context, settings, folder);
        RecordLocations(context, settings, folder, log);
        using var memoryLimit = new MemoryLimitWatcher(log, context.Time);
        var stopRequested = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);

        // Terminal hangups are handled by the dashboard process.
        var signalReceived = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        void OnSignal(string signal)
        {
            signalReceived.TrySetResult(signal);
            stopRequested.TrySetResult(signal);
        }

        using var signals = new ProgramSignals(OnSignal, showDashboard ? () => { } : null);
        using var stopRegistration = context.StopToken.Register(() => OnSignal("stop requested"));
        using var stopRequests = OperatingSystem.IsWindows()
            ? new StopRequestFile(folder).Watch(context.Time, () => OnSignal("stop requested"))
            : null;
        context.OnReady();
        using var dashboard = showDashboard ? new DashboardProcess(settings) : null;
        using var systemd = new SystemdNotifier(context.Environment, context.Time);
        systemd.NotifyStarting();
        var events = new SeedHostEvents(seedLock.WriteAddress, address => systemd.NotifyReady($"listening on {address}"));
        await using var host = await SeedHost.StartAsync(options, log, events).ConfigureAwait(false);
        using var shutdownRegistration = ProgramShutdown.Get(host.System)
            .ShutdownStarted.Register(() => stopRequested.TrySetResult("actor system terminated"));
        using var memoryTrimmer = new IdleMemoryTrimmer(context.Time);
        var dashboardTask = dashboard is null ? Task.CompletedTask : RunDashboardAsync(dashboard, host, log, stopRequested);
        BackgroundSeed.NotifyReady(context);

        systemd.IsHealthy = () => host.Watchdog.IsAlive;
        if (await Task.WhenAny(stopRequested.Task, host.Health.Failed).ConfigureAwait(false) != stopRequested.Task)
        {
            stopRequested.TrySetResult(await host.Health.Failed.ConfigureAwait(false));
        }

        var message = await stopRequested.Task.ConfigureAwait(false);
        var hasFailed = host.Health.Failed.IsCompleted;
        var reason = ProgramShutdown.Get(host.System).Reason;

        // A drained seed must not exit, because a service manager would restart it immediately.
        var idleAfterDrain = !showDashboard && reason is SeedDrainedShutdownReason;
        if (!idleAfterDrain)
        {
            systemd.NotifyStopping();
        }

        log.Info(LogSource, $"Shutting down: {message}");
        dashboard?.Stop();
        await dashboardTask.ConfigureAwait(false);
        if (hasFailed)
        {
            // If stderr is blocked, printing the error would prevent the exit.
            var error = await host.StopAfterFailureAsync().ConfigureAwait(false);
            return log.Flush() ? throw error : error.ExitCode;
        }

        if (dashboard is { Choice: { } choice })
        {
            onQuit(choice);
        }

        if (await host.StopAsync().ConfigureAwait(false) is { } backupPath)
        {
            log.Error(
                LogSource,
                $"Database {folder.SeedDatabaseFile} was deleted or moved while the seed was running. A backup was saved to {backupPath}. "
                    + $"To recover, "
                    + $"{DatabaseFileWatcher.FormatRestoreHint(folder, backupPath)}");
        }

        if (idleAfterDrain)
        {
            const string DrainedStatus = "drained; this seed can be stopped or upgraded";
            systemd.NotifyReady(DrainedStatus);
            log.Info(LogSource, DrainedStatus);
            log.Info(LogSource, $"Exiting: {await signalReceived.Task.ConfigureAwait(false)}");
        }

        return reason switch
        {
            SeedRejectedShutdownReason rejected => throw new UserError(rejected.Message) { ExitCode = rejected.ExitCode },
            null or SeedDrainedShutdownReason => ExitCodes.Success,

            // Return a failure code after an unexpected shutdown so that Restart=on-failure restarts the seed.
            _ => signalReceived.Task.IsCompleted ? ExitCodes.Success : ExitCodes.Failure,
        };
    }

    /// <summary>Saves the paths that <see cref="SeedLocator"/> uses to find this seed. The seed can run without them.</summary>
    private static void RecordLocations(ProgramContext context, MonitorSettings settings, DataFolder folder, ProgramLog log)
    {
        try
        {
            var configFile = settings.GetOptionalString(SettingsLoader.ConfigKey);
            folder.RecordedConfig.Write(configFile);
            var configNote = configFile is null ? "" : $" and config file {Path.GetFullPath(configFile)}";
            log.Info(LogSource, $"Using data directory {folder.Path}{configNote}");

            // The home directory of the service account is the data directory, and nobody runs commands from there.
            if (UserStateFolder.Locate(context.Environment.GetValueOrDefault) is { } state
                && !BackupFileSet.IsInside(folder.Path, state.Path))
            {
                state.LastSeed.Write(folder.Path);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            log.Warning(LogSource, $"Failed to record the location of this seed, so commands may need --data and --config: {e.Message}");
        }
    }

    /// <summary>Stops the seed when the user quits the dashboard, but not when the terminal is closed.</summary>
    private static async Task RunDashboardAsync(
        DashboardProcess dashboard, SeedHost host, ProgramLog log, TaskCompletionSource<string> stopRequested)
    {
        if (await dashboard.ShowAsync(host.Address, userName => GetQuitPromptAsync(host, userName), () => host.FirstAdminLink)
            .ConfigureAwait(false))
        {
            stopRequested.TrySetResult("quit from dashboard");
        }
        else if (!stopRequested.Task.IsCompleted)
        {
            log.Info(LogSource, "Terminal closed; continuing without the dashboard");
        }
    }

    private static async Task<string> GetQuitPromptAsync(SeedHost host, string userName)
    {
        try
        {
            var peers = await host.GetConnectedPeersAsync().ConfigureAwait(false);
            var otherViewers = peers.Viewers.ToList();
            otherViewers.Remove(userName);
            return QuitPromptBuilder.Create(peers with { Viewers = otherViewers }) ?? "Stop the seed?";
        }
        catch (AskTimeoutException)
        {
            return "Stop the seed? The list of connected peers is unavailable.";
        }
    }

    private static UserError CreateAlreadyRunningError(DataFolder folder, HostPort? runningAddress)
    {
        var connect = runningAddress is { } address
            ? $" at {address}; connect with "
                + $"`{CliProgram.Invocation} --seed {ShellQuoting.QuoteIfNeeded(address.ToString())} {folder.CommandLineOption}`,"
            : ";";
        return new UserError(
            $"a seed is already running with data directory {folder.Path}{connect} stop it with "
                + $"`{CliProgram.Invocation} seed stop {folder.CommandLineOption}`, or use a different --data directory");
    }
}
