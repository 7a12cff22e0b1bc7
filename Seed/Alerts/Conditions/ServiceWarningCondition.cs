using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Conditions;

/// <summary><c>service-warning = certificate</c>: a check reports this warning, whatever the state of its service.</summary>
internal sealed record ServiceWarningCondition(ImmutableArray<CheckWarningKind> Kinds) : StateCondition([])
{
    public const string Key = "service-warning";

    private static readonly SortedDictionary<string, CheckWarningKind> KindsByName = new(StringComparer.Ordinal)
    {
        ["certificate"] = CheckWarningKind.Certificate,
        ["version"] = CheckWarningKind.Version,
    };

    public override bool IsAboutServices => true;

    public override string DefaultText => "{node}: {warning}";

    public override string ClearText => "{node}: the warning has cleared";

    public static new ServiceWarningCondition Read(ConfigBlock fields) => new(fields.Words(Key, KindsByName));

    /// <summary>Whether it is true; null: unknown.</summary>
    public bool? Test(CheckWarning? warning) => warning is null ? null : Kinds.Contains(warning.Kind);
}
