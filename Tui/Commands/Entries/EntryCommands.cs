namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>The <c>clustermonitor</c> commands that manage configuration entries.</summary>
internal static class EntryCommands
{
    public static void AddTo(ProgramCommand root) => ChecksCommand.AddTo(root.GetOrAddGroup("check"), "list");
}
