using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <param name="Entry">The line of the report. Its reason is set if the rule cannot be converted.</param>
/// <param name="Body">The settings of the rule, or null if it cannot be converted.</param>
internal sealed record ConvertedEntry(ImportedEntry Entry, HoconObject? Body)
{
    /// <summary>Gets the title or alert name in the file.</summary>
    public required string Title { get; init; }

    /// <summary>Gets the ID of the dashboard or rule group. Only an import with the same ID can update the entry.</summary>
    public required string SourceId { get; init; }

    public IReadOnlyList<RewrittenQuery> Queries { get; init; } = [];

    /// <summary>Gets the labels that legends and variables use. The query is null for a variable without a series filter.</summary>
    public IReadOnlyList<(string Label, RewrittenQuery? Query)> DisplayedLabels { get; init; } = [];
}

/// <summary>Converts Prometheus rule files, and PrometheusRule resources of Kubernetes, to query rules.</summary>
internal sealed partial class PrometheusRuleConverter(QueryRewriter rewriter)
{
    /// <summary>The keys that an import sets. Other keys of an imported rule belong to the user.</summary>
    public static readonly ImmutableArray<string> ImportedKeys = ["query", "for", "clear-for", "severity", "labels", "text"];

    private const string OmittedActionNote = "unsupported template actions were omitted; review the text of the rule";
    private const int MaxRules = 5_000;
    private const int MaxLabels = 100;

    /// <summary>Limits the converted text, because aliases can repeat a large value in every rule.</summary>
    private static long MaxTotalLength => ImportBudget.LimitTextLength(8 << 20);

    /// <summary>Leaves room for a suffix that makes the name unique.</summary>
    private const int MaxNameLength = 50;

    private static readonly string[] RuleKeys = ["alert", "record", "expr", "for", "keep_firing_for", "labels", "annotations"];
    private static readonly string[] IgnoredGroupKeys = ["interval", "query_offset", "limit"];
    private static readonly string[] TextAnnotations = ["summary", "description", "message"];

    private readonly List<ConvertedEntry> _entries = [];
    private readonly HashSet<string> _names = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, int> _duplicateCounts = new(StringComparer.OrdinalIgnoreCase);
    private long _totalLength;

    /// <exception cref="UserError">A file is not a rule file, or the files exceed a limit.</exception>
    public static List<ConvertedEntry> Convert(IEnumerable<ImportFile> files, JobMap jobs)
    {
        var rules = ReadRules(files);
        var converter = new PrometheusRuleConverter(new QueryRewriter(jobs, GetRecordingRules(rules)));
        foreach (var (file, group, rule) in rules)
        {
            converter.Add(file, group, rule);
        }

        return converter._entries;
    }

    /// <inheritdoc cref="Convert" path="/exception"/>
    public static IEnumerable<RecordingRule> ReadRecordingRules(IEnumerable<ImportFile> files) => GetRecordingRules(ReadRules(files));

