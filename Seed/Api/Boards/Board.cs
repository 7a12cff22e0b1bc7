using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.PromQL;
using static ClusterMonitor.Client.Configuration.BoardFormat;

namespace ClusterMonitor.Seed.Api.Boards;

/// <summary>A saved page of charts.</summary>
/// <param name="Requires">A metric without which the board is not listed, or an empty string.</param>
internal sealed record Board(
    string Title, string Requires, ImmutableArray<VariableDefinition> Variables, ImmutableArray<PanelDefinition> Panels)
{
    public const int MaxPanels = 250;
    public const int MaxQueriesPerPanel = 30;

    private const int MaxVariables = 20;

    /// <param name="validate">Whether to parse the queries too.</param>
    /// <exception cref="HoconException">The definition is invalid.</exception>
    public static Board Read(string name, HoconObject body, bool validate = false)
    {
        var fields = new ConfigBlock(body, name);
        if (!NodeName.IsValid(name))
        {
            throw fields.CreateInvalidNameError($"{NodeName.ExpectedFormat}; {EntryName.TitleHint}");
        }

        var section = fields.GetSection("variables");
        var variables = (section?.Keys ?? []).Select(key => ReadVariable(section!, key)).OfType<VariableDefinition>().ToImmutableArray();
        var panels = fields.GetSections("panels").ToList();
        if (variables.Length > MaxVariables || panels.Count > MaxPanels)
        {
            var (key, limit) = panels.Count > MaxPanels ? ("panels", MaxPanels) : ("variables", MaxVariables);
            throw fields.CreateError(key, $"exceed the limit of {limit}; split the board");
        }

        var samples = validate ? QueryTemplate.CreateSamples(variables) : null;
        foreach (var variable in variables.Where(v => samples is not null && v.From.Length > 0))
        {
            Validate(section!.GetSection(variable.Name)!, "from", () => PromQLQuery.ParseSelector(samples!.Expand(variable.From)));
        }

        var board = new Board(
            fields.GetOptionalString("title") ?? name,
            fields.GetOptionalString("requires") ?? "",
            variables,
            [.. panels.Select(panel => ReadPanel(panel, samples))]);
        fields.RejectUnknownKeys();
        return board;
    }

    private static void Validate(ConfigBlock fields, string key, Action parse)
    {
        try
        {
            parse();
        }
        catch (PromQLException e)
        {
            throw fields.CreateError(key, $"is invalid: {e.Message}");
        }
    }

    private static VariableDefinition? ReadVariable(ConfigBlock variables, string name)
    {
        if (variables.GetSection(name) is not { } fields)
        {
            return null;
        }

        var variable = new VariableDefinition(
            name,
            fields.GetOptionalString("label") ?? "",
            fields.GetOptionalString("from") ?? "",
            fields.GetStrings("values"),
            fields.GetStrings("default"),
            fields.GetBoolean("multiple", defaultValue: false))
        {
            All = fields.GetChoice("all", "any", "any", "nonempty", "listed"),
        };
        fields.RejectUnknownKeys();
        if (!LabelSet.IsLegacyName(name) || name.StartsWith("__", StringComparison.Ordinal))
        {
            throw fields.CreateError("the name must consist of letters, digits and underscores, and must not start with a digit or __");
        }

        if (variable.Label.Length > 0 == variable.Values.IsEmpty)
        {
            return variable;
        }

        throw fields.CreateError("set either \"label\", such as label = node, or a list of \"values\"");
    }

    private static PanelDefinition ReadPanel(ConfigBlock fields, QueryTemplate? samples)
    {
        var type = fields.GetChoice("type", Line, Types);
        var title = fields.GetOptionalString("title") ?? "";
        if (type == Heading)
        {
            var heading = new PanelDefinition(type, title, GridColumns, "", [])
            {
                IsFolded = fields.GetBoolean("folded", defaultValue: false),
            };
            fields.RejectUnknownKeys();
            return heading;
        }

        var unit = PanelUnits.Parse(fields.GetOptionalString("unit") ?? "");
        var blocks = fields.GetSections("queries").ToList();
        if (fields.Contains("query") == blocks.Count > 0)
        {
            throw fields.CreateError("query", blocks.Count > 0 ? "cannot be combined with \"queries\"" : "must be set");
        }

        if (blocks.Count > MaxQueriesPerPanel)
        {
            throw fields.CreateError("queries", $"exceed the limit of {MaxQueriesPerPanel}; split the panel");
        }

        var width = fields.GetInt32("width", type == Value ? 6 : 12, 1, GridColumns);
        var panel = new PanelDefinition(type, title, width, unit, [.. blocks.DefaultIfEmpty(fields).Select(ReadQuery)])
        {
            IsStacked = fields.GetBoolean("stacked", defaultValue: false),
            Reducer = fields.GetChoice("reduce", Last, Reducers),
            Note = fields.GetOptionalString("note") ?? "",
            Table = TableLayout.Read(fields),
            Max = fields.ReadQuantity("max"),
            Warning = fields.ReadQuantity("warning"),
            Critical = fields.ReadQuantity("critical"),
        };
        panel = panel with { IsLowerWorse = fields.GetBoolean("below", defaultValue: panel.Critical < panel.Warning) };
        foreach (var block in blocks.Append(fields))
        {
            block.RejectUnknownKeys();
        }

        return panel;

        PanelQuery ReadQuery(ConfigBlock block)
        {
            var expression = block.GetString("query");
            if (samples is not null)
            {
                Validate(block, "query", () => PromQLQuery.Parse(samples.Expand(expression)));
            }

            return new PanelQuery(
                expression,
                block.GetOptionalString("legend") ?? "",
                block.GetOptionalString("unit") is { } own ? PanelUnits.Parse(own) : unit);
        }
    }
}

