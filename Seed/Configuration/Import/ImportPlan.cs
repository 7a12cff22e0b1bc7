using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using static ClusterMonitor.Seed.Configuration.Import.ImportNames;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Assigns names to the entries of an import, and stores those that <see cref="ImportOwnership"/> allows as one change.</summary>
internal sealed class ImportPlan(ImportConfig request, ConfigService service)
{
    private const string OriginLabel = ImportOwnership.OriginLabel;
    private const string CatchAllRoute = "all-alerts";
    private const int MaxReceiversPerCheck = 32;

    /// <summary>The number of names of the maximum length that fit in one entry.</summary>
    private const int MaxChecksPerSchedule = 900;

    /// <summary>Leaves room for a title hash and the prefix of a receiver label within 63 characters.</summary>
    private const int MaxStemLength = 40;

    /// <summary>The kinds in dependency order, the limit per import, and the keys that a repeated import preserves.</summary>
    private static readonly (string Name, int MaxCount, string[] KeptKeys)[] Kinds =
    [
        (RulesDocument.ReceiversKey, 200, ["quiet", "zone", "timeout", "enabled"]),
        (RulesDocument.RoutesKey, 201, ["escalate", "repeat", "enabled"]),
        (ChecksFile.Kind, CheckReader.MaxChecks, ["from", "locations", "quorum", "runs-on"]),
        (SharedKinds.StatusPages, 100, ["logo"]),
        (RulesDocument.MaintenanceKey, 500, []),
        (RulesDocument.RulesKey, ConfigService.MaxEntriesPerKind, []),
        (BoardFormat.Kind, 1, []),
    ];

    private readonly Dictionary<string, OrderedDictionary<string, PlannedEntry>> _entries =
        Kinds.ToDictionary(kind => kind.Name, _ => new OrderedDictionary<string, PlannedEntry>(StringComparer.Ordinal));

    private readonly HashSet<(string Kind, string Name)> _preferredNames = [];
    private readonly List<string> _warnings = [];
    private readonly ImportOwnership _ownership = new(service, request.Format);
    private readonly string _prefix = request.Format == "uptime-kuma" ? "kuma" : request.Format;
    private Dictionary<(string Kind, string Name), string> _alternativeNames = [];

    public IReadOnlyList<ImportFile> Files => request.Files;

    public ImportFile File => request.Files is [var file] ? file : throw new UserError("import one file at a time");

    public string AppriseUrl => request.AppriseUrl;

    /// <summary>
    /// Creates the plan for checks and receivers. If one of them needs another name, the files are converted again, because entries refer
    /// to each other by name.
    /// </summary>
    public static ImportPlan Create(ImportConfig request, ConfigService service, Action<ImportPlan> convert)
    {
        var plan = new ImportPlan(request, service);
        convert(plan);

        // Schedules are compared last, because they contain the names of their checks.
        string[][] rounds = [[RulesDocument.ReceiversKey, ChecksFile.Kind], [RulesDocument.MaintenanceKey]];
        foreach (var kinds in rounds)
        {
            if (plan.FindAlternativeNames(kinds) is { Count: > 0 } names)
            {
                plan = new ImportPlan(request, service) { _alternativeNames = plan._alternativeNames.Concat(names).ToDictionary() };
                convert(plan);
            }
        }

        return plan;
    }

    public void Warn(string text) => _warnings.Add(PlannedEntry.Clean(text, 600));

    /// <param name="id">Distinguishes entries whose titles result in the same name.</param>
    public PlannedEntry AddCheck(string title, string id, string source)
    {
        var check = Add(ChecksFile.Kind, GetName(title, "check", id), title, id, source);
        check.GetBlock("labels")[OriginLabel] = request.Format;
        return check;
    }

    /// <summary>Adds a receiver, and a route that limits it to the checks that are passed to <see cref="Notify"/>.</summary>
    public PlannedEntry AddReceiver(string title, string id, string source)
    {
        var receiver = Add(RulesDocument.ReceiversKey, $"{_prefix}-{GetName(title, "receiver", id)}", title, id, source);
        var route = Add(new PlannedEntry(RulesDocument.RoutesKey, receiver.Name, source, receiver.Origin));
        route.GetBlock("match")["labels"] = new JsonObject { [GetReceiverLabel(receiver.Name)] = "yes" };
        route.Body["receivers"] = PlannedEntry.ToArray([receiver.Name]);
        route.Body["continue"] = true;
        route.Body["order"] = -1000;
        route.Body[RoutesKind.AddCatchAllKey] = false;
        route.Complete = () => Require(!receiver.IsSkipped, "its receiver was not imported");
        return receiver;
    }

