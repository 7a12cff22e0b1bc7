using ClusterMonitor.NodeAgent;
using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Care;
using ClusterMonitor.Seed.Outputs;
using ClusterMonitor.Seed.Sharding;
using ClusterMonitor.Seed.Trust;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.Public;

namespace ClusterMonitor.Seed;

/// <summary><c>Seed</c> without a verb: a service, and on a terminal the dashboard with it.</summary>
internal static class SeedRun
{
    private const string Source = "seed";

    /// <summary>Until the seed tries again to open the pages.</summary>
    private static readonly TimeSpan PagesPause = TimeSpan.FromSeconds(10);

    /// <summary>Runs until somebody stops it.</summary>
    public static async Task<int> RunAsync(ProgramRun run)
    {
        if (SeedsDashboard.IsWanted(run.Context))
        {
            return await SeedsDashboard.RunAsync(run).ConfigureAwait(false);
        }

        var context = run.Context;
        var folder = new DataFolder(run.Settings.Text("monitor.data"));
        var settings = JoinSeedCommand.Remembered(folder, run.Settings);
        var draws = context.Terminals.CanDraw && !settings.Flag("monitor.seed.headless");
        folder.Create(folder.Seed);
        using var alone = SeedLock.TryTake(folder, out var running);
        if (alone is null)
        {
            return draws && running is { } other
                ? await SeedsDashboard.WatchAsync(run, other).ConfigureAwait(false)
                : throw Taken(folder, running);
        }

        using var log = draws ? ProgramLog.ToFile(context, settings, folder.SeedLog) : ProgramLog.ToStandardError(context, settings);
        var machine = AgentIdentity.NameOfContainer(folder, Environment.MachineName);
        var options = new SeedOptions(settings, folder, settings.Name("monitor.name", machine), context.Time, context.Dice)
        {
            Variable = context.Environment.GetValueOrDefault,
            DiskUsed = SeedDisk.Of(folder),
            Seeds = new SeedList(SeedList.Read(folder.Seeds)),
            Outputs = Output.ReadAll(settings, new ChannelDependencies(context.Time, context.Environment.GetValueOrDefault)),
        };
        var pages = WebSettings.From(settings);
        var status = PublicSettings.From(settings);
        var stop = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);

        // A terminal that goes away is the dashboard's business.
        var signalled = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        void Stop(string signal)
        {
            signalled.TrySetResult(signal);
            stop.TrySetResult(signal);
        }

        using var signals = new ProgramSignals(Stop, draws ? () => { } : null);
        using var dashboard = draws ? new DashboardProcess(settings) : null;
        using var service = new SystemdNotifier(context.Environment, context.Time);
        service.Starting();
        using var agent = options.OwnAgent ? EmbeddedAgent.Prepare(options, log) : null;
        var starting = SeedHost.StartAsync(options, log);
        await (agent?.SampleDuring(starting) ?? starting).ConfigureAwait(false);
        var host = await starting.ConfigureAwait(false);
        using var ended = ProgramShutdown.Get(host.System).Begun.Register(() => stop.TrySetResult("Akka has shut its actor system down"));
        alone.Tell(host.Address);
        log.Info(Source, $"Listens on {host.Address}, data in {folder.Path}");
        agent?.Start(host.System);
        using var leave = new CancellationTokenSource();
        var elsewhere = host.IsShared ? null : agent?.ReportElsewhereAsync(host.Trust, log, leave.Token);
        service.Ready($"listens on {host.Address}");
        await using var everybody = pages is not null && status is not null
            ? new PublicPage(status, host.Door, folder, context.Time, text => log.Warning(Source, text))
            : null;
        await using var web = pages is null ? null : OpenPages(pages, run, host, folder, log, everybody);
        var drawing = dashboard is null ? Task.CompletedTask : DrawAsync(dashboard, host, log, stop);

        var why = await stop.Task.ConfigureAwait(false);

        var reason = ProgramShutdown.Get(host.System).Reason;

        // A service manager would start it again at once.
        var staysEmpty = !draws && reason is SeedDrained;
        if (!staysEmpty)
        {
            service.Stopping();
        }

        log.Info(Source, $"Stops: {why}");
        dashboard?.End();
        await drawing.ConfigureAwait(false);
        await leave.CancelAsync().ConfigureAwait(false);
        await (elsewhere ?? Task.CompletedTask).ConfigureAwait(false);
        if (await host.StopAsync().ConfigureAwait(false) is { } saved)
        {
            log.Error(
                Source,
                $"The database {folder.SeedDatabase} was deleted or moved while the seed ran; all of it is saved in {saved}: "
                    + $"{DatabaseWatch.Remedy(folder, saved)}");
        }

        if (staysEmpty)
        {
            const string Now = "other seeds do the work of this one: stop or upgrade it";
            service.Ready(Now);
            log.Info(Source, Now);
            log.Info(Source, $"Ends: {await signalled.Task.ConfigureAwait(false)}");
        }

        return reason switch
        {
            SeedRejected rejected => throw new UserError(rejected.Message) { ExitCode = rejected.ExitCode },
            null or SeedDrained => ExitCodes.Done,

            // Nobody asked for the stop, so Restart=on-failure has to start the seed again.
            _ => signalled.Task.IsCompleted ? ExitCodes.Done : ExitCodes.Failed,
        };
    }

    private static WebServerStarter OpenPages(
        WebSettings settings, ProgramRun run, SeedHost host, DataFolder folder, ProgramLog log, PublicPage? everybody)
    {
        var time = run.Context.Time;
        return new WebServerStarter(
            () => WebServer.StartAsync(settings, host.Door, new WebUserStore(folder, time), time, everybody),
            time,
            PagesPause,
            web => log.Info(
                Source, $"Pages for browsers at {web.Address}: `Seed web invite NAME {folder.Option}` prints a link that opens them"),
            why => log.Warning(Source, $"{why}; the seed tries again every {PagesPause.TotalSeconds} s"));
    }

    /// <summary>A person who quits stops the seed; a terminal that goes away does not.</summary>
    private static async Task DrawAsync(DashboardProcess dashboard, SeedHost host, ProgramLog log, TaskCompletionSource<string> stop)
    {
        if (await dashboard.ShowAsync(host.Address, who => QuitQuestionAsync(host, who)).ConfigureAwait(false))
        {
            stop.TrySetResult("asked to at its dashboard");
        }
        else if (!stop.Task.IsCompleted)
        {
            log.Info(Source, "The terminal is gone; goes on without it");
        }
    }

    /// <summary>Null: nobody but the one who asks would notice.</summary>
    private static async Task<string?> QuitQuestionAsync(SeedHost host, string who)
    {
        try
        {
            var peers = await host.ConnectedAsync().ConfigureAwait(false);
            var others = peers.Viewers.ToList();
            others.Remove(who);
            return QuitPrompt.Question(peers with { Viewers = others });
        }
        catch (AskTimeoutException)
        {
            return "Stop the seed? It did not answer who is connected.";
        }
    }

    private static UserError Taken(DataFolder folder, HostPort? running)
    {
        var where = running is { } at ? $", at {at}: watch it with `Tui --seed {at} {folder.Option}`, stop it" : ": stop it";
        return new UserError($"a seed already runs on {folder.Path}{where}, or give --data another folder");
    }
}
