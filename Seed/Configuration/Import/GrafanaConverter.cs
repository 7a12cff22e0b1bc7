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
    private const string Appearance = "colors, line styles, decimals, legend options, panel heights and the default time range";

    private readonly OrderedDictionary<string, List<string>> _dropped = [];
    private readonly SortedSet<string> _metrics = new(StringComparer.Ordinal);
    private readonly HashSet<string> _multipleVariables = new(StringComparer.Ordinal);
    private QueryTemplate _samples = QueryTemplate.CreateSamples([]);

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

    public static string DescribeOverride(JsonElement property) => property.At("id").Text() switch
    {
        "custom.transform" => "overrides that mirror series below the axis",
        "custom.stacking" => "overrides of stacking",
        "custom.hideFrom" => "overrides that hide series",
        "custom.axisPlacement" => "overrides that add a second axis",
        ("unit" or "thresholds" or "mappings" or "links" or "displayName" or "min" or "max") and var id => $"overrides of {id}",
        _ => "overrides of appearance",
    };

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
            .. rows.SelectMany(row => showsRows ? GetChildren(row).Prepend(row) : GetChildren(row)),
        ];

        static IEnumerable<JsonElement> GetChildren(JsonElement parent) => parent.At("panels").Items()
            .OrderBy(panel => panel.At("gridPos", "y").Number()).ThenBy(panel => panel.At("gridPos", "x").Number());
    }

    [GeneratedRegex(@"(?<!\\),")]
    private static partial Regex OptionSeparator();

    [GeneratedRegex(@"\[\[(\w+)(?::\w+)?\]\]")]
    private static partial Regex LegacyVariable();

    [GeneratedRegex(@"\{\{\s*(\w+)\s*\}\}")]
    private static partial Regex LegendLabel();

    [GeneratedRegex(@"\Alabel_values\s*\((?:(?<from>.*),)?\s*(?<label>\w+)\s*\)\z", RegexOptions.Singleline | RegexOptions.NonBacktracking)]
    private static partial Regex LabelValues();

    /// <summary>Matches a variable that is compared with <c>=</c>, which cannot match several values.</summary>
    [GeneratedRegex(@"\w\s*=\s*[""']\$\{?(\w+)\}?[""']")]
    private static partial Regex LiteralMatcher();

    [GeneratedRegex(@"[=!]~\s*(?:""[^""]*""|'[^']*')")]
    private static partial Regex RegexMatcher();

    /// <summary>Matches a variable that is not the whole content of a string.</summary>
    [GeneratedRegex(@"(?<![""'])(?>\$(?:(?<name>\w+)|\{(?<name>\w+)\}))|(?>\$(?:(?<name>\w+)|\{(?<name>\w+)\}))(?![""'])")]
    private static partial Regex EmbeddedVariable();

    [GeneratedRegex("[^a-z0-9]+")]
    private static partial Regex NameSeparator();

    private ConvertedEntry ConvertDashboard(JsonElement dashboard, string source, string name)
    {
        var title = dashboard.At("title").Text() is { Length: > 0 } text ? text : Path.GetFileNameWithoutExtension(source);
        var slug = NameSeparator().Replace(title.ToLowerInvariant(), "-").Trim('-');
        slug = slug.Length > 0 ? slug[..Math.Min(slug.Length, MaxNameLength)].TrimEnd('-') : "grafana";
        name = name.Length > 0 ? name : new BoardsKind().DefaultEntries.ContainsKey(slug) ? $"{slug}-grafana" : slug;
        var variables = new JsonObject();
        var sources = GetPanels(dashboard);
        var expressions = sources.SelectMany(panel => panel.At("targets").Items()).Select(target => Normalize(target.At("expr").Text()));
        var literals = expressions.SelectMany(expression => LiteralMatcher().Matches(expression)).Select(match => match.Groups[1].Value)
            .ToHashSet(StringComparer.Ordinal);
        foreach (var variable in dashboard.At("templating", "list").Items())
        {
            AddVariable(variables, variable, literals);
        }

        foreach (var link in dashboard.At("links").Items())
        {
            DropIf(true, "links", $"{link.At("title").Text()} {link.At("url").Text()}".Trim() is { Length: > 0 } label ? label : title);
        }

        DropIf(dashboard.At("annotations", "list").Items().Exists(a => a.At("builtIn").Number() != 1), "annotations", "the dashboard");
        var panels = new JsonArray([.. sources.Select(ConvertPanel).OfType<JsonNode>()]);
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
        return new ConvertedEntry(entry, isEmpty ? null : ToHocon(board));

        static string FormatPlaces(List<string> places) => string.Join(", ", places.Distinct().Take(MaxListedPlaces))
            + (places.Distinct().Count() - MaxListedPlaces is > 0 and var rest ? $" and {rest} more" : "");
    }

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
        var query = Normalize(variable.At("query").Text() + variable.At("query", "query").Text());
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
        DropIf(isMultiple && variable.At("allValue").Text() is not ("" or ".*" or ".+"), "the custom All value of variables", name);
        if (type == "query" && LabelValues().Match(query) is { Success: true } match)
        {
            var from = GroupAlternatives(match.Groups["from"].Value.Trim());

            // A selector needs a matcher that excludes empty values, which a variable with all values does not.
            from = from is ['{', .. var matchers] ? $"{{__name__=~\".+\",{matchers}" : from;
            var isValid = from.Length == 0 || TryParse(() => AddMetrics(PromQLQuery.ParseSelector(_samples.Expand(from)))) is null;
            DropIf(!isValid, "the series filter of variables", name);
            DropIf(variable.At("regex").Text() is not ("" or ".*" or "/.*/"), "the regex of variables", name);
            result["label"] = match.Groups["label"].Value;
            result["from"] = isValid ? from : "";

            // The saved selection names the nodes of another installation.
            defaults.Clear();

            // Without a custom value, All is the list of options (getAllValue in Grafana's template_srv.ts).
            SetText(result, "all", isMultiple && from.Length > 0 && variable.At("allValue").Text() == "" ? "listed" : "");
        }
        else
        {
            var options = OptionSeparator().Split(query).Select(option => option.Replace(@"\,", ",", StringComparison.Ordinal).Trim())
                .Where(option => option.Length > 0);
            List<string> values = type is "custom" or "interval" ? [.. options.Select(option => option.Split(" : ")[^1])]
                : type is "constant" or "textbox" ? [query]
                : [];
            DropIf(values.Count == 0, "the query of variables, whose only value is now .*", name);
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

    private JsonObject? ConvertPanel(JsonElement panel)
    {
        var title = Normalize(panel.At("title").Text());
        var place = title.Length > 0 ? title : "(untitled)";
        var grafanaType = panel.At("type").Text();
        DropIf(panel.At("repeat").Text().Length > 0, "repetition", place);
        if (grafanaType == "row" || (grafanaType.Length == 0 && panel.At("panels").ValueKind == JsonValueKind.Array))
        {
            var isFolded = panel.At("collapsed").IsTrue() || panel.At("collapse").IsTrue();
            return new JsonObject { ["type"] = BoardFormat.Heading, ["title"] = title, ["folded"] = isFolded };
        }

        var type = grafanaType switch
        {
            "timeseries" or "graph" => BoardFormat.Line,
            "stat" or "singlestat" or "gauge" => BoardFormat.Value,
            "bargauge" or "barchart" or "piechart" or "grafana-piechart-panel" => BoardFormat.Bars,
            "table" or "table-old" => BoardFormat.Table,
            _ => null,
        };
        if (type is null)
        {
            DropIf(true, $"{(grafanaType.Length > 0 ? FreeTextTruncator.Truncate(grafanaType) : "library")} panels", place);
            return null;
        }

        var defaults = panel.At("fieldConfig", "defaults");
        var unitId = new[] { defaults.At("unit"), panel.At("format"), panel.At("yaxes").Items().FirstOrDefault().At("format") }
            .Select(json => json.Text()).FirstOrDefault(id => id.Length > 0, "");
        var (unit, divisor) = ConvertUnit(unitId, place);
        var targets = panel.At("targets").Items().FindAll(target => !target.At("hide").IsTrue());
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
        var width = panel.At("gridPos", "w").Number() ?? panel.At("span").Number() * 2 ?? 12;
        result["width"] = (int)Math.Clamp(width, 1, BoardFormat.GridColumns);
        SetText(result, "unit", unit);
        table?.AddLayout(result);

        var isStacked = panel.At("stack").IsTrue() || defaults.At("custom", "stacking", "mode").Text() is "normal" or "percent";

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
        var hasCellColors = defaults.At("custom", "cellOptions", "type").Text().StartsWith("color", StringComparison.Ordinal);
        DropIf(table is null ? !GrafanaThresholds.TryAdd(result, defaults, divisor, showsThresholds) : hasCellColors, "thresholds", place);
        RecordDroppedOptions(panel, type, place);
        return result;
    }

    private void RecordDroppedOptions(JsonElement panel, string type, string place)
    {
        var defaults = panel.At("fieldConfig", "defaults");
        var reducer = panel.At("options", "reduceOptions", "calcs").Items().FirstOrDefault().Text() + panel.At("valueName").Text();
        var showsLastValue = type == BoardFormat.Line || reducer is "" or "last" or "lastNotNull" or "current";
        DropIf(!showsLastValue, "calculations other than the last value", place);
        foreach (var item in panel.At("transformations").Items().Where(item => type != BoardFormat.Table && !item.At("disabled").IsTrue()))
        {
            DropIf(true, $"the transformation {FreeTextTruncator.Truncate(item.At("id").Text())} outside tables", place);
        }

        foreach (var item in panel.At("fieldConfig", "overrides").Items().Where(_ => type != BoardFormat.Table))
        {
            item.At("properties").Items().ForEach(property => DropIf(true, DescribeOverride(property), place));
        }

        var axis = panel.At("yaxes").Items().FirstOrDefault();
        var scale = defaults.At("custom", "scaleDistribution", "type").Text();
        var hasValueMaps = panel.At("valueMaps").Items().Exists(map => map.At("value").Text() != "null");
        DropIf(panel.At("seriesOverrides").Items().Count > 0, "series overrides", place);
        DropIf(defaults.At("mappings").Items().Exists(m => m.At("type").Text() != "special") || hasValueMaps, "value mappings", place);
        DropIf(defaults.At("mappings").Items().Exists(m => m.At("type").Text() == "special"), "texts for missing values", place);
        DropIf(defaults.At("displayName").Text().Length > 0, "display names", place);
        DropIf(scale is "log" or "symlog" || axis.At("logBase").Number() > 1, "logarithmic axes", place);
        DropIf(type == BoardFormat.Line && (defaults.At("min").Number() ?? axis.At("min").Number() ?? 0) != 0, "axis minimums", place);
        DropIf(axis.At("max").Number() is not null, "axis maximums of old panel types", place);
        DropIf(defaults.At("custom", "stacking", "mode").Text() == "percent" || panel.At("percentage").IsTrue(), "scaling to 100%", place);
        DropIf(panel.At("options", "textMode").Text() == "name", "names that are shown instead of values", place);
        DropIf(panel.At("targets").Items().Append(panel).Any(item => item.At("interval").Text() != ""), "minimum intervals", place);
        DropIf(panel.At("targets").Items().Exists(target => target.At("hide").IsTrue()), "hidden queries", place);
        DropIf(panel.At("links").Items().Count + defaults.At("links").Items().Count > 0, "links", place);
        DropIf(panel.At("description").Text().Length > 0, "descriptions", place);
        DropIf(panel.At("timeFrom").Text().Length + panel.At("timeShift").Text().Length > 0, "time overrides", place);
        DropIf(panel.At("thresholds").Text().Length + panel.At("thresholds").Items().Count > 0, "thresholds of old panel types", place);
        DropIf(panel.At("alert").ValueKind == JsonValueKind.Object, "alerts", place);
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
        var source = target.At("datasource", "type").Text() is { Length: > 0 } own ? own : panel.At("datasource", "type").Text();
        var error = expression.Length == 0 || source == "loki" ? "they are empty or not PromQL" : TryParse(() => AddMetrics(
            PromQLQuery.Parse(_samples.Expand(scaled)).GetSelectors(QueryRange.At(0)).SelectMany(selector => selector.Matchers)));
        DropIf(error is not null, $"queries ({error})", place);
        foreach (var name in _samples.FindUnknownNames(expression).Where(_ => error is null))
        {
            DropIf(true, $"the variable {FreeTextTruncator.Truncate(name)}, which stays in queries as text", place);
        }

        return error is null ? scaled : null;
    }
}
