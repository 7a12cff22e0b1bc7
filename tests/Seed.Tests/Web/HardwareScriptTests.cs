using Jint;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class HardwareScriptTests : IDisposable
{
    private const string TestModule = """
        import { ownOf, partsOf, upkeepOf } from './hardware.js';
        const metric = (name, unit, value, attributes = {}) => ({ name, unit, value, attributes });
        const raid = { type: 'raid', device: 'md0' };
        const metrics = [
          metric('hw.temperature', 'Cel', 50, { sensor: 'cpu' }),
          metric('hw.gpu.utilization', '1', 0.63, { device: 'A4000' }), metric('hw.power', 'W', 61.5, { type: 'gpu', device: 'A4000' }),
          metric('hw.status', '1', 1, { ...raid, state: 'degraded' }), metric('hw.status', '1', 0, { ...raid, state: 'failed' }),
          metric('hw.status', '1', null, { type: 'disk', device: 'sda', state: 'failed' }),
          metric('hw.status', '1', 0, { type: 'fan', device: 'cpu', state: 'failed' }), metric('hw.fan.speed', 'rpm', 1098, { type: 'fan', device: 'cpu' }),
          metric('backup_size_bytes', 'By', 3 * 2 ** 30, { db: '<b>' }),
          metric('system.updates.waiting', '{update}', 12), metric('system.updates.security', '{update}', 3),
          metric('system.reboot.required', '1', 1),
        ];
        export const parts = partsOf(metrics).map(({ name, word, figures }) => `${name}: ${figures}: ${word}`).join('\n');
        export const own = ownOf(metrics).map(({ name, value }) => `${name}: ${value}`).join('\n');
        export const upkeep = upkeepOf(metrics);
        export const nothing = partsOf([]).length + ownOf([]).length + upkeepOf([]);
        """;

    private readonly Engine _engine = new();

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void Lists_hardware_components_with_faulty_ones_first()
    {
        WebScriptLoader.AddModules(_engine, "units.js", "hardware.js");
        _engine.Modules.Add("caller", TestModule);
        var exports = _engine.Modules.Import("caller");
        Assert.Equal(
            "raid md0: : degraded\ndisk sda: : \nfan cpu: 1100 rpm: ok\ngpu A4000: 63%, 61.5 W: ", exports.Get("parts").AsString());
        Assert.Equal("backup_size_bytes db=<b>: 3.00 GiB", exports.Get("own").AsString());
        Assert.Equal("12 updates pending, 3 security-related, reboot required", exports.Get("upkeep").AsString());
        Assert.Equal("0", exports.Get("nothing").AsString());
    }
}
