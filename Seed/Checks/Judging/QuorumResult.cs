using ClusterMonitor.Seed.Checks.Places;
using ClusterMonitor.Seed.Checks.Reading;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Checks.Judging;

internal readonly record struct QuorumResult(AvailabilityState State, string Reason)
{
    private const int MostNamed = 3;

    private static readonly CheckWarning NoWarning = new();

    /// <summary>
    /// Down when enough places agree; up when they no longer could, whatever the undecided ones find; else unchanged.
    /// So a place that comes or goes neither ends nor starts an outage. Pure.
    /// </summary>
    /// <param name="places">All nodes: whether any could look, and whether the seed hears others.</param>
    public static QuorumResult Of(Service service, ProbeLocations places, long nowMs)
    {
        List<LocationState> telling = [.. service.Views
            .Where(v => v.Says != PlaceSays.NotDone)
            .OrderBy(v => v.Place.Name, StringComparer.Ordinal)];
        if (telling.Count == 0)
        {
            return new(AvailabilityUnknown, service.Views.Count == 0 ? places.WhyNobodyLooks(service.Check) : "");
        }

        List<LocationState> against = [.. telling.Where(v => v.IsAgainst)];
        var agree = Math.Min(service.Check.Agree, telling.Count);
        if (against.Count >= agree)
        {
            return places.AllLost > 0 && !telling.Any(v => v.Says == PlaceSays.Good)
                ? new(
                    AvailabilityUnknown,
                    $"the seed's own line is cut: none of {places.AllLost} agents on other machines answers, and nothing can be reached "
                        + "from here")
                : Down(service, against, nowMs);
        }

        if (against.Count + telling.Count(v => v.IsOpen) < agree)
        {
            return new(AvailabilityUp, Fact(service.Check, against, telling));
        }

        return service.Ledger.State switch
        {
            AvailabilityUp => new(AvailabilityUp, Fact(service.Check, against, telling)),
            AvailabilityDown or AvailabilityExpectedOff when against.Count > 0 => Down(service, against, nowMs),
            AvailabilityDown or AvailabilityExpectedOff => new(service.Ledger.State, service.Reason),
            AvailabilityUnknown => new(AvailabilityUnknown, "the first looks are under way"),
            _ => new(AvailabilityJoining, "the first looks are under way"),
        };
    }

    /// <summary>
    /// Returns the value for <see cref="Service.Warning"/>. One location is enough to raise a warning, because each may reach another
    /// backend. A failed check may not have got far enough to find one, so it clears none.
    /// </summary>
    public static CheckWarning? WarningOf(Service service) => FirstWarning(service.Views)
        ?? (service.Views.TrueForAll(v => v.Last is not null) && service.Views.Exists(v => v.Last!.Outcome == CheckOutcome.Good)
            ? NoWarning
            : null);

    private static CheckWarning? FirstWarning(List<LocationState> views) => views.Find(v => v.Last?.Warning is not null)?.Last!.Warning;

    private static QuorumResult Down(Service service, List<LocationState> against, long nowMs)
    {
        var why = Reasons(service.Check, against);
        if (service.Ledger.MaintenanceAt(nowMs) is { } maintenance)
        {
            return new(AvailabilityExpectedOff, $"maintenance{(maintenance.Why.Length == 0 ? "" : $" ({maintenance.Why})")}; {why}");
        }

        return service.Machine switch
        {
            { Standing.MaintenanceUntilMs: > 0 } resting => new(AvailabilityExpectedOff, $"maintenance of {resting.Name}; {why}"),
            { IsLost: true } lost => new(AvailabilityDown, $"its machine {lost.Name} is {lost.Standing.State.Word()}; {why}"),
            _ => new(AvailabilityDown, why),
        };
    }

    /// <summary>The findings of a few places, while others see the service well.</summary>
    private static string Fact(Check check, List<LocationState> against, List<LocationState> telling)
    {
        var well = telling.Count(v => v.Says == PlaceSays.Good);
        if (against.Count == 0)
        {
            return well == 0 ? "" : $"fine from {Places(well)}{(FirstWarning(telling) is { } warning ? $"; {warning.Text}" : "")}";
        }

        var verb = against.Exists(v => v.Says == PlaceSays.Slow) ? "slow"
            : against.TrueForAll(v => v.Last is { Status: 0 }) ? "not reachable"
            : "not well";
        var others = well == 0 ? "" : $"; fine from {well} other{(well == 1 ? "" : "s")}";
        return $"{verb} from {Names(against)}: {against[0].Why(check)}{others}";
    }

    /// <summary>Each reason once, with its places.</summary>
    private static string Reasons(Check check, List<LocationState> against)
    {
        var reasons = against.GroupBy(v => v.Why(check), StringComparer.Ordinal).OrderByDescending(g => g.Count()).ToList();
        return string.Join("; ", reasons.Take(MostNamed).Select(g => $"{g.Key} (from {Names([.. g])})"));
    }

    private static string Names(List<LocationState> views)
    {
        var names = string.Join(", ", views.Take(MostNamed).Select(v => v.Place.Name));
        return views.Count > MostNamed ? $"{names} and {views.Count - MostNamed} more" : names;
    }

    private static string Places(int count) => count == 1 ? "1 place" : $"{count} places";
}
