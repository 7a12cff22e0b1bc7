using ClusterMonitor.Seed.Alerts.Rules;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Alerts.Conditions;

/// <summary><c>state = [unreachable, down]</c>: the node is in one of these states.</summary>
internal record StateCondition(ImmutableArray<AvailabilityState> States) : Condition
{
    private static readonly SortedDictionary<string, AvailabilityState> ByWord = new(
        new[]
        {
            AvailabilityJoining,
            AvailabilityUp,
            AvailabilitySuspect,
            AvailabilityUnreachable,
            AvailabilityDown,
            AvailabilityLeft,
        }.ToDictionary(s => s.Word()),
        StringComparer.Ordinal);

    public virtual bool IsAboutServices => false;

    public override string DefaultText => "{node} is {state}: {reason}";

    public override string ClearText => "{node} is {standing}";

    public static StateCondition Read(ConfigBlock fields) => new(ReadStates(fields, "state"));

    protected static ImmutableArray<AvailabilityState> ReadStates(ConfigBlock fields, string key) => fields.Words(key, ByWord);

    /// <summary>Whether it is true; null: nobody watched the node.</summary>
    /// <param name="isFiring">The alert is open. It stays open until its subject recovers, whatever other state comes in between.</param>
    public bool? Test(AvailabilityState state, bool isFiring) =>
        state is AvailabilityUnknown ? null : States.Contains(state) || (isFiring && !Resolves(state));

    private bool Resolves(AvailabilityState state) => state switch
    {
        AvailabilityExpectedOff => false,

        // Both count as available in the ledger.
        AvailabilityUp or AvailabilitySuspect => true,

        // The service's check was removed.
        AvailabilityLeft when IsAboutServices => true,
        _ => States.Contains(AvailabilityUp),
    };
}
