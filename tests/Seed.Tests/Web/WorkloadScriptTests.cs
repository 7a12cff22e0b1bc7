using Jint;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class WorkloadScriptTests
{
    private const string LibraryStub = """
        export let get, renderCopyable, h, formatPercent, formatRate, formatSize, createList, createOrderLock, renderStatus, SECOND,
          formatDateTime, formatDuration, getPageUrl;
        """;

    [Theory]
    [InlineData("waiting", "Pending")]
    [InlineData("good", "Succeeded")]
    [InlineData("late", "Late")]
    public void Job_states_have_the_same_names_as_in_the_terminal(string state, string expected)
    {
        using var engine = new Engine();
        foreach (var name in new[] { "api", "copy", "dom", "format", "list", "states", "time", "url" })
        {
            engine.Modules.Add($"../lib/{name}.js", LibraryStub);
        }

        WebScriptLoader.AddModule(engine, "tables", "js/workloads/tables.js");

        Assert.Equal(expected, engine.Invoke(engine.Modules.Import("tables").Get("getStateLabel"), new { state }).AsString());
    }
}
