using System.CommandLine;
using ClusterMonitor.NodeAgent.Actions;
using ClusterMonitor.NodeAgent.Checks;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux;
using ClusterMonitor.NodeAgent.Collectors.Own;
using ClusterMonitor.NodeAgent.Collectors.Windows;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent;

internal static class AgentCommand
{
    /// <summary>After this time an agent has joined and sealed its first blocks.</summary>
    private static readonly TimeSpan SettledAfter = TimeSpan.FromSeconds(25);

    public static ProgramRunner Build(ProgramContext context)
    {
        var runner = new ProgramRunner(context, "Samples this machine once a second and reports to a ClusterMonitor seed");
        var root = runner.Root;
        root.List("--seed", "monitor.agent.seeds", "HOST:PORT", "Seed to report to [default: the one it joined by]", OptionChecks.Address);
        AddNodeOptions(root);
        root.OnRun(RunAsync);
        JoinAgentCommand.AddTo(root, AddNodeOptions, RunAgent);

        var sample = root.Verb("sample", "Prints what this machine would report; needs no seed");
        var count = new Option<int>("--count")
        {
            HelpName = "N",
            Description = "Number of samples, one a second",
            DefaultValueFactory = _ => 1,
        };
        count.Validators.Add(OptionChecks.Validator(
            count.Name, text => int.TryParse(text, out var n) && n >= 1 ? null : "must be a number of at least 1"));
        var json = new Option<bool>("--json") { Description = "One JSON object a line" };
        sample.Add(count, json);
        sample.OnRun(run => RunSample(run, run.Arguments.GetValue(count), run.Arguments.GetValue(json)));
        HelperCommand.AddTo(root);
        JobCommand.AddTo(root);
        HardwareCommand.AddTo(root);

        runner.Example(
            "NodeAgent join seed.example:4053 --token cm1.…", "Joins, and reports from now on; Seed token create prints the line");
        runner.Example("NodeAgent join seed.example:4053 --token cm1.… --label rack=r12", "The same, with a label to filter by");
        runner.Example("NodeAgent", "Goes on after a restart, when it has joined");
        runner.Example("NodeAgent job backup -- /usr/local/bin/backup /srv", "In a crontab: alerts tell when it fails or is late");
        runner.Example("NodeAgent sample --json", "Prints what this machine would report");
        return runner;
    }

    private static void AddNodeOptions(ProgramCommand command)
    {
        command.Option("--name", "monitor.name", "NODE", "Name of this node [default: the machine's]", OptionChecks.Name);
        command.Option("--host", "monitor.agent.host", "ADDR", "Without effect: agents listen on no port", OptionChecks.Host);
        command.Option("--port", "monitor.agent.port", "PORT", "Without effect: agents listen on no port", OptionChecks.Port);
        command.List("--label", "monitor.agent.labels", "KEY=VALUE", "Label shown with the node", OptionChecks.Label);
    }

    private static async Task<int> RunSample(ProgramRun run, int count, bool json)
    {
        using var stop = new CancellationTokenSource();
        using var signals = new ProgramSignals(_ => stop.Cancel());
        var time = run.Context.Time;
        var jobs = new JobRegistry(null, time, run.Context.Complain);
        var machine = ThisMachine(run.Settings, time, jobs);
        var own = OwnMetrics(run.Settings, machine, time, hasSocket: false); // the running agent has it
        var all = CollectorCatalog.All(machine, others: [own, new JobCollector(jobs, time)]);
        await SampleCommand.Run(run.Context, all, count, json, stop.Token).ConfigureAwait(false);
        return ExitCodes.Done;
    }

    private static async Task<int> RunAsync(ProgramRun run)
    {
        var options = AgentOptions.From(run.Settings, Environment.MachineName);
        using var identity = AgentIdentity.Open(options.Data, options.Name, run.Context.Dice);
        return await RunAgent(run, options, identity).ConfigureAwait(false);
    }

    private static async Task<int> RunAgent(ProgramRun run, AgentOptions options, AgentIdentity identity)
    {
        var context = run.Context;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.Stop);
        using var signals = new ProgramSignals(_ => stop.Cancel());
        using var log = ProgramLog.ToStandardError(context, run.Settings);
        foreach (var line in AgentOptions.WithoutMeaning(run.Settings))
        {
            log.Warning(AgentHost.LogSource, line);
        }

