using System.Text.RegularExpressions;
using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>A label matcher whose value can contain dashboard variables.</summary>
internal sealed record MatcherText(string Name, string Operator, string Value)
{
    public bool IsRegex => Operator is "=~" or "!~";

    public bool IsNegative => Operator is "!=" or "!~";

    public bool HasVariables => GrafanaVariables.Reference().IsMatch(Value);

    public bool Matches(string value) => MatchesAny([value]);

    public bool MatchesAny(IEnumerable<string> values)
    {
        var positive = new LabelMatcher(Name, IsRegex ? MatchOperator.Regex : MatchOperator.Equal, Value);
        return values.Any(value => positive.Matches(value) != IsNegative);
    }

    public override string ToString() => $"{Name}{Operator}{LabelSet.Quote(Value)}";
}

/// <param name="Name">The metric name, or an empty string.</param>
/// <param name="Range">The text between the square brackets, or an empty string.</param>
/// <param name="Offset">The offset modifier with its leading space, or an empty string.</param>
internal sealed record SelectorText(string Name, ImmutableArray<MatcherText> Matchers, string Range, string Offset)
{
    /// <summary>Gets the other items between the braces, such as quoted names.</summary>
    public ImmutableArray<string> OtherItems { get; init; } = [];

    public override string ToString()
    {
        var items = string.Join(", ", OtherItems.Concat(Matchers.Select(matcher => matcher.ToString())));
        return Name + (items.Length > 0 ? $"{{{items}}}" : "") + (Range.Length > 0 ? $"[{Range}]" : "") + Offset;
    }
}

/// <summary>Edits the text of a valid query. A syntax tree would lose its formatting and its dashboard variables.</summary>
internal static partial class QueryText
{
    private const string StringPattern = @"(?>""(?:[^""\\]|\\.)*""|'(?:[^'\\]|\\.)*'|`[^`]*`)";
    private const string VariablePattern = @"(?>\$\w+|\$\{[\w:]+\})";
    private const string NamePattern = @"(?>(?:[\w:]|" + VariablePattern + ")+)";
    private const string BracesPattern = @"\{(?<items>(?>(?:" + StringPattern + "|" + VariablePattern + "|[^{}])*))}";

    public static string RemoveComments(string query) =>
        StringOrComment().Replace(query, match => match.ValueSpan[0] == '#' ? "" : match.Value).Trim();

    /// <param name="replace">Returns the new text of a selector, or null to keep it.</param>
    public static string ReplaceSelectors(string query, Func<SelectorText, string?> replace) => Token().Replace(
        query, match => match.Groups["selector"].Success ? replace(ReadSelector(match.Groups)) ?? match.Value : match.Value);

    public static List<SelectorText> GetSelectors(string query) =>
        [.. Token().Matches(query).Where(match => match.Groups["selector"].Success).Select(match => ReadSelector(match.Groups))];

    /// <summary>Adds a label to each list that follows one of the keywords and contains another label.</summary>
    public static string AddGroupingLabel(string query, string[] keywords, string existing, string added) => Token().Replace(query, match =>
    {
        var labels = ReadLabels(match);
        var applies = keywords.Contains(match.Groups["keyword"].Value, StringComparer.OrdinalIgnoreCase)
            && labels.Contains(existing) && !labels.Contains(added) && !CopiesLabel(match, added);
        return applies ? $"{match.Value[..^1].TrimEnd().TrimEnd(',')}, {added})" : match.Value;
    });

    private static List<string> ReadLabels(Match list) =>
        [.. list.Groups["labels"].Value.Split(',').Select(label => label.Trim().Trim('"', '\'', '`'))];

    /// <summary>PromQL rejects a label that is in both <c>on</c> and the group modifier that follows it.</summary>
    private static bool CopiesLabel(Match list, string label) =>
        list.Groups["keyword"].Value.Equals("on", StringComparison.OrdinalIgnoreCase)
        && list.NextMatch() is var next
        && next.Groups["keyword"].Value.StartsWith("group_", StringComparison.OrdinalIgnoreCase)
        && ReadLabels(next).Contains(label);

    private static SelectorText ReadSelector(GroupCollection groups)
    {
        var name = groups["name"].Value;
        List<MatcherText> matchers = [];
        List<string> others = [];
        foreach (Match item in SelectorItem().Matches(groups["items"].Value))
        {
            if (!item.Groups["label"].Success)
            {
                others.Add(item.Value);
                continue;
            }

            var value = new Scanner(item.Groups["value"].Value).ReadString();
            var matcher = new MatcherText(item.Groups["label"].Value, item.Groups["operator"].Value, value);
            if (matcher is { Name: LabelSet.NameLabel, Operator: "=" } && LabelSet.IsLegacyName(value.Replace(':', '_')))
            {
                name = value;
            }
            else
            {
                matchers.Add(matcher);
            }
        }

        return new SelectorText(name, [.. matchers], groups["range"].Value, groups["offset"].Value) { OtherItems = [.. others] };
    }

    [GeneratedRegex(StringPattern + "|#.*")]
    private static partial Regex StringOrComment();

    [GeneratedRegex(@"(?<label>\w+)\s*(?<operator>[=!]~|!?=)\s*(?<value>" + StringPattern + @")|(?=\S)(?:" + StringPattern + "|[^,])+")]
    private static partial Regex SelectorItem();

    /// <summary>The alternatives before the selector consume the tokens that could be mistaken for a metric name.</summary>
    [GeneratedRegex(
        StringPattern + @"|\[[^\[\]]*\]|[\d.][\w.]*"
            + @"|(?<keyword>by|without|on|ignoring|group_left|group_right)\s*\((?<labels>[^()]*)\)"
            + @"|(?:and|or|unless|atan2|bool|offset|group_left|group_right|inf|nan)(?![\w:])"
            + "|" + NamePattern + @"(?=\s*(?:(?:by|without)\s*)?\()"
            + "|(?<selector>(?<name>" + NamePattern + @")(?:\s*" + BracesPattern + ")?|" + BracesPattern + ")"
            + @"(?:\s*\[(?<range>[^\[\]]*)\])?(?<offset>\s*offset\s+-?[\w.${}]+)?",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Token();
}
