using ClusterMonitor.Seed.Configuration.Kinds;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>A window of a public maintenance schedule.</summary>
/// <param name="ChangedMs">The time at which the window was announced or canceled.</param>
internal sealed record AnnouncedWindow(PlannedMaintenance Window, long ChangedMs, bool IsCanceled = false)
{
    /// <summary>Lists the canceled windows, followed by the current or next window of each schedule that has an announcement.</summary>
    /// <param name="previous">The previous result. An unchanged window keeps its time, so that feed readers do not show it again.</param>
    public static ImmutableArray<AnnouncedWindow> List(
        IEnumerable<PlannedMaintenance> plans, IEnumerable<CanceledWindow> canceled, IEnumerable<AnnouncedWindow> previous, long nowMs)
    {
        var known = previous.Where(window => !window.IsCanceled).ToLookup(window => window.Window);
        var planned = plans.Where(plan => plan.Announcement.Length > 0 && plan.FromMs > 0).ToList();

        // A schedule in a file can plan a window that was canceled in the store.
        var plannedKeys = planned.Select(plan => CanceledWindow.GetKey(plan)).ToHashSet();
        return
        [
            .. canceled.Where(item => !plannedKeys.Contains(CanceledWindow.GetKey(item.Window)))
                .Select(item => new AnnouncedWindow(item.Window, item.CanceledMs, IsCanceled: true)),
            .. planned.Select(plan => known[plan].FirstOrDefault() ?? new AnnouncedWindow(plan, Math.Min(nowMs, plan.FromMs))),
        ];
    }

    public bool IsOn(string page) => !Window.IsLimitedToPages || Window.Pages.Contains(page);

    public Incident ToIncident(int id, FeedIdentity feed)
    {
        var from = DateTimeOffset.FromUnixTimeMilliseconds(Window.FromMs);
        var until = DateTimeOffset.FromUnixTimeMilliseconds(Window.ToMs);
        var changed = DateTimeOffset.FromUnixTimeMilliseconds(ChangedMs);
        return new Incident(id, Window.Announcement, [], "", from, until, IsCanceled ? changed : null, [])
        {
            FeedEntryId = $"urn:clustermonitor:{feed.Id}:maintenance:{CanceledWindow.GetKey(Window)}",
            Announced = changed,
        };
    }
}
