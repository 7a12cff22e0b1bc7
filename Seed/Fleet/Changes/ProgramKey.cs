namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Identifies a program across samples, regardless of its process IDs.</summary>
/// <param name="User">The account, or an empty string if it is unknown or there are several.</param>
internal readonly record struct ProgramKey(string Name, string Script, string User)
{
    public static ProgramKey From(in ProcessSample process) =>
        new(process.Name, process.Script, process.User == UserMetrics.SystemAccounts ? "" : process.User);
}
