using System.CommandLine;
using ClusterMonitor.NodeAgent.Actions;
using ClusterMonitor.NodeAgent.Changes;
using ClusterMonitor.NodeAgent.Checks;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;
using ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;
using ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes.Volumes;
using ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;
using ClusterMonitor.NodeAgent.Collectors.Custom;
using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Collectors.Linux;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Logs;
using ClusterMonitor.NodeAgent.Collectors.Windows;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.DiskScans;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Cli;

internal static class AgentCommand
{
    public static ProgramRunner Build(ProgramContext context)
    {
        var runner = CliProgram.CreateRunner(context, "agent", "run");
        AddAgentGroup(runner.Root);
        HelperCommand.AddTo(runner.Root);
        return runner;
    }

    public static void AddAgentGroup(ProgramCommand root)
    {
        var agent = root.GetOrAddGroup("agent", SeedLookup.None);
        ConfigureRun(agent.AddCommand("run", "Start an agent that has already joined a cluster"));
        AddCommands(agent);
        if (OperatingSystem.IsLinux())
        {
            AgentStatusCommand.AddTo(agent);
            UninstallAgentCommand.AddTo(agent);
        }
        else
        {
            var check = WindowsServiceInfo.Agent;
            AddLinuxCommand(agent, "status", $"run `sc.exe query {check.Name}`, and see agent.log in {check.DataDirectory}");
            AddLinuxCommand(agent, "uninstall", "remove the agent in the list of installed apps");
        }
    }

    private static void AddLinuxCommand(ProgramCommand parent, string name, string alternative)
    {
        var command = parent.AddCommand(name, "Requires Linux");
        command.Command.Hidden = true;
        command.Command.TreatUnmatchedTokensAsErrors = false;
        command.SetHandlerWithLoader((_, _) => throw new UserError($"this command requires Linux; on Windows, {alternative}"));
    }

    private static void ConfigureRun(ProgramCommand command)
    {
        command.AddListOption(
            "--seed",
            "monitor.agent.seeds",
            "HOST:PORT",
            "Seed to report to [default: the seed used to join]",
            OptionValidators.ValidateSeedAddress);
        AddNodeOptions(command);
        command.SetPrivilegedHandler(RunAsync);
    }

    private static void AddCommands(ProgramCommand parent)
    {
        JoinAgentCommand.AddTo(parent, AddNodeOptions);

        var sample = parent.AddCommand("sample", "Print this node's metrics without connecting to a seed");
        var count = new Option<int>("--count")
        {
            HelpName = "N",
            Description = "Number of samples to collect, one per second",
            DefaultValueFactory = _ => 1,
        };
        count.Validators.Add(OptionValidators.CreateValidator(
            count.Name, text => int.TryParse(text, out var n) && n >= 1 ? null : "must be a positive integer"));
        var json = new Option<bool>("--json") { Description = "Print one JSON object per line" };
        sample.Add(count, json);
        sample.SetPrivilegedHandler(run => RunSampleAsync(run, run.Arguments.GetValue(count), run.Arguments.GetValue(json)));
        JobCommand.AddTo(parent);
        HardwareCommand.AddTo(parent);
    }

    private static void AddNodeOptions(ProgramCommand command)
    {
        command.AddOption("--name", "monitor.name", "NODE", "Name of this node [default: host name]", OptionValidators.ValidateNodeName);
        command.AddListOption(
            "--label", "monitor.agent.labels", "KEY=VALUE", "Label to attach to this node", OptionValidators.ValidateLabel);
    }

    private static async Task<int> RunSampleAsync(CommandInvocation run, int count, bool json)
    {
        using var stopSource = new CancellationTokenSource();
        using var signals = new ProgramSignals(_ => stopSource.Cancel());
        var timeProvider = run.Context.Time;
        var jobs = new JobRegistry(null, timeProvider, run.Context.WriteError);
        var machine = CreateLocalMachine(run.Settings, timeProvider, jobs);
        // Do not open the custom metrics socket, because the running agent owns it.
        var customMetrics = CreateCustomMetricsCollector(run.Settings, machine, timeProvider, hasSocket: false);
        var helper = new HelperClient(GetHostRoot(run.Settings), timeProvider);
        var applications = CreateApplicationCollector(run.Settings, machine, timeProvider, TrustedRootStore.CreateDefault(), helper);
        var collectors = CollectorCatalog.CreateAll(
            machine, additionalCollectors: [customMetrics, new JobCollector(jobs, timeProvider), applications]);
        await SampleCommand.RunAsync(run.Output, collectors, count, json, stopSource.Token).ConfigureAwait(false);
        return ExitCodes.Success;
    }

