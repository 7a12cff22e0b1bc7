namespace ClusterMonitor.Client.Dtos;

internal static class AuditOutcomes
{
    /// <summary>Parses an outcome filter.</summary>
    /// <param name="name">The name of the parameter or option, for the error message.</param>
    /// <exception cref="UsageError">The text is not the name of an outcome.</exception>
    public static AuditOutcome Parse(string name, string text) => text switch
    {
        "succeeded" => AuditOutcome.Succeeded,
        "failed" => AuditOutcome.Failed,
        "denied" => AuditOutcome.Denied,
        "unknown" => AuditOutcome.Unknown,
        _ => throw new UsageError($"{name} must be \"succeeded\", \"failed\", \"denied\" or \"unknown\""),
    };
}
