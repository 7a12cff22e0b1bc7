using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Checks.Definitions;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.Configuration.Shared;
using ClusterMonitor.Seed.Configuration.Store;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>
/// Collects the checks, receivers, routes, maintenance schedules and status pages of an import, and stores them as one change.
/// A later import recognizes its checks by <see cref="OriginLabel"/>, and its other entries by the prefix of their names.
/// </summary>
internal sealed partial class ImportPlan(ImportConfig request, string prefix)
{
    private const string OriginLabel = "imported-from";
    private const string CatchAllRoute = "all-alerts";
    private const int MaxSlugLength = 40;
    private const int MaxReceiversPerCheck = 32;

    /// <summary>The kinds in dependency order, the limit per import, and the keys that a repeated import preserves.</summary>
    private static readonly (string Name, int MaxCount, string[] KeptKeys)[] Kinds =
    [
        (RulesDocument.ReceiversKey, 200, ["quiet", "zone", "timeout", "enabled"]),
        (RulesDocument.RoutesKey, 201, ["escalate", "repeat", "enabled"]),
        (ChecksFile.Kind, CheckReader.MaxChecks, ["from", "locations", "quorum", "runs-on"]),
        (RulesDocument.MaintenanceKey, 500, []),
        (SharedKinds.StatusPages, 100, ["logo"]),
    ];

    private readonly Dictionary<string, OrderedDictionary<string, PlannedEntry>> _entries =
        Kinds.ToDictionary(kind => kind.Name, _ => new OrderedDictionary<string, PlannedEntry>(StringComparer.Ordinal));

    private readonly List<string> _warnings = [];

    public ImportFile File { get; } = request.Files is [var file] ? file : throw new UserError("import one file at a time");

    public string AppriseUrl => request.AppriseUrl;

    public void Warn(string text) => _warnings.Add(PlannedEntry.Clean(text, 600));

    /// <param name="id">Distinguishes entries whose titles result in the same name.</param>
    public PlannedEntry AddCheck(string title, string id, string source)
    {
        var check = Add(ChecksFile.Kind, GetName(title, "check", id), id, source);
        check.GetBlock("labels")[OriginLabel] = request.Format;
        return check;
    }

    /// <summary>Adds a receiver, and a route that limits it to the checks that are passed to <see cref="Notify"/>.</summary>
    public PlannedEntry AddReceiver(string title, string id, string source)
    {
        var receiver = Add(RulesDocument.ReceiversKey, $"{prefix}-{GetName(title, "receiver", id)}", id, source);
        var route = Add(RulesDocument.RoutesKey, receiver.Name, id, source);
        route.GetBlock("match")["labels"] = new JsonObject { [GetLabel(receiver)] = "yes" };
        route.Body["receivers"] = PlannedEntry.ToArray([receiver.Name]);
        route.Body["continue"] = true;
        route.Body["order"] = -1000;
        route.Complete = () => Require(!receiver.IsSkipped, "its receiver was not imported");
        return receiver;
    }

    public static void Notify(PlannedEntry check, IEnumerable<PlannedEntry> receivers)
    {
        var list = receivers.Distinct().Take(MaxReceiversPerCheck + 1).ToList();
        Require(list.Count <= MaxReceiversPerCheck, $"more than {MaxReceiversPerCheck} notifications");
        foreach (var receiver in list)
        {
            check.GetBlock("labels")[GetLabel(receiver)] = "yes";
        }

        check.Complete = () =>
        {
            foreach (var receiver in list)
            {
                check.NoteIf(receiver.IsSkipped, $"its receiver {receiver.Name} was not imported");
            }
        };
    }

    /// <param name="checks">The affected checks, or null for all checks of this product.</param>
    public PlannedEntry AddMaintenance(string title, string id, string source, IEnumerable<PlannedEntry>? checks)
    {
        var schedule = Add(RulesDocument.MaintenanceKey, $"{prefix}-{GetName(title, "maintenance", id)}", id, source);
        schedule.GetBlock("nodes")["labels"] = new JsonObject { [OriginLabel] = request.Format };
        schedule.Complete = checks is null ? null : () =>
        {
            var names = PlannedEntry.ToArray(checks.Where(check => !check.IsSkipped).Select(check => check.Name).Distinct());
            Require(names.Count > 0, "it applies to no imported check");
            schedule.GetBlock("nodes")["name"] = names;
        };
        return schedule;
    }

