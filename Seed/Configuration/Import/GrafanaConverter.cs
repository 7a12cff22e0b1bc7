using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Boards;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Converts the JSON model of a Grafana dashboard to a board, and records every feature that is dropped.</summary>
internal sealed partial class GrafanaConverter
{
    private const int MaxNameLength = 63;
    private const int MaxListedPlaces = 5;

    /// <summary>Limits the total size of the library panels, because a file can refer to the same one many times.</summary>
    private const int MaxLibraryBytes = 2 << 20;

    private const string Appearance = "colors, line styles, decimals, legend options, panel heights and the default time range";

    private readonly OrderedDictionary<string, List<string>> _dropped = [];
    private readonly SortedSet<string> _metrics = new(StringComparer.Ordinal);
    private readonly HashSet<string> _multipleVariables = new(StringComparer.Ordinal);
    private readonly HashSet<string> _patternVariables = new(StringComparer.Ordinal);

    /// <summary>The constants and data source types of a file that was exported for sharing, by the name of the input.</summary>
    private readonly Dictionary<string, string> _inputs = new(StringComparer.Ordinal);

    private readonly Dictionary<string, JsonElement> _library = new(StringComparer.Ordinal);
    private QueryTemplate _samples = QueryTemplate.CreateSamples([]);
    private long _libraryBytes;

    /// <param name="name">The name of the board, or an empty string to derive it from the title.</param>
    /// <returns>The board, and the metrics that its queries name.</returns>
    /// <exception cref="UserError">The file is not a Grafana dashboard.</exception>
    public static (ConvertedEntry Board, IReadOnlySet<string> Metrics) Convert(ImportFile file, string name)
    {
        try
        {
            using var document = JsonDocument.Parse(file.Text.TrimStart('\uFEFF'));
            var root = document.RootElement;
            var dashboard = new[] { root.At("dashboard"), root.At("spec"), root }
                .FirstOrDefault(json => json.At("panels").Items().Count + json.At("rows").Items().Count > 0);
            var converter = new GrafanaConverter();
            return dashboard.ValueKind == JsonValueKind.Object
                ? (converter.ConvertDashboard(dashboard, file.Name, name), converter._metrics)
                : throw new UserError($"{file.Name} has no panels; export the dashboard from Grafana as JSON in the classic format");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new UserError($"{file.Name}:{(e as JsonException)?.LineNumber + 1 ?? 1}: the file is not valid JSON", e);
        }
    }

    public static JsonArray ToArray(IEnumerable<string> items) => [.. items.Select(item => (JsonNode)item)];

    /// <summary>Rewrites the <c>[[name]]</c> syntax of old dashboards.</summary>
    private static string Normalize(string text) => LegacyVariable().Replace(text, "$${$1}").Trim();

    private static HoconObject ToHocon(JsonObject json) => (HoconObject)ConfigJson.ToHocon(JsonElement.Parse(json.ToJsonString()));

    /// <summary>The rows of old dashboards become headings only if any of them is shown, as in Grafana's DashboardMigrator.</summary>
    private static List<JsonElement> GetPanels(JsonElement dashboard)
    {
        var rows = dashboard.At("rows").Items();
        var showsRows = rows.Exists(row => row.At("showTitle").IsTrue() || row.At("collapse").IsTrue() || row.At("repeat").Text() != "");
        return
        [
            .. GetChildren(dashboard).SelectMany(panel => GetChildren(panel).Prepend(panel)),
            .. rows.Where(IsOriginal).SelectMany(row => showsRows ? GetChildren(row).Prepend(row) : GetChildren(row)),
        ];

        static IEnumerable<JsonElement> GetChildren(JsonElement parent) => parent.At("panels").Items().Where(IsOriginal)
            .OrderBy(panel => panel.At("gridPos", "y").Number()).ThenBy(panel => panel.At("gridPos", "x").Number());

        // Old versions saved the copies of repeated panels, and Grafana removes them (cleanUpRepeats in DashboardModel.ts).
        static bool IsOriginal(JsonElement item) => (item.At("repeatPanelId").Number() ?? item.At("repeatRowId").Number() ?? 0) == 0
            || (item.At("repeat").Text() != "" && !item.At("repeatedByRow").IsTrue());
    }