    public static void Notify(PlannedEntry check, IEnumerable<PlannedEntry> receivers)
    {
        var list = receivers.Distinct().Take(MaxReceiversPerCheck + 1).ToList();
        Require(list.Count <= MaxReceiversPerCheck, $"more than {MaxReceiversPerCheck} notifications");
        foreach (var receiver in list)
        {
            check.GetBlock("labels")[GetReceiverLabel(receiver.Name)] = "yes";
        }

        check.Complete = () =>
        {
            foreach (var receiver in list)
            {
                check.NoteIf(
                    receiver.IsSkipped, $"its receiver {receiver.Name} was not imported; add a receiver and a route for this check");
            }
        };
    }

    /// <param name="checks">The affected checks, or null for all checks of this import.</param>
    public PlannedEntry AddMaintenance(string title, string id, string source, IEnumerable<PlannedEntry>? checks)
    {
        var schedule = Add(RulesDocument.MaintenanceKey, $"{_prefix}-{GetName(title, "maintenance", id)}", title, id, source);
        schedule.GetBlock("nodes")["labels"] = new JsonObject { [OriginLabel] = request.Format };
        if (checks is null && _entries[ChecksFile.Kind].Count > MaxChecksPerSchedule)
        {
            schedule.Note($"applies to every check from {request.Format}, because they are too many to list; narrow it with a label");
            return schedule;
        }

        var affected = (checks ?? _entries[ChecksFile.Kind].Values).Distinct().ToList();
        SelectChecks();
        schedule.Complete = () => Require(SelectChecks() > 0, "it applies to no imported check");
        return schedule;

        int SelectChecks()
        {
            var names = PlannedEntry.ToArray(affected.Where(check => !check.IsSkipped).Select(check => check.Name));
            schedule.GetBlock("nodes")["name"] = names;
            return names.Count;
        }
    }

    public PlannedEntry AddStatusPage(string slug, string id, string source) =>
        Add(SharedKinds.StatusPages, ToSlug(slug.Replace('.', '-'), "page", maxLength: 50), slug, id, source);

    /// <summary>Adds a rule or board. Its name, status and change are reported in <see cref="ConvertedEntry.Entry"/>.</summary>
    public void AddConverted(ConvertedEntry converted)
    {
        var report = converted.Entry;
        var origin = new ImportOrigin(request.Format, PlannedEntry.Clean(converted.SourceId, 300), GetTitleHash(converted.Title));

        // A non-Latin alert name is converted to hyphens. Such a name is kept only if 0.2.0 has already stored it.
        if (report.Name.StartsWith('-') && origin.TitleHash.Length > 0 && service.Snapshot.Find(report.Kind, report.Name) is null)
        {
            report.Name = $"rule-{origin.TitleHash}";
        }

        if (report.Kind != BoardFormat.Kind || request.Name.Length == 0)
        {
            if (report.Kind == BoardFormat.Kind && converted.Body is { } board)
            {
                report.Name = _ownership.FindBoardWithoutOrigin(board, origin) ?? report.Name;
            }

            report.Name = GetUniqueName(report.Kind, report.Name, "2", origin);
        }

        var originalQuery = converted.Queries is [var query] ? query.Original : "";
        Add(new PlannedEntry(report, origin) { ConvertedBody = converted.Body, OriginalQuery = originalQuery });
    }

    public ImportReport Apply(Caller caller)
    {
        PreserveDefaultRouting();
        var planned = Kinds.SelectMany(kind => _entries[kind.Name].Values).ToList();
        var valid = planned.FindAll(entry => !entry.IsSkipped);
        WarnAboutObsoleteChecks();
        var (_, warnings) = service.PutAll(
            [.. valid.Select(entry => (entry.Report.Kind, CreateBatchEntry(entry)))], request.DryRun, request.User, caller);
        foreach (var entry in planned.Where(entry => entry.IsSkipped))
        {
            entry.Report.Notes.Clear();
        }

        // The route of a skipped receiver has no counterpart in the file.
        planned.RemoveAll(entry => entry.Report.Kind == RulesDocument.RoutesKey
            && _entries[RulesDocument.ReceiversKey].GetValueOrDefault(entry.Name) is { IsSkipped: true });
        return new ImportReport { Entries = { planned.Select(entry => entry.Report) }, Warnings = { _warnings, warnings } };
    }

