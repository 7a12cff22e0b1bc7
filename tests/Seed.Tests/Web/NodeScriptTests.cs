namespace ClusterMonitor.Seed.Tests.Web;

public sealed class NodeScriptTests
{
    private const string Setup = """
        import { append, slide } from './js/node/live-history.js';
        import { getCustomMetrics, getLiveValue, getSelector, indexMetrics, mergeValues } from './js/node/metrics.js';
        import { getPeriods, getWorstState } from './js/charts/periods.js';
        import { formatDuration, localizeTimestamps } from './js/lib/time.js';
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
    [InlineData(999, "0 s")]
    [InlineData(46_900, "46 s")]
    [InlineData(109_120, "1 min 49 s")]
    [InlineData(300_000, "5 min")]
    [InlineData(599_999, "9 min 59 s")]
    [InlineData(760_000, "12 min")]
    [InlineData(7_199_000, "1 h 59 min")]
    [InlineData(93_600_000, "1 d 2 h")]
    public void An_outage_has_the_same_length_in_the_browser_and_in_reports(long lengthMs, string expected)
    {
        Assert.Equal(expected, Evaluate($"formatDuration({lengthMs})"));
        Assert.Equal(expected, Seed.Alerting.Reports.ReportFormatter.FormatDuration(lengthMs));
    }

    [Fact]
    public void Both_ends_of_a_period_are_converted_to_local_time() => Assert.DoesNotMatch(
        "UTC|2020-01", Evaluate("localizeTimestamps('seed offline from 2020-01-02 10:00:00 to 2020-01-02 10:05:00 UTC')"));

    [Fact]
    public void An_availability_bar_includes_the_time_before_the_node_was_down() => Assert.Equal("46", Evaluate("""
        getWorstState([{ state: 'unreachable', from: 10, to: 30 }, { state: 'down', from: 30, to: 56 }], 0, 100).duration
        """));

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