    [GeneratedRegex(@"(?<!\\),")]
    private static partial Regex OptionSeparator();

    [GeneratedRegex(@"\[\[(\w+(?::\w+)?)\]\]")]
    private static partial Regex LegacyVariable();

    [GeneratedRegex(@"\{\{\s*(\w+)\s*\}\}")]
    private static partial Regex LegendLabel();

    [GeneratedRegex(@"\Alabel_values\s*\((?:(?<from>.*),)?\s*(?<label>\w+)\s*\)\z", RegexOptions.Singleline | RegexOptions.NonBacktracking)]
    private static partial Regex LabelValues();

    /// <summary>Matches a comparison with <c>=</c> or <c>!=</c>, which cannot match several values.</summary>
    [GeneratedRegex(@"\w\s*!?=\s*(?:""[^""]*""|'[^']*')")]
    private static partial Regex LiteralMatcher();

    [GeneratedRegex(@"[=!]~\s*(?:""[^""]*""|'[^']*')")]
    private static partial Regex RegexMatcher();

    /// <summary>Matches a variable that is not the whole content of a string.</summary>
    [GeneratedRegex(@"(?<![""'])(?>\$(?:(?<name>\w+)|\{(?<name>\w+)(?::regex)?\}))"
        + @"|(?>\$(?:(?<name>\w+)|\{(?<name>\w+)(?::regex)?\}))(?![""'])")]
    private static partial Regex EmbeddedVariable();

    [GeneratedRegex("[^a-z0-9]+")]
    private static partial Regex NameSeparator();

    private ConvertedEntry ConvertDashboard(JsonElement dashboard, string source, string name)
    {
        var title = dashboard.At("title").Text() is { Length: > 0 } text ? text : Path.GetFileNameWithoutExtension(source);
        var slug = NameSeparator().Replace(title.ToLowerInvariant(), "-").Trim('-');
        slug = slug.Length > 0 ? slug[..Math.Min(slug.Length, MaxNameLength)].TrimEnd('-') : "grafana";
        if (name.Length == 0)
        {
            name = new BoardsKind().DefaultEntries.ContainsKey(slug) ? $"{slug}-grafana" : slug;
        }

        var variables = new JsonObject();
        ReadExportedResources(dashboard);
        var sources = GetPanels(dashboard).ConvertAll(panel => (Panel: ResolveLibraryPanel(panel), Position: panel));
        var literals = sources.SelectMany(item => GrafanaPanel.GetTargets(item.Panel)).Select(t => Normalize(t.At("expr").Text()))
            .Concat(dashboard.At("templating", "list").Items().Select(GetQuery))
            .SelectMany(expression => LiteralMatcher().Matches(expression))
            .SelectMany(matcher => GrafanaVariables.FindNames(matcher.Value)).ToHashSet(StringComparer.Ordinal);
        foreach (var variable in GrafanaVariables.SortByDependency(dashboard.At("templating", "list").Items(), GetQuery))
        {
            AddVariable(variables, variable, literals);
        }

        foreach (var link in dashboard.At("links").Items())
        {
            DropIf(true, "links", $"{link.At("title").Text()} {link.At("url").Text()}".Trim() is { Length: > 0 } label ? label : title);
        }

        DropIf(dashboard.At("annotations", "list").Items().Exists(a => a.At("builtIn").Number() != 1), "annotations", "the dashboard");
        var panels = new JsonArray([.. sources.Select(item => ConvertPanel(item.Panel, item.Position)).OfType<JsonNode>()]);
        var entry = new ImportedEntry
        {
            Kind = BoardFormat.Kind,
            Name = name,
            Source = source,
            Notes = { _dropped.Select(feature => $"dropped {feature.Key}: {FormatPlaces(feature.Value)}"), $"dropped {Appearance}" },
        };
        var isEmpty = panels.All(panel => (string?)panel!["type"] == BoardFormat.Heading);
        entry.Reason = isEmpty ? "none of its panels can be imported" : "";
        var board = new JsonObject { ["title"] = title, ["variables"] = variables, ["panels"] = panels };
        return new ConvertedEntry(entry, isEmpty ? null : ToHocon(board))
        {
            Title = title,
            SourceId = dashboard.At("uid").Text() is { Length: > 0 } uid ? uid : title,
        };

        static string FormatPlaces(List<string> places) => string.Join(", ", places.Distinct().Take(MaxListedPlaces))
            + (places.Distinct().Count() - MaxListedPlaces is > 0 and var rest ? $" and {rest} more" : "");
    }

