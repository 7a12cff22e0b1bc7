using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>The only list of the helper's tasks; a new one needs its file, a line here and its word in agent.reference.conf.</summary>
internal static class HelperCatalog
{
    public const string AllowedKey = "monitor.agent.helper";
    public const string ListActions = "actions";
    public const string Act = "act";
    public const string ReadLog = "log";

    /// <summary>clustermonitor-helper@.service ends it a little later.</summary>
    public static readonly TimeSpan LongestAction = TimeSpan.FromDays(1);

    public static ImmutableArray<HelperTask> All { get; } =
    [
        new("containers", ContainersTask.RunAsync),
        new("disks", DisksTask.RunAsync),
        new("pools", PoolsTask.RunAsync),
        new("updates", UpdatesTask.RunAsync),
    ];

    /// <summary>Tasks for operators. They have a setting of their own: <see cref="ActionRights.Key"/>.</summary>
    public static ImmutableArray<HelperTask> ForOperators { get; } =
    [
        new(ListActions, ActionsTask.RunAsync),
        new(Act, RunActionTask.RunAsync) { Limit = LongestAction, GoesOn = true },
        new(ReadLog, LogTask.RunAsync) { Limit = LongestAction },
    ];

    /// <summary>The tasks that the owner of the machine allows.</summary>
    /// <exception cref="UserError">A word is no task.</exception>
    public static ImmutableArray<string> AllowedBy(MonitorSettings settings)
    {
        var known = All.Select(t => t.Name).ToList();
        var words = settings.WordOrTexts(AllowedKey);
        return words switch
        {
            ["off" or "false" or "no"] => [],
            ["on" or "true" or "yes"] => [.. known],
            _ when words.All(known.Contains) => [.. words],
            _ => throw settings.Wrong(AllowedKey, $"on, off, or a list of {string.Join(", ", known)}"),
        };
    }
}

/// <param name="Name">The word by which the agent requests it and the owner of the machine allows it.</param>
/// <param name="RunAsync">Writes the lines of the answer. Its exceptions become the answer's last line.</param>
internal sealed record HelperTask(string Name, Func<HelperRequest, Task> RunAsync)
{
    /// <summary>It is ended after this time.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>It goes on when the agent hangs up, as it may be the agent that is started again.</summary>
    public bool GoesOn { get; init; }
}

/// <param name="Arguments">The words after the task's name. Anybody in the agent's group can send them.</param>
/// <param name="Root">Mount point of the machine's root, without a slash at the end.</param>
/// <param name="AnswerAsync">Sends a line at once. Line breaks in it become spaces.</param>
/// <param name="Stop">The agent has hung up, or the time is over.</param>
internal sealed record HelperRequest(ImmutableArray<string> Arguments, string Root, Func<string, Task> AnswerAsync, CancellationToken Stop)
{
    public ActionRights Rights { get; init; } = ActionRights.None;

    /// <summary>Reads the allowed actions from the config file again.</summary>
    public Func<ActionRights> ReloadRights { get; init; } = () => ActionRights.None;

    public required TimeProvider Time { get; init; }

    /// <summary>Writes a line into the machine's journal.</summary>
    public Action<string> Log { get; init; } = _ => { };
}

/// <summary>The owner of the machine doesn't allow this.</summary>
/// <param name="what">Such as "restart of nginx.service".</param>
/// <param name="key">The setting that would allow it.</param>
internal sealed class NotAllowedException(string what, string key) : Exception(
    $"the owner of this machine doesn't allow the {what}: {key} in its agent.conf lists what is allowed");
