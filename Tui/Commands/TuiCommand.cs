namespace ClusterMonitor.Tui.Commands;

internal static class TuiCommand
{
    public static ProgramRunner Build(ProgramContext context)
    {
        var runner = new ProgramRunner(context, "Terminal dashboard and command-line client for ClusterMonitor");
        var root = runner.Root;
        DashboardCommand.ConfigureRoot(root);
        StatusCommand.AddTo(root, "status");
        HistoryCommand.AddTo(root);
        TopCommand.AddTo(root);
        EventsCommand.AddTo(root, "events");
        AlertsCommand.AddTo(root, "alerts");
        ChecksCommand.AddTo(root);
        MeshCommand.AddTo(root);
        WorkloadsCommand.AddTo(root);
        AckCommand.AddTo(root);
        ActionCommand.AddTo(root);
        MuteCommand.AddTo(root);
        FrameCommand.AddTo(root);
        JoinDashboardCommand.AddTo(root);

        runner.AddExample("Tui", "Open the dashboard for the local seed");
        runner.AddExample("Tui --seed seed.example:4053", "Open the dashboard for a remote seed (requires `Tui join`)");
        runner.AddExample("Tui status --json", "Print the status of all nodes as JSON");
        runner.AddExample("Tui status --at 20:15", "Show the status at a past time");
        runner.AddExample("Tui history web-1 system.cpu.utilization --since 1h --step 10s", "Show the history of a metric on one node");
        runner.AddExample("Tui top system.cpu.utilization --since 24h -k 10", "List the top 10 nodes by CPU usage over the last 24 hours");
        runner.AddExample("Tui containers", "List containers on all nodes, busiest first");
        runner.AddExample("Tui jobs", "Show the last run of each job");
        runner.AddExample("Tui events --follow", "Follow new events");
        return runner;
    }
}
