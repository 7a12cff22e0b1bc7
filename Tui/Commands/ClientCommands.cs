using ClusterMonitor.Tui.Commands.Access;
using ClusterMonitor.Tui.Commands.Entries;

namespace ClusterMonitor.Tui.Commands;

/// <summary>
/// The <c>clustermonitor</c> commands that send requests to a running seed. They connect with
/// <see cref="SeedLink.Open(CommandInvocation)"/>.
/// </summary>
internal static class ClientCommands
{
    public static ProgramRunner Build(ProgramContext context)
    {
        var runner = CreateRunner(context);
        AddTo(runner.Root);
        return runner;
    }

    /// <summary>Creates a runner whose root has <c>--seed</c>, which only the commands that are added later can inherit.</summary>
    /// <inheritdoc cref="CliProgram.CreateRunner" path="/param"/>
    public static ProgramRunner CreateRunner(ProgramContext context, params string[] defaultCommand)
    {
        var runner = CliProgram.CreateRunner(context, defaultCommand);
        DashboardCommand.ConfigureRoot(runner.Root);
        return runner;
    }

    /// <param name="seedHost">The receiver features of the seed program, or null if this program does not contain them.</param>
    public static void AddTo(ProgramCommand root, ISeedHostReceivers? seedHost = null, IStoppedSeed? stoppedSeed = null)
    {
        LoginCommand.AddTo(root);

        var dashboard = root.GetOrAddGroup("dashboard");
        DashboardCommand.ConfigureDashboard(dashboard);
        FrameCommand.AddTo(dashboard);

        var node = root.GetOrAddGroup("node");
        StatusCommand.AddTo(node);
        NodeShowCommand.AddTo(node);
        EntryCommands.AddTo(root, seedHost);
        AccessCommands.AddTo(root, new AccessClient(stoppedSeed));
        ChangesCommand.AddTo(node, root.GetOrAddGroup("check"));
        DiskUsageCommand.AddTo(node);
        MeshCommand.AddTo(node);
        ActionCommand.AddTo(node);

        var metric = root.GetOrAddGroup("metric");
        MetricListCommand.AddTo(metric);
        HistoryCommand.AddTo(metric);
        TopCommand.AddTo(metric);
        QueryCommand.AddTo(root);
        BoardCommands.AddTo(root.GetOrAddGroup("board"));
        WallCommands.AddTo(root.GetOrAddGroup("wall"));

        var alert = root.GetOrAddGroup("alert");
        AlertsCommand.AddTo(alert);
        AckCommand.AddTo(alert);
        MuteCommand.AddTo(alert);

        EventsCommand.AddTo(root.GetOrAddGroup("event"));
        AddEventCommand.AddTo(root.GetOrAddGroup("event"));
        LogSearchCommand.AddTo(root.GetOrAddGroup("log"));
        ApplicationCommand.AddTo(root);
        ProcessListCommand.AddTo(root.GetOrAddGroup("process"));
        WorkloadsCommand.AddTo(root);
        KubernetesCommand.AddTo(root.GetOrAddGroup("kubernetes"));
        CompleteCommand.AddTo(root);
    }
}