    /// <summary>An export for sharing moves constants to <c>__inputs</c> and library panels to <c>__elements</c>.</summary>
    private void ReadExportedResources(JsonElement dashboard)
    {
        foreach (var input in dashboard.At("__inputs").Items())
        {
            _inputs[input.At("name").Text()] = input.At(input.At("type").Text() == "constant" ? "value" : "pluginId").Text();
        }

        foreach (var variable in dashboard.At("templating", "list").Items().Where(item => item.At("type").Text() == "datasource"))
        {
            _inputs[variable.At("name").Text()] = variable.At("query").Text();
        }

        var elements = dashboard.At("__elements");
        foreach (var element in elements.Items().Concat(elements.Properties().Select(property => property.Value)))
        {
            _library[element.At("uid").Text()] = element.At("model");
        }
    }

    private JsonElement ResolveLibraryPanel(JsonElement panel) =>
        panel.At("libraryPanel", "uid").Text() is { Length: > 0 } uid
            && _library.GetValueOrDefault(uid) is { ValueKind: JsonValueKind.Object } model
            && (_libraryBytes += JsonMarshal.GetRawUtf8Value(model).Length) <= MaxLibraryBytes
            ? model
            : panel;

    private string ResolveInput(string text) => text is ['$', ..] ? _inputs.GetValueOrDefault(text.Trim('$', '{', '}'), text) : text;

    private string GetQuery(JsonElement variable) => variable.At("type").Text() == "constant"
        ? ResolveInput(variable.At("query").Text().Trim())
        : Normalize(variable.At("query").Text() + variable.At("query", "query").Text());

    /// <summary>Returns the type of a data source, or its name in old dashboards.</summary>
    private string GetSourceType(JsonElement source) =>
        source.At("type").Text() is { Length: > 0 } type ? type : ResolveInput(source.Text() + source.At("uid").Text());

    private void DropIf(bool condition, string feature, string place)
    {
        if (condition)
        {
            _dropped.TryAdd(feature, []);
            _dropped[feature].Add(FreeTextTruncator.Truncate(place));
        }
    }

