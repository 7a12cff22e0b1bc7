using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <param name="Interval">The evaluation interval of the rule's group.</param>
internal sealed record RecordingRule(string Name, string Expression, IReadOnlyDictionary<string, string> Labels, string Interval);

/// <param name="Parsed">The parsed text, with sample values for its variables.</param>
/// <param name="Subqueries">The recording rules whose range selectors became subqueries.</param>
internal sealed record RewrittenQuery(string Original, string Text, PromQLQuery Parsed, IReadOnlyList<string> Subqueries);

/// <summary>Maps jobs, inlines recording rules and extends label lists, so that a query returns what it did in Prometheus.</summary>
internal sealed class QueryRewriter(JobMap jobs, IEnumerable<RecordingRule> recordingRules)
{
    private const int MaxDepth = 16;

    /// <summary>Limits the text that one import inlines, because nested rules can expand exponentially.</summary>
    private static long MaxInlinedLength => ImportBudget.LimitTextLength(16 << 20);

    /// <summary>Inlining a very short rule takes as much time as inlining one of this length.</summary>
    private const int MinTrackedLength = 128;

    private const string MatchLabel = "__tmp_match";

    /// <summary>The step of a subquery over a variable range. It yields four points in the shortest $__rate_interval.</summary>
    private const string VariableRangeStep = "15s";

    private readonly ILookup<string, RecordingRule> _rules = recordingRules.ToLookup(rule => rule.Name, StringComparer.Ordinal);
    private readonly List<string> _subqueries = [];
    private long _inlinedLength;

    /// <summary>Gets the Prometheus target labels, each paired with the ClusterMonitor label that has the same value.</summary>
    public static ImmutableArray<(string Label, string Duplicate)> DuplicateLabels { get; } =
        [(SeriesNames.InstanceLabel, SeriesNames.NodeLabel), (SeriesNames.JobLabel, "application")];

    public JobMap Jobs => jobs;

    /// <param name="expand">Replaces the variables of a dashboard with sample values.</param>
    /// <exception cref="PromQLException">The query is invalid, or a recording rule cannot be inlined.</exception>
    /// <exception cref="UserError">The import exceeds the limit for inlined text.</exception>
    public RewrittenQuery Rewrite(string query, Func<string, string>? expand = null)
    {
        var parsed = Parse(query);
        var original = QueryText.RemoveComments(query);
        _subqueries.Clear();
        var text = RewriteSelectors(original, [], "", []);
        foreach (var (label, duplicate) in DuplicateLabels)
        {
            text = QueryText.AddGroupingLabel(text, ["without", "ignoring"], label, duplicate);

            // In "a / sum by (instance, job) (b)", the operands match only if both have the duplicate labels.
            var extended = QueryText.AddGroupingLabel(text, ["by", "on"], label, duplicate);
            if (extended != text && Parse(text).Root is var root && LabelAnalysis.HasOneSidedMatch(root, duplicate)
                && root.DescendantsAndSelf().All(expression => LabelAnalysis.GetAssignedLabel(expression) != label))
            {
                text = extended;
            }
        }

        return text == original
            ? new RewrittenQuery(query, query, parsed, [])
            : new RewrittenQuery(query, text, Parse(text), [.. _subqueries]);

        PromQLQuery Parse(string source) => PromQLQuery.Parse(expand?.Invoke(source) ?? source);
    }

    private static PromQLException CreateError(string rule, string reason) =>
        new(QueryErrorKind.BadData, $"cannot inline recording rule {FreeTextTruncator.Truncate(rule)}: {reason}");

    private static Expression ParseRule(RecordingRule rule)
    {
        try
        {
            return Parser.Parse(rule.Expression);
        }
        catch (PromQLException e)
        {
            throw CreateError(rule.Name, e.Message);
        }
    }

    private static string SetLabel(string query, string name, string value) =>
        $"label_replace({query}, {LabelSet.Quote(name)}, {LabelSet.Quote(value.Replace("$", "$$", StringComparison.Ordinal))}, \"\", \"\")";

    /// <summary>PromQL has no matchers for the result of an expression, so matching series are marked with a temporary label.</summary>
    private static string Filter(string query, MatcherText matcher)
    {
        var pattern = LabelSet.Quote(matcher.IsRegex ? matcher.Value : $@"\Q{matcher.Value}\E");
        var marked = $"label_replace({query}, \"{MatchLabel}\", \"1\", \"{matcher.Name}\", {pattern})";
        return SetLabel($"{marked} {(matcher.IsNegative ? "and" : "unless")} on ({MatchLabel}) vector(1)", MatchLabel, "");
    }

