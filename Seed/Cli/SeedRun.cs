using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Startup;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Notifications;
using ClusterMonitor.Seed.Outputs;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Storage.Backup;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.StatusPage;

namespace ClusterMonitor.Seed.Cli;

/// <summary>
/// Implements the default <c>Seed</c> command, which runs the service and shows the dashboard when attached to a terminal.
/// </summary>
internal static class SeedRun
{
    private const string LogSource = "seed";

    private static readonly TimeSpan WebServerRetryDelay = TimeSpan.FromSeconds(10);

    /// <summary>Runs the seed until it is stopped and returns the exit code.</summary>
    public static async Task<int> RunAsync(ProgramRun run)
    {
        if (EmbeddedDashboard.IsRequested(run.Context))
        {
            return await EmbeddedDashboard.RunAsync(run).ConfigureAwait(false);
        }

        var context = run.Context;
        var folder = new DataFolder(run.Settings.GetString("monitor.data"));
        var settings = JoinSeedCommand.ApplySavedSettings(folder, run.Settings);
        var showDashboard = context.Terminals.IsInteractive && !settings.GetBoolean("monitor.seed.headless");
        folder.Create(folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(folder, out var runningAddress);
        if (seedLock is null)
        {
            return showDashboard && runningAddress is { } other
                ? await EmbeddedDashboard.AttachAsync(run, other).ConfigureAwait(false)
                : throw CreateAlreadyRunningError(folder, runningAddress);
        }

        using var log = showDashboard
            ? ProgramLog.ToFile(context, settings, folder.SeedLogFile)
            : ProgramLog.ToStandardError(context, settings);
        var hostName = AgentIdentity.ResolveContainerName(folder, Environment.MachineName);
        var options = new SeedOptions(settings, folder, settings.GetNodeName("monitor.name", hostName), context.Time, context.Random)
        {
            GetEnvironmentVariable = context.Environment.GetValueOrDefault,
            GetDiskUsage = SeedDisk.CreateUsageProvider(folder),
            Seeds = new SeedList(SeedList.Read(folder.SeedListFile)),
            Outputs = Output.LoadAll(settings, new ChannelDependencies(context.Time, context.Environment.GetValueOrDefault)),
        };
        var webSettings = WebSettings.From(settings);
        var statusPageSettings = StatusPageSettings.From(settings);
        var stopRequested = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);

        // Terminal hangups are handled by the dashboard process.
        var signalReceived = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        void OnSignal(string signal)
        {
            signalReceived.TrySetResult(signal);
            stopRequested.TrySetResult(signal);
        }

        using var signals = new ProgramSignals(OnSignal, showDashboard ? () => { } : null);
        using var dashboard = showDashboard ? new DashboardProcess(settings) : null;
        using var systemd = new SystemdNotifier(context.Environment, context.Time);
        systemd.NotifyStarting();
        using var agent = options.IsEmbeddedAgentEnabled ? EmbeddedAgent.Create(options, log) : null;
        var startTask = SeedHost.StartAsync(options, log);
        await (agent?.SampleWhileWaitingAsync(startTask) ?? startTask).ConfigureAwait(false);
        var host = await startTask.ConfigureAwait(false);
        using var shutdownRegistration = ProgramShutdown.Get(host.System)
            .ShutdownStarted.Register(() => stopRequested.TrySetResult("actor system terminated"));
        seedLock.WriteAddress(host.Address);
        log.Info(LogSource, $"Listening on {host.Address}, data in {folder.Path}");
        agent?.Start(host.System);
        using var peerReportingSource = new CancellationTokenSource();
        var peerReportingTask = host.IsShared ? null : agent?.ReportToPeerSeedsAsync(host.Trust, log, peerReportingSource.Token);
        systemd.NotifyReady($"listening on {host.Address}");
        await using var statusPage = webSettings is not null && statusPageSettings is not null
            ? new StatusPageService(statusPageSettings, host.RequestRouter, folder, context.Time, text => log.Warning(LogSource, text))
            : null;
        await using var web = webSettings is null ? null : StartWebServer(webSettings, run, host, folder, log, statusPage);
        var dashboardTask = dashboard is null ? Task.CompletedTask : RunDashboardAsync(dashboard, host, log, stopRequested);

        var message = await stopRequested.Task.ConfigureAwait(false);

        var reason = ProgramShutdown.Get(host.System).Reason;

        // A drained seed must not exit, because a service manager would restart it immediately.
        var idleAfterDrain = !showDashboard && reason is SeedDrained;
        if (!idleAfterDrain)
        {
            systemd.NotifyStopping();
        }

        log.Info(LogSource, $"Shutting down: {message}");
        dashboard?.Stop();
        await dashboardTask.ConfigureAwait(false);
        await peerReportingSource.CancelAsync().ConfigureAwait(false);
        await (peerReportingTask ?? Task.CompletedTask).ConfigureAwait(false);
        if (await host.StopAsync().ConfigureAwait(false) is { } backupPath)
        {
            log.Error(
                LogSource,
                $"Database {folder.SeedDatabaseFile} was deleted or moved while the seed was running. A backup was saved to {backupPath}. "
                    + $"To recover, "
                    + $"{DatabaseWatch.FormatRestoreHint(folder, backupPath)}");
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
            SeedRejected rejected => throw new UserError(rejected.Message) { ExitCode = rejected.ExitCode },
            null or SeedDrained => ExitCodes.Success,

            // An unrequested shutdown returns a failure code so that Restart=on-failure restarts the seed.
            _ => signalReceived.Task.IsCompleted ? ExitCodes.Success : ExitCodes.Failure,
        };
    }

