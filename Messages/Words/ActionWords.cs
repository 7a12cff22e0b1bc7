namespace ClusterMonitor.Messages;

/// <summary>Writes actions on machines for people.</summary>
public static class ActionWords
{
    /// <summary>With the person and the reason: ann restarted nginx.service on web-3: active (running).</summary>
    public static string Sentence(MachineAction action) =>
        $"{action.Word.Who} {Say(action)}{(action.Word.Why.Length > 0 ? $" ({action.Word.Why})" : "")}";

    /// <summary>A sentence without its subject: restarted nginx.service on web-3: active (running).</summary>
    public static string Say(MachineAction action)
    {
        var (infinitive, past) = action.Verb switch
        {
            "stop" => ("stop", "stopped"),
            "end" => ("end process", "ended process"),
            "run" => ("run", "ran"),
            _ => (action.Verb, action.Verb + "ed"),
        };
        var where = $"{action.Target} on {action.Node}";
        return action switch
        {
            { EndedMs: 0 } => $"began to {infinitive} {where}",
            { ExitCode: 0 } => $"{past} {where}: {action.Outcome}",
            _ => $"could not {infinitive} {where}: {action.Outcome}",
        };
    }
}
