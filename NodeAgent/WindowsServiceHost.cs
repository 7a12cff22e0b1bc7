using System.Runtime.Versioning;
using System.ServiceProcess;

namespace ClusterMonitor.NodeAgent;

/// <summary>Hosts the agent or the seed as a Windows service.</summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsServiceHost : ServiceBase
{
    private static readonly TimeSpan ServiceTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(60);

    // During shutdown, Windows terminates services after WaitToKillServiceTimeout, which defaults to 5 seconds.
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(4);

    private readonly CancellationTokenSource _stopSource = new();
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ProgramContext _context;
    private readonly Func<ProgramContext, Task<int>> _run;
    private Task<int> _runTask = Task.FromResult(ExitCodes.Success);

    private WindowsServiceHost(string name, ProgramContext context, Func<ProgramContext, Task<int>> run)
    {
        _context = context with { StopToken = _stopSource.Token, OnReady = _ready.SetResult };
        _run = run;
        ServiceName = name;
        CanShutdown = true;
        AutoLog = false;
    }

    /// <summary>Runs until the service is stopped. Services have no console, so all messages are written to a log file.</summary>
    /// <exception cref="UserError">The log file cannot be opened.</exception>
    public static int Run(WindowsServiceInfo check, string logName, ProgramContext context, Func<ProgramContext, Task<int>> run)
    {
        try
        {
            FileModes.CreateFolder(check.DataDirectory, FileModes.GroupFolder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(check.DataDirectory, "create", e);
        }

        using var log = new RotatingFileWriter(Path.Combine(check.DataDirectory, logName), maxSize: 10 << 20, maxBackups: 5);
        return Dispatch(check, context with { Error = log }, run);
    }

    /// <summary>Reports an error that occurred before the log file was open to the Application event log, and fails the startup.</summary>
    public static int FailStartup(WindowsServiceInfo check, ProgramContext context, UserError error)
    {
        // The original message suggests an elevated shell and --data, which do not apply to a service.
        var reason = error.InnerException switch
        {
            UnauthorizedAccessException => $"its account cannot access {check.DataDirectory}; "
                + "grant the account full control, or remove the directory if another user created it",
            IOException cause => cause.Message,
            _ => error.Message,
        };
        WindowsEventLog.WriteError(check.Name, $"The service cannot start: {reason}");

        // If the process exited without connecting to the service control manager, Windows would report a timeout.
        Dispatch(check, context, _ => Task.FromResult(ExitCodes.Usage));
        return error.ExitCode;
    }

    /// <summary>Starts or restarts the service so that it loads the certificate and seed address saved by <c>join</c>.</summary>
    /// <returns>An error message, or null if the service is running.</returns>
    public static string? Restart(string name)
    {
        using var service = new ServiceController(name);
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
    /// Starts the program. Startup fails if its settings are invalid, or an agent has not joined a cluster. If the service started and then
    /// exited instead, Windows would keep restarting it.
    /// </summary>
    protected override void OnStart(string[] args)
    {
        RequestAdditionalTime(ServiceTimeout);
        _runTask = Task.Run(() => _run(_context));
        if (Task.WaitAny(_ready.Task, _runTask) == 1 && _runTask.Result == ExitCodes.Usage)
        {
            ExitCode = ExitCodes.Usage;
            throw new UsageError("the service failed to start; see its log for details");
        }

        _ = _runTask.ContinueWith(
            task =>
            {
                if (_stopSource.IsCancellationRequested)
                {
                    return;
                }

                // Windows restarts a service whose process exits without reporting that it has stopped.
                if (task.Result == ExitCodes.Success)
                {
                    Stop();
                }
                else
                {
                    Environment.Exit(task.Result);
                }
            },
            TaskScheduler.Default);
    }

    protected override void OnStop()
    {
        RequestAdditionalTime(StopTimeout);
        _stopSource.Cancel();
        _runTask.Wait(StopTimeout);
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

    private static int Dispatch(WindowsServiceInfo check, ProgramContext context, Func<ProgramContext, Task<int>> run)
    {
        using var host = new WindowsServiceHost(check.Name, context, run);
        try
        {
            Run(host);
            return ExitCodes.Success;
        }
        catch (UsageError)
        {
            return ExitCodes.Usage;
        }
    }
}