    public PlannedEntry AddStatusPage(string slug, string id, string source) =>
        Add(SharedKinds.StatusPages, ToSlug(slug.Replace('.', '-'), "page", maxLength: 50), id, source);

    public ImportReport Apply(ConfigService service, Caller caller)
    {
        PreserveDefaultRouting(service);
        var planned = Kinds.SelectMany(kind => _entries[kind.Name].Values).ToList();
        var valid = planned.FindAll(entry => !entry.IsSkipped);
        var obsolete = service.List(ChecksFile.Kind).Items
            .Where(item => !(_entries[ChecksFile.Kind].GetValueOrDefault(item.Name) is { IsSkipped: false }) && IsImported(Parse(item)))
            .Select(item => item.Name)
            .ToList();
        if (obsolete.Count > 0)
        {
            Warn($"{obsolete.Count} checks of an earlier import are not part of this one, and are kept: {string.Join(", ", obsolete)}");
        }

        var (_, warnings) = service.PutAll(
            [.. valid.Select(entry => (entry.Report.Kind, CreateBatchEntry(entry)))], request.DryRun, request.Who, caller);
        foreach (var entry in planned.Where(entry => entry.IsSkipped))
        {
            entry.Report.Notes.Clear();
        }

        // The route of a skipped receiver has no counterpart in the file.
        planned.RemoveAll(entry => entry.Report.Kind == RulesDocument.RoutesKey
            && _entries[RulesDocument.ReceiversKey].GetValueOrDefault(entry.Name) is { IsSkipped: true });
        return new ImportReport { Entries = { planned.Select(entry => entry.Report) }, Warnings = { _warnings, warnings } };
    }

    private static string GetLabel(PlannedEntry receiver) => $"notify-{receiver.Name}";

    private static void Require(bool condition, string reason)
    {
        if (!condition)
        {
            throw SourceRecord.Unsupported(reason);
        }
    }

    /// <summary>A title without Latin letters or digits gets a name that does not depend on the other entries.</summary>
    private static string GetName(string title, string noun, string id) => ToSlug(title, $"{noun}-{ToSlug(id, "0", maxLength: 6)}");

    private static string ToSlug(string title, string fallback, int maxLength = MaxSlugLength) =>
        SeparatorRegex().Replace(RemoveDiacritics(title.ToLowerInvariant()), "-").TrimStart('-', '.', '_') is { Length: > 0 } slug
            ? slug[..Math.Min(slug.Length, maxLength)].TrimEnd('-', '.')
            : fallback;

    /// <summary>Unicode normalization is not available in globalization-invariant mode.</summary>
    private static string RemoveDiacritics(string text)
    {
        const string Accented = "àáâãäåçèéêëìíîïñòóôõöùúûüýÿāăąćĉċčďēĕėęěĝğġģĥĩīĭįĵķĺļľńņňōŏőŕŗřśŝşšţťũūŭůűųŵŷźżžșțøłđı";
        const string Plain = "aaaaaaceeeeiiiinooooouuuuyyaaaccccdeeeeegggghiiiijklllnnnooorrrssssttuuuuuuwyzzzstoldi";
        return string.Concat(text.Replace("ß", "ss", StringComparison.Ordinal)
            .Where(c => char.GetUnicodeCategory(c) != UnicodeCategory.NonSpacingMark)
            .Select(c => Accented.IndexOf(c, StringComparison.Ordinal) is var index and >= 0 ? Plain[index] : c));
    }

    private static HoconObject Parse(ConfigItem item) => HoconReader.Read(item.Body, item.Name);

    private bool IsImported(HoconObject check) => (check.Find(["labels", OriginLabel]) as HoconScalar)?.Text == request.Format;

