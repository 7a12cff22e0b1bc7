using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class JsonLinesOutput
{
    public static Option<bool> CreateOption() => new("--json") { Description = "Output one JSON object per line" };

    public static void Write<T>(CommandInvocation run, IEnumerable<T> items)
    {
        foreach (var item in items)
        {
            run.Context.Out.WriteLine(Json.Serialize(item));
        }
    }
}