    private static WebServerStarter StartWebServer(
        WebSettings settings, ProgramRun run, SeedHost host, DataFolder folder, ProgramLog log, StatusPageService? statusPage)
    {
        var time = run.Context.Time;
        return new WebServerStarter(
            () => WebServer.StartAsync(settings, host.RequestRouter, new WebUserStore(folder, time), time, statusPage),
            time,
            WebServerRetryDelay,
            web => log.Info(
                LogSource, $"Web UI at {web.Address}; run `Seed web invite NAME {folder.CommandLineOption}` to get a sign-in link"),
            message => log.Warning(LogSource, $"{message}; retrying every {WebServerRetryDelay.TotalSeconds}s"));
    }

    /// <summary>Stops the seed when the user quits the dashboard, but not when the terminal is closed.</summary>
    private static async Task RunDashboardAsync(
        DashboardProcess dashboard, SeedHost host, ProgramLog log, TaskCompletionSource<string> stopRequested)
    {
        if (await dashboard.ShowAsync(host.Address, userName => GetQuitPromptAsync(host, userName)).ConfigureAwait(false))
        {
            stopRequested.TrySetResult("quit from dashboard");
        }
        else if (!stopRequested.Task.IsCompleted)
        {
            log.Info(LogSource, "Terminal closed; continuing without the dashboard");
        }
    }

    /// <summary>Returns the confirmation prompt, or null if the requesting user is the only connected peer.</summary>
    private static async Task<string?> GetQuitPromptAsync(SeedHost host, string userName)
    {
        try
        {
            var peers = await host.GetConnectedPeersAsync().ConfigureAwait(false);
            var otherViewers = peers.Viewers.ToList();
            otherViewers.Remove(userName);
            return QuitPrompt.Create(peers with { Viewers = otherViewers });
        }
        catch (AskTimeoutException)
        {
            return "Stop the seed? The list of connected peers is unavailable.";
        }
    }

    private static UserError CreateAlreadyRunningError(DataFolder folder, HostPort? runningAddress)
    {
        var hint = runningAddress is { } address
            ? $" at {address}; connect with `Tui --seed {address} {folder.CommandLineOption}`, stop it"
            : "; stop it";
        return new UserError($"a seed is already running with data directory {folder.Path}{hint}, or use a different --data directory");
    }
}
