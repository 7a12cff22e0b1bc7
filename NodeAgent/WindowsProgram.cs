using System.Runtime.Versioning;
using System.ServiceProcess;

namespace ClusterMonitor.NodeAgent;

/// <summary>
/// The agent's command on Windows. Administrators work on the machine's agent, others on one of their own; and what an administrator joins
/// is run by the service, where there is one. On Linux packaging/command.sh does so.
/// </summary>
[SupportedOSPlatform("windows")]
internal static class WindowsProgram
{
    public static async Task<int> RunAsync(ProgramContext context, string[] args)
    {
        try
        {
            return await RunInPlaceAsync(context, args).ConfigureAwait(false);
        }
        catch (UserError e)
        {
            context.Complain(e.Message);
            return e.ExitCode;
        }
    }

    /// <summary>Whether this is <c>join SEED …</c> for the machine's agent.</summary>
    internal static bool StartsService(string[] args) =>
        args is ["join", [not '-', ..], ..]
        && !args.Any(a => a.Split('=')[0] is "--no-run" or "--data" or "--config" or "--help" or "-h" or "-?");

    private static async Task<int> RunInPlaceAsync(ProgramContext context, string[] args)
    {
        var isService = args is ["--service", ..];
        var isMachines = isService || WindowsRights.IsAdministrator;
        var folder = Path.Combine(
            Environment.GetFolderPath(isMachines
                ? Environment.SpecialFolder.CommonApplicationData
                : Environment.SpecialFolder.LocalApplicationData),
            "ClusterMonitor");
        if (isMachines)
        {
            try
            {
                WindowsRights.CheckOwner(folder);
            }
            catch (UserError e) when (args is ["job", ..])
            {
                // A job's command always runs, but without the settings of an untrusted folder.
                context.Complain(e.Message);
                return await AgentCommand.Build(context).RunAsync(args).ConfigureAwait(false);
            }
        }

        context = context with { Environment = WithPlaces(context.Environment, folder) };
        if (isService)
        {
            return AgentService.Run(context, folder, args[1..]);
        }

        if (!isMachines || !StartsService(args) || !AgentService.IsInstalled())
        {
            return await AgentCommand.Build(context).RunAsync(args).ConfigureAwait(false);
        }

        var code = await AgentCommand.Build(context).RunAsync([.. args, "--no-run"]).ConfigureAwait(false);
        if (code != ExitCodes.Done)
        {
            return code;
        }

        var problem = AgentService.Restart();
        context.Complain(problem is null
            ? $"the service {AgentService.Name} runs, now and after each start of Windows; its log is in {folder}"
            : $"the service {AgentService.Name} does not start: {problem}; see the log in {folder}");
        return problem is null ? ExitCodes.Done : ExitCodes.Failed;
    }

    /// <summary>The data folder, and the settings in it if there are any; variables that are set go over that.</summary>
    private static Dictionary<string, string> WithPlaces(IReadOnlyDictionary<string, string> environment, string folder)
    {
        var settings = Path.Combine(folder, "agent.conf");
        var all = new Dictionary<string, string>(environment, StringComparer.OrdinalIgnoreCase);
        all.TryAdd("MONITOR_DATA", folder);
        if (File.Exists(settings))
        {
            all.TryAdd("MONITOR_CONFIG", settings);
        }

        return all;
    }
}

/// <summary>The agent as a service of Windows.</summary>
[SupportedOSPlatform("windows")]
internal sealed class AgentService : ServiceBase
{
    public const string Name = "ClusterMonitorAgent";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    // At shutdown Windows ends services after WaitToKillServiceTimeout, which is 5 s by default.
    private static readonly TimeSpan s_shutdownTimeout = TimeSpan.FromSeconds(4);

    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ProgramContext _context;
    private readonly string[] _args;
    private Task<int> _running = Task.FromResult(ExitCodes.Done);

    private AgentService(ProgramContext context, string[] args)
    {
        _context = context with { Stop = _stop.Token, Ready = _ready.SetResult };
        _args = args;
        ServiceName = Name;
        CanShutdown = true;
        AutoLog = false;
    }

    /// <summary>Runs until the service is stopped. A service has no console: the program's messages and its log go into a file.</summary>
    public static int Run(ProgramContext context, string folder, string[] args)
    {
        FileModes.CreateFolder(folder, FileModes.GroupFolder);
        using var log = new RotatingFile(Path.Combine(folder, "agent.log"), size: 10 << 20, kept: 5);
        using var service = new AgentService(context with { Error = log }, args);
        try
        {
            Run(service);
            return ExitCodes.Done;
        }
        catch (UsageError)
        {
            return ExitCodes.Usage;
        }
    }

    public static bool IsInstalled() => Array.Exists(ServiceController.GetServices(), s => s.ServiceName == Name);

    /// <summary>Starts the service, or starts it again: it has joined meanwhile.</summary>
    /// <returns>The reason why it does not run; null: it does.</returns>
    public static string? Restart()
    {
        using var service = new ServiceController(Name);
        try
        {
            if (service.Status != ServiceControllerStatus.Stopped)
            {
                service.Stop();
                service.WaitForStatus(ServiceControllerStatus.Stopped, s_patience);
            }

            service.Start();
            service.WaitForStatus(ServiceControllerStatus.Running, s_patience);
            return null;
        }
        catch (Exception e) when (e is InvalidOperationException or System.ServiceProcess.TimeoutException)
        {
            return e.GetBaseException().Message.TrimEnd('.');
        }
    }

    /// <summary>
    /// Windows starts a service again that ends without a word. One that has not joined, or whose settings are wrong, says that it stops.
    /// </summary>
    protected override void OnStart(string[] args)
    {
        RequestAdditionalTime(s_patience);
        _running = Task.Run(() => AgentCommand.Build(_context).RunAsync(_args));
        if (Task.WaitAny(_ready.Task, _running) == 1 && _running.Result == ExitCodes.Usage)
        {
            ExitCode = ExitCodes.Usage;
            throw new UsageError("its log has the reason");
        }

        _ = _running.ContinueWith(
            ended =>
            {
                if (!_stop.IsCancellationRequested)
                {
                    Environment.Exit(ended.Result);
                }
            },
            TaskScheduler.Default);
    }

    protected override void OnStop()
    {
        RequestAdditionalTime(s_patience);
        _stop.Cancel();
        _running.Wait(s_patience);
    }

    // The service is still in the state "running" here, in which RequestAdditionalTime throws.
    protected override void OnShutdown()
    {
        _stop.Cancel();
        _running.Wait(s_shutdownTimeout);
    }

    protected override void Dispose(bool disposing)
    {
        _stop.Dispose();
        base.Dispose(disposing);
    }
}