    private PlannedEntry Add(string kind, string name, string id, string source)
    {
        var entries = _entries[kind];
        var maxCount = Array.Find(Kinds, known => known.Name == kind).MaxCount;
        if (entries.Count == maxCount)
        {
            throw new UserError($"{File.Name}: too many {kind} (max {maxCount:N0})");
        }

        var unique = entries.ContainsKey(name) ? $"{name}-{ToSlug(id, "0", maxLength: 6)}" : name;
        for (var suffix = entries.Count; entries.ContainsKey(unique); suffix++)
        {
            unique = $"{name}-{suffix}";
        }

        return entries[unique] = new PlannedEntry(kind, unique, source);
    }

    /// <summary>Without routes, every receiver gets every alert. The first imported route would end that.</summary>
    private void PreserveDefaultRouting(ConfigService service)
    {
        var imported = _entries[RulesDocument.ReceiversKey];
        if (imported.Values.All(receiver => receiver.IsSkipped)
            || service.List(RulesDocument.RoutesKey).Items.Any(route => Parse(route).IsEnabled()))
        {
            return;
        }

        Warn("the imported receivers get only the alerts of their checks; to send them the alerts of nodes too, add a route");
        var existing = service.List(RulesDocument.ReceiversKey).Items.Select(item => item.Name).Except(imported.Keys).ToList();
        if (existing.Count > 0)
        {
            var name = service.Find(RulesDocument.RoutesKey, CatchAllRoute) is null ? CatchAllRoute : $"{prefix}-{CatchAllRoute}";
            var route = Add(RulesDocument.RoutesKey, name, "0", File.Name);
            route.Body["receivers"] = PlannedEntry.ToArray(existing);
            route.Body["order"] = 1000;
            route.Note("added so that the existing receivers still get every alert");
        }
    }

    private BatchEntry CreateBatchEntry(PlannedEntry entry) => new(entry.Name, current => GetBody(entry, current))
    {
        OnPrepared = outcome =>
        {
            entry.Skip(outcome.Error ?? "");
            entry.Report.Change = outcome.Change;
            entry.Report.Status = entry.IsSkipped ? ImportStatus.Unsupported : ImportStatus.Working;
            foreach (var warning in outcome.Warnings.Where(text => text.StartsWith(RoutesKind.UnreachablePrefix, StringComparison.Ordinal)))
            {
                entry.Note(warning);
            }
        },
    };

    private HoconObject GetBody(PlannedEntry entry, ConfigItem? current)
    {
        entry.Complete?.Invoke();
        var body = entry.ToHocon();
        if (current is null)
        {
            return body;
        }

        var kind = entry.Report.Kind;
        var stored = Parse(current);
        Require(kind != ChecksFile.Kind || IsImported(stored), "a check that was not imported has this name; rename one of them");
        Require(
            kind != SharedKinds.StatusPages || ShowsImportedChecks(stored),
            "a status page with other components has this name; rename one of them");
        var keptKeys = Array.Find(Kinds, known => known.Name == kind).KeptKeys;
        body = new HoconObject([.. body.Fields, .. stored.Fields.Where(field => keptKeys.Contains(field.Key))], default);
        var replaced = stored.GetDescendants()
            .Where(field => field.Path[0] != "restricted" && field.Value is HoconScalar { Text: var text }
                && (body.FindAt(field.Path) is not HoconScalar value || (value.Text != text && text != ConfigSecrets.Placeholder)))
            .Select(field => field.Path is ["labels", var label] ? $"labels.{label}" : field.Path[0])
            .Distinct()
            .ToList();
        entry.NoteIf(replaced.Count > 0, $"replaces the current value of {string.Join(", ", replaced)}");
        return body;
    }

    private bool ShowsImportedChecks(HoconObject page) => page.GetDescendants()
        .Where(field => field is { Path: ["groups", ..], Value: HoconScalar })
        .ToList() is { Count: > 0 } selectors
        && selectors.TrueForAll(field => field.Path is [_, _, _, "check"])
        && selectors.Exists(field => _entries[ChecksFile.Kind].GetValueOrDefault(((HoconScalar)field.Value).Text) is { IsSkipped: false });

    [GeneratedRegex("[^a-z0-9._]+")]
    private static partial Regex SeparatorRegex();
}
