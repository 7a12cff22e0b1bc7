using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>
/// Determines which stored entries an import may change. Checks have the label <see cref="OriginLabel"/>, and other entries have an
/// <see cref="ImportOrigin"/>. Version 0.2.0 stored no origins, so its entries are recognized by their content.
/// </summary>
internal sealed class ImportOwnership(ConfigService service, string format)
{
    public const string OriginLabel = "imported-from";

    private readonly Dictionary<string, Dictionary<string, ImportOrigin>> _originsByKind = [];
    private readonly Dictionary<string, ILookup<string, string>> _namesByKind = [];

    /// <summary>Returns the origins of the stored entries that may have been imported from this format, by name.</summary>
    public Dictionary<string, ImportOrigin> GetOrigins(string kind)
    {
        if (_originsByKind.TryGetValue(kind, out var origins))
        {
            return origins;
        }

        origins = new Dictionary<string, ImportOrigin>(StringComparer.Ordinal);
        foreach (var (name, entry) in service.Snapshot.GetAll(kind))
        {
            if ((ImportOrigin.Find(service.Snapshot, kind, name) ?? InferOrigin(entry)) is { } origin && origin.Format == format)
            {
                origins[name] = origin;
            }
        }

        return _originsByKind[kind] = origins;
    }

    /// <summary>Returns the names that earlier imports assigned to a title that has a hash.</summary>
    public IEnumerable<string> GetPreviousNames(string kind, ImportOrigin origin)
    {
        var origins = GetOrigins(kind);
        if (!_namesByKind.TryGetValue(kind, out var names))
        {
            names = origins.Where(entry => entry.Value.TitleHash.Length > 0).ToLookup(entry => entry.Value.TitleHash, entry => entry.Key);
            _namesByKind[kind] = names;
        }

        return names[origin.TitleHash].Where(name => origins[name] == origin);
    }

    /// <summary>
    /// Finds a board that was imported before origins were stored. Its name lacks the accented letters of its title, so it differs from
    /// the derived name.
    /// </summary>
    public string? FindBoardWithoutOrigin(HoconObject imported, ImportOrigin origin) =>
        GetPreviousNames(BoardFormat.Kind, origin with { SourceId = "" })
            .FirstOrDefault(name => HasSimilarPanels(imported, ConfigService.ReadBody(service.Snapshot.Find(BoardFormat.Kind, name)!)));

    /// <exception cref="ConfigError">A user or another source created the stored entry.</exception>
    public void EnsureOwned(PlannedEntry entry, HoconObject imported, HoconObject stored)
    {
        var kind = entry.Report.Kind;
        var origin = ImportOrigin.Find(service.Snapshot, kind, entry.Name);
        var isOwned = origin is null
            ? HasImportedContent(entry, imported, stored)
            : origin.Format == format && origin.SourceId == entry.Origin.SourceId;

        // Identical rules are adopted, so that a file can be renamed.
        if (isOwned || (kind == RulesDocument.RulesKey && IsSameRule(imported, stored, entry.OriginalQuery)))
        {
            return;
        }

        var owner = origin is null ? "was not imported" : $"was imported from {origin.Format} {origin.SourceId}".TrimEnd();
        var alternative = kind == BoardFormat.Kind ? "choose another name (CLI: --name)" : "rename one of them";
        throw entry.ReportConflict($"an entry that {owner} has this name; delete it, or {alternative}");
    }

    private static string GetText(HoconValue? body, params string[] path) =>
        ((body as HoconObject)?.FindAt([.. path]) as HoconScalar)?.Text ?? "";

    private static bool HasSameText(HoconObject imported, HoconObject stored, string key) =>
        GetText(stored, key) is { Length: > 0 } text && text == GetText(imported, key);

    private static bool IsSameRule(HoconObject imported, HoconObject stored, string originalQuery)
    {
        // Version 0.2.0 stored the expression without rewriting it.
        var values = GetValues(stored, GetText(stored, "query"));
        return values.SetEquals(GetValues(imported, GetText(imported, "query"))) || values.SetEquals(GetValues(imported, originalQuery));

        static HashSet<(string Path, string? Text)> GetValues(HoconObject rule, string query) =>
        [
            .. rule.GetDescendants().Where(field => PrometheusRuleConverter.ImportedKeys.Contains(field.Path[0]))
                .Select(field => (string.Join('.', field.Path), field.Path is ["query"] ? query : (field.Value as HoconScalar)?.Text)),
        ];
    }

    private static bool HasSimilarPanels(HoconObject imported, HoconObject stored)
    {
        var importedTitles = GetTitles(imported).ToHashSet();
        var storedTitles = GetTitles(stored).ToList();
        return storedTitles.Count(importedTitles.Contains) * 2 > storedTitles.Count;

        static IEnumerable<string> GetTitles(HoconObject board) =>
            (board.Find(["panels"]) as HoconArray)?.Items.Select(panel => GetText(panel, "title")) ?? [];
    }

    private ImportOrigin? InferOrigin(ConfigEntry entry)
    {
        if (entry.Kind is not (ChecksFile.Kind or BoardFormat.Kind))
        {
            return null;
        }

        var body = ConfigService.ReadBody(entry);
        var title = format == "gatus" ? $"{GetText(body, "group")} {GetText(body, "title")}" : GetText(body, "title");
        var source = entry.Kind == BoardFormat.Kind ? format : GetText(body, "labels", OriginLabel);
        return new ImportOrigin(source, "", ImportNames.GetTitleHash(title));
    }

    private bool HasImportedContent(PlannedEntry entry, HoconObject imported, HoconObject stored) => entry.Report.Kind switch
    {
        ChecksFile.Kind => GetText(stored, "labels", OriginLabel) == format,
        RulesDocument.MaintenanceKey => GetText(stored, "nodes", "labels", OriginLabel) == format,
        RulesDocument.ReceiversKey or RulesDocument.RoutesKey => HasImportedRoute(entry.Name),
        RulesDocument.RulesKey => GetText(stored, "query").Length > 0 && HasSameText(imported, stored, "text"),
        SharedKinds.StatusPages => HasSameText(imported, stored, "title") && ShowsImportedChecks(stored),
        BoardFormat.Kind => HasSameText(imported, stored, "title") && HasSimilarPanels(imported, stored),
        _ => false,
    };

    private bool HasImportedRoute(string name) => service.Snapshot.Find(RulesDocument.RoutesKey, name) is { } route
        && GetText(ConfigService.ReadBody(route), "match", "labels", ImportPlan.GetReceiverLabel(name)).Length > 0;

    private bool ShowsImportedChecks(HoconObject page)
    {
        var selectors = page.GetDescendants().Where(field => field is { Path: ["groups", ..], Value: HoconScalar }).ToList();
        return selectors.TrueForAll(field => field.Path is [_, _, _, "check"])
            && selectors.Exists(field => GetOrigins(ChecksFile.Kind).ContainsKey(((HoconScalar)field.Value).Text));
    }
}