    /// <summary>Converts a Go template to a text template. Actions that have no equivalent are omitted and added to the notes.</summary>
    public static string ConvertTemplate(string template, ICollection<string> notes)
    {
        var text = new StringBuilder();
        var parts = ActionRegex().Split(template);
        var depth = 0;
        for (var i = 0; i < parts.Length; i += 2)
        {
            var action = i + 1 < parts.Length ? parts[i + 1] : "";
            var literal = i > 0 && parts[i - 1].EndsWith('-') ? parts[i].TrimStart() : parts[i];
            if (action.StartsWith('-'))
            {
                literal = literal.TrimEnd();
            }

            action = action.Trim('-').Trim();

            // A block is omitted with its content, because it is not known which branch applies.
            if (depth == 0)
            {
                text.Append(new StringBuilder(literal).Replace("{", "{{").Replace("}", "}}")).Append(ConvertAction(action, notes));
            }

            if (BlockRegex().IsMatch(action))
            {
                depth++;
            }
            else if (action == "end")
            {
                depth = Math.Max(depth - 1, 0);
            }
        }

        return string.Join(' ', text.ToString().Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
    }

    private static List<SourceRule> ReadRules(IEnumerable<ImportFile> files)
    {
        List<SourceRule> rules = [];
        var budget = ImportBudget.ForCurrentHeap();
        foreach (var file in files)
        {
            var documents = YamlTree.Parse(file.Name, file.Text, budget).Select(root => root["spec"] ?? root)
                .Where(root => root.Fields?.ContainsKey("groups") ?? false).ToList();
            if (documents.Count == 0)
            {
                throw new UserError($"{file.Name}: not a Prometheus rule file; expected a top-level \"groups\" list");
            }

            foreach (var group in documents.SelectMany(root => GetList(file, root, "groups")))
            {
                foreach (var rule in GetList(file, group, "rules"))
                {
                    rules.Add(new SourceRule(file, group, rule));
                    if (rules.Count > MaxRules)
                    {
                        throw new UserError($"{file.Name}:{rule.Line}: more than {MaxRules:N0} rules; import fewer files");
                    }
                }
            }
        }

        return rules;
    }

    private static IEnumerable<RecordingRule> GetRecordingRules(List<SourceRule> rules)
    {
        foreach (var (_, group, rule) in rules)
        {
            if (rule["record"]?.Text is not { Length: > 0 } name || FindError(rule) is not null || !IsTextMap(group["labels"]))
            {
                continue;
            }

            var labels = new SortedDictionary<string, string>(StringComparer.Ordinal);
            foreach (var (key, value) in (group["labels"]?.Fields ?? []).Concat(rule["labels"]?.Fields ?? []))
            {
                labels[key] = value.Text!;
            }

            yield return new RecordingRule(name, rule["expr"]!.Text!, labels, ConvertDuration(group["interval"]) ?? "1m");
        }
    }

    private static string ConvertAction(string action, ICollection<string> notes)
    {
        if (action.Length == 0 || action.StartsWith("/*", StringComparison.Ordinal))
        {
            return "";
        }

        var operands = OperandRegex().Matches(action);
        if (operands.Count == 0 || BlockRegex().IsMatch(action) || UnsupportedActionRegex().IsMatch(action))
        {
            if (!notes.Contains(OmittedActionNote))
            {
                notes.Add(OmittedActionNote);
            }

            return "";
        }

        var isPercentage = action.Contains("humanizePercentage", StringComparison.Ordinal);
        var unit = action.Contains("humanizeDuration", StringComparison.Ordinal) ? "s" : "";
        return string.Join(' ', operands.Select(operand => ConvertOperand(operand.Groups))) + unit;

        string ConvertOperand(GroupCollection groups) =>
            groups["seconds"].Success ? groups["seconds"].Value
            : groups["value"].Success ? isPercentage ? "{percent}" : "{value}"
            : groups["label"].Success ? $"{{labels.{groups["label"].Value}}}"
            : "{labels}";
    }

    private static List<YamlValue> GetList(ImportFile file, YamlValue parent, string key)
    {
        if (parent.Fields is null)
        {
            throw new UserError($"{file.Name}:{parent.Line}: expected a mapping with a \"{key}\" list");
        }

        if (parent[key] is { } value)
        {
            return value.Items ?? throw new UserError($"{file.Name}:{value.Line}: \"{key}\" must be a list");
        }

        if (parent.Fields.ContainsKey(key)
            || parent.Fields.Keys.All(other => other is "name" or "labels" || IgnoredGroupKeys.Contains(other)))
        {
            return [];
        }

        throw new UserError($"{file.Name}:{parent.Line}: missing \"{key}\" list");
    }

    private static string? FindError(YamlValue rule) =>
        rule["record"] is not null && rule["alert"] is not null ? "a rule cannot have both \"alert\" and \"record\""
        : (rule["alert"] ?? rule["record"])?.Text is null || rule["expr"]?.Text is null
            ? "a rule requires \"expr\" and either \"alert\" or \"record\""
        : rule.Fields!.Keys.FirstOrDefault(key => !RuleKeys.Contains(key)) is { } unknown
            ? $"unknown key \"{FreeTextTruncator.Truncate(unknown)}\"{SpellingSuggester.FormatHint(unknown, RuleKeys)}"
        : Array.Find(["for", "keep_firing_for"], key => rule[key] is { } value && ConvertDuration(value) is null) is { } duration
            ? $"\"{duration}\" must be a duration, such as 5m or 1h30m"
        : Array.Find(["labels", "annotations"], key => !IsTextMap(rule[key])) is { } map
            ? $"\"{map}\" must map up to {MaxLabels} names to text"
        : null;

    private static bool IsTextMap(YamlValue? map) =>
        map is null || (map.Fields is { Count: <= MaxLabels } fields && fields.Values.All(value => value.Text is not null));

    private static string? ConvertDuration(YamlValue? value) =>
        value?.Text is not { } text || !PromQLDuration.TryParse(text, out var ms) ? null
        : ms % 3_600_000 == 0 && ms > 0 ? $"{ms / 3_600_000}h"
        : ms % 60_000 == 0 && ms > 0 ? $"{ms / 60_000}m"
        : ms % 1000 == 0 ? $"{ms / 1000}s"
        : $"{ms}ms";

    private static string? ConvertSeverity(string label) => label.ToUpperInvariant() switch
    {
        "CRITICAL" or "PAGE" or "ERROR" or "FATAL" or "EMERGENCY" or "HIGH" => "critical",
        "WARNING" or "WARN" or "TICKET" or "MEDIUM" or "" => "warning",
        "INFO" or "NONE" or "LOW" => "info",
        _ => null,
    };

    private static string GetIgnoredKeyNote(string key) => $"\"{key}\" of the group is ignored; " + key switch
    {
        "interval" => "rules are evaluated every 10 s, so set \"for\" to ignore short conditions",
        "query_offset" => "add an offset to the selectors if their data arrives late",
        _ => "use topk to limit the number of alerts",
    };

    private static HoconValue Quote(string text) => new HoconScalar(text, quoted: true, default);

    private void Add(ImportFile file, YamlValue group, YamlValue rule)
    {
        var name = FreeTextTruncator.Truncate((rule["alert"] ?? rule["record"])?.Text ?? "");
        var entry = new ImportedEntry { Kind = RulesDocument.RulesKey, Name = name, Source = $"{file.Name}:{rule.Line}" };
        entry.Reason = FindError(rule) ?? (IsTextMap(group["labels"]) ? "" : "the labels of the group must map names to text");
        var query = entry.Reason.Length > 0 ? null : RewriteQuery(rule, entry);
        HoconObject? body = null;
        if (query is not null && rule["record"] is not null)
        {
            entry.Status = ImportStatus.Inlined;
        }
        else if (query is not null)
        {
            body = ConvertRule(group, rule, entry, query.Text);
        }

        _entries.Add(new ConvertedEntry(entry, body)
        {
            Queries = query is null ? [] : [query],
            Title = PlannedEntry.Clean(rule["alert"]?.Text ?? "", 300),
            SourceId = $"{Path.GetFileName(file.Name)}, group {FreeTextTruncator.Truncate(group["name"]?.Text ?? "")}",
        });
        if (_totalLength > MaxTotalLength)
        {
            throw new UserError($"{entry.Source}: more than {MaxTotalLength >> 20} MiB of text; import fewer files");
        }
    }

    /// <summary>Returns null and sets the reason of the entry if the expression is not supported.</summary>
    private RewrittenQuery? RewriteQuery(YamlValue rule, ImportedEntry entry)
    {
        var expression = rule["expr"]!.Text!.Trim();
        _totalLength += expression.Length;
        try
        {
            var query = rewriter.Rewrite(expression);
            if (query.Subqueries is not [var name, ..] || rule["record"] is not null)
            {
                return query;
            }

            entry.Reason = $"a range selector on recording rule {FreeTextTruncator.Truncate(name)} requires a subquery, "
                + "which rules do not support; apply the range to the underlying metrics";
        }
        catch (PromQLException e)
        {
            entry.Reason = e.Position < 0 ? $"expr: {e.Message}" : $"expr: {e.Message} (at character {e.Position + 1})";
        }

        return null;
    }

    private HoconObject ConvertRule(YamlValue group, YamlValue rule, ImportedEntry entry, string query)
    {
        // Annotations such as runbook_url become labels, so that they reach the receivers whole.
        var labels = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var annotations = rule["annotations"]?.Fields ?? [];
        List<string> texts = [.. TextAnnotations.Select(key => annotations.GetValueOrDefault(key)?.Text).OfType<string>()];
        var others = annotations.Where(annotation => !TextAnnotations.Contains(annotation.Key));
        foreach (var (key, value) in others.Concat(group["labels"]?.Fields ?? []).Concat(rule["labels"]?.Fields ?? []))
        {
            _totalLength += key.Length + value.Text!.Length;
            if (value.Text.Contains("{{", StringComparison.Ordinal))
            {
                texts.Add($"{key}: {value.Text}");
                entry.Notes.Add($"\"{FreeTextTruncator.Truncate(key)}\" is a template, so it was added to the text instead of the labels");
            }
            else
            {
                labels[key] = value.Text;
            }
        }

        var severity = ConvertSeverity(labels.GetValueOrDefault("severity", ""));
        if (severity is null)
        {
            var label = FreeTextTruncator.Truncate(labels["severity"]);
            entry.Notes.Add($"unknown severity \"{label}\" was imported as warning; use critical, warning or info");
        }
        else
        {
            labels.Remove("severity");
        }

        entry.Notes.Add(IgnoredGroupKeys.Where(key => group[key] is not null).Select(GetIgnoredKeyNote));
        entry.Name = GetUniqueName(rule["alert"]!.Text!, severity ?? "warning");
        _totalLength += texts.Sum(text => (long)text.Length);
        var text = string.Join(" - ", texts.Select(t => _totalLength > MaxTotalLength ? "" : ConvertTemplate(t, entry.Notes)).Except([""]));
        var labelBlock = new HoconObject([.. labels.Select(label => KeyValuePair.Create(label.Key, Quote(label.Value)))], default);
        (string Key, HoconValue? Value)[] fields =
        [
            ("query", Quote(query)),
            ("for", ConvertDuration(rule["for"]) is { } duration ? Quote(duration) : null),
            ("clear-for", ConvertDuration(rule["keep_firing_for"]) is { } delay ? Quote(delay) : null),
            ("severity", Quote(severity ?? "warning")),
            ("labels", labels.Count > 0 ? labelBlock : null),
            ("text", text.Length > 0 ? Quote(text) : null),
        ];
        return new HoconObject([.. fields.Where(f => f.Value is not null).Select(f => KeyValuePair.Create(f.Key, f.Value!))], default);
    }

    /// <summary>Prometheus allows the same name for several rules, which is common for one alert with two severities.</summary>
    private string GetUniqueName(string alert, string severity)
    {
        var name = string.Concat(alert.Trim().Take(MaxNameLength).Select(c => char.IsAsciiLetterOrDigit(c) || c is '_' ? c : '-'));
        var unique = _names.Contains(name) ? $"{name}-{severity}" : name;
        while (!_names.Add(unique))
        {
            unique = $"{name}-{_duplicateCounts[name] = _duplicateCounts.GetValueOrDefault(name, 1) + 1}";
        }

        return unique;
    }

    [GeneratedRegex(@"\{\{(.*?)\}\}", RegexOptions.Singleline | RegexOptions.NonBacktracking)]
    private static partial Regex ActionRegex();

    [GeneratedRegex(@"^(?:if|range|with|define|block)\b")]
    private static partial Regex BlockRegex();

    /// <summary>Matches an assignment, which prints nothing, and a query, which prints other series than that of the alert.</summary>
    [GeneratedRegex(@"^\$\w+\s*:?=|(?:^|[\s(|])query\b", RegexOptions.NonBacktracking)]
    private static partial Regex UnsupportedActionRegex();

    [GeneratedRegex(
        @"(?:^|[\s(])(?:(?:\$labels|\$?\.Labels)\b(?:(?:\.|\s+"")(?<label>\w+))?|(?<value>\$value|\$?\.Value)\b)"
            + @"|^""?(?<seconds>\d+)""?\s*\|\s*humanizeDuration",
        RegexOptions.NonBacktracking)]
    private static partial Regex OperandRegex();

    private sealed record SourceRule(ImportFile File, YamlValue Group, YamlValue Rule);
}
