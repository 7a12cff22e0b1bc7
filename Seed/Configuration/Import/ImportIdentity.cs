using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Tells a changed entry from a different entry of the same name.</summary>
internal static class ImportIdentity
{
    /// <summary>Includes credentials, because services such as PagerDuty and Gotify select the recipient by them.</summary>
    private static readonly string[] ReceiverKeys =
        ["type", "url", "urls", "server", "to", "topic", "chat", "room", "device", "user", "token", "key"];

    /// <summary>The keys that change neither the request of a check nor the response that it expects.</summary>
    private static readonly string[] CheckTuningKeys =
    [
        "enabled", "every", "timeout", "retries", "grace", "slower-than", CheckCatalog.SlowWarningKey, "title", "description", "group",
        "labels", "from", "locations", "quorum", "runs-on",
    ];

    private static readonly string[] ScheduleTuningKeys = ["enabled", "reason", "nodes"];

    /// <summary>Returns the keys in which two checks, receivers or schedules differ in what they monitor, notify or mute.</summary>
    public static List<string> GetDifferences(string kind, HoconObject imported, HoconObject stored)
    {
        var keys = GetDifferingKeys(stored, imported).Union(GetDifferingKeys(imported, stored)).ToList();
        return kind switch
        {
            RulesDocument.ReceiversKey => [.. keys.Intersect(ReceiverKeys)],

            // A push check has no request, so only its interval distinguishes it if its token is not imported.
            ChecksFile.Kind => keys.FindAll(key => !CheckTuningKeys.Contains(key.Split('.')[0])
                || (key == "every" && imported.TryGet("push", out _) && !imported.TryGet("token", out _))),
            RulesDocument.MaintenanceKey when GetNames(stored).Except(GetNames(imported)).Any() => ["nodes"],
            RulesDocument.MaintenanceKey => [.. keys.Except(ScheduleTuningKeys)],
            _ => [],
        };

        static IEnumerable<string> GetNames(HoconObject schedule) =>
            (schedule.Find(["nodes", "name"]) as HoconArray)?.Items.OfType<HoconScalar>().Select(name => name.Text) ?? [];
    }

    /// <summary>Returns the keys of <paramref name="body"/> whose values are missing or different in <paramref name="other"/>.</summary>
    public static IEnumerable<string> GetDifferingKeys(HoconObject body, HoconObject other) => body.GetDescendants()
        .Where(field => field.Path[0] != "restricted" && field.Value is HoconScalar { Text: var text }
            && (other.FindAt(field.Path) as HoconScalar)?.Text != text)
        .Select(field => field.Path is ["labels", var label] ? $"labels.{label}" : field.Path[0])
        .Distinct();

    /// <summary>Keeps the settings that were added to a previously imported rule, such as overrides or <c>enabled</c>.</summary>
    /// <exception cref="ControlPlane.Store.ConfigError">The stored rule has a different condition.</exception>
    public static HoconObject MergeRule(PlannedEntry entry, HoconObject imported, HoconObject stored, bool replace)
    {
        var added = stored.Fields.Where(field => !PrometheusRuleConverter.ImportedKeys.Contains(field.Key)).ToList();
        if (stored.Find(["query"]) is not HoconScalar { Text: var query } || added.Exists(field => field.Key is "above" or "below"))
        {
            throw entry.ReportConflict(
                "the rule with this name has a different kind of condition; delete it, or rename the alert in the file");
        }

        if (query != (imported.Find(["query"]) as HoconScalar)?.Text && query != entry.OriginalQuery)
        {
            entry.Note(replace
                ? $"replaces the query {query}"
                : throw entry.ReportConflict($"the rule with this name has another query; add --replace, or rename the alert: {query}"));
        }

        return new HoconObject([.. imported.Fields, .. added], default);
    }

    /// <summary>Returns the name under which an entry replaces nothing that differs, unless the caller asked for that.</summary>
    /// <param name="findStored">Returns the stored body for a name, or null.</param>
    /// <param name="isPlanned">Returns whether another entry of the import has a name.</param>
    public static string ChooseName(PlannedEntry entry, bool replace, Func<string, HoconObject?> findStored, Predicate<string> isPlanned)
    {
        var body = entry.ToHocon();
        var takenCount = 0;
        for (var number = 1; ; number++)
        {
            var name = number == 1 ? entry.Name : $"{entry.Name}-{number}";
            if (number > 1 && isPlanned(name))
            {
                continue;
            }

            if (findStored(name) is not { } stored)
            {
                // If several entries share the name, there is no way to tell which one to replace.
                return replace && takenCount == 1 ? entry.Name : name;
            }

            if (GetDifferences(entry.Report.Kind, body, stored).Count == 0)
            {
                return name;
            }

            takenCount++;
        }
    }
}
