using Jint;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class HistoryScriptTests
{
    private const string BrowserStubs = """
        var document = { body: { classList: { toggle() {} } } };
        var AbortSignal = { timeout() {} };
        function URLSearchParams(pairs) { this.toString = () => pairs.map(pair => pair.join('=')).join('&'); }
        var fetch = async url => url.includes('system.disk.io')
          ? { status: 404, json: async () => ({ error: 'no disk metric' }) }
          : { status: 200, json: async () => (url.match(/metric=/g) ?? []).map(() => ({ points: [[0, 1, 1, 1]] })) };
        """;

    [Fact]
    public void A_missing_metric_affects_only_its_own_chart()
    {
        using var engine = new Engine();
        engine.Execute(BrowserStubs);
        engine.Modules.Add("./address.js", "export const past = null;");
        engine.Modules.Add("./clock.js", "export let clock, day, moment, now;");
        engine.Modules.Add("./columns.js", "export const pitch = 3;");
        WebScriptLoader.AddModules(engine, "api.js", "units.js", "history.js");
        engine.Modules.Add("caller", """
            import { read } from './history.js';
            export const result = read('web-1', { count: 1, step: 1000, from: 0, end: 1000 })
              .then(charts => charts.map(({ up, error }) => error ?? up[0]).join());
            """);

        Assert.Equal("100,100,1,no disk metric", engine.Modules.Import("caller").Get("result").UnwrapIfPromise().AsString());
    }
}
