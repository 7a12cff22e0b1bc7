using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Grouping;

/// <summary>
/// Decides when a rule acts on a machine, and how long people are spared an alert meanwhile: once when it fires, as long as that takes and
/// for the rule's wait after it. By the book alone, so a seed that takes over repairs nothing twice. Pure.
/// </summary>
internal static class AutoRemediation
{
    private const long HourMs = 3_600_000;

    /// <summary>An alert that has fired for longer is for people.</summary>
    private const long FreshMs = 60_000;

    /// <summary>People don't wait longer than this for the end of a repair.</summary>
    private const long LongestMs = 10 * 60_000;

    /// <summary>The repair that an alert waits for, and the milliseconds left; 0: it waits for none.</summary>
    public static long WaitMs(AlertInfo alert, AlertSuppressions situation, ClockReading now) =>
        situation.Rules.Find(alert.Rule)?.Repair is not { } plan || FindRepair(alert, plan, situation) is not { } repair ? 0
        : repair.EndedMs == 0 ? Left(repair.Word.TimeMs, LongestMs, now)
        : repair.ExitCode == 0 ? Left(repair.EndedMs, plan.WaitMs, now)
        : 0;

    /// <summary>The repairs that are due now, written as begun.</summary>
    /// <param name="nameOf">Of a node, by its id; null: it is not known.</param>
    public static IReadOnlyList<MachineAction> Begin(AlertSuppressions situation, Func<string, string?> nameOf, ClockReading now) =>
    [
        .. Due(situation, nameOf, now).DistinctBy(a => (a.NodeId, a.Verb, StoppedTargets.Normalize(a.Target))),
    ];

    private static IEnumerable<MachineAction> Due(AlertSuppressions situation, Func<string, string?> nameOf, ClockReading now) =>
        from alert in situation.Book.Open.Values
        let plan = situation.Rules.Find(alert.Rule)?.Repair
        where plan is not null && IsFresh(alert, now) && situation.Speaks(alert) && FindRepair(alert, plan, situation) is null
        let machine = MachineOf(alert)
        let name = nameOf(machine)
        where name is not null && !IsAtLimit(alert, plan, situation.Book, now) && StopOf(alert, plan, situation.Book) is null
        select new MachineAction
        {
            Id = IdOf(alert),
            Word = new AlertWord { Who = AlertsState.RulePrefix + alert.Rule, TimeMs = now.WallMs },
            NodeId = machine,
            Node = name,
            Verb = plan.Verb,
            Target = plan.Target,
            Alert = alert.Id,
        };

    /// <summary>A sentence for an alert that a repair did not end; null: there was no repair.</summary>
    public static string? Remark(AlertInfo alert, AlertSuppressions situation, ClockReading now)
    {
        var book = situation.Book;
        if (alert.State != AlertState.Firing || situation.Rules.Find(alert.Rule)?.Repair is not { } plan
            || WaitMs(alert, situation, now) > 0)
        {
            return null;
        }

        return FindRepair(alert, plan, situation) switch
        {
            { EndedMs: 0 } repair => $" ({repair.Verb} of {repair.Target} failed: it takes too long)",
            { ExitCode: 0 } repair => $" ({repair.Verb} of {repair.Target} did not help)",
            { } repair => $" ({repair.Verb} of {repair.Target} failed: {repair.Outcome})",
            null when IsFresh(alert, now) && StopOf(alert, plan, book) is { } stop =>
                $" (no {plan.Verb} of {plan.Target}: {stop.Word.Who} has stopped it)",
            null when IsFresh(alert, now) && IsAtLimit(alert, plan, book, now) =>
                $" (no {plan.Verb} of {plan.Target}: the limit of {plan.MostInAnHour} an hour is reached)",
            null => null,
        };
    }

    /// <summary>
    /// The rule's own action for this alert, or an equivalent one that was still taking effect when the alert fired: by an operator, by
    /// another rule, or a boot of the machine. Repeating it would interrupt a service that is starting.
    /// </summary>
    private static MachineAction? FindRepair(AlertInfo alert, RemediationConfig plan, AlertSuppressions situation)
    {
        if (situation.Book.RepairOf(alert.Id) is { } own)
        {
            return own;
        }

        // A repair whose alert has resolved is complete: a new failure gets a new repair, up to the hourly limit.
        if (LastActionOn(alert, plan, situation.Book) is { } last && IsEquivalent(last.Verb) && IsRecent(last) && !HasWorked(last))
        {
            return last;
        }

        var bootedMs = situation.BootTimes.GetValueOrDefault(MachineOf(alert));
        var boot = new MachineAction { Verb = "boot", Target = "the machine", Word = new() { TimeMs = bootedMs }, EndedMs = bootedMs };
        return bootedMs > 0 && IsEquivalent("start") && IsRecent(boot) ? boot : null;

        bool IsEquivalent(string verb) => verb == plan.Verb || (verb is "start" or "restart" && plan.Verb is "start" or "restart");

        bool HasWorked(MachineAction action) => action.Word.Who.StartsWith(AlertsState.RulePrefix, StringComparison.Ordinal)
            && situation.Book.Find(action.Alert) is { ResolvedMs: > 0 } repaired && repaired.ResolvedMs <= alert.FiredMs;

        bool IsRecent(MachineAction action) => action.Word.TimeMs < alert.FiredMs + FreshMs
            && alert.FiredMs < (action.EndedMs == 0 ? action.Word.TimeMs + LongestMs : action.EndedMs + plan.WaitMs);
    }

    /// <summary>The latest action on the rule's target that has succeeded or is still running.</summary>
    private static MachineAction? LastActionOn(AlertInfo alert, RemediationConfig plan, AlertsState book) =>
        book.Deeds.Select(d => d.Action).LastOrDefault(a => a is { ExitCode: 0 } && a.NodeId == MachineOf(alert) && plan.IsAbout(a.Target))
            ?? book.OlderStops.Find(MachineOf(alert), plan.Target);

    private static bool IsFresh(AlertInfo alert, ClockReading now) => Left(alert.FiredMs, FreshMs, now) > 0;

    private static bool IsAtLimit(AlertInfo alert, RemediationConfig plan, AlertsState book, ClockReading now) =>
        book.RepairsSince(alert.Rule, MachineOf(alert), now.WallMs - HourMs) >= plan.MostInAnHour;

    /// <summary>A rule does not undo an operator's stop, until an operator starts the target again. Null: there is no such stop.</summary>
    private static MachineAction? StopOf(AlertInfo alert, RemediationConfig plan, AlertsState book) =>
        LastActionOn(alert, plan, book) is { Verb: "stop" } stop && plan.Verb != "stop" ? stop : null;

    private static string MachineOf(AlertInfo alert) => alert.MachineId.Length > 0 ? alert.MachineId : alert.NodeId;

    /// <summary>The same for an alert wherever it is computed, so that an agent sees when it is asked twice.</summary>
    private static ulong IdOf(AlertInfo alert) =>
        ((ulong)alert.FiredMs << 20) | (ulong.Parse(alert.Id.AsSpan(1), CultureInfo.InvariantCulture) & 0xFFFFF);

    /// <summary>A clock that was set back ends it.</summary>
    private static long Left(long fromMs, long lengthMs, ClockReading now) =>
        now.WallMs < fromMs ? 0 : Math.Max(0, fromMs + lengthMs - now.WallMs);
}
