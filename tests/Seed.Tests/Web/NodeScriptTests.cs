using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class NodeScriptTests
{
    private const string Setup = """
        import { getAddedChart, getOverviewCharts, getStorageCharts } from './js/node/chart-specs.js';
        import { describeUpdates, getPorts } from './js/node/hardware.js';
        import { append, estimateTimeToFull, slide } from './js/node/live-history.js';
        import { getCustomMetrics, getFilesystems, getSelector, getValue, indexMetrics, mergeValues } from './js/node/metrics.js';
        import { getPeriods, getWorstState } from './js/charts/periods.js';
        const metric = (name, unit, value, attributes = {}) => ({ name, unit, value, attributes });
        const raid = { type: 'raid', device: 'md0' };
        const fan = { type: 'fan', device: 'cpu' };
        const metrics = [
          metric('hw.temperature', 'Cel', 50, { sensor: 'cpu' }),
          metric('hw.gpu.utilization', '1', 0.63, { device: 'A4000' }), metric('hw.power', 'W', 61.5, { type: 'gpu', device: 'A4000' }),
          metric('hw.status', '1', 1, { ...raid, state: 'degraded' }), metric('hw.status', '1', 0, { ...raid, state: 'failed' }),
          metric('hw.status', '1', null, { type: 'disk', device: 'sda', state: 'failed' }),
          metric('hw.status', '1', 0, { ...fan, state: 'failed' }), metric('hw.fan.speed', 'rpm', 1098, fan),
          metric('backup_size_bytes', 'By', 3 * 2 ** 30, { db: '<b>' }),
          metric('system.updates.waiting', '{update}', 12), metric('system.updates.security', '{update}', 3),
          metric('system.reboot.required', '1', 1),
          ...Array.from({ length: 12 }, (_, i) => metric('system.disk.io', 'By', i, { device: `sd${i}`, direction: 'read' })),
        ];
        const deviceMetrics = [
          ...[['Gi10', 1], ['Gi2', null], ['Gi11', 0]].map(([device, value]) => metric('hw.network.up', '1', value, { device })),
          metric('system.network.io', 'By', 5, { device: 'Gi10', direction: 'receive' }),
        ];
        const index = indexMetrics(metrics);
        """;

    [Theory]
    [InlineData("getOverviewCharts(pools, { state: 'up', cores: 1 })", "ZFS pools: tank,Thin pools: pve data,btrfs metadata: /srv")]
    [InlineData("getStorageCharts(pools)", "tank: used,pve: data")]
    public void Charts_the_usage_of_storage_pools(string charts, string expected) => Assert.Equal(
        expected,
        Evaluate($$"""
            (pools => {{charts}}.map(chart => `${chart.title}: ${chart.series.map(series => series.name)}`))(indexMetrics([
              metric('hw.pool.utilization', '1', 0.5, { type: 'pool', device: 'tank' }),
              metric('hw.thin_pool.utilization', '1', 0.5, { type: 'thin pool', device: 'pve', resource: 'data' }),
              metric('system.filesystem.metadata.utilization', '1', 0.5, { mountpoint: '/srv' }),
            ]))
            """));

    [Fact]
    public void Lists_faulty_file_systems_first_and_shows_the_fullest_resource() => Assert.Equal(
        "/data null  Not mounted,/srv 0.99 inodes ,/pool 0.95 metadata ,/ 0.5  ,/new 0  ",
        Evaluate("""
            getFilesystems(indexMetrics([
              ['utilization', '/', 0.5], ['inodes.utilization', '/', 0.1], ['utilization', '/srv', 0.01],
              ['inodes.utilization', '/srv', 0.99], ['missing', '/srv', 0], ['missing', '/data', 1],
              ['utilization', '/pool', 0.6], ['metadata.utilization', '/pool', 0.95],
              ['utilization', '/new', 0], ['metadata.utilization', '/new', 0.2],
            ].map(([name, mountpoint, value]) => metric(`system.filesystem.${name}`, '1', value, { mountpoint }))))
              .map(f => `${f.attributes.mountpoint} ${f.used} ${f.limitedBy} ${f.fault}`)
            """));

    [Fact]
    public void Lists_the_ports_of_a_device() => Assert.Equal(
        "Gi11 0 null,Gi2 null null,Gi10 1 5", Evaluate("getPorts(deviceMetrics).map(p => `${p.name} ${p.link} ${p.received}`)"));

    [Theory]
    [InlineData("getCustomMetrics(metrics).map(getSelector)", "backup_size_bytes{db=<b>}")]
    [InlineData("describeUpdates(metrics)", "12 updates pending, 3 security-related, reboot required")]
    [InlineData("getCustomMetrics([]).length + describeUpdates([])", "0")]
    public void Describes_custom_metrics_and_updates(string expression, string expected) => Assert.Equal(expected, Evaluate(expression));

    [Theory]
    [InlineData("system.cpu.utilization")]
    [InlineData("system.cpu.utilization{state=idle}")]
    [InlineData("system.cpu.utilization{cpu=0}")]
    [InlineData("system.memory.usage")]
    [InlineData("haproxy.backend.servers{application=lb}")]
    [InlineData("postgresql.connections.count{application=lb}")]
    [InlineData("system.network.io")]
    [InlineData("system.network.io{device=lo}")]
    public void Live_values_use_the_selector_defaults_of_the_seed(string selector)
    {
        string[] cpuStates = ["user", "system", "iowait", "idle"];
        var schema = new MetricSchema(
        [
            .. CreateSeries("system.cpu.utilization", cpuStates),
            .. CreateSeries("system.cpu.utilization", cpuStates, ("cpu", "0")),
            .. CreateSeries("system.memory.usage", ["used", "free"]),
            .. CreateSeries("haproxy.backend.servers", ["up", "down"], ("application", "lb")),
            .. CreateSeries("postgresql.connections.count", ["active", "idle"], ("application", "lb")),
            .. new[] { "lo", "eth0", "eth1" }
                .Select(d => MetricDescriptor.Of("system.network.io", "By", MetricKind.Counter, 0, ("device", d))),
        ]);

        // Each series has its own bit, so the sum identifies the selected series.
        var metrics = schema.ToProto().Descriptors.Select((d, i) => new MetricDto(d, 1 << i, double.NaN));
        var json = $"[{string.Join(',', metrics.Select(Client.Dtos.Json.Serialize))}]";
        var expected = SelectorResolver.ResolveColumns(schema, MetricSelectors.Parse(selector, [])).Sum(column => 1 << column);
        Assert.Equal($"{expected}", Evaluate($"getValue(indexMetrics({json}), '{selector}')"));

        static IEnumerable<MetricDescriptor> CreateSeries(string name, string[] states, params (string, string)[] attributes) =>
            states.Select(state => MetricDescriptor.Of(name, "", MetricKind.Gauge, 0, [.. attributes, ("state", state)]));
    }

    [Fact]
    public void A_series_without_a_value_has_no_live_value() => Assert.Equal("null", Evaluate("getValue(index, 'hw.status{device=sda}')"));

    [Fact]
    public void An_added_chart_shows_the_highest_series_and_says_so() => Assert.Equal(
        "8 highest of 12: sd4,sd5,sd6,sd7,sd8,sd9,sd10,sd11",
        Evaluate("[getAddedChart(index, 'system.disk.io')].map(chart => `${chart.subtitle}: ${chart.series.map(s => s.name)}`)"));

    [Theory]
    [InlineData("down", "CPU,Memory,Disk I/O,Disk space,Network")]
    [InlineData("up", "")]
    [InlineData("joining", "")]
    public void A_node_without_current_series_has_the_default_charts_unless_a_sample_is_expected(string state, string expected) =>
        Assert.Equal(
            expected, Evaluate($"getOverviewCharts(new Map(), {{ state: '{state}', cores: 2, memory_bytes: 1 }}).map(c => c.title)"));

    [Fact]
    public void A_values_update_replaces_the_values_and_totals_of_the_known_metrics() => Assert.Equal(
        """{"name":"web-1","metrics":[{"name":"a","value":2,"total":7},{"name":"b","value":null}]}""",
        Evaluate("""
            JSON.stringify(mergeValues(
              [{ name: 'a', value: null }, { name: 'b', value: 1, total: 5 }],
              { detail: { name: 'web-1', metrics: [] }, values: [2, null], totals: [7, null] }))
            """));

    [Fact]
    public void Every_disk_has_a_chart() => Assert.Equal("12", Evaluate("getStorageCharts(index).length"));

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
