using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Api.Boards;
using ClusterMonitor.Seed.Configuration.Kinds;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Converts the JSON model of a Grafana dashboard to a board, and records every feature that is dropped.</summary>
internal sealed class GrafanaConverter(GrafanaResources resources, QueryRewriter rewriter)
{
    private const int MaxNameLength = 63;

    private readonly GrafanaDroppedFeatures _dropped = new();
    private bool _isInRepeatedRow;

    /// <summary>Whether the dashboard opens with a calendar period such as today, which titles then often name.</summary>
    private bool _hasCalendarRange;

    private GrafanaQueryConverter QueryConverter => field ??= new(resources, rewriter, _dropped);

    /// <param name="name">The name of the board, or an empty string to derive it from the title.</param>
    /// <exception cref="UserError">The file is not a Grafana dashboard.</exception>
    public static ConvertedEntry Convert(ImportFile file, string name, QueryRewriter rewriter)
    {
        try
        {
            var root = ImportBudget.ForCurrentHeap().ParseJson(file.Name, file.Text);
            var dashboard = new[] { root.At("dashboard"), root.At("spec"), root }
                .FirstOrDefault(json => json.At("panels").Items().Count + json.At("rows").Items().Count > 0);
            return dashboard.ValueKind == JsonValueKind.Object
                ? new GrafanaConverter(new GrafanaResources(dashboard), rewriter).ConvertDashboard(dashboard, file.Name, name)
                : throw new UserError($"{file.Name} has no panels; export the dashboard from Grafana as JSON in the classic format");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new UserError($"{file.Name}:{(e as JsonException)?.LineNumber + 1 ?? 1}: the file is not valid JSON", e);
        }
    }

    private ConvertedEntry ConvertDashboard(JsonElement dashboard, string source, string name)
    {
        var title = dashboard.At("title").Text() is { Length: > 0 } text ? text : Path.GetFileNameWithoutExtension(source);
        var slug = EntryName.FromTitle(title, MaxNameLength, punctuation: "") is { Length: > 0 } derived ? derived : "grafana";
        if (name.Length == 0)
        {
            name = new BoardsKind().DefaultEntries.ContainsKey(slug) ? $"{slug}-grafana" : slug;
        }

        _hasCalendarRange = dashboard.At("time", "from").Text().Contains('/', StringComparison.Ordinal);
        var sources = GrafanaPanel.GetPanels(dashboard).ConvertAll(panel => (Panel: resources.ResolveLibraryPanel(panel), Position: panel));
        var variables = QueryConverter.ConvertVariables(dashboard, sources.Select(item => item.Panel));
        foreach (var link in dashboard.At("links").Items())
        {
            _dropped.Add("links", $"{link.At("title").Text()} {link.At("url").Text()}".Trim() is { Length: > 0 } label ? label : title);
        }

        _dropped.AddIf(
            dashboard.At("annotations", "list").Items().Exists(a => a.At("builtIn").Number() != 1), "annotations", "the dashboard");
        var panels = new JsonArray([.. sources.SelectMany(item => ConvertPanel(item.Panel, item.Position))]);
        var entry = new ImportedEntry
        {
            Kind = BoardFormat.Kind,
            Name = name,
            Source = source,
            Notes = { _dropped.GetNotes() },
        };
        var isEmpty = panels.All(panel => (string?)panel!["type"] == BoardFormat.Heading);
        entry.Reason = isEmpty ? "none of its panels can be imported" : "";
        var board = new JsonObject { ["title"] = title, ["variables"] = variables, ["panels"] = panels };
        return new ConvertedEntry(entry, isEmpty ? null : GrafanaJson.ToHocon(board))
        {
            Title = title,
            Queries = QueryConverter.Queries,
            DisplayedLabels = QueryConverter.DisplayedLabels,
            SourceId = dashboard.At("uid").Text() is { Length: > 0 } uid ? uid : title,
        };
    }

