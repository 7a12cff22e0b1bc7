namespace ClusterMonitor.Seed.Alerting.Alerts.Conditions;

/// <summary>
/// The <c>service-warning = certificate</c> condition, which is true when a check reports one of the given warnings, regardless of its
/// state.
/// </summary>
/// <param name="Kinds">The warnings that agents report with a probe result.</param>
internal sealed record CheckWarningCondition(ImmutableArray<CheckWarningKind> Kinds) : StateCondition([])
{
    public const string Key = "service-warning";

    private const string Unassigned = "unassigned";
    private const string Flapping = "flapping";
    private const string Slow = "slow";
    private const string Unconfirmed = "unconfirmed";

    // The seed detects the warnings without a kind itself, so they are not part of the agent protocol.
    private static readonly SortedDictionary<string, (string Name, CheckWarningKind? Kind, string Predicate)> WarningsByName = new(
        new (string Name, CheckWarningKind? Kind, string Predicate)[]
        {
            ("certificate", CheckWarningKind.Certificate, "finds a certificate that expires soon"),
            ("domain", CheckWarningKind.Domain, "finds a domain that expires soon"),
            ("version", CheckWarningKind.Version, "finds an outdated version"),
            (Flapping, null, "fails intermittently"),
            (Unassigned, null, "has no agent that can run it"),
            (Slow, null, "is slow"),
            (Unconfirmed, null, "has an unconfirmed run"),
        }.ToDictionary(warning => warning.Name),
        StringComparer.Ordinal);

    /// <summary>Whether the condition is true for a check or device that no agent can run.</summary>
    public bool MatchesUnassigned { get; private init; }

    /// <summary>Whether the condition is true for a check or device whose probes fail intermittently.</summary>
    public bool MatchesFlapping { get; private init; }

    /// <summary>Whether the condition is true for a check or device that exceeds its <c>warn-slower-than</c> threshold.</summary>
    public bool MatchesSlow { get; private init; }

    /// <summary>Whether the condition is true for a push check whose run was due while no seed was running.</summary>
    public bool MatchesUnconfirmed { get; private init; }

    /// <summary>How each warning reads after "a check".</summary>
    public ImmutableArray<string> Predicates { get; private init; } = [];

    public override bool AppliesToChecks => true;
    public override string DefaultText => "{node}: {warning}";
    public override string DefaultResolvedText => "{node}: warning cleared";

    public static new CheckWarningCondition Read(ConfigBlock fields)
    {
        var warnings = fields.GetChoices(Key, WarningsByName);
        return new([.. warnings.Select(warning => warning.Kind).OfType<CheckWarningKind>()])
        {
            Predicates = [.. warnings.Select(warning => warning.Predicate)],
            MatchesUnassigned = warnings.Any(warning => warning.Name == Unassigned),
            MatchesFlapping = warnings.Any(warning => warning.Name == Flapping),
            MatchesSlow = warnings.Any(warning => warning.Name == Slow),
            MatchesUnconfirmed = warnings.Any(warning => warning.Name == Unconfirmed),
        };
    }

    public override bool AppliesTo(bool isCheck, bool isDevice) =>
        isCheck || (isDevice && (MatchesUnassigned || MatchesFlapping || MatchesSlow));

    /// <summary>Returns the result of the condition, or null if unknown.</summary>
    public bool? EvaluateWarning(CheckStatusChanged? check, AvailabilityState state, bool isFiring)
    {
        if (MatchesUnconfirmed && check is { IsRunUnconfirmed: true })
        {
            return true;
        }

        if (MatchesUnconfirmed && isFiring && state != AvailabilityState.AvailabilityUp)
        {
            // Neither a restart nor a missed run confirms that the job works.
            return null;
        }

        var hasKind = Kinds.IsEmpty ? false : check?.Warning is { } warning ? Kinds.Contains(warning.Kind) : (bool?)null;
        var isDegraded = (MatchesFlapping & HasText(check?.FlappingWarning)) | (MatchesSlow & HasText(check?.SlowWarning));
        if (!MatchesUnassigned || hasKind is true || check is { IsUnassigned: true })
        {
            return MatchesUnassigned ? true : hasKind | isDegraded;
        }

        // A rejected check is reassigned every hour and after a restart, so only a probe result resolves the alert.
        return isFiring && state is not (AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilityDown) ? null : isDegraded;
    }

    private static bool? HasText(string? warning) => warning is null ? null : warning.Length > 0;
}
