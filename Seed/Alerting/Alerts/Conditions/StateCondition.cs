using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Alerting.Alerts.Conditions;

/// <summary>The <c>state = [unreachable, down]</c> condition, which is true when the node is in one of the given states.</summary>
internal record StateCondition(ImmutableArray<AvailabilityState> States) : Condition
{
    private static readonly SortedDictionary<string, AvailabilityState> StatesByName = new(
        new[]
        {
            AvailabilityJoining,
            AvailabilityUp,
            AvailabilitySuspect,
            AvailabilityUnreachable,
            AvailabilityDown,
            AvailabilityLeft,
        }.ToDictionary(s => s.ToName()),
        StringComparer.Ordinal);

    public virtual bool AppliesToChecks => false;

    public override string DefaultText => "{node} is {state}: {reason}";

    public override string DefaultResolvedText => "{node} is {standing}";

    public static StateCondition Read(ConfigBlock fields) => new(ReadStates(fields, "state"));

    public virtual bool AppliesTo(bool isCheck, bool isDevice) => AppliesToChecks == isCheck;

    protected static ImmutableArray<AvailabilityState> ReadStates(ConfigBlock fields, string key) => fields.GetChoices(key, StatesByName);

    /// <summary>Returns the result of the condition, or null if the node's state is unknown.</summary>
    /// <param name="isFiring">
    /// Whether the alert is open. An open alert keeps firing through intermediate states until its subject recovers.
    /// </param>
    public bool? Evaluate(AvailabilityState state, bool isFiring) =>
        state is AvailabilityUnknown ? null : States.Contains(state) || (isFiring && !IsResolvingState(state));

    private bool IsResolvingState(AvailabilityState state) => state switch
    {
        AvailabilityExpectedOff => false,

        // The <c>Up</c> and <c>Suspect</c> states both count as available in the availability history.
        AvailabilityUp or AvailabilitySuspect => true,

        // A check is in the <c>Left</c> state only after it has been removed.
        AvailabilityLeft when AppliesToChecks => true,
        _ => States.Contains(AvailabilityUp),
    };
}
