namespace ClusterMonitor.Seed.Alerts.Conditions;

/// <summary>
/// The <c>service-warning = certificate</c> condition, which is true when a check reports one of the given warnings, regardless of its
/// state.
/// </summary>
internal sealed record ServiceWarningCondition(ImmutableArray<CheckWarningKind> Kinds) : StateCondition([])
{
    public const string Key = "service-warning";

    private static readonly SortedDictionary<string, CheckWarningKind> KindsByName = new(StringComparer.Ordinal)
    {
        ["certificate"] = CheckWarningKind.Certificate,
        ["version"] = CheckWarningKind.Version,
    };

    public override bool AppliesToChecks => true;

    public override string DefaultText => "{node}: {warning}";

    public override string DefaultResolvedText => "{node}: warning cleared";

    public static new ServiceWarningCondition Read(ConfigBlock fields) => new(fields.GetChoices(Key, KindsByName));

    /// <summary>Returns the result of the condition, or null if unknown.</summary>
    public bool? EvaluateWarning(CheckWarning? warning) => warning is null ? null : Kinds.Contains(warning.Kind);
}
