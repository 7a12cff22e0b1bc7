using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Status;
using ClusterMonitor.Seed.Alerting.Alerts.Suppressions;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;
using Google.Protobuf.Collections;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>The dashboard view of alerts. Each row records the version of its last change, so that clients can fetch deltas.</summary>
internal sealed class AlertTable(ulong seedIncarnation)
{
    private const int MaxTombstones = 2_000;
    private const long ResolvedRetentionMs = 3_600_000;

    private readonly List<(long Version, string Key)> _tombstones = [];
    private Dictionary<string, (AlertInfo Alert, long Version)> _rows = new(StringComparer.Ordinal);
    private Dictionary<AlertInfo, AlertInfo> _viewsByAlert = new(ReferenceEqualityComparer.Instance);
    private AlertsFrame _summary = new() { Counts = new AlertCounts() };
    private (MapField<string, OmittedAlerts> Value, long Version) _omittedByNode = (new(), 0);
    private long _minDeltaVersion;
    private OnCallCalendar? _calendar;

    /// <summary>The version of the most recent change. Starts at 1 because clients send 0 when they have no frame.</summary>
    public long Version { get; private set; } = 1;

    /// <summary>Gets all open alerts as of the most recent change. Unlike the rows, they are not truncated.</summary>
    public OpenAlerts OpenAlerts { get; private set; } = new(null, []);

    /// <summary>Returns whether the route schedule warnings have expired and must be recomputed.</summary>
    public bool IsOutdated(long nowMs) => _calendar is { Rules.HasSchedules: true } && !_calendar.IsValidAt(nowMs);

    /// <summary>Returns the row key: the alert ID, or the rule, node and instance for a pending alert that has no ID yet.</summary>
    public static string GetRowKey(AlertInfo alert) => alert.Id.Length > 0 ? alert.Id : AlertsState.GetKey(alert).ToString();

    /// <param name="rulesError">The error in the rules file, or an empty string if the file is valid.</param>
    public bool Update(AlertSuppressions suppressions, string rulesError, long nowMs)
    {
        var view = new AlertView(suppressions, ScopeMatcher.All);
        var previousViews = _viewsByAlert;
        _viewsByAlert = new Dictionary<AlertInfo, AlertInfo>(previousViews.Count, ReferenceEqualityComparer.Instance);
        var open = UpdateViews(suppressions.State.OpenAlerts.Values, previousViews, suppressions);
        var resolved = UpdateViews(view.GetRecentlyResolved(nowMs - ResolvedRetentionMs), previousViews, suppressions);
        List<AlertInfo> alerts = [.. open, .. view.PendingAlerts, .. resolved];
        if (!ReferenceEquals(_calendar?.Rules, suppressions.Rules) || !_calendar.IsValidAt(nowMs))
        {
            _calendar = new OnCallCalendar(suppressions.Rules, nowMs);
        }

        List<MuteInfo> mutes = [.. view.Mutes];
        List<NotificationWarning> warnings =
        [
            .. NotificationWarnings.Find(mutes, nowMs),
            .. NotificationWarnings.FindPausedRules(_calendar.Rules),
            .. _calendar.Warnings,
        ];
        var summary = new AlertsFrame
        {
            RulesProblem = rulesError,
            Counts = AlertFormatter.Count(alerts),
            Mutes = { mutes },
            ReceiverErrors = { ReceiverStatusReader.GetReceiverErrors(suppressions.State) },
            Warnings = { warnings },
        };
        var hasChanged = Update(AlertRows.Truncate(alerts, summary), summary)
            || OpenAlerts.Alerts is not { } previous
            || (summary.Omitted.Count > 0 && !open.SequenceEqual(previous));
        if (hasChanged)
        {
            OpenAlerts = new OpenAlerts(open, warnings);
        }

        return hasChanged;
    }