        var kept = new OutboxFile(options.Data.Agent(identity.Name), identity.NodeId, text => log.Warning(AgentHost.LogSource, text));
        using var state = NewState(options, identity, context.Time, text => log.Warning(AgentHost.LogSource, text), kept.TakeUp());
        var around = new AgentEnvironment(context.Time, context.Dice, log)
        {
            SeedsFile = Path.Combine(options.Data.Agent(identity.Name), "seeds"),
        };
        using var service = new SystemdNotifier(context.Environment, context.Time);
        using var stopping = stop.Token.Register(service.Stopping);
        using var settled = context.Time.CreateTimer(_ => StartupMemoryTrimmer.Release(), null, SettledAfter, Timeout.InfiniteTimeSpan);
        context.Ready();
        service.Ready($"node {options.Name}, seeds {string.Join(", ", options.Seeds)}");
        log.Info(AgentHost.LogSource, $"node {options.Name} ({identity.NodeId}), seeds {string.Join(", ", options.Seeds)}");
        try
        {
            await new AgentHost(options, state, around).RunAsync(stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Asked to stop before it had an address; there is nothing to leave.
        }
        finally
        {
            log.Info(AgentHost.LogSource, $"took {state.Taken} samples, {state.MissedTicks} seconds have none");

            // Blocks that no seed has wait for the next start.
            var left = state.Outbox.Save();
            kept.Keep(state.Profile.Incarnation, left);
            if (left.Blocks.Count > 0)
            {
                log.Info(
                    AgentHost.LogSource,
                    $"leaves to the next start what no seed has: {left.Blocks.Sum(b => b.Samples)} samples from "
                        + $"{Second(left.Blocks[0].FirstMs)} to {Second(left.Blocks[^1].LastMs)}");
            }
        }

        return ExitCodes.Done;
    }

    private static string Second(long ms) =>
        DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    /// <summary>Where this machine's own root is mounted, without a slash at the end.</summary>
    private static string RootOf(MonitorSettings settings) => settings.Text("monitor.agent.root").TrimEnd('/');

    internal static IMachine ThisMachine(
        MonitorSettings settings, TimeProvider time, JobRegistry? jobs = null, HardwareInventory? inventory = null) =>
        OperatingSystem.IsWindows()
            ? new WindowsMachine(new WindowsCalls(), new WindowsPrograms(), time)
            : new LinuxMachine(RootOf(settings), time, jobs, inventory);

    private static CustomMetricsCollector OwnMetrics(MonitorSettings settings, IMachine machine, TimeProvider time, bool hasSocket) =>
        new(
            new MetricFolders(settings.Texts(MetricFolders.FoldersKey), settings.Texts(MetricFolders.TextfilesKey), machine.Programs, time),
            hasSocket ? settings.OptionalText("monitor.agent.metrics-socket") : null,
            machine.Programs,
            time);

    /// <summary>
    /// This machine's collectors, and a fresh outbox, or the one that a process before this could not empty: then this one goes on as that
    /// one.
    /// </summary>
    public static AgentState NewState(
        AgentOptions options, AgentIdentity identity, TimeProvider time, Action<string> log, SavedOutbox? kept = null)
    {
        var folder = options.Data.Agent(identity.Name);
        var jobs = new JobRegistry(Path.Combine(folder, "jobs"), time, log);
        var machine = ThisMachine(options.Settings, time, jobs, new HardwareInventory(Path.Combine(folder, HardwareInventory.FileName)));
        var profile = new AgentProfile(
            identity.NodeId,
            identity.Name,
            kept?.Incarnation ?? identity.Incarnation,
            time.GetUtcNow().ToUnixTimeMilliseconds(),
            ProgramContext.Version,
            machine.Look(),
            options.Labels);
        var watched = new WatchedCommands();
        var running = new RunningSystem();
        var outbox = kept is null
            ? new Outbox(OutboxLimits.ForADay) { Note = log }
            : new Outbox(OutboxLimits.ForADay, kept.State) { Note = log };
        var prober = new Prober(
            CheckRights.From(options.Settings), NameLookup.OfThisMachine(), TrustedRoots.OfThisMachine(), machine, time);
        var checks = new ServiceChecks(prober.LookAsync, time, identity.NodeId.Aggregate(0, (sum, c) => ((sum * 31) + c) % 1000));
        var own = OwnMetrics(options.Settings, machine, time, hasSocket: true);
        ICollector[] others = [new CheckCollector(checks), own, new JobCollector(jobs, time)];
        var source = new CollectorSet(CollectorCatalog.All(machine, watched, running, others), time, log);

        // Shares of time are differences: the first sample has them too.
        source.Collect();
        return new AgentState(profile, source, outbox)
        {
            LastSecondMs = kept?.State.Blocks.LastOrDefault()?.LastMs ?? 0,
            LastTimestamp = time.GetTimestamp(),
            Watched = watched,
            Running = running,
            Checks = checks,
            Jobs = jobs,
            Actions = new ActionRuns(new HelperClient(RootOf(options.Settings), time), time),
            JobReports = options.Settings.OptionalText(JobReports.PlaceKey) is { } place
                ? new JobReports(machine.Programs, place).Listen(jobs, log)
                : null,
            Machine = machine,
        };
    }
}