    /// <param name="literals">The variables that a query compares with <c>=</c>.</param>
    private void AddVariable(JsonObject variables, JsonElement variable, HashSet<string> literals)
    {
        var name = variable.At("name").Text();
        var type = variable.At("type").Text();
        var query = GetQuery(variable);
        var current = variable.At("current", "value");
        var defaults = current.Items().DefaultIfEmpty(current).Select(v => v.Text())
            .Where(v => v is not ("" or ['$', '_', '_', ..])).ToList();
        var isMultiple = variable.At("multi").IsTrue() || variable.At("includeAll").IsTrue();
        var result = new JsonObject();
        if (type is "datasource" or "adhoc" || !LabelSet.IsLegacyName(name) || name.StartsWith("__", StringComparison.Ordinal))
        {
            DropIf(type != "datasource", "variables", name);
            return;
        }

        DropIf(isMultiple && literals.Contains(name), "several values of variables that queries compare with =", name);
        isMultiple &= !literals.Contains(name);
        var allValue = isMultiple && variable.At("includeAll").IsTrue() ? variable.At("allValue").Text() : "";
        if (type == "query" && LabelValues().Match(query) is { Success: true } match)
        {
            var from = GroupAlternatives(match.Groups["from"].Value.Trim());

            // A selector needs a matcher that excludes empty values, which a variable with all values does not.
            if (from is ['{', .. var matchers])
            {
                from = $"{{__name__=~\".+\",{matchers}";
            }

            var isValid = from.Length == 0 || TryParse(() => AddMetrics(PromQLQuery.ParseSelector(_samples.Expand(from)))) is null;
            isValid &= !_samples.FindUnknownNames(from).Any();
            RecordDroppedFormats(from, name);
            DropIf(!isValid, "the series filter of variables", name);
            DropIf(allValue is not ("" or ".*" or ".+"), "the custom All value of variables", name);
            DropIf(!isMultiple && variable.At("sort").Number() is 2 or 4 or 6 or 8, "the descending order of variables", name);
            DropIf(variable.At("regex").Text() is not ("" or ".*" or "/.*/"), "the regex of variables", name);
            result["label"] = match.Groups["label"].Value;
            result["from"] = isValid ? from : "";

            // The saved selection names the nodes of another installation.
            defaults.Clear();

            // Without a custom value, All is the list of options (getAllValue in Grafana's template_srv.ts).
            var isListed = allValue != ".+" && isValid && from.Length > 0;
            SetText(result, "all", !isMultiple || allValue == ".*" ? "" : isListed ? "listed" : "nonempty");
        }
        else
        {
            var options = OptionSeparator().Split(query).Select(option => option.Replace(@"\,", ",", StringComparison.Ordinal).Trim())
                .Where(option => option.Length > 0);
            List<string> values = type is "custom" or "interval" ? [.. options.Select(option => option.Split(" : ")[^1])]
                : type is "constant" or "textbox" ? [query]
                : [];
            DropIf(values.Count == 0, "the query of variables, whose only value is now .*", name);
            DropIf(values.Count > 0 && allValue.Length > 0, "the custom All value of variables", name);
            DropIf(values.Exists(GrafanaVariables.Reference().IsMatch), "variables in the values of other variables", name);
            DropIf(current.Text().StartsWith("$__auto", StringComparison.Ordinal), "the automatic value of interval variables", name);
            if (values.Exists(value => value.AsSpan().ContainsAny(".*+?|[(")))
            {
                _patternVariables.Add(name);
            }

            defaults.RemoveAll(value => !values.Contains(value));
            isMultiple &= values.Count > 0;
            result["values"] = ToArray(values.DefaultIfEmpty(".*"));
        }

        if (defaults.Count > 0)
        {
            result["default"] = ToArray(isMultiple ? defaults : defaults.Take(1));
        }

        if (isMultiple)
        {
            result["multiple"] = true;
            _multipleVariables.Add(name);
        }

        variables[name] = result;
        _samples = QueryTemplate.CreateSamples(Board.Read("variables", ToHocon(new() { ["variables"] = variables.DeepClone() })).Variables);
    }