    /// <summary>Creates a full frame for a scope or filter. The shared rows are not reused, because they may be truncated.</summary>
    public AlertsFrame CreateFilteredFrame(AlertSuppressions suppressions, AlertsPull pull, long nowMs)
    {
        var view = new AlertView(suppressions, new ScopeMatcher(pull.Scope));
        List<AlertInfo> alerts =
        [
            .. pull.Scope is null && OpenAlerts.Alerts is { } cached ? cached : view.OpenAlerts,
            .. view.PendingAlerts,
            .. view.GetRecentlyResolved(nowMs - ResolvedRetentionMs).Select(view.ToView),
        ];
        var frame = new AlertsFrame
        {
            SeedIncarnation = seedIncarnation,
            Full = true,
            TimeMs = nowMs,
            Counts = AlertFormatter.Count(alerts),
            Mutes = { view.Mutes },
        };
        if (pull.Scope is null)
        {
            frame.RulesProblem = _summary.RulesProblem;
            frame.ReceiverErrors.Add(_summary.ReceiverErrors);
            frame.Warnings.Add(_summary.Warnings);
        }

        frame.Alerts.Add(AlertRows.Truncate(view.Filter(alerts, new AlertFilter(pull.Node, pull.Filter), pull.IgnoreJobOutput), frame));
        return frame;
    }

    /// <summary>Reuses unchanged views, because cloning thousands of alerts on every update causes long GC pauses.</summary>
    private List<AlertInfo> UpdateViews(
        IEnumerable<AlertInfo> alerts, Dictionary<AlertInfo, AlertInfo> previousViews, AlertSuppressions suppressions)
    {
        List<AlertInfo> views = [];
        foreach (var alert in alerts)
        {
            if (!previousViews.TryGetValue(alert, out var view) || !suppressions.IsUpToDate(view))
            {
                view = suppressions.ToView(alert);
            }

            _viewsByAlert[alert] = view;
            views.Add(view);
        }

        return views;
    }

    /// <summary>Replaces all rows. Returns true if anything changed.</summary>
    private bool Update(IEnumerable<AlertInfo> alerts, AlertsFrame summary)
    {
        var nextVersion = Version + 1;

        // This map can have an entry for every node, so it is versioned separately from the summary that every frame includes.
        if (!summary.OmittedFiringByNode.Equals(_omittedByNode.Value))
        {
            _omittedByNode = (summary.OmittedFiringByNode.Clone(), nextVersion);
            if (_omittedByNode.Value.Count == 0)
            {
                _minDeltaVersion = nextVersion; // Only a full frame can clear the map.
            }
        }

        summary.OmittedFiringByNode.Clear();
        var changed = _omittedByNode.Version == nextVersion || !summary.Equals(_summary);
        var rows = new Dictionary<string, (AlertInfo, long)>(StringComparer.Ordinal);
        foreach (var alert in alerts)
        {
            var key = GetRowKey(alert);
            var isUnchanged = _rows.TryGetValue(key, out var previous) && previous.Alert.Equals(alert);
            changed |= !isUnchanged;
            rows[key] = isUnchanged ? previous : (alert, nextVersion);
        }

        foreach (var key in _rows.Keys.Where(k => !rows.ContainsKey(k)))
        {
            _tombstones.Add((nextVersion, key));
            changed = true;
        }

        if (_tombstones.Count > MaxTombstones)
        {
            _minDeltaVersion = Math.Max(_minDeltaVersion, _tombstones[^MaxTombstones].Version);
            _tombstones.RemoveRange(0, _tombstones.Count - MaxTombstones);
        }

        _rows = rows;
        _summary = summary;
        if (changed)
        {
            Version = nextVersion;
        }

        return changed;
    }

    /// <summary>Returns the changes since the given version, or a full frame if the version is 0 or too old.</summary>
    public AlertsFrame GetFrameSince(long knownVersion, long nowMs)
    {
        var isFullFrame = knownVersion <= 0 || knownVersion < _minDeltaVersion || knownVersion > Version;
        var since = isFullFrame ? 0 : knownVersion;
        var frame = _summary.Clone();
        frame.SeedIncarnation = seedIncarnation;
        frame.TimeMs = nowMs;
        frame.Version = Version;
        frame.Full = isFullFrame;
        frame.Alerts.Add(_rows.Values.Where(r => r.Version > since).Select(r => r.Alert));
        if (_omittedByNode.Version > since)
        {
            frame.OmittedFiringByNode.Add(_omittedByNode.Value);
        }

        if (!isFullFrame)
        {
            frame.Removed.Add(_tombstones.Where(r => r.Version > since && !_rows.ContainsKey(r.Key)).Select(r => r.Key).Distinct());
        }

        return frame;
    }
}
