using System.Text.Json.Nodes;
using static ClusterMonitor.Seed.Configuration.Import.PlannedEntry;
using static ClusterMonitor.Seed.Configuration.Import.PlannedEntryExtensions;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Converts the tables of Uptime Kuma 1.23 and 2.x. The mapping is documented in docs/reference/check-import.md.</summary>
internal sealed class KumaConverter
{
    private const int MaxGroupDepth = 16;
    private const int MaxComponents = 1_000;

    /// <summary>Uptime Kuma warns 21, 14 and 7 days before a certificate expires, unless tlsExpiryNotifyDays is set.</summary>
    private const int DefaultExpiryDays = 21;

    private readonly ImportPlan _plan;
    private readonly Dictionary<string, PlannedEntry> _statusPages = [];
    private readonly KumaData _data;
    private readonly Dictionary<string, SourceRecord> _monitors;
    private readonly Dictionary<string, PlannedEntry> _receivers = [];
    private readonly Dictionary<string, PlannedEntry> _checks = [];

    /// <summary>The ID of each monitor or group, with the checks that it stands for.</summary>
    private readonly List<(string Id, PlannedEntry Check)> _members = [];

    private KumaConverter(ImportPlan plan)
    {
        _plan = plan;
        _data = KumaData.Read(plan.File);
        _monitors = ById("monitor");
    }

    public static ImportPlan Convert(ImportConfig request, ConfigService service, DateTimeOffset now) =>
        ImportPlan.Create(request, service, plan =>
        {
            var converter = new KumaConverter(plan);
            converter.AddNotifications();
            converter.AddMonitors();
            converter.AddMaintenance(now);
            converter.AddStatusPages();
            converter.AddWarnings();
        });

    private static string Describe(string noun, SourceRecord row, string nameColumn = "name") =>
        $"{noun} {Clean(row.GetRaw("id"), 20)} \"{Clean(row.GetRaw(nameColumn), 80)}\"";

    private static IEnumerable<SourceRecord> SortByWeight(IEnumerable<SourceRecord> rows) =>
        rows.OrderBy(row => long.TryParse(row.GetRaw("weight"), CultureInfo.InvariantCulture, out var weight) ? weight : 0);

    /// <summary>Sorting by ID gives an entry the same name in each import.</summary>
    private Dictionary<string, SourceRecord> ById(string table) =>
        _data[table].DistinctBy(row => row.GetRaw("id")).Count() == _data[table].Count && _data[table].TrueForAll(row => row.Has("id"))
            ? _data[table].OrderBy(row => row.GetRaw("id").PadLeft(20), StringComparer.Ordinal).ToDictionary(row => row.GetRaw("id"))
            : throw new UserError($"{_plan.File.Name}: the file is damaged: each {table} must have a unique ID");

    private string GetSetting(string key) => _data["setting"].Find(row => row.GetRaw("key") == key)?.GetRaw("value") ?? "";

    private void AddNotifications()
    {
        foreach (var (id, row) in ById("notification"))
        {
            _receivers[id] = _plan.AddReceiver(row.GetRaw("name"), id, Describe("notification", row))
                .Convert(receiver => KumaNotificationConverter.Convert(row.GetSection("config"), receiver, _plan));
        }
    }

