using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Boards;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Converts the JSON model of a Grafana dashboard to a board, and records every feature that is dropped.</summary>
internal sealed partial class GrafanaConverter
{
    private const int MaxNameLength = 63;
    private const int MaxListedPlaces = 5;

    private readonly OrderedDictionary<string, List<string>> _dropped = [];
    private readonly SortedSet<string> _metrics = new(StringComparer.Ordinal);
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

    /// <summary>Rewrites the <c>[[name]]</c> syntax of old dashboards.</summary>
    private static string Normalize(string text) => LegacyVariable().Replace(text, "$${$1}").Trim();

    private static JsonArray ToArray(IEnumerable<string> items) => [.. items.Select(item => (JsonNode)item)];

    private static HoconObject ToHocon(JsonObject json) => (HoconObject)ConfigJson.ToHocon(JsonElement.Parse(json.ToJsonString()));

    private static IEnumerable<JsonElement> GetPanels(JsonElement dashboard) => dashboard.At("panels").Items()
        .OrderBy(panel => panel.At("gridPos", "y").Number()).ThenBy(panel => panel.At("gridPos", "x").Number())
        .Concat(dashboard.At("rows").Items())
        .SelectMany(panel => panel.At("panels").Items().Prepend(panel));

    [GeneratedRegex(@"\[\[(\w+)(?::\w+)?\]\]")]
    private static partial Regex LegacyVariable();

    [GeneratedRegex(@"\{\{\s*(\w+)\s*\}\}")]
    private static partial Regex LegendLabel();

    [GeneratedRegex(@"\Alabel_values\s*\((?:(?<from>.*),)?\s*(?<label>\w+)\s*\)\z", RegexOptions.Singleline | RegexOptions.NonBacktracking)]
    private static partial Regex LabelValues();

    [GeneratedRegex("[^a-z0-9]+")]
    private static partial Regex NameSeparator();

    private ConvertedEntry ConvertDashboard(JsonElement dashboard, string source, string name)
    {
        var title = dashboard.At("title").Text() is { Length: > 0 } text ? text : Path.GetFileNameWithoutExtension(source);
        var slug = NameSeparator().Replace(title.ToLowerInvariant(), "-").Trim('-');
        name = name.Length > 0 ? name : slug.Length > 0 ? slug[..Math.Min(slug.Length, MaxNameLength)].TrimEnd('-') : "grafana";
        var variables = new JsonObject();
        foreach (var variable in dashboard.At("templating", "list").Items())
        {
            AddVariable(variables, variable);
        }

        DropIf(dashboard.At("links").Items().Count > 0, "links", "the dashboard");
        DropIf(dashboard.At("annotations", "list").Items().Exists(a => a.At("builtIn").Number() != 1), "annotations", "the dashboard");
        var panels = new JsonArray([.. GetPanels(dashboard).Select(ConvertPanel).OfType<JsonNode>()]);
        var entry = new ImportedEntry
        {
            Kind = BoardFormat.Kind,
            Name = name,
            Source = source,
            Notes = { _dropped.Select(feature => $"dropped {feature.Key}: {FormatPlaces(feature.Value)}") },
        };
        var isEmpty = panels.All(panel => (string?)panel!["type"] == BoardFormat.Heading);
        entry.Reason = isEmpty ? "none of its panels can be imported" : "";
        var board = new JsonObject { ["title"] = title, ["variables"] = variables, ["panels"] = panels };
        return new ConvertedEntry(entry, isEmpty ? null : ToHocon(board));

        static string FormatPlaces(List<string> places) => string.Join(", ", places.Take(MaxListedPlaces))
            + (places.Count > MaxListedPlaces ? $" and {places.Count - MaxListedPlaces} more" : "");
    }

    private void DropIf(bool condition, string feature, string place)
    {
        if (condition)
        {
            _dropped.TryAdd(feature, []);
            _dropped[feature].Add(FreeTextTruncator.Truncate(place));
        }
    }

    private void AddVariable(JsonObject variables, JsonElement variable)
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

        if (type == "query" && LabelValues().Match(query) is { Success: true } match)
        {
            // The saved selection names the nodes of another installation.
            var from = match.Groups["from"].Value.Trim();
            var isValid = from.Length == 0 || TryParse(() => PromQLQuery.ParseSelector(_samples.Expand(from))) is null;
            DropIf(!isValid, "the series filter of variables", name);
            DropIf(variable.At("regex").Text() is not ("" or ".*" or "/.*/"), "the regex of variables", name);
            result["label"] = match.Groups["label"].Value;
            result["from"] = isValid ? from : "";
            defaults.Clear();
        }
        else
        {
            var options = query.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
            List<string> values = type is "custom" or "interval" ? [.. options.Select(option => option.Split(" : ")[^1])]
                : type is "constant" or "textbox" ? [query]
                : [];
            DropIf(values.Count == 0, "the query of variables, which now match all values", name);
            defaults.RemoveAll(value => !values.Contains(value));
            isMultiple &= values.Count > 0;
            result["values"] = ToArray(values.DefaultIfEmpty(".*"));
        }

        if (defaults.Count > 0)
        {
            result["default"] = ToArray(defaults);
        }

