using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.Tui.Commands.Unified;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Builds the complete <c>clustermonitor</c> command tree.</summary>
internal static class UnifiedCommand
{
    public static ProgramRunner Build(ProgramContext context)
    {
        var runner = ClientCommands.CreateRunner(context);
        var root = runner.Root;
        var seed = root.GetOrAddGroup("seed");
        var run = seed.AddCommand(
            "run",
            "Start a seed and, in an interactive terminal, open the dashboard. If --config is omitted, the previous config file is used",
            SeedLookup.RecordedConfig);
        AddRunOptions(run, "127.0.0.1");
        run.SetPrivilegedHandler(SeedRunCommand.RunAsync);
        StopSeedCommand.AddTo(seed);
        InstallSeedCommand.AddTo(seed, install => AddRunOptions(install, "127.0.0.1"));
        JoinSeedCommand.AddTo(seed, join => AddRunOptions(join, "0.0.0.0"), SeedRunCommand.RunAsync);
        DatabaseCommands.AddUnifiedTo(root);
        AgentCommand.AddAgentGroup(root);
        ClientCommands.AddTo(root, new SeedEntryCommands());
        SeedEntryCommands.AddTo(root);
        DrainCommand.AddTo(seed, SeedLookup.Local);
        ConfirmAccessCommand.AddTo(root.GetOrAddGroup("user"));
        OutputCommand.AddTestCommand(root.GetOrAddGroup("output"));
        return runner;
    }

    private static void AddRunOptions(ProgramCommand command, string defaultHost)
    {
        SeedCommand.AddRunOptions(command, defaultHost);
        SeedCommand.AddPortOption(command, recursive: false);
    }
}
