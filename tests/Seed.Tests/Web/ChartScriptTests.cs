using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Web;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class ChartScriptTests
{
    private const string FetchStubs = """
        var requests = 0;
        var AbortSignal = { timeout() {} };
        class URLSearchParams {
          pairs = [];
          append(name, value) { this.pairs.push(`${name}=${value}`); }
          toString() { return this.pairs.join('&'); }
        }
        var fetch = async url => {
          requests++;
          const series = { unit: '1', step_s: url.includes('coarse') ? 2 : 1, points: [[0, 1, 2, 3], [2000, 4, 5, 6]] };
          return url.includes('missing')
            ? { ok: false, status: 404, json: async () => ({ error: 'metric not found' }) }
            : { ok: true, status: 200, json: async () => url.match(/metric=/g).map(() => series) };
        };
        """;

    [Fact]
    public void The_longest_history_query_fits_in_the_request_line()
    {
        using var script = new StreamReader(typeof(WebServer).Assembly.GetManifestResourceStream("wwwroot/js/charts/history.js")!);
        var maxQueryLength = int.Parse(Regex.Match(script.ReadToEnd(), @"MAX_QUERY_LENGTH = (\d+);").Groups[1].Value);

        Assert.InRange(maxQueryLength, 1, WebServer.MaxRequestLineBytes - 1024);
    }

    [Theory]
    [InlineData("['a', 'missing', 'b']", "series.map(s => s.error ?? s.values).join(' | ')", "2,,5, | metric not found | 2,,5,")]
    [InlineData("['coarse']", "`${step} ${series[0].min} ${series[0].max}`", "2000 1,4 3,6")]
    [InlineData("Array(65).fill('a')", "`${series.length} in ${requests}`", "65 in 2")]
    [InlineData("Array(10).fill('a'.repeat(1000))", "`${series.length} in ${requests}`", "10 in 2")]
    public void History_is_loaded_in_batches_and_a_missing_metric_affects_only_its_own_series(
        string selectors, string projection, string expected) => Assert.Equal(expected, EmbeddedModuleLoader.Evaluate(
            $$"""
            import { loadHistory } from './js/charts/history.js';
            export const result = loadHistory('web-1', {{selectors}}, { from: 0, to: 4000, step: 1000 })
              .then(({ series, step }) => {{projection}});
            """,
            FetchStubs));

    [Fact]
    public void Lines_are_interrupted_at_gaps() => Assert.Equal("M0 1L1 2M3 4h0", EmbeddedModuleLoader.Evaluate("""
        import { getLinePath } from './js/charts/geometry.js';
        export const result = getLinePath([1, 2, null, 4, null], (index, value) => `${index} ${value}`);
        """));

    [Fact]
    public void A_gap_in_a_stacked_series_does_not_affect_the_others() => Assert.Equal("1, | 3,5", EmbeddedModuleLoader.Evaluate("""
        import { stack } from './js/charts/geometry.js';
        export const result = stack([[1, null], [2, 5]]).map(layer => layer.upper).join(' | ');
        """));

    [Theory]
    [InlineData("{ low: 0, high: 0.3, max: 1 }", "1", "0%|50%|100%")]
    [InlineData("{ low: 0, high: 2.9, max: 1 }", "1", "0%|150%|300%")]
    [InlineData("{ low: 0, high: 3.5 * 2 ** 30 }", "By", "0|2 GiB|4 GiB")]
    [InlineData("{ low: -7, high: 12 }", "Cel", "-10 °C|0|10 °C|20 °C")]
    [InlineData("{ low: 0, high: 190 }", "s", "0|2 min|4 min")]
    [InlineData("{ low: 0, high: 290 }", "s", "0|2.5 min|5 min")]
    [InlineData("{ low: 0, high: 12_000 }", "s", "0|2 h|4 h")]
    [InlineData("{ low: 0, high: 0 }", "", "0|0.5|1")]
    public void The_value_axis_covers_the_data_with_round_labels(string extent, string unit, string expected) =>
        Assert.Equal(expected, EmbeddedModuleLoader.Evaluate($"""
            import * as axes from './js/charts/axes.js';
            export const result = axes.getValueTicks({extent}, '{unit}', 2).map(tick => tick.label).join('|');
            """));

    [Theory]
    [InlineData("[600, 400, 200]", "deploy v3|deploy v2|deploy v1")]
    [InlineData("[600, 590, 580]", "3 marks: deploy v1, deploy v2, deploy v3")]
    [InlineData("[240, 240, 230]", "3 marks, last: deploy v3")]
    [InlineData("[600, 70, 60]", "deploy v3|2 marks")]
    [InlineData("[600, 400, 60]", "deploy v3|deploy v2|…ploy v1")]
    public void Marks_that_are_close_together_share_a_label(string positions, string expected) =>
        Assert.Equal(expected, EmbeddedModuleLoader.Evaluate($$"""
            import { groupMarks } from './js/charts/mark-groups.js';
            const marks = {{positions}}.map((x, index) => ({ x, time: -index, text: `deploy v${3 - index}` }));
            export const result = groupMarks(marks, 56, 6).map(group => group.label).join('|');
            """));

    [Fact]
    public void The_cursor_reaches_the_text_of_every_mark_in_a_large_group() => Assert.Equal("3 40 true 0", EmbeddedModuleLoader.Evaluate("""
        import { findMarksAt, groupMarks } from './js/charts/mark-groups.js';
        const marks = Array.from({ length: 40 }, (_, index) => ({ x: 600 - 3 * index, time: -index, text: `deploy v${index}` }));
        const groups = groupMarks(marks, 56, 6);
        const reached = marks.filter(mark => findMarksAt(groups, mark.x, 6).marks.includes(mark));
        const [near, far] = [600, 100].map(x => findMarksAt(groups, x, 6));
        export const result = `${groups.length} ${reached.length} ${near.omitted > 0} ${far.marks.length}`;
        """));
}
