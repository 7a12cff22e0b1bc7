namespace ClusterMonitor.Seed.Fleet.Actions;

internal static class ActionResults
{
    public const string UnknownText = "result unknown";

    public static ActionEnd CreateLost(string reason) =>
        new() { ExitCode = 1, Text = $"{UnknownText}: {reason}", Kind = ActionEndKind.Lost };

    /// <summary>Returns the kind of a failure. Results that versions before 0.5.0 have reported or stored have only a text.</summary>
    public static ActionEndKind GetKind(ActionEndKind kind, string text) =>
        kind != ActionEndKind.Unspecified ? kind
        : text.StartsWith(UnknownText, StringComparison.Ordinal) ? ActionEndKind.Lost
        : text.StartsWith("exit code", StringComparison.Ordinal) ? ActionEndKind.Exited
        : ActionEndKind.Aborted;
}
