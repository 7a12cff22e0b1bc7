using System.Runtime.Versioning;
using System.ServiceProcess;
using ClusterMonitor.NodeAgent.Cli;

namespace ClusterMonitor.NodeAgent;

/// <summary>
/// The entry point on Windows. Administrators use the system-wide agent, and other users get a per-user agent. After an administrator joins
/// a cluster, the Windows service runs the agent if it is installed. On Linux, packaging/command.sh provides the same behavior.
/// </summary>
[SupportedOSPlatform("windows")]
internal static class WindowsProgram
{
    public static async Task<int> RunAsync(ProgramContext context, string[] args)
    {
        try
        {
            return await RunCoreAsync(context, args).ConfigureAwait(false);
        }
        catch (UserError e)
        {
            context.WriteError(e.Message);
            return e.ExitCode;
        }
    }

    /// <summary>Determines whether the arguments are a <c>join</c> command for the system-wide agent.</summary>
    internal static bool ShouldStartService(string[] args) =>
        args is ["join", [not '-', ..], ..] or ["agent", "join", [not '-', ..], ..]
        && !args.Any(a => a.Split('=')[0] is "--no-run" or "--data" or "--config" or "--help" or "-h" or "-?");

    private static async Task<int> RunCoreAsync(ProgramContext context, string[] args)
    {
        var isService = args is ["--service", ..];
        var isSystemWide = isService || WindowsPermissions.IsAdministrator;
        var dataDirectory = Path.Combine(
            Environment.GetFolderPath(isSystemWide
                ? Environment.SpecialFolder.CommonApplicationData
                : Environment.SpecialFolder.LocalApplicationData),
            "ClusterMonitor");
        if (isSystemWide)
        {
            try
            {
                WindowsPermissions.EnsureTrustedOwner(dataDirectory);
            }
            catch (UserError e) when (args is ["job", ..] or ["agent", "job", ..])
            {
                // The job's command must always run. The directory is untrusted, so continue without its settings.
                context.WriteError(e.Message);
                return await AgentCommand.Build(context).RunAsync(args).ConfigureAwait(false);
            }
        }

        context = context with { Environment = AddDefaultPaths(context.Environment, dataDirectory) };
        if (isService)
        {
            return AgentService.Run(context, dataDirectory, args[1..]);
        }

        if (!isSystemWide || !ShouldStartService(args) || !AgentService.IsInstalled())
        {
            return await AgentCommand.Build(context).RunAsync(args).ConfigureAwait(false);
        }

        var exitCode = await AgentCommand.Build(context).RunAsync([.. args, "--no-run"]).ConfigureAwait(false);
        if (exitCode != ExitCodes.Success)
        {
            return exitCode;
        }

        var error = AgentService.Restart();
        context.WriteError(error is null
            ? $"service {AgentService.Name} is running and will start automatically with Windows; logs are in {dataDirectory}"
            : $"failed to start service {AgentService.Name}: {error}; see the log in {dataDirectory}");
        return error is null ? ExitCodes.Success : ExitCodes.Failure;
    }

    /// <summary>
    /// Adds defaults for the data directory and, if it exists, the configuration file. Existing environment variables take precedence.
    /// </summary>
    private static Dictionary<string, string> AddDefaultPaths(IReadOnlyDictionary<string, string> environment, string dataDirectory)
    {
        var configPath = Path.Combine(dataDirectory, "agent.conf");
        var variables = new Dictionary<string, string>(environment, StringComparer.OrdinalIgnoreCase);
        variables.TryAdd("MONITOR_DATA", dataDirectory);
        if (File.Exists(configPath))
        {
            variables.TryAdd("MONITOR_CONFIG", configPath);
        }

        return variables;
    }
}

/// <summary>Hosts the agent as a Windows service.</summary>
[SupportedOSPlatform("windows")]
internal sealed class AgentService : ServiceBase
{
    public const string Name = "ClusterMonitorAgent";

    private static readonly TimeSpan ServiceTimeout = TimeSpan.FromSeconds(20);

    // During shutdown, Windows terminates services after WaitToKillServiceTimeout, which defaults to 5 seconds.
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(4);

    private readonly CancellationTokenSource _stopSource = new();
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ProgramContext _context;
    private readonly string[] _args;
    private Task<int> _runTask = Task.FromResult(ExitCodes.Success);

    private AgentService(ProgramContext context, string[] args)
    {
        _context = context with { StopToken = _stopSource.Token, OnReady = _ready.SetResult };
        _args = args;
        ServiceName = Name;
        CanShutdown = true;
        AutoLog = false;
    }

    /// <summary>Runs until the service is stopped. Services have no console, so all messages are written to a log file.</summary>
    public static int Run(ProgramContext context, string dataDirectory, string[] args)
    {
        FileModes.CreateFolder(dataDirectory, FileModes.GroupFolder);
        using var log = new RotatingFileWriter(Path.Combine(dataDirectory, "agent.log"), maxSize: 10 << 20, maxBackups: 5);
        using var service = new AgentService(context with { Error = log }, args);
        try
        {
            Run(service);
            return ExitCodes.Success;
        }
        catch (UsageError)
        {
            return ExitCodes.Usage;
        }
    }

    public static bool IsInstalled() => Array.Exists(ServiceController.GetServices(), s => s.ServiceName == Name);

    /// <summary>Starts or restarts the service so that it loads the certificate and seed address saved by <c>join</c>.</summary>
    /// <returns>An error message, or null if the service is running.</returns>
    public static string? Restart()
    {
        using var service = new ServiceController(Name);
        try
        {
            if (service.Status != ServiceControllerStatus.Stopped)
            {
                service.Stop();
                service.WaitForStatus(ServiceControllerStatus.Stopped, ServiceTimeout);
            }

            service.Start();
            service.WaitForStatus(ServiceControllerStatus.Running, ServiceTimeout);
            return null;
        }
        catch (Exception e) when (e is InvalidOperationException or System.ServiceProcess.TimeoutException)
        {
            return e.GetBaseException().Message.TrimEnd('.');
        }
    }

    /// <summary>
    /// Starts the agent. Startup fails if the node has not joined a cluster or its settings are invalid. If the service started and then
    /// exited instead, Windows would keep restarting it.
    /// </summary>
    protected override void OnStart(string[] args)
    {
        RequestAdditionalTime(ServiceTimeout);
        _runTask = Task.Run(() => AgentCommand.Build(_context).RunAsync(_args));
        if (Task.WaitAny(_ready.Task, _runTask) == 1 && _runTask.Result == ExitCodes.Usage)
        {
            ExitCode = ExitCodes.Usage;
            throw new UsageError("the agent failed to start; see its log for details");
        }

        _ = _runTask.ContinueWith(
            task =>
            {
                if (!_stopSource.IsCancellationRequested)
                {
                    Environment.Exit(task.Result);
                }
            },
            TaskScheduler.Default);
    }

    protected override void OnStop()
    {
        RequestAdditionalTime(ServiceTimeout);
        _stopSource.Cancel();
        _runTask.Wait(ServiceTimeout);
    }

    // RequestAdditionalTime would throw here because the service is still in the Running state.
    protected override void OnShutdown()
    {
        _stopSource.Cancel();
        _runTask.Wait(ShutdownTimeout);
    }

    protected override void Dispose(bool disposing)
    {
        _stopSource.Dispose();
        base.Dispose(disposing);
    }
}
