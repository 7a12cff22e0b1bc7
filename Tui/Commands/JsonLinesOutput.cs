using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class JsonLinesOutput
{
    public static Option<bool> CreateOption() => new("--json") { Description = "Output one JSON object per line" };

    /// <summary>Creates <c>--json</c> for lists. <c>Tui</c> prints one object, and <c>clustermonitor</c> prints one per line.</summary>
    public static Option<bool> CreateListOption(ProgramContext context) =>
        context.IsUnifiedCli ? CreateOption() : new("--json") { Description = "Output a JSON object" };

    public static void Write<T>(CommandInvocation run, IEnumerable<T> items)
    {
        foreach (var item in items)
        {
            run.Context.Out.WriteLine(Json.Serialize(item));
        }
    }
}
