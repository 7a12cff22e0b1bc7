using Hocon;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Creates a rule on a PromQL expression. Templates provide the expressions for common jobs.</summary>
internal sealed class QueryRuleForm : BacktestedRuleForm
{
    private const string AnyResult = "any result";

    private static readonly (string Name, string Query, string Comparison, string Threshold)[] Templates =
    [
        ("nodes up", "sum(clustermonitor_node_up)", "below", "3"),
        ("error ratio", "sum by (node) (rate(errors_total[5m])) / sum by (node) (rate(requests_total[5m]))", "above", "5%"),
        ("fleet average", "avg(avg_over_time(system_cpu_utilization_ratio[5m]))", "above", "80%"),
        ("empty", "", AnyResult, ""),
    ];

    private readonly FormField _template = new("Template", Templates[0].Name, "Space selects the next template")
    { Options = [.. Templates.Select(template => template.Name)] };
    private readonly FormField _query = new("Query", "", "A PromQL expression. Each returned series has its own alert");
    private readonly FormField _comparison = new("Condition", "", "Space selects above, below or any result")
    { Options = ["above", "below", AnyResult] };
    private readonly FormField _threshold = new("Threshold", "", "A value such as 3, 5% or 500ms");
    private readonly FormField _nodes = new("Nodes", "*", "The nodes that the query reads, such as web-* or role=web");

    public QueryRuleForm()
    {
        Fields = [_template, _query, _comparison, _threshold, Duration, _nodes, Severity, RuleName];
        _template.OnEdited = ApplyTemplate;
        ApplyTemplate();
    }

    public override string Title => "New query rule";

    public override IReadOnlyList<FormField> Fields { get; }

    protected override bool IsAbove => _comparison.Text != "below";

    protected override (string Name, string Hocon)? CreateRule(out string error)
    {
        var hasThreshold = _comparison.Text != AnyResult;
        error = _query.Text.Trim().Length == 0 ? "query is required"
            : hasThreshold && _threshold.Text.Trim().Length == 0 ? "threshold is required"
            : "";
        (string Key, string Text)[] settings =
        [
            ("query", _query.Text), (_comparison.Text, hasThreshold ? _threshold.Text : ""), ("for", Duration.Text),
            ("severity", Severity.Text),
        ];
        var fields = settings.Where(s => s.Text.Trim().Length > 0).Select(s => KeyValuePair.Create(s.Key, Quote(s.Text.Trim()))).ToList();
        if (_nodes.Text.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries) is not ([] or ["*"]) and var terms)
        {
            fields.Add(new("nodes", new HoconArray([.. terms.Select(Quote)], default)));
        }

        var name = _template.Text == "empty" ? "query" : _template.Text.Replace(' ', '-');
        return error.Length > 0 ? null : (name, new HoconObject([.. fields], default).ToHocon());

        static HoconValue Quote(string text) => new HoconScalar(text, quoted: true, default);
    }

    private void ApplyTemplate() =>
        (_, _query.Text, _comparison.Text, _threshold.Text) = Array.Find(Templates, t => t.Name == _template.Text);
}