    private void AddMonitors()
    {
        var notifications = _data.GroupBy("monitor_notification", "monitor_id");
        var monitorTags = _data.GroupBy("monitor_tag", "monitor_id");
        var tags = ById("tag");
        var expiryDays = GetSetting("tlsExpiryNotifyDays").Split('[', ',', ']')
            .Select(text => int.TryParse(text, CultureInfo.InvariantCulture, out var days) ? days : 0)
            .Max();
        foreach (var (id, monitor) in _monitors.Where(entry => entry.Value.GetRaw("type") != "group"))
        {
            _checks[id] = _plan.AddCheck(CleanTitle(monitor.GetRaw("name")), id, Describe("monitor", monitor)).Convert(check =>
            {
                var lineage = GetLineage(monitor);
                _members.AddRange(lineage.Select(row => (row.GetRaw("id"), check)));
                check.SetTitle(monitor["name"], string.Join(" / ", lineage.Skip(1).Reverse().Select(row => Clean(row["name"], 151))));
                new KumaMonitorConverter(monitor, check, expiryDays > 0 ? expiryDays : DefaultExpiryDays).Convert();
                if (!lineage.TrueForAll(row => row.IsTrue("active", defaultValue: true)))
                {
                    check.Body["enabled"] = false;
                    check.NoteIf(
                        monitor.IsTrue("active", defaultValue: true),
                        "is paused because its group is paused, although Uptime Kuma still probes it; resume it if needed");
                }

                ImportPlan.Notify(check, lineage.SelectMany(row => notifications[row.GetRaw("id")])
                    .Select(link => _receivers.GetValueOrDefault(link.GetRaw("notification_id")))
                    .OfType<PlannedEntry>());
                foreach (var link in monitorTags[id])
                {
                    var tag = tags.GetValueOrDefault(link["tag_id"]) ?? link;
                    check.AddLabel(Clean(tag["name"], 100), link.GetOptional("value") ?? "yes");
                }
            });
        }
    }

    /// <summary>Returns a monitor followed by its groups, from the innermost to the outermost.</summary>
    private List<SourceRecord> GetLineage(SourceRecord monitor)
    {
        List<SourceRecord> lineage = [monitor];
        while (_monitors.GetValueOrDefault(lineage[^1].GetRaw("parent")) is { } parent)
        {
            lineage.Add(lineage.Count <= MaxGroupDepth
                ? parent
                : throw SourceRecord.Unsupported($"its groups are nested more than {MaxGroupDepth} levels deep"));
        }

        return lineage;
    }

    private void AddMaintenance(DateTimeOffset now)
    {
        var members = _members.ToLookup(member => member.Id, member => member.Check);
        var monitors = _data.GroupBy("monitor_maintenance", "maintenance_id");
        var pages = _data.GroupBy("maintenance_status_page", "maintenance_id");
        foreach (var (id, row) in ById("maintenance"))
        {
            var checks = monitors[id].Select(link => link.GetRaw("monitor_id")).Distinct().SelectMany(monitor => members[monitor]);
            _plan.AddMaintenance(row.GetRaw("title"), id, Describe("maintenance", row, "title"), checks).Convert(schedule =>
            {
                KumaMaintenanceConverter.Convert(row, schedule, GetSetting("serverTimezone").Trim('"'), now);
                schedule.Complete += () => Announce(schedule, Clean(row["title"], 200), pages[id]);
            });
        }
    }

    private void Announce(PlannedEntry schedule, string text, IEnumerable<SourceRecord> links)
    {
        var pages = links.Select(link => _statusPages.GetValueOrDefault(link.GetRaw("status_page_id"))).Distinct().ToList();
        var names = pages.OfType<PlannedEntry>().Where(page => !page.IsSkipped).Select(page => page.Name).ToList();
        schedule.NoteIf(names.Count < pages.Count, "is not announced on the status pages that were not imported");
        if (names.Count > 0)
        {
            schedule.Set("public", text);
            schedule.Body["pages"] = PlannedEntry.ToArray(names);
        }
    }

