using Jint;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Tests the per-node state that the web UI keeps for the node list.</summary>
public sealed class FleetDataScriptTests : IDisposable
{
    private const string TestModule = """
        import { fleet, takeFrame, trailOf } from './fleet-data.js';
        const list = names => ({ name: names, state: names.map(() => 'up'), cpu: names.map(() => 7) });
        takeFrame({ time: 1000, ...list(['job-1', 'web']) });
        takeFrame({ time: 2000, cpu: [9, -1] });
        export const cpu = fleet.cpu.join(' ');
        export const newest = trailOf('job-1').slice(-3).join(' ');
        takeFrame({ time: 5000, ...list(['job-2', 'web']) });
        export const forgotten = trailOf('job-1') === undefined;
        export const missed = JSON.stringify(trailOf('web').slice(-5));
        """;

    private readonly Engine _engine = new();

    public void Dispose() => _engine.Dispose();

    /// <summary>A browser tab can stay open for weeks, so the state of removed nodes must be released.</summary>
    [Fact]
    public void Discards_removed_nodes_and_records_null_for_missed_seconds()
    {
        WebScriptLoader.AddModules(_engine, "states.js", "fleet-data.js");
        _engine.Modules.Add("caller", TestModule);
        var exports = _engine.Modules.Import("caller");
        Assert.Equal("9 7", exports.Get("cpu").AsString());
        Assert.Equal(" 7 9", exports.Get("newest").AsString());
        Assert.True(exports.Get("forgotten").AsBoolean());
        Assert.Equal("[7,7,null,null,7]", exports.Get("missed").AsString());
    }
}