    /// <param name="position">The entry in the dashboard, which differs from <paramref name="panel"/> for a library panel.</param>
    private JsonObject? ConvertPanel(JsonElement panel, JsonElement position)
    {
        var title = Normalize(panel.At("title").Text());
        var place = title.Length > 0 ? title : position.At("libraryPanel", "name").Text() is { Length: > 0 } name ? name : "(untitled)";
        var grafanaType = panel.At("type").Text();
        DropIf(panel.At("repeat").Text().Length > 0, "repetition", place);
        if (grafanaType == "row" || (grafanaType.Length == 0 && panel.At("panels").ValueKind == JsonValueKind.Array))
        {
            var isFolded = panel.At("collapsed").IsTrue() || panel.At("collapse").IsTrue();
            return new JsonObject { ["type"] = BoardFormat.Heading, ["title"] = title, ["folded"] = isFolded };
        }

        if (GrafanaPanel.FindType(panel) is not { } type)
        {
            var isReference = grafanaType is "" or "library-panel-ref";
            DropIf(isReference, "library panels that the file does not contain (export it for sharing externally)", place);
            DropIf(!isReference, $"{FreeTextTruncator.Truncate(grafanaType)} panels", place);
            return null;
        }

        var defaults = GrafanaPanel.GetDefaults(panel);
        var (unit, divisor) = ConvertUnit(GrafanaPanel.GetUnitId(panel), place);
        var targets = GrafanaPanel.GetTargets(panel);
        var table = type == BoardFormat.Table ? new GrafanaTable(panel, targets, feature => DropIf(true, feature, place)) : null;
        List<JsonObject> queries = [];
        foreach (var (index, target) in targets.Index())
        {
            var (legend, ownUnitId) = table?.GetValueColumn(index) ?? (ConvertLegend(target, place), null);
            var (ownUnit, ownDivisor) = ownUnitId is null ? (unit, divisor) : ConvertUnit(ownUnitId, place);
            if (ConvertQuery(panel, target, ownDivisor, place) is { } expression)
            {
                queries.Add(new JsonObject { ["query"] = expression });
                SetText(queries[^1], "legend", legend);

                // Arithmetic removes the name of the metric.
                DropIf(ownDivisor != 1 && legend.Contains("{__name__}", StringComparison.Ordinal), "metric names in legends", place);
                if (ownUnit != unit)
                {
                    queries[^1]["unit"] = ownUnit;
                }
            }
        }

        DropIf(queries.Count > Board.MaxQueriesPerPanel, $"queries beyond the limit of {Board.MaxQueriesPerPanel}", place);
        DropIf(targets.Count == 0, "panels without a query", place);
        if (queries.Count == 0)
        {
            return null;
        }

        var result = queries is [var only]
            ? only
            : new JsonObject { ["queries"] = new JsonArray([.. queries.Take(Board.MaxQueriesPerPanel)]) };
        result.Insert(0, "title", title);
        result["type"] = type;
        var width = position.At("gridPos", "w").Number() ?? position.At("span").Number() * 2 ?? 12;
        result["width"] = (int)Math.Clamp(width, 1, BoardFormat.GridColumns);
        SetText(result, "unit", unit);
        table?.AddLayout(result);

        var isStacked = GrafanaPanel.GetStacking(panel) is "normal" or "percent";

        // A stack would be wrong without an override that excludes a total from it, or that mirrors some of its series.
        var dependsOnOverrides = panel.At("fieldConfig", "overrides").Items().SelectMany(item => item.At("properties").Items())
            .Any(property => property.At("id").Text() is "custom.stacking" or "custom.transform");
        dependsOnOverrides |= panel.At("seriesOverrides").Items().SelectMany(item => item.Properties())
            .Any(property => property.Name is "stack" or "transform");
        DropIf(isStacked && (dependsOnOverrides || type != BoardFormat.Line), "stacking", place);
        if (type == BoardFormat.Line && isStacked && !dependsOnOverrides)
        {
            result["stacked"] = true;
        }

        // Grafana saves default thresholds with every panel, even if nothing shows them.
        var showsThresholds = type == BoardFormat.Line
            ? defaults.At("custom", "thresholdsStyle", "mode").Text() is not ("" or "off")
            : defaults.At("color", "mode").Text() is "" or "thresholds" && panel.At("options", "colorMode").Text() != "none";
        var hasCellColors = (defaults.At("custom", "cellOptions", "type").Text() + defaults.At("custom", "displayMode").Text())
            .Contains("color", StringComparison.Ordinal);
        DropIf(table is null ? !GrafanaThresholds.TryAdd(result, defaults, divisor, showsThresholds) : hasCellColors, "thresholds", place);
        foreach (var feature in GrafanaPanel.FindDroppedOptions(panel, type))
        {
            DropIf(true, feature, place);
        }

        return result;
    }