    private void AddStatusPages()
    {
        var groups = _data.GroupBy("group", "status_page_id");
        var links = _data.GroupBy("monitor_group", "group_id");
        var domains = _data.GroupBy("status_page_cname", "status_page_id");
        var incidents = _data.GroupBy("incident", "status_page_id");
        _ = ById("group");
        foreach (var (id, row) in ById("status_page"))
        {
            _statusPages[id] = _plan.AddStatusPage(row.GetRaw("slug"), id, Describe("status page", row, "title"))
                .Convert(page => ConvertPage(id, row, page));
        }

        void ConvertPage(string id, SourceRecord row, PlannedEntry page)
        {
            var components = SortByWeight(groups[id].Where(group => group.IsTrue("public")))
                .SelectMany(group => SortByWeight(links[group.GetRaw("id")]).Select(link => (Group: group, Link: link)))
                .ToList();
            page.Set("title", Clean(row.GetRaw("title"), 150));
            page.Body["enabled"] = row.IsTrue("published", defaultValue: true);
            page.NoteIf(page.Name != row.GetRaw("slug"), $"the path of the page changes to /status/{page.Name}; update links to it");
            (string Name, bool IsSet)[] settings =
            [
                ("description", row.Has("description")),
                ("footer", row.Has("footer_text")),
                ("logo", row.GetRaw("icon") is not ("" or "/icon.svg")),
                ("theme", row.GetRaw("theme") is "light" or "dark"),
                ("custom CSS", row.GetRaw("custom_css").Contains(':', StringComparison.Ordinal)),
                ("analytics", row.Has("google_analytics_tag_id") || row.Has("analytics_id")),
                ("tags", row.IsTrue("show_tags")),
                ("certificate expiry", row.IsTrue("show_certificate_expiry")),
                ("links", components.Exists(component => component.Link.IsTrue("send_url"))),
                ("domain names", domains.Contains(id)),
                ("incidents", incidents.Contains(id)),
            ];
            page.NoteLeftOut(
                settings.Where(setting => setting.IsSet).Select(setting => setting.Name), "review the page before you link to it");
            page.Complete = () => AddComponents(page, components);
        }
    }

    private void AddComponents(PlannedEntry page, List<(SourceRecord Group, SourceRecord Link)> components)
    {
        if (components.Count > MaxComponents)
        {
            throw SourceRecord.Unsupported($"it has more than {MaxComponents:N0} monitors");
        }

        var groups = new JsonObject();
        HashSet<string> names = [];
        foreach (var (group, link) in components)
        {
            var monitor = _monitors.GetValueOrDefault(link.GetRaw("monitor_id"));
            var title = Clean(monitor?.GetRaw("name") ?? "", 150);
            if (_checks.GetValueOrDefault(link.GetRaw("monitor_id")) is not { IsSkipped: false } check)
            {
                // Listing the members of a group would publish their names.
                var reason = monitor?.GetRaw("type") == "group" ? "is a group; add its members" : "was not imported; add a replacement";
                page.Note($"does not show \"{title}\", which {reason} to the page");
                continue;
            }

            var name = title;
            for (var number = 2; !names.Add(name); number++)
            {
                name = $"{title} ({number})";
            }

            page.NoteIf(name != title, $"shows \"{name}\", because component names must be unique; edit the page to rename it");
            (groups[Clean(group.GetRaw("name"), 150)] ??= new JsonObject())[name] = new JsonObject { ["check"] = check.Name };
        }

        page.Body["groups"] = names.Count > 0 ? groups : throw SourceRecord.Unsupported("it shows no imported check");
    }

    private void AddWarnings()
    {
        if (_data.IsWalMissing)
        {
            _plan.Warn("kuma.db-wal was not found; if Uptime Kuma was running, copy that file too, because it contains recent changes");
        }

        if (_data.IsExport)
        {
            _plan.Warn("a JSON export contains no maintenance or status pages; to import them, use kuma.db");
        }

        if (_monitors.Values.Where(row => row.GetRaw("type") == "group").ToList() is { Count: > 0 } groups)
        {
            _plan.Warn("groups have no state, tags or retries of their own, and their notifications and maintenance apply to each member; "
                + "review the checks in: "
                + string.Join(", ", groups.Select(group => group.GetRaw("name"))));
        }

        _plan.WarnAboutHttp(_checks.Values);
        _plan.Warn(
            "history, users, API keys and settings are not imported, and reminders follow grouping.repeat (default 4h); "
                + "add users and tokens again");
        _plan.Warn("each check runs on up to 3 agents and is down when 2 of them fail; set \"from\" for targets that only some can reach");
    }
}
