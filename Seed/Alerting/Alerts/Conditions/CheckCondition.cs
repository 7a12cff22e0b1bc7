namespace ClusterMonitor.Seed.Alerting.Alerts.Conditions;

/// <summary>
/// The <c>service = down</c> condition, which is true when a check is in one of the given states. The rule's <c>nodes</c> selector matches
/// checks by name and labels.
/// </summary>
internal sealed record CheckCondition(ImmutableArray<AvailabilityState> States) : StateCondition(States)
{
    public override bool AppliesToChecks => true;

    public static new CheckCondition Read(ConfigBlock fields) => new(ReadStates(fields, "service"));
}
