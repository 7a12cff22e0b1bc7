using ClusterMonitor.Seed.Startup;

namespace ClusterMonitor.Seed.Cli;

internal static class SeedCommand
{
    public static ProgramRunner Build(ProgramContext context)
    {
        var runner = new ProgramRunner(context, "The seed of a cluster monitor: agents report to it, and it draws the dashboard");
        var root = runner.Root;
        root.AddOption("--port", "monitor.seed.port", "PORT", "Port to listen on [default: 4053]", OptionValidators.ValidatePort, recursive: true);
        AddRunOptions(root, "127.0.0.1");
        root.SetHandler(SeedRun.RunAsync);
        JoinSeedCommand.Register(root, command => AddRunOptions(command, "0.0.0.0"), SeedRun.RunAsync);
        MaintenanceCommand.AddTo(root);
        TrustCommand.Register(root);
        WebCommand.Register(root);
        AddReceiverCommand.Register(NotifyCommand.AddTo(root));
        RulesCommand.AddTo(root);
        ChecksFileCommand.AddTo(root);
        ReportCommand.AddTo(root);
        DatabaseCommands.AddTo(root, JoinSeedCommand.ApplySavedSettings);
        DrainCommand.AddTo(root);
        OutputCommand.AddTo(root);

        runner.AddExample("Seed", "Watches this machine, and draws the dashboard");
        runner.AddExample("Seed --host 0.0.0.0", "Lets other machines report too");
        runner.AddExample("Seed token create", "Prints the line by which another machine joins");
        runner.AddExample("Seed token create --uses 50 --ttl 1d --name 'web-*'", "One line for many machines");
        runner.AddExample("Seed maintenance web-3 --for 2h --why 'new disk'", "Calls nobody while the machine is off");
        runner.AddExample("Seed maintenance 'web-*' --every 'first sunday' --at 02:00 --for 2h", "The same, each month");
        runner.AddExample("Seed notify add telegram", "Sends alerts to a chat of Telegram");
        runner.AddExample("Seed report --month 2026-11", "Availability, outages, alerts, disks and traffic of a month");
        runner.AddExample("Seed web invite ann", "Prints a link for a browser");
        runner.AddExample("Seed backup /srv/monitor.backup", "History, keys and rules in one file, while the seed runs");
        return runner;
    }

    private static void AddRunOptions(ProgramCommand command, string defaultHost)
    {
        command.AddOption("--host", "monitor.seed.host", "ADDR", $"Address to listen on; 0.0.0.0 = all [default: {defaultHost}]", OptionValidators.ValidateHost);
        command.AddOption("--name", "monitor.name", "NODE", "Name of this node [default: the machine's]", OptionValidators.ValidateNodeName);
        command.AddFlag("--headless", "monitor.seed.headless", value: true, "Draw no dashboard, log to stderr");
        command.AddFlag("--no-agent", "monitor.seed.agent", value: false, "Do not monitor the seed's own machine");
    }
}