    public static string GetReceiverLabel(string receiver) => $"notify-{receiver}";

    private static void Require(bool condition, string reason)
    {
        if (!condition)
        {
            throw SourceRecord.Unsupported(reason);
        }
    }

    private static HoconObject Parse(ConfigItem item) => HoconReader.Read(item.Body, item.Name);

    /// <summary>Reports only the keys, because their values can be secret.</summary>
    private static void NoteChanges(PlannedEntry entry, HoconObject imported, HoconObject stored)
    {
        var targets = ImportIdentity.GetDifferences(entry.Report.Kind, imported, stored);
        entry.NoteIf(targets.Count > 0, $"changes {string.Join(", ", targets)}; to keep both entries, import without --replace");

        var replaced = ImportIdentity.GetDifferingKeys(stored, imported).Except(targets).ToList();
        entry.NoteIf(replaced.Count > 0, $"replaces the current value of {string.Join(", ", replaced)}; reapply any manual changes");
    }

    private PlannedEntry Add(string kind, string name, string title, string id, string source)
    {
        var origin = new ImportOrigin(request.Format, "", GetTitleHash(title));
        var preferred = GetUniqueName(kind, name, id, origin);
        _preferredNames.Add((kind, preferred));
        name = _alternativeNames.GetValueOrDefault((kind, preferred), preferred);
        var entry = Add(new PlannedEntry(kind, name, source, origin));
        entry.NoteIf(
            name != preferred && service.Snapshot.Find(kind, name) is null,
            request.Replace
                ? $"added beside {preferred}, because several different entries share that name; delete the one that it replaces"
                : $"added beside {preferred}, which differs from it; if that entry is obsolete, delete it");
        return entry;
    }

    /// <summary>Returns a new name for each entry that would replace a different imported entry.</summary>
    private Dictionary<(string Kind, string Name), string> FindAlternativeNames(string[] kinds)
    {
        var names = new Dictionary<(string Kind, string Name), string>();
        foreach (var kind in kinds)
        {
            var planned = _entries[kind];
            var imported = _ownership.GetOrigins(kind);
            foreach (var entry in planned.Values.Where(entry => !entry.IsSkipped && imported.ContainsKey(entry.Name)))
            {
                if (ImportIdentity.ChooseName(entry, request.Replace, FindStored, planned.ContainsKey) is var name && name != entry.Name)
                {
                    names[(kind, entry.Name)] = name;
                }
            }

            HoconObject? FindStored(string name) => service.Snapshot.Find(kind, name) is { } stored ? ConfigService.ReadBody(stored) : null;
        }

        return names;
    }

    private PlannedEntry Add(PlannedEntry entry)
    {
        var kind = entry.Report.Kind;
        var maxCount = Array.Find(Kinds, known => known.Name == kind).MaxCount;
        if (_entries[kind].Count == maxCount)
        {
            throw new UserError($"{Files[0].Name}: too many {kind} (max {maxCount:N0})");
        }

        _entries[kind].Add(entry.Name, entry);
        return entry;
    }

    /// <summary>Prefers the name from an earlier import, and avoids the names that earlier imports assigned to other titles.</summary>
    private string GetUniqueName(string kind, string name, string id, ImportOrigin origin)
    {
        var planned = _entries[kind];
        var stored = _ownership.GetOrigins(kind);
        if (stored.GetValueOrDefault(name) == origin && IsAvailable(name))
        {
            return name;
        }

        if (_ownership.GetPreviousNames(kind, origin).FirstOrDefault(IsAvailable) is { } previous)
        {
            return previous;
        }

        if (IsAvailable(name))
        {
            return name;
        }

        var stem = name[..Math.Min(name.Length, MaxStemLength)];
        var unique = IsPlanned(name) || origin.TitleHash.Length == 0
            ? $"{name}-{ToSlug(id, "0", maxLength: 6)}"
            : $"{stem}-{origin.TitleHash}";
        for (var suffix = planned.Count; !IsAvailable(unique); suffix++)
        {
            unique = $"{name}-{suffix}";
        }

        return unique;

        bool IsPlanned(string candidate) => planned.ContainsKey(candidate) || _preferredNames.Contains((kind, candidate));

        bool IsAvailable(string candidate) =>
            !IsPlanned(candidate) && (!stored.TryGetValue(candidate, out var other) || other.TitleHash == origin.TitleHash);
    }