    /// <param name="position">The entry in the dashboard, which differs from <paramref name="panel"/> for a library panel.</param>
    private List<JsonObject> ConvertPanel(JsonElement panel, JsonElement position)
    {
        var title = GrafanaQueryConverter.Normalize(panel.At("title").Text());
        var place = title.Length > 0 ? title : position.At("libraryPanel", "name").Text() is { Length: > 0 } name ? name : "(untitled)";
        var grafanaType = panel.At("type").Text();
        _dropped.AddIf(panel.At("repeat").Text().Length > 0, "repetition", place);
        _dropped.PanelFeatures.Clear();

        // Without repetition, a panel combines the selected values.
        var isRepeated = QueryConverter.HasMultipleValues(panel.At("repeat").Text());
        if (grafanaType == "row" || (grafanaType.Length == 0 && panel.At("panels").ValueKind == JsonValueKind.Array))
        {
            _isInRepeatedRow = isRepeated;
            var isFolded = panel.At("collapsed").IsTrue() || panel.At("collapse").IsTrue();
            return [new JsonObject { ["type"] = BoardFormat.Heading, ["title"] = title, ["folded"] = isFolded }];
        }

        if (GrafanaPanel.FindType(panel) is not { } type)
        {
            var isReference = grafanaType is "" or "library-panel-ref";
            _dropped.AddIf(isReference, "library panels that the file does not contain", place);
            _dropped.AddIf(!isReference, $"{FreeTextTruncator.Truncate(grafanaType)} panels", place);
            return [];
        }

        // A panel has a single axis, so each unit gets its own panel.
        var groups = GrafanaUnitOverrides.GroupTargets(panel, out var isComplete);
        _dropped.AddIf(!isComplete, "unit overrides that match no legend", place);
        _dropped.AddIf(groups.Count == 0, "panels without a query", place);
        _dropped.AddIf(_hasCalendarRange && GrafanaPanel.DependsOnTimeRange(panel, type), "the dashboard's time range", place);
        var panels = groups.Select(group => ConvertTargets(panel, type, group.Key, [.. group], place)).OfType<JsonObject>().ToList();
        if (isRepeated || _isInRepeatedRow)
        {
            _dropped.PanelFeatures.Add("repetition, so the selected values are combined");
        }

        var note = GrafanaDifferences.FormatNote(_dropped.PanelFeatures);
        var width = position.At("gridPos", "w").Number() ?? position.At("span").Number() * 2 ?? 12;
        foreach (var (index, result) in panels.Index())
        {
            result.Insert(0, "title", index == 0 ? title : $"{title} ({(string?)result["unit"] ?? "count"})");
            result["width"] = (int)Math.Clamp(width, 1, BoardFormat.GridColumns);
            GrafanaJson.SetText(result, "note", note);
        }

        return panels;
    }

    private JsonObject? ConvertTargets(JsonElement panel, string type, string unitId, List<JsonElement> targets, string place)
    {
        var defaults = GrafanaPanel.GetDefaults(panel);
        var (unit, divisor) = ConvertUnit(unitId, place);
        var table = type == BoardFormat.Table
            ? new GrafanaTable(panel, targets, QueryConverter.FindResultLabels, feature => _dropped.Add(feature, place))
            : null;
        var columns = table?.GetValueColumns()
            ?? targets.Select(
                target => new GrafanaQuery(target, target.At("expr").Text(), QueryConverter.ConvertLegend(target, place), null));
        List<JsonObject> queries = [];
        foreach (var (target, text, legend, ownUnitId) in columns)
        {
            var (ownUnit, ownDivisor) = ownUnitId is null ? (unit, divisor) : ConvertUnit(ownUnitId, place);
            if (QueryConverter.ConvertQuery(panel, target, text, ownDivisor, place) is { } expression)
            {
                queries.Add(new JsonObject { ["query"] = expression });
                GrafanaJson.SetText(queries[^1], "legend", legend);
                if (table is null)
                {
                    QueryConverter.RecordLegendLabels(target);
                }

                // Arithmetic removes the name of the metric.
                _dropped.AddIf(
                    ownDivisor != 1 && legend.Contains("{__name__}", StringComparison.Ordinal), "metric names in legends", place);
                if (ownUnit != unit)
                {
                    queries[^1]["unit"] = ownUnit;
                }
            }
        }

        _dropped.AddIf(queries.Count > Board.MaxQueriesPerPanel, $"queries beyond the limit of {Board.MaxQueriesPerPanel}", place);
        if (queries.Count == 0)
        {
            return null;
        }

        var result = queries is [var only]
            ? only
            : new JsonObject { ["queries"] = new JsonArray([.. queries.Take(Board.MaxQueriesPerPanel)]) };
        result["type"] = type;
        GrafanaJson.SetText(result, "unit", unit);
        table?.AddLayout(result);
        if (GrafanaReducer.Find(panel, type) is { } reducer and not BoardFormat.Last)
        {
            result["reduce"] = reducer;
        }

        var isStacked = GrafanaPanel.GetStacking(panel) is "normal" or "percent";
        var dependsOnOverrides = GrafanaPanel.HasStackingOverrides(panel);
        _dropped.AddIf(isStacked && (dependsOnOverrides || type != BoardFormat.Line), "stacking", place);
        if (type == BoardFormat.Line && isStacked && !dependsOnOverrides)
        {
            result["stacked"] = true;
        }

        var showsThresholds = GrafanaPanel.ShowsThresholds(panel, type);
        var hasCellColors = (defaults.At("custom", "cellOptions", "type").Text() + defaults.At("custom", "displayMode").Text())
            .Contains("color", StringComparison.Ordinal);
        _dropped.AddIf(
            table is null ? !GrafanaThresholds.TryAdd(result, defaults, divisor, showsThresholds) : hasCellColors, "thresholds", place);
        foreach (var feature in GrafanaPanel.FindDroppedOptions(panel, type))
        {
            _dropped.Add(feature, place);
        }

        return result;
    }

    private (string Name, double Divisor) ConvertUnit(string id, string place)
    {
        _dropped.AddIf(GrafanaUnits.Find(id) is null, $"the unit {FreeTextTruncator.Truncate(id)}", place);
        _dropped.AddIf(GrafanaUnits.IsBits(id), "units in bits, whose values are now shown in bytes", place);
        return GrafanaUnits.Find(id) ?? ("", 1);
    }
}
