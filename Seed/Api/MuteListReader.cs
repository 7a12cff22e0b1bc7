using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Api;

/// <summary>Collects everything that withholds notifications. Each request passes the pipeline, which applies the caller's scope.</summary>
internal sealed class MuteListReader(ICanTell pipeline, Caller caller)
{
    /// <summary>The limit applies to each kind, so that the maintenance of a large fleet does not hide a paused rule.</summary>
    private const int MaxMutesPerKind = 500;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    public async Task<IMessage> ReadAsync()
    {
        var alerts = await AskAsync<AlertsFrame>(new AlertsPull()).ConfigureAwait(false);
        var fleet = await AskAsync<FleetFrame>(new FleetPull()).ConfigureAwait(false);
        var checks = await CheckListReader.ReadAsync(new ChecksPull(), AskAsync<ChecksFrame>).ConfigureAwait(false);
        var subjects = MaintenanceSubject.GetAll(FleetState.From(fleet), checks.Checks);
        List<MuteListEntry> mutes = [.. FindMutes(alerts), .. FindMutedAlerts(alerts), .. FindMaintenance(subjects, fleet.TimeMs)];

        // Callers with a scope can list only checks.
        string[] types = caller.Scope is null ? ["rule", "receiver", "route", "check", "application"] : ["check"];
        foreach (var type in types)
        {
            var request = new ListConfig { Kind = type + "s", DisabledOnly = type != "rule" };
            var entries = await AskAsync<ConfigList>(request).ConfigureAwait(false);
            mutes.AddRange(entries.Items.Where(item => item.Source != ConfigItemSource.Default).SelectMany(item => FindPaused(type, item)));
        }

        if (caller.Scope is null)
        {
            mutes.AddRange((await AskAsync<MuteList>(new RuleStatusQuery { Mutes = true }).ConfigureAwait(false)).Mutes);
        }

        mutes.AddRange(FindOptionalNodes(subjects));
        var omitted = alerts.Omitted.Where(g => g.State != AlertState.Resolved).ToList();
        var total = mutes.Count + omitted.Where(g => g.Acknowledged).Sum(g => g.Count);
        return new MuteList { Total = total, Mutes = { mutes.GroupBy(m => m.Kind).SelectMany(kind => kind.Take(MaxMutesPerKind)) } };
    }

    private static IEnumerable<MuteListEntry> FindMutes(AlertsFrame frame)
    {
        foreach (var mute in frame.Mutes.OrderBy(mute => mute.UntilMs))
        {
            var entry = Create(MuteKinds.Muted, "silence", mute.Id, FormatComment(mute.Set));
            entry.Subject = AlertFormatter.Format(mute);
            entry.UntilMs = mute.UntilMs;
            yield return entry;
        }
    }

    private static IEnumerable<MuteListEntry> FindMutedAlerts(AlertsFrame frame)
    {
        var active = frame.Alerts.Where(alert => alert.State is not (AlertState.Resolved or AlertState.Pending));
        foreach (var alert in AlertListState.WithoutSymptoms(active).OrderBy(alert => alert.Id, NaturalOrder.Comparer))
        {
            if (alert.Acknowledged is { } comment)
            {
                var mute = Create(MuteKinds.Acknowledged, "alert", alert.Id, FormatComment(comment), "when resolved");
                mute.Subject = alert.Text;
                yield return mute;
            }

            if (alert.Cause.Length > 0)
            {
                var mute = Create(MuteKinds.Inhibited, "alert", alert.Id, $"caused by {alert.Cause}", "with its cause");
                mute.Subject = alert.Text;
                yield return mute;
            }
        }
    }

    private static IEnumerable<MuteListEntry> FindMaintenance(List<MaintenanceSubject> subjects, long nowMs)
    {
        foreach (var subject in subjects.Where(s => s.UntilMs > nowMs).OrderBy(s => s.Name, NaturalOrder.Comparer))
        {
            var mute = Create(MuteKinds.Maintenance, subject.IsCheck ? "check" : "node", subject.Name, subject.Status.MaintenanceReason);
            mute.UntilMs = subject.UntilMs;
            yield return mute;
        }
    }

    private static IEnumerable<MuteListEntry> FindPaused(string type, ConfigItem item)
    {
        var body = HoconReader.Read(item.Body, item.Name);
        var origin = item.Source == ConfigItemSource.File ? $"set in {Path.GetFileName(item.File)}" : $"last changed by {item.Author}";
        if (!body.IsEnabled())
        {
            yield return Create(MuteKinds.Paused, type, item.Name, origin, "when resumed");
            yield break;
        }

        var overrides = (body.Find(["overrides"]) as HoconObject)?.Fields ?? [];
        var excluded = overrides.Where(entry => entry.Value is HoconObject block && !block.IsEnabled()).Select(entry => entry.Key).ToList();
        if (excluded.Count > 0)
        {
            yield return Create(MuteKinds.Overridden, type, item.Name, $"off for {string.Join(", ", excluded)}", "when edited");
        }
    }

    private static IEnumerable<MuteListEntry> FindOptionalNodes(List<MaintenanceSubject> subjects) => subjects
        .Where(s => !s.IsCheck && NodeLifecycle.MayBeOff(s.Labels))
        .OrderBy(node => node.Name, NaturalOrder.Comparer)
        .Select(node => Create(MuteKinds.MayBeOff, "node", node.Name, $"has the label {NodeLifecycle.MayBeOffLabel}", "when relabeled"));

    private static string FormatComment(Attribution? comment) =>
        comment is { Reason.Length: > 0 } ? $"{comment.Reason} ({comment.User})" : $"by {comment?.User}";

    private static MuteListEntry Create(string kind, string targetType, string target, string reason, string endCondition = "") => new()
    {
        Kind = kind,
        TargetType = targetType,
        Target = target,
        Subject = $"{targetType} {target}",
        Reason = reason,
        EndCondition = endCondition,
    };

    private async Task<T> AskAsync<T>(IMessage request) =>
        await pipeline.Ask<IMessage>(new CallerRequest(caller, request), RequestTimeout).ConfigureAwait(false) switch
        {
            T response => response,
            QueryRefused error => throw new QueryRefusedException(error),
            var other => throw new InvalidOperationException($"Unexpected response {other.GetType().Name}."),
        };
}