    private void WarnAboutObsoleteChecks()
    {
        var obsolete = _ownership.GetOrigins(ChecksFile.Kind).Keys
            .Where(name => _entries[ChecksFile.Kind].GetValueOrDefault(name) is not { IsSkipped: false })
            .ToList();
        if (obsolete.Count > 0)
        {
            Warn($"previously imported checks that are not in this import ({obsolete.Count}) are kept; remove any that are obsolete: "
                + string.Join(", ", obsolete));
        }
    }

    /// <summary>Without routes, every receiver gets every alert. The first imported route would end that.</summary>
    private void PreserveDefaultRouting()
    {
        var imported = _entries[RulesDocument.ReceiversKey];
        if (imported.Values.All(receiver => receiver.IsSkipped)
            || service.List(RulesDocument.RoutesKey).Items.Any(route => Parse(route).IsEnabled()))
        {
            return;
        }

        Warn("the imported receivers get only the alerts of their checks; to send them the alerts of nodes too, add a route");
        var existing = service.List(RulesDocument.ReceiversKey).Items.Select(item => item.Name)
            .Where(name => !imported.ContainsKey(name) || !_ownership.GetOrigins(RulesDocument.ReceiversKey).ContainsKey(name))
            .ToList();
        if (existing.Count > 0)
        {
            var name = service.Find(RulesDocument.RoutesKey, CatchAllRoute) is null ? CatchAllRoute : $"{_prefix}-{CatchAllRoute}";
            var route = Add(RulesDocument.RoutesKey, name, name, "0", Files[0].Name);
            route.Body["receivers"] = PlannedEntry.ToArray(existing);
            route.Body["order"] = 1000;
            route.Note("added so that the existing receivers still get every alert; edit it to limit their alerts");
        }
    }

    private BatchEntry CreateBatchEntry(PlannedEntry entry) => new(entry.Name, current => GetBody(entry, current))
    {
        Origin = entry.Report.Kind == ChecksFile.Kind ? null : entry.Origin,
        OnPrepared = outcome =>
        {
            entry.Skip(outcome.Error ?? "");
            entry.Report.Change = outcome.Change;
            if (entry.Report.Status != ImportStatus.Conflict)
            {
                entry.Report.Status = entry.IsSkipped ? ImportStatus.Unsupported : ImportStatus.Working;
            }

            foreach (var warning in outcome.Warnings.Where(text => text.StartsWith(RoutesKind.UnreachablePrefix, StringComparison.Ordinal)))
            {
                entry.Note(warning);
            }
        },
    };

    private HoconObject GetBody(PlannedEntry entry, Lazy<ConfigItem?> currentItem)
    {
        entry.Complete?.Invoke();
        var body = entry.ToHocon();
        var kind = entry.Report.Kind;
        if (kind == ChecksFile.Kind && service.Snapshot.Find(kind, entry.Name) is { } check && check.Body == ConfigJson.Serialize(body))
        {
            // An identical check has the origin label, and no keys to keep or report.
            return body;
        }

        if (currentItem.Value is not { } current)
        {
            return body;
        }

        var stored = Parse(current);
        if (current.Source == ConfigItemSource.Default)
        {
            throw entry.ReportConflict("a built-in entry has this name; choose another name");
        }

        _ownership.EnsureOwned(entry, body, stored);
        if (kind == RulesDocument.RulesKey)
        {
            return ImportIdentity.MergeRule(entry, body, stored, request.Replace);
        }

        var keptKeys = Array.Find(Kinds, known => known.Name == kind).KeptKeys;
        body = new HoconObject([.. body.Fields, .. stored.Fields.Where(field => keptKeys.Contains(field.Key))], default);

        // The current item is redacted, which would hide a changed secret such as a webhook URL.
        NoteChanges(entry, body, service.Snapshot.Find(kind, entry.Name) is { } unredacted ? ConfigService.ReadBody(unredacted) : stored);
        return body;
    }
}