/// <param name="Label">The label whose values are the options, or an empty string if <paramref name="Values"/> lists them.</param>
/// <param name="From">A series selector that limits the options, or an empty string.</param>
internal sealed record VariableDefinition(
    string Name, string Label, string From, ImmutableArray<string> Values, ImmutableArray<string> Default, bool IsMultiple)
{
    /// <summary>Gets what selecting all values matches: <c>any</c>, <c>nonempty</c> or <c>listed</c>.</summary>
    public string All { get; init; } = "any";

    /// <summary>Returns the variable as queries use it. Without options, it matches only series that lack the label.</summary>
    public VariableDefinition WithOptions(IEnumerable<string> options) =>
        All == "listed" ? this with { Values = [.. options.DefaultIfEmpty("")] } : this;
}

internal sealed record PanelQuery(string Expression, string Legend, string Unit);

internal sealed record PanelDefinition(string Type, string Title, int Width, string Unit, ImmutableArray<PanelQuery> Queries)
{
    public bool IsFolded { get; init; }

    public bool IsStacked { get; init; }

    /// <summary>Gets how the time range is reduced to one value per series. Lines ignore it.</summary>
    public string Reducer { get; init; } = Last;

    /// <summary>Gets a warning that is always shown with the data, or an empty string.</summary>
    public string Note { get; init; } = "";

    public TableLayout Table { get; init; } = TableLayout.Default;

    public double? Max { get; init; }

    public double? Warning { get; init; }

    public double? Critical { get; init; }

    public bool IsLowerWorse { get; init; }

    /// <summary>Gets whether every series becomes a line, instead of a band for those beyond the limit.</summary>
    public bool HasAllLines { get; init; }

    public bool HasSeriesIds { get; init; }

    public string GetLevel(double value) => Reaches(value, Critical) ? "critical" : Reaches(value, Warning) ? "warning" : "";

    private bool Reaches(double value, double? threshold) => IsLowerWorse ? value <= threshold : value >= threshold;
}
