using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class JsonLinesOutput
{
    public static Option<bool> CreateOption() => new("--json") { Description = "Output one JSON object per line" };

    /// <summary>Creates the option for a list that <c>Tui</c> prints as one object and <c>clustermonitor</c> as one per item.</summary>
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
