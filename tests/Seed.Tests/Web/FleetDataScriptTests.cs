using Jint;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Tests the per-node state that the web UI keeps for the node list.</summary>
public sealed class FleetDataScriptTests : IDisposable
{
    private const string TestModule = """
        import { applyFrame, createFleet, getCpuHistory } from './fleet.js';
        const fleet = createFleet();
        const list = names => ({ name: names, state: ['up', 'up'], stale_since: [0, 0], cpu: [7, 7], cores: [3, 1] });
        applyFrame(fleet, { time: 1000, ...list(['job-1', 'web']) });
        applyFrame(fleet, { time: 2000, cpu: [9, -1] });
        export const cpu = fleet.cpu.join(' ');
        export const newest = getCpuHistory(fleet, [0]).slice(-3).join(' ');
        export const weighted = getCpuHistory(fleet, [0, 1]).at(-1);
        applyFrame(fleet, { time: 5000, ...list(['job-2', 'web']) });
        export const isReleased = !fleet.cpuHistory.has('job-1');
        export const missed = JSON.stringify(getCpuHistory(fleet, [1]).slice(-5));
        applyFrame(fleet, { time: 6000, stale_since: [0, 5000] });
        export const stale = JSON.stringify(getCpuHistory(fleet, [1]).slice(-2));
        """;

    private readonly Engine _engine = new();

    public void Dispose() => _engine.Dispose();

    /// <summary>A browser tab can stay open for weeks, so the state of removed nodes must be released.</summary>
    [Fact]
    public void Discards_removed_nodes_and_records_null_for_missed_seconds()
    {
        WebScriptLoader.AddModule(_engine, "./dom.js", "js/lib/dom.js");
        WebScriptLoader.AddModule(_engine, "../lib/states.js", "js/lib/states.js");
        WebScriptLoader.AddModule(_engine, "./fleet.js", "js/nodes/fleet.js");
        _engine.Modules.Add("caller", TestModule);
        var exports = _engine.Modules.Import("caller");
        Assert.Equal("9 7", exports.Get("cpu").AsString());
        Assert.Equal(" 7 9", exports.Get("newest").AsString());
        Assert.Equal(8.5, exports.Get("weighted").AsNumber());
        Assert.True(exports.Get("isReleased").AsBoolean());
        Assert.Equal("[7,7,null,null,7]", exports.Get("missed").AsString());
        Assert.Equal("[7,null]", exports.Get("stale").AsString());
    }
}