    private static async Task<int> RunAsync(CommandInvocation run)
    {
        while (true)
        {
            var options = AgentOptions.FromSettings(run.Settings, Environment.MachineName);
            using var identity = AgentIdentity.Open(options.Data, options.Name, run.Context.Random);
            try
            {
                return await AgentRunner.RunAsync(run.Context, options, identity).ConfigureAwait(false);
            }
            catch (HostNameChangedException e)
            {
                run.Context.WriteError($"{e.Message}; restarting");
            }
        }
    }

    /// <summary>Returns the mount point of the host's root file system, without a trailing slash.</summary>
    private static string GetHostRoot(MonitorSettings settings) => settings.GetString("monitor.agent.root").TrimEnd('/');

    internal static IMachine CreateLocalMachine(
        MonitorSettings settings,
        TimeProvider timeProvider,
        JobRegistry? jobs = null,
        HardwareInventory? inventory = null,
        string? crashFile = null,
        HelperClient? helper = null) =>
        OperatingSystem.IsWindows()
            ? new WindowsMachine(new WindowsApi(), new WindowsProgramRunner(), timeProvider)
            : new LinuxMachine(GetHostRoot(settings), timeProvider, jobs, inventory, crashFile, helper)
            {
                HasHostMetrics = settings.GetBoolean("monitor.agent.host-metrics"),
            };

    private static CustomMetricsCollector CreateCustomMetricsCollector(
        MonitorSettings settings, IMachine machine, TimeProvider timeProvider, bool hasSocket) =>
            new(
                new MetricFolderSet(settings.GetStrings(MetricFolderSet.FoldersKey), settings.GetStrings(
                    MetricFolderSet.TextfilesKey), machine.Programs, timeProvider),
                hasSocket ? settings.GetOptionalString("monitor.agent.metrics-socket") : null,
                machine.Programs,
                timeProvider);

    private static ApplicationCollector CreateApplicationCollector(
        MonitorSettings settings,
        IMachine machine,
        TimeProvider timeProvider,
        TrustedRootStore trustedRoots,
        HelperClient helper,
        Func<ApplicationSettings, AssignedTargets>? createAssignedTargets = null,
        ExitedApplicationStore? exitedStore = null)
    {
        var applications = ApplicationSettings.FromSettings(settings, ApplicationCatalog.Types);
        var context = new ApplicationContext(GetHostRoot(settings), timeProvider, trustedRoots, Environment.GetEnvironmentVariable)
        {
            Helper = helper,
            ScrapeBudget = new ScrapeBudget(
                settings.GetInt32(ScrapeBudget.ConfigKey, ScrapeBudget.DefaultSharedSeries, ScrapeBudget.MaxSeriesPerNode)),
        };
        var pods = settings.GetOptionalString(NodePods.ConfigKey) is { } nodeName ? PodDiscovery.Create(nodeName, context) : null;
        var discovery = settings.GetBoolean(ApplicationDiscovery.ConfigKey) && applications.IsEnabled && machine is LinuxMachine linux
            ? ApplicationDiscovery.Create(
                applications, ApplicationCatalog.Types, context, linux.Containers, ListeningSockets.ReadOpenInodes, pods, exitedStore)
            : null;
        return new ApplicationCollector(applications, context, discovery) { AssignedTargets = createAssignedTargets?.Invoke(applications) };
    }

    /// <summary>Returns no collector outside Kubernetes.</summary>
    private static ICollector[] CreateVolumeCollectors(MonitorSettings settings, TimeProvider timeProvider, TrustedRootStore trustedRoots)
    {
        if (settings.GetOptionalString(NodePods.ConfigKey) is not { } nodeName)
        {
            return [];
        }

        var context = new ApplicationContext(GetHostRoot(settings), timeProvider, trustedRoots, Environment.GetEnvironmentVariable);
        var port = settings.GetInt32(VolumeReader.PortKey, 1, IPEndPoint.MaxPort);
        var reader = new VolumeReader(nodeName, port, settings.GetStrings(VolumeReader.IgnoredClaimsKey), context);
        return [new VolumeClaimCollector(reader)];
    }

