using System.CommandLine;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>The <c>clustermonitor</c> commands that manage nodes, users, tokens and certificates.</summary>
internal static class AccessCommands
{
    public static void AddTo(ProgramCommand root)
    {
        var remove = root.GetOrAddGroup("node").AddCommand("remove", "Remove a node, revoke its certificate and delete its history");
        var node = new Argument<string>("NAME") { Description = "Node name or ID" };
        remove.Add(node);
        remove.SetHandler(run =>
            OperatorCommandRunner.RunAsync(run, user => new ForgetNode { Node = run.Arguments.GetRequiredValue(node), Who = user }));
    }
}
