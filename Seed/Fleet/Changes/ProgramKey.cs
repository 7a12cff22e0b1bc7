namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Identifies a program across samples, regardless of its process IDs.</summary>
/// <param name="User">The account, or an empty string if it is unknown or there are several.</param>
internal readonly record struct ProgramKey(string Name, string Script, string User)
{
    private bool HasUnknownDirectory => Script.StartsWith(ProgramMetrics.UnknownDirectory, StringComparison.Ordinal);

    public static ProgramKey From(in ProcessSample process) =>
        new(process.Name, process.Script, process.User == UserMetrics.SystemAccounts ? "" : process.User);

    /// <summary>Determines whether this is the name that one of the other programs had until its directory was known.</summary>
    public bool IsSuperseded(IEnumerable<ProgramKey> others) => HasUnknownDirectory && others.Any(MayBecome);

    private bool MayBecome(ProgramKey other) =>
        !other.HasUnknownDirectory && (other.Name, other.User) == (Name, User) && ProgramMetrics.MayBeSameScript(Script, other.Script);
}
