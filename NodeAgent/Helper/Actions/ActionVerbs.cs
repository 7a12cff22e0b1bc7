namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>The verbs of <see cref="AllowedAction"/>, which are also the keys of the owner's setting.</summary>
internal static class ActionVerbs
{
    public const string Restart = "restart";
    public const string Start = "start";
    public const string Stop = "stop";
    public const string Log = "log";

    /// <summary>Ends a process.</summary>
    public const string End = "end";

    /// <summary>Runs a command of the owner's.</summary>
    public const string Run = "run";

    /// <summary>The verbs for units and containers.</summary>
    public static readonly ImmutableArray<string> OfTargets = [Restart, Start, Stop, Log];
}
