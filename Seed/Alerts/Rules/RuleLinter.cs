using ClusterMonitor.Seed.Alerts.Conditions;

namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>
/// Finds probable mistakes in a rules file: a limit that no value ever passes, a metric that nobody measures, 60 milliseconds.
/// The rules are used all the same, since refusing the file would disable the other ones too. Pure.
/// </summary>
internal static class RuleLinter
{
    private static readonly string[] Limits = ["above", "below", "clear", "reaches"];

    /// <summary>Keys whose value is a time, in any block.</summary>
    private static readonly string[] Times =
    [
        "for", "clear-for", "within", "over", "wait", "gather", "interval", "repeat", "calm", "after", "timeout", "stay",
    ];

    /// <summary>Blocks whose keys are the user's own.</summary>
    private static readonly string[] Free = ["labels", "attributes", "environment"];

    /// <summary>One line for each: file, line, column, key, what is odd and what to write.</summary>
    public static ImmutableArray<string> Of(HoconObject file, IEnumerable<Rule> rules) =>
    [
        .. rules.SelectMany(r => file.Find(["rules", r.Name]) is HoconObject block && r is { Process: null, Condition: ColumnCondition c }
            ? OfMetric($"rules.{r.Name}", block, c)
            : []),
        .. rules.SelectMany(r => file.Find(["rules", r.Name, "process"]) is HoconScalar process
            ? OfProcess($"rules.{r.Name}.process", process)
            : []),
        .. OfTimes(file, ""),
        .. OfRuleNames(file),
    ];

    /// <summary>Patterns in routes and inhibitions that match no rule, not even a disabled one.</summary>
    private static IEnumerable<string> OfRuleNames(HoconObject file)
    {
        var rules = (file.Find(["rules"]) as HoconObject)?.Fields ?? [];
        List<string> names = [Rule.ReceiverBroken, .. rules.Select(r => r.Key)];
        var routes = Items(file.Find(["routes"]))
            .Select((route, i) => (Path: $"routes[{i}].match.rule", Value: (route as HoconObject)?.Find(["match", "rule"])));
        var inhibitions = rules.SelectMany(rule => Items((rule.Value as HoconObject)?.Find(["inhibits"]))
            .Select(entry => (Path: $"rules.{rule.Key}.inhibits.rules", Value: (entry as HoconObject)?.Find(["rules"]))));
        return
            from place in routes.Concat(inhibitions)
            from pattern in Items(place.Value).OfType<HoconScalar>()
            where !pattern.IsNull && !pattern.Text.StartsWith('!') && !names.Exists(name => NamePattern.Matches(pattern.Text, name))
            select Say(pattern, $"{place.Path}: no rule matches \"{pattern.Text}\"{DidYouMean.Hint(pattern.Text, names)}");

        static IReadOnlyList<HoconValue> Items(HoconValue? value) => value is HoconArray list ? list.Items : value is null ? [] : [value];
    }

    /// <summary>The name of a process is its program, and no program is called like an option.</summary>
    private static IEnumerable<string> OfProcess(string path, HoconScalar process)
    {
        if (process.Text.StartsWith('-'))
        {
            yield return Say(
                process,
                $"{path} is \"{process.Text}\", but a program precedes its options: write \"* {process.Text}\" for any program with "
                    + "them");
        }
    }

    private static IEnumerable<string> OfMetric(string path, HoconObject block, ColumnCondition condition)
    {
        if (!condition.Metric.Contains('.', StringComparison.Ordinal))
        {
            yield break; // only names of metrics that people add themselves have no dot
        }

        if (!KnownMetric.All.TryGetValue(condition.Metric, out var metric))
        {
            var hint = DidYouMean.Hint(condition.Metric, KnownMetric.All.Keys);
            yield return Say(
                block.Find(["metric"])!,
                $"{path}.metric is {condition.Metric}, which no agent of this version measures{hint} (NodeAgent sample prints them all)");
            yield break;
        }

        foreach (var key in condition.Attributes.Keys.Where(k => !metric.Attributes.Contains(k)))
        {
            var known = metric.Attributes.Length == 0 ? "no attributes" : "only " + string.Join(", ", metric.Attributes);
            yield return Say(
                block.Find(["attributes"])!,
                $"{path}.attributes has {key}, and {metric.Name} has {known}{DidYouMean.Hint(key, metric.Attributes)}");
        }

        var overrides = ((block.Find(["overrides"]) as HoconObject)?.Fields ?? [])
            .Select(o => (Path: $"{path}.overrides.{HoconPath.Render([o.Key])}", Block: o.Value as HoconObject));
        foreach (var (at, limits) in overrides.Prepend((path, block)))
        {
            foreach (var key in Limits)
            {
                if (limits?.Find([key]) is HoconScalar { IsNull: false } limit
                    && (OfUnit(limit.Text, metric) ?? OfRange(key, limit.Text, metric, condition)) is { } doubt)
                {
                    yield return Say(limit, $"{at}.{key} is {limit.Text}, {doubt}");
                }
            }
        }
    }

    /// <summary>A share, a size or a time for a metric of another unit.</summary>
    private static string? OfUnit(string text, KnownMetric metric)
    {
        var unit = metric.Unit.EndsWith("/s", StringComparison.Ordinal) ? metric.Unit[..^2] : metric.Unit;
        var (name, example) = ThresholdParser.Explain(unit);
        return ThresholdParser.UnitOf(text) is { } written && written != unit
            ? $"which is {ThresholdParser.Explain(written).Name}, and {metric.Name} is {name}: write {example}"
            : null;
    }

    /// <summary>A limit that no value passes, or that all do.</summary>
    private static string? OfRange(string key, string text, KnownMetric metric, ColumnCondition condition)
    {
        ThresholdParser.TryParse(text, out var limit);

        // The sum over several cores or mounts may be more than one whole.
        var most = condition.Sum && condition.Attributes.Of("cpu") is not { All: [""] } ? double.PositiveInfinity : metric.Most;
        var meant = limit > 1 && metric.Unit == "1" ? $": write {limit:0.##}%" : "";
        return key switch
        {
            "above" when limit >= most => $"and {metric.Name} is never more than {Quantity.Say(most, metric.Unit)}{meant}",
            "reaches" when limit > most => $"and {metric.Name} never reaches more than {Quantity.Say(most, metric.Unit)}{meant}",
            "below" when limit > most => $"and {metric.Name} is always less, {Quantity.Say(most, metric.Unit)} at most{meant}",
            "below" when limit <= metric.Least => $"and {metric.Name} is never less than {Quantity.Say(metric.Least, metric.Unit)}",
            "above" when limit < metric.Least => $"and {metric.Name} is always more",
            _ => null,
        };
    }

    private static IEnumerable<string> OfTimes(HoconObject block, string path)
    {
        foreach (var (key, value) in block.Fields)
        {
            var at = path.Length == 0 ? key : $"{path}.{key}";
            foreach (var doubt in value switch
            {
                HoconScalar time when Times.Contains(key) && OfTime(time.Text) is { } odd => [Say(time, $"{at} is {time.Text}, {odd}")],
                HoconObject inner when !Free.Contains(key) => OfTimes(inner, at),
                HoconArray list => list.Items.SelectMany((item, i) => item is HoconObject inner ? OfTimes(inner, $"{at}[{i}]") : []),
                _ => [],
            })
            {
                yield return doubt;
            }
        }
    }

    private static string? OfTime(string text) =>
        decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) && number > 0
            ? $"which is {number} milliseconds: write {number}s, or {number}ms if that is meant"
            : null;

    private static string Say(HoconValue at, string doubt) => $"{at.Origin}: {doubt}";
}
