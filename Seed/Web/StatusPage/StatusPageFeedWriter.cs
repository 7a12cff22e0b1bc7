using System.Xml.Linq;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;

namespace ClusterMonitor.Seed.Web.StatusPage;

internal static class StatusPageFeedWriter
{
    public static byte[] Write(StatusPageSnapshot state)
    {
        var feed = state.Incidents.Feed ?? FeedIdentity.Unassigned;
        var incidents = state.Incidents.Incidents;
        var lastUpdated = incidents.Select(i => GetLastChange(i, state.Now)).DefaultIfEmpty(DateTimeOffset.UnixEpoch);
        return AtomFeedWriter.Write(
            $"urn:clustermonitor:feed:incidents:{feed.Id}{(state.Settings.IsDefault ? "" : $":{state.Settings.Name}")}",
            state.Settings.Title,
            lastUpdated.Max(),
            incidents.Reverse().Select(i => CreateEntry(feed, i, state.Now)));
    }

    private static XElement CreateEntry(FeedIdentity feed, Incident incident, DateTimeOffset now)
    {
        var paragraphs = GetUpdates(incident, now).Reverse().Select(update => $"{Format(update.Time)}: {update.Text}");
        if (incident.Until is { } until)
        {
            paragraphs = paragraphs.Append($"Scheduled from {Format(incident.From)} to {Format(until)}.");
        }
        else if (incident.Updates is [var first, ..] && (incident.From - first.Time).Duration() >= TimeSpan.FromMinutes(1))
        {
            paragraphs = paragraphs.Append($"Start: {Format(incident.From)}.");
        }

        return AtomFeedWriter.CreateEntry(
            feed.GetEntryId(incident),
            incident.Title,
            GetLastChange(incident, now),
            string.Join("\n\n", paragraphs),
            incident.Until is null ? "incident" : "maintenance");
    }

    private static DateTimeOffset GetLastChange(Incident incident, DateTimeOffset now) =>
        GetUpdates(incident, now).Select(update => update.Time).DefaultIfEmpty(incident.Announced ?? incident.From).Max();

    /// <summary>Adds the end of an incident as its last update, so that feed readers show the entry as changed.</summary>
    private static ImmutableArray<IncidentUpdate> GetUpdates(Incident incident, DateTimeOffset now)
    {
        if (incident.EndTime is not { } end || end > now)
        {
            return incident.Updates;
        }

        var outcome = (IsMaintenance: incident.Until is not null, IsCanceled: end < incident.From) switch
        {
            (true, true) => "Maintenance canceled.",
            (true, false) => "Maintenance completed.",
            (false, true) => "Canceled.",
            (false, false) => "Resolved.",
        };
        return incident.Updates.Add(new IncidentUpdate(end, outcome, User: ""));
    }

    private static string Format(DateTimeOffset time) => $"{time.UtcDateTime:yyyy-MM-dd HH:mm} UTC";
}
