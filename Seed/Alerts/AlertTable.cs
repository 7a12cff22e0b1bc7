using ClusterMonitor.Seed.Alerts.Grouping;
using ClusterMonitor.Seed.Alerts.Life;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>Alerts as dashboards show them, each with the version at which it last changed. Pure.</summary>
internal sealed class AlertTable(ulong seedIncarnation)
{
    private const int MostTombstones = 2_000;
    private const int MostOpen = 2_000;
    private const int MostPending = 1_000;
    private const int MostOver = 500;
    private const long OverShownMs = 3_600_000;

    private readonly List<(long Version, string Key)> _removed = [];
    private Dictionary<string, (AlertInfo Alert, long Version)> _rows = new(StringComparer.Ordinal);
    private AlertsFrame _rest = new() { Counts = new AlertCounts() };
    private long _deltasFrom;

    /// <summary>Version of the newest change; 0 means "no frame known".</summary>
    public long Version { get; private set; } = 1;

    /// <summary>How an alert is called among the rows: by its id, or while it is pending by what it is about.</summary>
    public static string KeyOf(AlertInfo alert) => alert.Id.Length > 0 ? alert.Id : AlertsState.KeyOf(alert).ToString();

    /// <param name="rulesProblem">The fault of the rules file; empty: none.</param>
    public bool Show(AlertSuppressions situation, IEnumerable<ReceiverTrouble> troubles, string rulesProblem, long nowMs)
    {
        var book = situation.Book;
        var open = book.Open.Values.Select(situation.Show).ToList();
        var pending = situation.Pending.Take(MostPending).Select(p => p.Alert).ToList();
        var over = book.Over.Reverse().TakeWhile(a => a.ResolvedMs >= nowMs - OverShownMs).Take(MostOver).Select(situation.ShowOver);
        var rest = new AlertsFrame { RulesProblem = rulesProblem, Counts = Count(open.Concat(pending)) };
        rest.Silences.Add(book.Silences.Values.Select(s => s.Info));
        rest.Troubles.Add(troubles);
        if (open.Count > MostOpen)
        {
            // Nobody reads all of them; they are counted.
            open = [.. open.OrderByDescending(a => a.Severity).ThenByDescending(a => a.FiredMs).Take(MostOpen)];
        }

        return Show([.. open, .. pending, .. over], rest);
    }

    /// <summary>Shows these, and nothing else. True if anything changed.</summary>
    private bool Show(IEnumerable<AlertInfo> alerts, AlertsFrame rest)
    {
        var next = Version + 1;
        var changed = !rest.Equals(_rest);
        var rows = new Dictionary<string, (AlertInfo, long)>(StringComparer.Ordinal);
        foreach (var alert in alerts)
        {
            var key = KeyOf(alert);
            var same = _rows.TryGetValue(key, out var before) && before.Alert.Equals(alert);
            changed |= !same;
            rows[key] = same ? before : (alert, next);
        }

        foreach (var key in _rows.Keys.Where(k => !rows.ContainsKey(k)))
        {
            _removed.Add((next, key));
            changed = true;
        }

        if (_removed.Count > MostTombstones)
        {
            _deltasFrom = _removed[^MostTombstones].Version;
            _removed.RemoveRange(0, _removed.Count - MostTombstones);
        }

        _rows = rows;
        _rest = rest;
        Version = changed ? next : Version;
        return changed;
    }

    /// <summary>The changes since a version; everything when that is 0 or too old.</summary>
    public AlertsFrame FrameSince(long known, long nowMs)
    {
        var full = known <= 0 || known < _deltasFrom || known > Version;
        var since = full ? 0 : known;
        var frame = _rest.Clone();
        frame.SeedIncarnation = seedIncarnation;
        frame.TimeMs = nowMs;
        frame.Version = Version;
        frame.Full = full;
        frame.Alerts.Add(_rows.Values.Where(r => r.Version > since).Select(r => r.Alert));
        if (!full)
        {
            frame.Removed.Add(_removed.Where(r => r.Version > since && !_rows.ContainsKey(r.Key)).Select(r => r.Key).Distinct());
        }

        return frame;
    }

    private static AlertCounts Count(IEnumerable<AlertInfo> alerts)
    {
        var counts = new AlertCounts();
        foreach (var alert in alerts)
        {
            switch (alert)
            {
                case { State: AlertState.Resolved }:
                    break;
                case { State: AlertState.Pending }:
                    counts.Pending++;
                    break;
                case { Acknowledged: not null }:
                    counts.Acknowledged++;
                    break;
                case { SilenceId.Length: > 0 } or { Held: true } or { Cause.Length: > 0 }:
                    counts.Silenced++;
                    break;
                case { State: AlertState.Unknown }:
                    counts.Unknown++;
                    break;
                case { Severity: Severity.Critical }:
                    counts.Critical++;
                    break;
                case { Severity: Severity.Warning }:
                    counts.Warning++;
                    break;
                default:
                    counts.Info++;
                    break;
            }
        }

        return counts;
    }
}
