using ClusterMonitor.NodeAgent.Helper.Actions;
using ClusterMonitor.NodeAgent.Helper.Btrfs;
using ClusterMonitor.NodeAgent.Helper.DiskScans;
using ClusterMonitor.NodeAgent.Helper.Logs.Counting;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Registers the helper tasks. New tasks must also be listed in agent.reference.conf.</summary>
internal static class HelperCatalog
{
    public const string AllowedTasksKey = "monitor.agent.helper";
    public const string ListActionsTaskName = "actions";
    public const string RunActionTaskName = "act";
    public const string ReadLogTaskName = "log";

    /// <summary>The runtime limit in clustermonitor-helper@.service is slightly longer than this value.</summary>
    public static readonly TimeSpan MaxActionDuration = TimeSpan.FromDays(1);

    public static ImmutableArray<HelperTask> CollectorTasks { get; } =
    [
        new(ProbeBtrfsTask.Name, ProbeBtrfsTask.RunAsync) { Timeout = MaxActionDuration },
        new(ListContainersTask.Name, ListContainersTask.RunAsync) { Timeout = MaxActionDuration },
        new(ReadWorkingDirectoriesTask.Name, ReadWorkingDirectoriesTask.RunAsync),
        new(DiskScan.TaskName, DiskScan.RunHelperTaskAsync) { Timeout = MaxActionDuration },
        new("disks", ReadDiskHealthTask.RunAsync),
        new(ReadHaproxyStatsTask.Name, ReadHaproxyStatsTask.RunAsync),
        new(ReadProcessMemoryTask.Name, ReadProcessMemoryTask.RunAsync),
        new(ReadOomKillsTask.Name, ReadOomKillsTask.RunAsync),
        new("pools", ReadZfsPoolsTask.RunAsync),
        new(ListSocketsTask.Name, ListSocketsTask.RunAsync),
        new(ReadDeviceMapperTask.Name, ReadDeviceMapperTask.RunAsync),
        new("updates", CountPendingUpdatesTask.RunAsync),
    ];

    /// <summary>
    /// Gets the tasks that operators can invoke. They are controlled by a separate setting, <see cref="ActionPermissions.ConfigKey"/>.
    /// </summary>
    public static ImmutableArray<HelperTask> OperatorTasks { get; } =
    [
        new(CountLogTask.Name, CountLogTask.RunAsync) { Timeout = MaxActionDuration },
        new(ListActionsTaskName, ListActionsTask.RunAsync),
        new(Logs.SearchLogsTask.Name, Logs.SearchLogsTask.RunAsync) { Timeout = MaxActionDuration },
        new(RunActionTaskName, RunActionTask.RunAsync) { Timeout = MaxActionDuration, ContinuesOnDisconnect = true },
        new(ReadLogTaskName, ReadLogTask.RunAsync) { Timeout = MaxActionDuration },
    ];

    /// <exception cref="UserError">The setting contains an unknown task name.</exception>
    public static ImmutableArray<string> GetDisabledTasks(MonitorSettings settings) =>
        [.. CollectorTasks.Select(task => task.Name).Except(GetAllowedTasks(settings))];

    /// <summary>Returns the names of the tasks that are enabled in the configuration.</summary>
    /// <exception cref="UserError">The setting contains an unknown task name.</exception>
    public static ImmutableArray<string> GetAllowedTasks(MonitorSettings settings)
    {
        var knownTasks = CollectorTasks.Select(t => t.Name).ToList();
        var values = settings.GetCommaSeparatedStrings(AllowedTasksKey);
        return values switch
        {
            ["off" or "false" or "no"] => [],
            ["on" or "true" or "yes"] => [.. knownTasks],
            _ when values.All(knownTasks.Contains) => [.. values],
            _ => throw settings.CreateInvalidValueError(
                AllowedTasksKey, $"on, off, or a list of task names ({string.Join(", ", knownTasks)})"),
        };
    }
}

/// <param name="Name">The task name, as used in requests and in the configuration.</param>
/// <param name="RunAsync">Writes the response lines. An exception is reported as the last line of the response.</param>
internal sealed record HelperTask(string Name, Func<HelperRequest, Task> RunAsync)
{
    /// <summary>Gets the time after which the task is canceled.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Gets whether the task continues after the agent disconnects. This is required for actions that restart the agent.</summary>
    public bool ContinuesOnDisconnect { get; init; }
}

/// <param name="Arguments">
/// The arguments that follow the task name. They are untrusted because any member of the agent's group can send them.
/// </param>
/// <param name="Root">The mount point of the host root file system, without a trailing slash.</param>
/// <param name="WriteLineAsync">Sends a response line immediately. Line breaks are replaced with spaces.</param>
/// <param name="CancellationToken">Canceled when the agent disconnects or the task times out.</param>
internal sealed record HelperRequest(
    ImmutableArray<string> Arguments, string Root, Func<string, Task> WriteLineAsync, CancellationToken CancellationToken)
{
    public ActionPermissions Permissions { get; init; } = ActionPermissions.None;

    /// <summary>Gets a delegate that reloads the allowed actions from the config file.</summary>
    public Func<ActionPermissions> ReloadPermissions { get; init; } = () => ActionPermissions.None;

    public required TimeProvider Time { get; init; }

    /// <summary>Gets a delegate that writes a message to the system journal.</summary>
    public Action<string> Log { get; init; } = _ => { };
}

/// <summary>The exception that is thrown when the node configuration does not allow an operation.</summary>
/// <param name="operation">A description of the operation, such as "restart of nginx.service".</param>
/// <param name="configKey">The config key that controls the operation.</param>
internal sealed class NotAllowedException(string operation, string configKey) : Exception(
    $"{operation} is not allowed on this node; see {configKey} in agent.conf");
