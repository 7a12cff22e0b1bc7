using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.Tui.Commands;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Builds the complete <c>clustermonitor</c> command tree.</summary>
internal static class SeedCommands
{
    public static ProgramRunner Build(ProgramContext context)
    {
        var runner = ClientCommands.CreateRunner(context, "seed", "run");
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
        DatabaseCommands.AddTo(root);
        AgentCommand.AddAgentGroup(root);
        ClientCommands.AddTo(root, new SeedEntryCommands(), new StoppedSeed());
        SeedEntryCommands.AddTo(root);
        DrainCommand.AddTo(seed);
        ConfirmAccessCommand.AddTo(root.GetOrAddGroup("user"));
        TestOutputCommand.AddTo(root.GetOrAddGroup("output"));
        ClientCommandList.AddTo(root);
        return runner;
    }

    private static void AddRunOptions(ProgramCommand command, string defaultHost)
    {
        command.AddOption(
            "--host",
            "monitor.seed.host",
            "ADDR",
            $"Address to listen on; 0.0.0.0 for all interfaces [default: {defaultHost}]",
            OptionValidators.ValidateHost);
        command.AddOption("--name", "monitor.name", "NODE", "Name of this node [default: host name]", OptionValidators.ValidateNodeName);
        command.AddFlag("--headless", "monitor.seed.headless", value: true, "Run without the dashboard and log to stderr");
        command.AddFlag("--no-agent", "monitor.seed.agent", value: false, "Do not monitor the seed host");
        command.AddOption("--port", "monitor.seed.port", "PORT", "Port to listen on [default: 4053]", OptionValidators.ValidatePort);
    }
}