    /// <param name="inherited">The matchers to add to every selector. Their jobs are already mapped.</param>
    /// <param name="path">The recording rules that are being inlined.</param>
    private string RewriteSelectors(string query, List<MatcherText> inherited, string offset, string[] path) =>
        QueryText.ReplaceSelectors(query, original =>
        {
            var selector = original with
            {
                Matchers = [.. original.Matchers.Select(matcher => jobs.Map(matcher)).Union(inherited)],
                Offset = original.Offset + offset,
            };
            if (_rules.Contains(selector.Name))
            {
                return Inline(selector, path);
            }

            return offset.Length == 0 && selector.Matchers.SequenceEqual(original.Matchers) ? null : TrackLength(selector.ToString());
        });

    private string Inline(SelectorText selector, string[] path)
    {
        if (path.Contains(selector.Name) || path.Length == MaxDepth)
        {
            throw CreateError(selector.Name, $"it refers to itself or is nested more than {MaxDepth} levels deep");
        }

        if (!selector.OtherItems.IsEmpty)
        {
            throw CreateError(selector.Name, "its selector has a quoted or variable label name");
        }

        // Rules can share a name if their labels differ. If none matches, the result of the first one is filtered out.
        var rules = _rules[selector.Name].Where(rule => selector.Matchers.All(matcher => MatchConstantLabel(rule, matcher) != false))
            .DefaultIfEmpty(_rules[selector.Name].First()).ToList();
        var text = $"({string.Join(" or ", rules.Select(rule => InlineRule(rule, selector, [.. path, selector.Name])))})";
        if (selector.Range.Length == 0)
        {
            return text;
        }

        if (selector.Range.Contains(':', StringComparison.Ordinal))
        {
            return $"{text}[{selector.Range}]";
        }

        _subqueries.Add(selector.Name);
        var step = selector.Range.Contains('$', StringComparison.Ordinal) ? VariableRangeStep : rules[0].Interval;
        return $"{text}[{selector.Range}:{step}]";
    }

    private string InlineRule(RecordingRule rule, SelectorText selector, string[] path)
    {
        var root = ParseRule(rule);
        if (selector.Offset.Length > 0
            && root.DescendantsAndSelf().Any(expression => expression is CallExpression { Children.Count: 0, Name: not "pi" }))
        {
            throw CreateError(rule.Name, "it depends on the evaluation time and is selected with an offset");
        }

        var isScalar = root.Type == QueryResultType.Scalar;
        var matchers = selector.Matchers.Where(matcher => MatchConstantLabel(rule, matcher) != true).ToList();
        var pushed = matchers.FindAll(m => !isScalar && !rule.Labels.ContainsKey(m.Name) && LabelAnalysis.CanPushDown(root, m.Name));
        var text = RewriteSelectors(QueryText.RemoveComments(TrackLength(rule.Expression)), pushed, selector.Offset, path);
        if (isScalar)
        {
            text = $"vector({text})";
        }

        foreach (var name in rule.Labels.Keys)
        {
            text = TrackLength(SetLabel(text, name, GetLabel(rule, name)));
        }

        foreach (var matcher in matchers.Except(pushed))
        {
            text = TrackLength(Filter(text, matcher));
        }

        return text;
    }

    private string GetLabel(RecordingRule rule, string name) =>
        name == SeriesNames.JobLabel ? jobs.Map(rule.Labels[name]) : rule.Labels[name];

    /// <summary>Returns null if the result is not known until the query is evaluated.</summary>
    private bool? MatchConstantLabel(RecordingRule rule, MatcherText matcher) =>
        rule.Labels.ContainsKey(matcher.Name) && !matcher.HasVariables ? matcher.Matches(GetLabel(rule, matcher.Name)) : null;

    private string TrackLength(string text)
    {
        _inlinedLength += Math.Max(text.Length, MinTrackedLength);
        if (_inlinedLength > MaxInlinedLength)
        {
            throw new UserError($"the recording rules expand to more than {MaxInlinedLength >> 20} MiB of text; import fewer files");
        }

        return text;
    }
}
