namespace ClusterMonitor.Messages;

/// <summary>Formats node actions for display.</summary>
public static class ActionText
{
    /// <summary>
    /// Formats an action, including the user who requested it and the reason, for example "ann restarted nginx.service on web-3: active
    /// (running)".
    /// </summary>
    public static string FormatSentence(ActionRecord action) =>
        $"{action.Attribution.User} {Format(action)}{(action.Attribution.Reason.Length > 0 ? $" ({action.Attribution.Reason})" : "")}";

    /// <summary>Formats an action without the user name, for example "restarted nginx.service on web-3: active (running)".</summary>
    public static string Format(ActionRecord action)
    {
        var (infinitive, pastTense) = action.Verb switch
        {
            "stop" => ("stop", "stopped"),
            "end" => ("kill process", "killed process"),
            "run" => ("run", "ran"),
            _ => (action.Verb, action.Verb + "ed"),
        };
        var target = $"{action.Target} on {action.Node}";
        return action switch
        {
            { EndedMs: 0 } => $"asked to {infinitive} {target}",
            { ExitCode: 0 } => $"{pastTense} {target}: {action.Outcome}",
            _ => $"failed to {infinitive} {target}: {action.Outcome}",
        };
    }
}