        if (isMultiple)
        {
            result["multiple"] = true;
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
        DropIf(GrafanaUnits.Find(unitId) is null, $"the unit {FreeTextTruncator.Truncate(unitId)}", place);
        var (unit, divisor) = GrafanaUnits.Find(unitId) ?? ("", 1);
        var targets = panel.At("targets").Items().FindAll(target => !target.At("hide").IsTrue());
        var queries = targets.Select(target => ConvertQuery(target, divisor, place)).OfType<JsonObject>().ToList();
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
        if (unit.Length > 0)
        {
            result["unit"] = unit;
        }

        var isStacked = panel.At("stack").IsTrue() || defaults.At("custom", "stacking", "mode").Text() is "normal" or "percent";

        // A stack would be wrong without an override that excludes a total from it, or that mirrors some of its series.
        var dependsOnOverrides = panel.At("fieldConfig", "overrides").Items().SelectMany(item => item.At("properties").Items())
            .Any(property => property.At("id").Text() is "custom.stacking" or "custom.transform");
        DropIf(isStacked && dependsOnOverrides, "stacking", place);
        if (type == BoardFormat.Line && isStacked && !dependsOnOverrides)
        {
            result["stacked"] = true;
        }

        // Grafana saves default thresholds with every panel, even if nothing shows them.
        var showsThresholds = type == BoardFormat.Line
            ? defaults.At("custom", "thresholdsStyle", "mode").Text() is not ("" or "off")
            : defaults.At("color", "mode").Text() is "" or "thresholds" && panel.At("options", "colorMode").Text() != "none";
        AddLimits(result, defaults, divisor, showsThresholds);
        RecordDroppedOptions(panel, type, place);
        return result;
    }

    private void RecordDroppedOptions(JsonElement panel, string type, string place)
    {
        var defaults = panel.At("fieldConfig", "defaults");
        var reducer = panel.At("options", "reduceOptions", "calcs").Items().FirstOrDefault().Text() + panel.At("valueName").Text();
        var showsLastValue = type == BoardFormat.Line || reducer is "" or "last" or "lastNotNull" or "current";
        DropIf(!showsLastValue, "calculations other than the last value", place);
        DropIf(panel.At("transformations").Items().Count > 0, "transformations", place);
        DropIf(panel.At("fieldConfig", "overrides").Items().Count + panel.At("seriesOverrides").Items().Count > 0, "overrides", place);
        DropIf(defaults.At("mappings").Items().Exists(m => m.At("type").Text() != "special"), "value mappings", place);
        DropIf(panel.At("links").Items().Count + defaults.At("links").Items().Count > 0, "links", place);
        DropIf(panel.At("description").Text().Length > 0, "descriptions", place);
        DropIf(panel.At("timeFrom").Text().Length + panel.At("timeShift").Text().Length > 0, "time overrides", place);
        DropIf(panel.At("thresholds").Text().Length + panel.At("thresholds").Items().Count > 0, "thresholds of old panel types", place);
        DropIf(panel.At("alert").ValueKind == JsonValueKind.Object, "alerts", place);
    }

    private static void AddLimits(JsonObject result, JsonElement defaults, double divisor, bool hasThresholds)
    {
        var max = defaults.At("max").Number();
        var steps = hasThresholds ? defaults.At("thresholds", "steps").Items() : [];
        var scale = defaults.At("thresholds", "mode").Text() == "percentage" ? max / 100 : 1;
        var isLowerWorse = GetLevel(steps.FirstOrDefault()) is not null;
        Set("max", max);

        // A step colors the values above it, so where low values are bad, the threshold of a color is the value of the next step.
        foreach (var (step, next) in steps.Zip(steps.Skip(1)))
        {
            if (GetLevel(isLowerWorse ? step : next) is { } level)
            {
                Set(level, next.At("value").Number() * scale);
            }
        }

        if (isLowerWorse && steps.Count > 1)
        {
            result["below"] = true;
        }

        void Set(string key, double? value)
        {
            if (value / divisor is { } scaled && double.IsFinite(scaled))
            {
                result[key] = scaled.ToString("0.###############", CultureInfo.InvariantCulture);
            }
        }
    }

    /// <summary>Recognizes Grafana's named colors and the default colors of older versions.</summary>
    private static string? GetLevel(JsonElement step) => step.At("color").Text() switch
    {
        var color when color.EndsWith("red", StringComparison.Ordinal) || color.StartsWith("rgba(245,", StringComparison.Ordinal)
            || color is "#d44a3a" => "critical",
        var color when color.EndsWith("yellow", StringComparison.Ordinal) || color.EndsWith("orange", StringComparison.Ordinal)
            || color.StartsWith("rgba(237,", StringComparison.Ordinal) || color is "#EAB839" => "warning",
        _ => null,
    };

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

    private JsonObject? ConvertQuery(JsonElement target, double divisor, string place)
    {
        var expression = Normalize(target.At("expr").Text());
        var closing = expression.Contains('#', StringComparison.Ordinal) ? "\n)" : ")";
        var scaled = divisor == 1 ? expression : $"({expression}{closing} / {divisor.ToString("R", CultureInfo.InvariantCulture)}";
        var error = expression.Length == 0 ? "they are not PromQL" : TryParse(() => _metrics.UnionWith(
            PromQLQuery.Parse(_samples.Expand(scaled)).GetSelectors(QueryRange.At(0)).SelectMany(selector => selector.Matchers)
                .Where(matcher => matcher is { Name: LabelSet.NameLabel, Operator: MatchOperator.Equal })
                .Select(matcher => matcher.Value)));
        DropIf(error is not null, $"queries ({error})", place);
        var result = new JsonObject { ["query"] = scaled };
        if (target.At("legendFormat").Text() is not ("" or "__auto") and var legend)
        {
            result["legend"] = LegendLabel().Replace(legend, "{$1}");
        }

        return error is null ? result : null;
    }
}
