namespace ClusterMonitor.Seed.Tests.Web;

public sealed class NodeScriptTests
{
    private const string Setup = """
        import { append, estimateTimeToFull, slide } from './js/node/live-history.js';
        import { getCustomMetrics, getLiveValue, getSelector, indexMetrics, mergeValues } from './js/node/metrics.js';
        import { getPeriods, getWorstState } from './js/charts/periods.js';
        const metric = (name, unit, value, attributes = {}) => ({ name, unit, value, attributes });
        const metrics = [metric('hw.temperature', 'Cel', null, { sensor: 'cpu' }), metric('backup_size_bytes', 'By', 3, { db: '<b>' })];
        """;

    [Fact]
    public void Lists_custom_metrics() => Assert.Equal("backup_size_bytes{db=<b>}", Evaluate("getCustomMetrics(metrics).map(getSelector)"));

    [Fact]
    public void A_series_without_a_value_has_no_live_value() => Assert.Equal(
        "null", Evaluate("getLiveValue(indexMetrics(metrics), { metric: 'hw.temperature', sources: [{ sensor: 'cpu' }] })"));

    [Fact]
    public void A_values_update_replaces_the_values_and_totals_of_the_known_metrics() => Assert.Equal(
        """{"name":"web-1","metrics":[{"name":"a","value":2,"total":7},{"name":"b","value":null}]}""",
        Evaluate("""
            JSON.stringify(mergeValues(
              [{ name: 'a', value: null }, { name: 'b', value: 1, total: 5 }],
              { detail: { name: 'web-1', metrics: [] }, values: [2, null], totals: [7, null] }))
            """));

    [Fact]
    public void Live_samples_are_merged_into_their_step_and_missed_steps_stay_empty() => Assert.Equal("4,,7 2,,7 8,,7", Evaluate("""
        (() => {
          const series = { values: [1, 1, 2], min: [1, 1, 2], max: [1, 1, 2] };
          const history = { from: 0, to: 30_000, start: 0, step: 10_000, series: [series] };
          append(history, 22_000, [8], 0);
          slide(history, { from: 20_000, to: 50_000 });
          append(history, 40_000, [7], 0);
          return `${series.values} ${series.min} ${series.max}`;
        })()
        """));

    [Theory]
    [InlineData("[100, null, 80, 70]", "7000")]
    [InlineData("[70, 70, 70]", "Infinity")]
    [InlineData("[90, 90, 90, 90, 90, 10]", "Infinity")]
    [InlineData("[90, 90, 89, 11, 10, 10]", "Infinity")]
    [InlineData("[90, 10, 10, 10, 90, 90, 90, 90, 90, 9]", "Infinity")]
    [InlineData("[90, 90, 90, 70, 50, 30]", "2386")]
    [InlineData("[100, 90]", "null")]
    public void Estimates_when_a_filesystem_is_full(string freeSpace, string expected) =>
        Assert.Equal(expected, Evaluate($"estimateTimeToFull({freeSpace}, 1000)?.toFixed(0) ?? null"));

    [Fact]
    public void An_availability_bar_has_the_worst_state_of_its_period() => Assert.Equal("no data,up 8,down 3,up 10", Evaluate("""
        [0, 10, 20, 30].map(from => {
          const changes = [[12, 'none', 'up'], [24, 'up', 'down'], [27, 'down', 'up']]
            .map(([time, previous, to]) => ({ time: new Date(time).toISOString(), from: previous, to, reason: '' }));
          const worst = getWorstState(getPeriods(changes, {}, 0, 40), from, from + 10);
          return worst ? `${worst.state} ${worst.duration}` : 'no data';
        })
        """));

    [Fact]
    public void An_outage_ends_at_a_scale_in() => Assert.Equal("up 0-10,down 10-25,left 25-40", Evaluate("""
        getPeriods([{ time: new Date(10).toISOString(), from: 'up', to: 'down', scaled_in: new Date(25).toISOString() }], {}, 0, 40)
          .map(period => `${period.state} ${period.from}-${period.to}`)
        """));

    [Fact]
    public void Corrections_replace_the_recorded_states() => Assert.Equal("up 0-3,unknown 3-6,up 6-10,down 10-40", Evaluate("""
        getPeriods([{ time: new Date(10).toISOString(), from: 'up', to: 'left' }], {}, 0, 40, [
          { from: new Date(3).toISOString(), to: new Date(6).toISOString(), state: 'unknown' },
          { from: new Date(10).toISOString(), to: null, state: 'down' },
        ]).map(period => `${period.state} ${period.from}-${period.to}`)
        """));

    private static string Evaluate(string expression) =>
        EmbeddedModuleLoader.Evaluate($"{Setup}\nexport const result = String({expression});");
}
