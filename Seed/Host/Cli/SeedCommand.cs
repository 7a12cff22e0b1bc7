using ClusterMonitor.Tui.Commands.Entries;

namespace ClusterMonitor.Seed.Host.Cli;

internal static class SeedCommand
{
    public static ProgramRunner Build(ProgramContext context)
    {
        var runner = new ProgramRunner(context, "Cluster monitor seed: collects metrics from agents and displays the dashboard");
        var root = runner.Root;
        AddPortOption(root, recursive: true);
        AddRunOptions(root, "127.0.0.1");
        root.SetPrivilegedHandler(SeedRunCommand.RunAsync);
        JoinSeedCommand.AddTo(root, command => AddRunOptions(command, "0.0.0.0"), SeedRunCommand.RunAsync);
        MaintenanceCommand.AddTo(root);
        TrustCommand.AddTo(root);
        WebCommand.AddTo(root);
        AddReceiverCommand.AddTo(NotifyCommand.AddTo(root));
        RulesCommand.AddTo(root);
        ChecksFileCommand.AddTo(root);
        new ConfigCommand(SeedCommandExtensions.OpenLink)
            .AddTo(root.AddCommand("config", "Manage checks, rules, receivers and other settings (requires a running seed)"));
        ReportCommand.AddTo(root);
        DatabaseCommands.AddTo(root);
        ListSeedsCommand.AddTo(root);
        AuditCommand.AddTo(root);
        DrainCommand.AddTo(root);
        OutputCommand.AddTo(root);

        runner.AddExample("Seed", "Monitor this host and show the dashboard");
        runner.AddExample("Seed --host 0.0.0.0", "Allow remote agents to connect");
        runner.AddExample("Seed token create", "Print a join command for a new node");
        runner.AddExample("Seed token create --uses 50 --ttl 1d --name 'web-*'", "Create one join command for multiple nodes");
        runner.AddExample("Seed maintenance web-3 --for 2h --reason 'new disk'", "Suppress alerts during maintenance");
        runner.AddExample("Seed maintenance 'web-*' --every 'first sunday' --at 02:00 --for 2h", "Schedule monthly maintenance");
        runner.AddExample("Seed notify add telegram", "Send alerts to a Telegram chat");
        runner.AddExample("Seed report --month 2026-11", "Generate a monthly report of availability, outages, alerts, disks and traffic");
        runner.AddExample("Seed web invite ann", "Print a sign-in link for the web UI");
        runner.AddExample("Seed backup /srv/monitor.backup", "Back up history, keys and rules while the seed is running");
        return runner;
    }

    public static void AddPortOption(ProgramCommand command, bool recursive) => command.AddOption(
        "--port", "monitor.seed.port", "PORT", "Port to listen on [default: 4053]", OptionValidators.ValidatePort, recursive);

    public static void AddRunOptions(ProgramCommand command, string defaultHost)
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
    }
}
