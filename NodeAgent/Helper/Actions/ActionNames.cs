namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>The action names used in <see cref="AllowedAction"/> and as keys in the agent configuration.</summary>
internal static class ActionNames
{
    public const string Restart = "restart";
    public const string Start = "start";
    public const string Stop = "stop";
    public const string Log = "log";

    /// <summary>Terminates a process. The configuration key is <see cref="ActionVerbs.KillDisplayName"/>.</summary>
    public const string Kill = ActionVerbs.KillWireValue;

    /// <summary>Runs a command that is defined in the agent configuration.</summary>
    public const string Run = "run";

    /// <summary>The actions that apply to units and containers.</summary>
    public static readonly ImmutableArray<string> WorkloadActions = [Restart, Start, Stop, Log];
}
