using ClusterMonitor.Seed.Alerts.Conditions;

namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>
/// Settings of a rule for some of its nodes, such as <c>overrides.db-1.above = 95%</c>. A property that is null keeps the rule's value.
/// </summary>
/// <param name="Key">A node name, a name pattern or <c>LABEL=PATTERN</c>, as written.</param>
internal sealed record RuleOverride(string Key, NodeSelector Nodes)
{
    public bool? Enabled { get; init; }

    /// <summary>In the metric's unit.</summary>
    public double? Threshold { get; init; }

    /// <summary>Set only together with <see cref="Threshold"/>; null: it follows that.</summary>
    public double? Clear { get; init; }

    public long? ForMs { get; init; }
    public long? ClearForMs { get; init; }
    public Severity? Severity { get; init; }

    /// <summary>Reads a rule's overrides in the order in which they apply: labels and patterns as written, then single nodes.</summary>
    /// <exception cref="HoconException">One is malformed.</exception>
    public static ImmutableArray<RuleOverride> ReadAll(ConfigBlock rule, Condition condition)
    {
        if (rule.Inner("overrides") is not { } all)
        {
            return [];
        }

        return [.. all.Keys.Where(all.Has).Select(ReadOne).OrderBy(o => o.Key.AsSpan().IndexOfAny("*?!=") < 0)];

        RuleOverride ReadOne(string key)
        {
            var block = all.IsBlock(key)
                ? all.Inner(key)!
                : throw all.Wrong(key, $"a block for a node or a label, such as db-1 {{ {ExampleFor(condition)} }}");
            return block.Keys.FirstOrDefault(block.IsBlock) is { } nested
                ? throw block.Problem(nested, $"is a block; put a name with dots in quotes: overrides.\"{DottedName(key, block)}\"")
                : all.Block(key, fields => Read(key, fields, condition));
        }
    }

    /// <summary>The key of a condition's threshold; null: it has none.</summary>
    public static string? ThresholdKeyOf(Condition condition) => condition switch
    {
        UnitCondition => null,
        ProcessCondition process => process.Above ? "more-than" : "fewer-than",
        ThresholdCondition threshold => threshold.Above ? "above" : "below",
        TrendCondition => "reaches",
        _ => null,
    };

    /// <summary>A setting that an override of such a rule may have, for messages.</summary>
    public static string ExampleFor(Condition condition) => ThresholdKeyOf(condition) is { } key ? $"{key} = …" : "for = …";

    /// <summary>HOCON parses an unquoted <c>db-1.example.org</c> as one nested block for each part.</summary>
    private static string DottedName(string prefix, ConfigBlock block) =>
        block.Keys.FirstOrDefault(block.IsBlock) is { } part ? DottedName($"{prefix}.{part}", block.Inner(part)!) : prefix;

    private static RuleOverride Read(string key, ConfigBlock fields, Condition condition)
    {
        var thresholdKey = ThresholdKeyOf(condition);
        var threshold = thresholdKey is null || !fields.Has(thresholdKey) ? null
            : condition is ProcessCondition process ? fields.Integer(thresholdKey, 1, process.Above ? 0 : 1)
            : fields.Quantity(thresholdKey);
        return new RuleOverride(key, NodeSelector.Parse([key]))
        {
            Enabled = fields.Has("enabled") ? fields.Flag("enabled", ifAbsent: true) : null,
            Threshold = threshold,
            Clear = thresholdKey is "above" or "below" ? ReadClear(fields, thresholdKey, threshold) : null,
            ForMs = fields.Has("for") ? fields.Time("for", 0) : null,
            ClearForMs = fields.Has("clear-for") ? fields.Time("clear-for", 0) : null,
            Severity = fields.Has("severity") ? fields.Word("severity", default, RuleReader.Severities) : null,
        };
    }

    private static double? ReadClear(ConfigBlock fields, string thresholdKey, double? threshold) =>
        !fields.Has("clear") ? null
        : threshold is { } value ? ThresholdCondition.ReadClear(fields, thresholdKey == "above", value)
        : throw fields.Problem("clear", $"needs {thresholdKey} in the same override");
}
