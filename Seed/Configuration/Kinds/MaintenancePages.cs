using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Maintenance;
using ClusterMonitor.Seed.Configuration.Renaming;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Kinds;

/// <summary>Assigns the announcement of a stored maintenance schedule to status pages, and keeps it there.</summary>
internal static class MaintenancePages
{
    public const string Key = "pages";

    /// <summary>Returns the body to store. An edit without <see cref="Key"/> keeps the previous pages.</summary>
    /// <exception cref="HoconException">A page does not exist, or a new announcement does not select one of several pages.</exception>
    public static HoconObject Assign(
        HoconObject body, MaintenanceSchedule schedule, MaintenanceSchedule? previous, IEnumerable<SharedEntry> statusPages)
    {
        var fields = new ConfigBlock(body, $"{RulesDocument.MaintenanceKey}.{schedule.Name}");
        var existing = statusPages.Where(page => page.IsStored || page.Body.IsEnabled()).ToList();
        if (schedule.Pages is { } selected)
        {
            var names = existing.ConvertAll(page => page.Name);
            if (selected.Except(names).Except(previous?.Pages ?? []).FirstOrDefault() is { } unknown)
            {
                throw fields.CreateError(
                    Key, $"contains the unknown status page \"{unknown}\"; available: {string.Join(", ", names.DefaultIfEmpty("none"))}");
            }

            return body;
        }

        if (schedule.Announcement.Length == 0)
        {
            return body;
        }

        if (previous is { Announcement.Length: > 0 })
        {
            return previous.Pages is { } kept ? WithPages(body, kept) : body;
        }

        var published = existing.Where(page => page.Body.IsEnabled()).Select(page => page.Name).ToList();
        if (published.Count > 1)
        {
            throw fields.CreateError(
                "public",
                $"needs a selection of status pages, because there are several ({string.Join(", ", published)}); "
                    + $"set \"{Key}\", or add --page on the command line");
        }

        return published.Count == 0 ? body : WithPages(body, published);
    }

    /// <summary>Lists the pages of an announcement that has none, and therefore appears on all of them.</summary>
    public static HoconObject MakeExplicit(HoconObject body, IEnumerable<SharedEntry> statusPages)
    {
        var names = statusPages.Where(page => page.IsStored || page.Body.IsEnabled()).Select(page => page.Name).ToList();
        return names.Count > 0 && body.Find(Key) is null && body.Find("public") is HoconScalar { Text.Length: > 0 }
            ? WithPages(body, names)
            : body;
    }

    /// <summary>Returns the changes that keep announcements off a page that is created, now or under the name of a deleted one.</summary>
    /// <param name="before">The names of all pages before the change.</param>
    /// <param name="after">The names of all pages after the change.</param>
    public static IEnumerable<ConfigChange> FollowChange(ConfigSnapshot snapshot, IReadOnlyList<string> before, IReadOnlyList<string> after)
    {
        if (before.Count == 0 || before.Count == after.Count)
        {
            yield break;
        }

        foreach (var entry in snapshot.GetAll(RulesDocument.MaintenanceKey).Values.Concat(snapshot.GetAll(CanceledWindow.Kind).Values))
        {
            var body = ConfigService.ReadBody(entry);
            var stored = body.Find(Key);
            if (stored is null && body.Find("public") is not HoconScalar { Text.Length: > 0 })
            {
                continue;
            }

            var current = stored is null ? before : [.. NodeReferences.GetTexts(stored)];
            var remaining = current.Except(before.Except(after)).ToList();
            if (stored is null || remaining.Count != current.Count)
            {
                yield return new ConfigChange(entry.Kind, entry.Name, WithPages(body, remaining).ToHocon(), entry.ExpiresMs);
            }
        }
    }

    private static HoconObject WithPages(HoconObject body, IEnumerable<string> pages) =>
        body.WithValue([Key], HoconBuilder.CreateArray(pages.Select(HoconBuilder.CreateString)));
}
