namespace ClusterMonitor.Tui.Commands;

internal static class TuiCommand
{
    public static ProgramRunner Build(ProgramContext context)
    {
        var runner = new ProgramRunner(context, "The dashboard: watches the fleet of a seed, and answers scripts");
        DashboardCommand.Register(runner);
        StatusCommand.Register(runner);
        HistoryCommand.Register(runner);
        TopCommand.Register(runner);
        EventsCommand.Register(runner);
        AlertsCommand.Register(runner);
        ChecksCommand.Register(runner);
        MeshCommand.Register(runner);
        WorkloadsCommand.Register(runner);
        AckCommand.Register(runner);
        ActionCommand.Register(runner);
        SilenceCommand.Register(runner);
        FrameCommand.Register(runner);
        JoinDashboardCommand.Register(runner);

        runner.AddExample("Tui", "The dashboard of the seed on this machine");
        runner.AddExample("Tui --seed seed.example:4053", "That of another machine's, after Tui join");
        runner.AddExample("Tui status --json", "The state of all nodes, for scripts");
        runner.AddExample("Tui status --at 20:15", "The state at that time");
        runner.AddExample("Tui history web-1 system.cpu.utilization --since 1h --step 10s", "One number of one machine over time");
        runner.AddExample("Tui top system.cpu.utilization --since 24h -k 10", "The busiest machines of a day");
        runner.AddExample("Tui containers", "The containers of all machines, the busiest first");
        runner.AddExample("Tui jobs", "Whether last night's backup ran");
        runner.AddExample("Tui events --follow", "Events as they happen");
        return runner;
    }
}
