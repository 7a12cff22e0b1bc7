using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Grouping;

/// <summary>The reasons that keep an alert from being sent.</summary>
/// <param name="Cause">The alert that it is a consequence of, or empty.</param>
/// <param name="RepairMs">Milliseconds for which its rule's repair is waited for.</param>
internal readonly record struct Suppression(string Silence, long SilencedUntilMs, bool Held, string Cause, long RepairMs = 0)
{
    public bool None => Silence.Length == 0 && !Held && Cause.Length == 0 && RepairMs == 0;
}

/// <summary>
/// All alerts at one moment: open ones, pending ones, and the reasons that keep each from being sent. Rebuilt when anything changes. Pure.
/// </summary>
internal sealed class AlertSuppressions
{
    private const int MostActions = 5;

    private readonly Dictionary<string, Suppression> _hushes = new(StringComparer.Ordinal);
    private readonly ILookup<string, MachineAction> _actions;

    /// <param name="pending">What may fire soon, without ids, and when (steady clock).</param>
    public AlertSuppressions(
        AlertsState book,
        RuleSet rules,
        IReadOnlyList<(AlertInfo Alert, long DueMs)> pending,
        Func<string, bool> isHeld,
        IReadOnlyDictionary<string, long> bootTimes,
        ClockReading now)
    {
        BootTimes = bootTimes;
        Book = book;
        Rules = rules;
        Pending = pending;
        _actions = book.Deeds.Select(d => d.Action).OfType<MachineAction>().ToLookup(a => a.Alert, StringComparer.Ordinal);
        var causes = new Inhibitor(rules, book.Open.Values.Concat(pending.Select(p => p.Alert)));
        List<Silence> silences = [.. book.Silences.Values.Where(s => !s.IsOver(now))];
        foreach (var alert in book.Open.Values)
        {
            var silence = silences.Find(s => s.Fits(alert));
            _hushes.Add(
                alert.Id,
                new Suppression(
                    silence?.Info.Id ?? "",
                    silence?.Info.UntilMs ?? 0,
                    isHeld(alert.NodeId) || (alert.MachineId.Length > 0 && isHeld(alert.MachineId)),
                    causes.Of(alert),
                    AutoRemediation.WaitMs(alert, this, now)));
        }
    }

    /// <summary>Milliseconds until the first alert has waited long enough for its repair.</summary>
    public long NextRepairMs => _hushes.Values.Where(h => h.RepairMs > 0).Select(h => h.RepairMs).DefaultIfEmpty(long.MaxValue).Min();

    public AlertsState Book { get; }
    public RuleSet Rules { get; }

    /// <summary>When each machine booted, in Unix milliseconds, by node ID.</summary>
    public IReadOnlyDictionary<string, long> BootTimes { get; }

    public IReadOnlyList<(AlertInfo Alert, long DueMs)> Pending { get; }

    public Suppression Of(string id) => _hushes.GetValueOrDefault(id, new Suppression("", 0, false, ""));

    /// <summary>Whether somebody should hear of it: it fires, nothing keeps it from being sent, and nobody has acknowledged it.</summary>
    public bool Speaks(AlertInfo alert) => alert.State == AlertState.Firing && alert.Acknowledged is null && Of(alert.Id).None;

    public AlertInfo Show(AlertInfo alert)
    {
        var hush = Of(alert.Id);
        var shown = alert.Clone();
        shown.SilenceId = hush.Silence;
        shown.SilencedUntilMs = hush.SilencedUntilMs;
        shown.Held = hush.Held;
        shown.Cause = hush.Cause;
        shown.Told.Add(Book.ToldOf(alert.Id));
        shown.Incident = Book.IncidentsOf(alert.Id) is [.., var newest] ? newest.Id : "";
        shown.Actions.Add(_actions[alert.Id].TakeLast(MostActions));
        return shown;
    }

    /// <summary>An alert that is over, with the actions that were done for it.</summary>
    public AlertInfo ShowOver(AlertInfo alert) =>
        _actions.Contains(alert.Id) ? new AlertInfo(alert) { Actions = { _actions[alert.Id].TakeLast(MostActions) } } : alert;
}
