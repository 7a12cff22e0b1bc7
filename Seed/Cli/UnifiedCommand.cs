using ClusterMonitor.Tui.Commands.Unified;

namespace ClusterMonitor.Seed.Cli;

/// <summary>Builds the complete <c>clustermonitor</c> command tree.</summary>
internal static class UnifiedCommand
{
    public static ProgramRunner Build(ProgramContext context)
    {
        var runner = UnifiedCli.CreateRunner(context);
        var root = runner.Root;
        ClientCommands.AddTo(root);
        return runner;
    }
}