    /// <summary>
    /// Creates the collectors and the outbox. If a previous process left undelivered blocks, the agent restores the saved outbox and
    /// resumes with the same incarnation.
    /// </summary>
    public static AgentState CreateState(
        AgentOptions options, AgentIdentity identity, TimeProvider timeProvider, Action<string> log, SavedOutbox? savedOutbox = null)
    {
        var directory = options.Data.GetAgentDirectory(identity.Name);
        var jobs = new JobRegistry(Path.Combine(directory, "jobs"), timeProvider, log);
        var helper = new HelperClient(GetHostRoot(options.Settings), timeProvider) { DisabledTasks = options.DisabledHelperTasks };
        var machine = CreateLocalMachine(
            options.Settings,
            timeProvider,
            jobs,
            new HardwareInventory(Path.Combine(directory, HardwareInventory.FileName)),
            Path.Combine(directory, CrashTracker.FileName),
            helper);
        var profile = new AgentProfile(
            identity.NodeId,
            identity.Name,
            savedOutbox?.Incarnation ?? identity.Incarnation,
            timeProvider.GetUtcNow().ToUnixTimeMilliseconds(),
            ProgramContext.Version,
            machine.GetMachineInfo(),
            options.Labels);
        var watchedCommands = new WatchList();
        var runningSystem = new ActorSystemRegistry();
        var outbox = savedOutbox is null
            ? new Outbox(OutboxLimits.OneDayRetention) { Log = log }
            : new Outbox(OutboxLimits.OneDayRetention, savedOutbox.State) { Log = log };
        var trustedRoots = TrustedRootStore.CreateDefault();
        var permissions = CheckPermissions.FromSettings(options.Settings);
        var prober = new ProbeDispatcher(
            permissions,
            SystemHostResolver.CreateDefault(),
            trustedRoots,
            machine,
            timeProvider,
            new FailureLog(log));
        var checks = new AgentCheckRunner(
            prober.ProbeAsync, timeProvider, identity.NodeId.Aggregate(0, (sum, c) => ((sum * 31) + c) % 1000));
        var customMetrics = CreateCustomMetricsCollector(options.Settings, machine, timeProvider, hasSocket: true);
        var applications = CreateApplicationCollector(
            options.Settings,
            machine,
            timeProvider,
            trustedRoots,
            helper,
            local => new AssignedTargets(local, permissions.Egress, Path.Combine(directory, AssignedTargets.FileName), log),
            new ExitedApplicationStore(Path.Combine(directory, ExitedApplicationStore.FileName)));
        var logRules = new LogRuleCollector(helper, Path.Combine(directory, "log-rules"), timeProvider);
        var cloneWarning = new CloneWarningCollector(directory, isEnabled: options.Fingerprint is not null);
        ICollector[] additionalCollectors =
        [
            new CheckCollector(checks), customMetrics, new JobCollector(jobs, timeProvider), applications, logRules, cloneWarning,
            .. CreateVolumeCollectors(options.Settings, timeProvider, trustedRoots),
        ];
        var source = new CollectorSet(
            CollectorCatalog.CreateAll(machine, watchedCommands, runningSystem, additionalCollectors), timeProvider, log);

        var runFile = new RunFile(directory, log);
        var runs = new RunRecorder(
            runFile.Load(),
            profile.Machine,
            profile.StartedMs,
            runFile.Save,
            sinceMs => KernelCrashDetector.HasCrashedSince(GetHostRoot(options.Settings), sinceMs));
        var eventFile = new HostEventFile(Path.Combine(directory, HostEventFile.FileName), log);
        var events = new HostEventRecorder(machine, jobs, eventFile, runs.Interruptions is [.., var last] ? last : null, timeProvider);

        // Utilization is computed from deltas, so the first sample needs a baseline.
        source.Collect();
        return new AgentState(profile, source, outbox)
        {
            Runs = runs,
            Events = events,
            LastSampleTimeMs = savedOutbox?.State.Blocks.LastOrDefault()?.LastMs ?? 0,
            LastSampleTimestamp = timeProvider.GetTimestamp(),
            SeedAddressSource = options.SeedAddressSource,
            WatchList = watchedCommands,
            LogRules = logRules,
            ScrapeTargets = applications.AssignedTargets,
            ActorSystems = runningSystem,
            CheckRunner = checks,
            Jobs = jobs,
            Applications = applications,
            KubernetesObjects = applications.KubernetesTable,
            ActionRunner = new NodeActionRunner(helper, timeProvider)
            {
                DiskScans = new DiskScanRunner(
                    helper, GetHostRoot(options.Settings), options.Settings.GetBoolean(DiskScan.EnabledKey), timeProvider)
                {
                    ReadProgramNames = machine.ReadProgramNames,
                },
            },
            JobReportListener = options.Settings.GetOptionalString(JobReportSocket.SocketPathKey) is { } endpoint
                ? new JobReportSocket(machine.Programs, endpoint).Listen(jobs, log)
                : null,
            Machine = machine,
        };
    }
}
