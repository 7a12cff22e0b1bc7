using ClusterMonitor.Seed.Checks.Places;
using ClusterMonitor.Seed.Checks.Reading;

namespace ClusterMonitor.Seed.Checks.Judging;

/// <summary>
/// A service as one place sees it. A bad result counts when the next one confirms it; a good one at once. Pure.
/// </summary>
/// <param name="now">Time at which the place got the check.</param>
internal sealed class LocationState(ProbeLocation place, ClockReading now)
{
    private const int BelievedInARow = 2;

    private int _notWellInARow;
    private long _heardMonoMs = now.MonoMs;

    public ProbeLocation Place { get; set; } = place;

    public PlaceSays Says { get; private set; } = PlaceSays.Nothing;

    /// <summary>Start of that verdict, Unix milliseconds.</summary>
    public long SinceMs { get; private set; } = now.WallMs;

    /// <summary>The newest look; null: there was none.</summary>
    public CheckResult? Last { get; private set; }

    public bool IsAgainst => Says is PlaceSays.Bad or PlaceSays.Slow;

    /// <summary>Whether its next look may count against the service.</summary>
    public bool IsOpen => Says is PlaceSays.Nothing or PlaceSays.Doubtful;

    /// <summary>Takes a result. False: it is known already.</summary>
    public bool Take(CheckResult result, Check check, ClockReading at)
    {
        _heardMonoMs = at.MonoMs;
        if (Last is { } last && last.TimeMs == result.TimeMs && last.Outcome == result.Outcome)
        {
            return false;
        }

        Last = result;
        var slow = result.Outcome == CheckOutcome.Good && check.SlowerThanMs > 0 && TookMs(result) > check.SlowerThanMs;
        _notWellInARow = slow ? _notWellInARow + 1 : result.Outcome == CheckOutcome.Bad ? Math.Max(_notWellInARow + 1, result.InARow) : 0;
        var says = result.Outcome switch
        {
            CheckOutcome.Good when !slow => PlaceSays.Good,
            CheckOutcome.Good or CheckOutcome.Bad when _notWellInARow < BelievedInARow => PlaceSays.Doubtful,
            CheckOutcome.Good => PlaceSays.Slow,
            CheckOutcome.Bad => PlaceSays.Bad,
            _ => PlaceSays.NotDone,
        };
        if (says != Says)
        {
            Says = says;
            SinceMs = at.WallMs;
        }

        return true;
    }

    /// <summary>Whether it has been silent for longer than two looks take, so that somebody else should look.</summary>
    public bool IsSilent(Check check, ClockReading at) => at.MonoMs - _heardMonoMs > (2L * check.Task.IntervalMs) + check.Task.TimeoutMs + 10_000;

    public string Why(Check check) => Says == PlaceSays.Slow
        ? $"answers only after {Quantity.Say(TookMs(Last!) / 1000.0, "s")} (limit {Quantity.Say(check.SlowerThanMs / 1000.0, "s")})"
        : Last is { Reason.Length: > 0 } last ? last.Reason : "no reason given";

    public PlaceSeen ToSeen() => new() { NodeId = Place.NodeId, Node = Place.Name, Says = Says, SinceMs = SinceMs, Last = Last };

    private static long TookMs(CheckResult result) => (result.Phases?.AllUs ?? 0) / 1_000;
}