    /// <summary>A board formats several values as an escaped regular expression, and inserts a single value unchanged.</summary>
    private void RecordDroppedFormats(string expression, string place)
    {
        foreach (var groups in GrafanaVariables.Reference().Matches(expression).Select(match => match.Groups))
        {
            var (name, format) = (groups["name"].Value, groups["format"].Value);
            var isMultiple = _multipleVariables.Contains(name);
            var isEquivalent = format switch
            {
                "" => true,
                "regex" => isMultiple || !_patternVariables.Contains(name),
                "pipe" or "raw" => !isMultiple || !_patternVariables.Contains(name),
                "csv" or "glob" or "value" => !isMultiple,
                _ => false,
            };
            DropIf(!isEquivalent, $"the variable format {FreeTextTruncator.Truncate(format)}", place);
        }
    }

    private static void SetText(JsonObject json, string key, string text)
    {
        if (text.Length > 0)
        {
            json.TryAdd(key, text);
        }
    }

    private static string? TryParse(Action parse)
    {
        try
        {
            parse();
            return null;
        }
        catch (PromQLException e)
        {
            return e.Message;
        }
    }

    private (string Name, double Divisor) ConvertUnit(string id, string place)
    {
        DropIf(GrafanaUnits.Find(id) is null, $"the unit {FreeTextTruncator.Truncate(id)}", place);
        DropIf(GrafanaUnits.IsBits(id), "units in bits, whose values are now shown in bytes", place);
        return GrafanaUnits.Find(id) ?? ("", 1);
    }

    private string ConvertLegend(JsonElement target, string place)
    {
        var legend = target.At("legendFormat").Text();
        DropIf(_samples.ExpandText(Normalize(legend)) != Normalize(legend), "variables in legends", place);
        return legend == "__auto" ? "" : LegendLabel().Replace(legend, "{$1}");
    }

    private void AddMetrics(IEnumerable<LabelMatcher> matchers) => _metrics.UnionWith(
        matchers.Where(matcher => matcher is { Name: LabelSet.NameLabel, Operator: MatchOperator.Equal }).Select(matcher => matcher.Value));

    /// <summary>Grafana puts several values in parentheses (interpolateQueryExpr), which matters in <c>"$host:9100"</c>.</summary>
    private string GroupAlternatives(string expression) => RegexMatcher().Replace(expression, matcher => EmbeddedVariable().Replace(
        matcher.Value, match => _multipleVariables.Contains(match.Groups["name"].Value) ? $"({match.Value})" : match.Value));

    /// <returns>The expression, or null if it is dropped.</returns>
    private string? ConvertQuery(JsonElement panel, JsonElement target, double divisor, string place)
    {
        var expression = GroupAlternatives(Normalize(target.At("expr").Text()));
        var closing = expression.Contains('#', StringComparison.Ordinal) ? "\n)" : ")";
        var scaled = divisor == 1 ? expression : $"({expression}{closing} / {divisor.ToString("R", CultureInfo.InvariantCulture)}";

        // Some LogQL queries are also valid PromQL.
        var source = GetSourceType(target.At("datasource")) is { Length: > 0 } own ? own : GetSourceType(panel.At("datasource"));
        var isLoki = source.Equals("loki", StringComparison.OrdinalIgnoreCase);
        var error = expression.Length == 0 || isLoki ? "they are empty or not PromQL" : TryParse(() => AddMetrics(
            PromQLQuery.Parse(_samples.Expand(scaled)).GetSelectors(QueryRange.At(0)).SelectMany(selector => selector.Matchers)));
        DropIf(error is not null, $"queries ({error})", place);
        RecordDroppedFormats(error is null ? expression : "", place);
        foreach (var name in _samples.FindUnknownNames(expression).Where(_ => error is null))
        {
            DropIf(true, $"the variable {FreeTextTruncator.Truncate(name)}, which stays in queries as text", place);
        }

        return error is null ? scaled : null;
    }
}
