using ClusterMonitor.Client.Catalog;
using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Formatting;
using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Tests.Alerting.Alerts.Queries;
using ClusterMonitor.Seed.Tests.Web;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>The scenarios use <see cref="TestFailureLog.Strict"/>, so an exception fails a test even if it is isolated.</summary>
public sealed class ExtremeValueTests
{
    private const string Texts = """text = "{value} {limit} {percent} {trend}", clear-text = "{value} {trend}" """;

    private static readonly string[] Units = [.. KnownMetric.All.Values.Select(m => m.Unit).Union(["", "By/s", Quantity.FlagUnit]).Order()];

    /// <summary>Excludes the conditions on states, which have no value, and queries, which have their own test.</summary>
    public static TheoryData<string> SeriesConditions =>
        [.. ConditionCatalog.Keys.Except(["state", "service", CheckWarningCondition.Key, QueryCondition.Key])];

    [Theory]
    [InlineData(double.PositiveInfinity, "s", "+Inf")]
    [InlineData(double.NegativeInfinity, "By", "-Inf")]
    [InlineData(1e300, "s", "1.00e300 s")]
    [InlineData(-600, "s", "-10m")]
    [InlineData(-2048, "By", "-2.00 KiB")]
    public void Text_keeps_the_sign_and_magnitude(double value, string unit, string text) =>
        Assert.Equal(text, Quantity.Format(value, unit));

    [Fact]
    public void Every_unit_formats_every_value() => Assert.All(ExtremeValues.All, value => Assert.All(Units, unit =>
    {
        var buffer = new char[Quantity.BufferSize];
        string[] texts =
        [
            Quantity.Format(value, unit),
            PanelUnits.Format(value, unit),
            Durations.Format((long)value),
            PrometheusJsonWriter.FormatValue(value),
            Quantity.Measure(value, unit, buffer).ToString(),
            Quantity.Summary(value, unit, buffer).ToString(),
            Quantity.Short(value, buffer).ToString(),
            Quantity.Availability(value, buffer).ToString(),
        ];
        Assert.All(texts, text => Assert.Matches(@"^([-?]|NaN|[-+]?(\d|Inf).{0,40})$", text));
    }));

    [Theory]
    [MemberData(nameof(SeriesConditions))]
    public void Every_series_condition_fires_with_extreme_samples(string key)
    {
        var settings = key switch
        {
            "metric" => "metric = x, above = -1e308, average = 2s",
            "above" or "below" => $"metric = x, {key} = 1e15",
            "reaches" => "metric = x, reaches = 1e31, within = 1d, over = 5m",
            "absent" => "metric = x, absent = true",
            "process" or "unit" => $"{key} = a.service",
            "log" => "log = error, in = kernel",
            _ => throw new ArgumentException($"Add a rule for the condition {key}."),
        };
        var scenario = AlertScenario.WithOpsRoute($"rules.x {{ {settings}, for = 0s, {Texts} }}").AddNodes("a");
        var metrics = CreateMetrics(scenario.Rules.Rules[0].Condition);

        // A forecast needs steady growth.
        var ramp = Enumerable.Range(1, key == "reaches" ? 300 : 0).Select(i => long.MaxValue / 400 * i);
        foreach (var stored in ramp.Concat(ExtremeValues.All.Select(value => (long)value)).Append(-long.MaxValue))
        {
            scenario.SetMetrics("a", [.. metrics.Select(metric => (metric, stored))]).Advance(3, stepMs: 1000);
        }

        Assert.NotEmpty(scenario.Notifications);
    }

    [Theory]
    [InlineData("10m", 600)]
    [InlineData("90%", 0.9)]
    [InlineData("1KiB", 1024)]
    [InlineData("1e300", 1e300)]
    public void Query_rules_fire_for_every_value_beyond_the_threshold(string threshold, double limit)
    {
        var rules = ExtremeValues.All.Select(value => PrometheusJsonWriter.FormatValue(value)).Select((value, i) => $$"""
            rules.above-{{i}} { query = "vector({{value}})", above = {{threshold}}, {{Texts}} }
            rules.below-{{i}} { query = "vector({{value}})", below = {{threshold}}, {{Texts}} }
            rules.any-{{i}} { query = "vector({{value}})", {{Texts}} }
            """);

        var scenario = new QueryRuleScenario(string.Join('\n', rules)).AddNodes("web", "a").Run(30);

        Assert.Equal(ExtremeValues.All.Count + ExtremeValues.All.Count(value => value > limit || value < limit), scenario.FiredCount);
    }

    [Fact]
    public void Browser_formats_every_value_and_finds_an_axis_for_it()
    {
        var failures = EmbeddedModuleLoader.Evaluate($$"""
            import { getFormatter } from './js/lib/format.js';
            import { getValueTicks } from './js/charts/axes.js';
            const values = [{{string.Join(',', ExtremeValues.All.Select(value => value.ToString(CultureInfo.InvariantCulture)))}}];
            const failures = [];
            for (const unit of {{JsonSerializer.Serialize(Units.DistinctBy(unit => unit.StartsWith('{') ? "{" : unit))}}) {
              for (const value of values) {
                const text = getFormatter(unit)(value);
                const ticks = [{ low: value, high: value }, { low: -Math.abs(value), high: Math.abs(value) }]
                  .map(extent => getValueTicks(extent, unit, 4));
                if (text.length > 40 || text.includes('NaN')
                  || ticks.some(axis => axis.length < 2 || !Number.isFinite(axis.at(-1).value - axis[0].value))) {
                  failures.push(`${value} ${unit}`);
                }
              }
            }
            export const result = failures.join(', ');
            """);

        Assert.Equal("", failures);
    }

    private static MetricDescriptor[] CreateMetrics(Condition condition) => condition switch
    {
        LogCondition log => [LogRuleMetrics.Describe(log.Watch)],
        ProcessCondition process => [MetricDescriptor.Of(process.Metric, "{process}", MetricKind.Gauge, 0, ("command", process.Command))],
        UnitCondition unit => [MetricDescriptor.Of(unit.Metric, "1", MetricKind.Gauge, 0, ("unit", unit.Unit))],
        _ =>
        [
            .. Units.SelectMany(unit => new[]
            {
                MetricDescriptor.Of("x", unit, MetricKind.Gauge, 12, ("id", $"huge {unit}")),
                MetricDescriptor.Of("x", unit, MetricKind.Gauge, -12, ("id", $"tiny {unit}")),
                MetricDescriptor.Of("x", unit, MetricKind.Counter, 12, ("id", $"counter {unit}")),
            }),
        ],
    };
}
