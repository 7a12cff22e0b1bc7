using Hocon;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>The <c>clustermonitor</c> commands that manage configuration entries.</summary>
internal static class EntryCommands
{
    private static readonly EntryKind Routes = new(
        "routes",
        "route",
        "match.severity=critical receivers=ops",
        new(Status("STATE"), entry => entry.IsEnabled ? "enabled" : "paused"),
        new(Value("ORDER", 2), entry => entry.Format("order")),
        new(
            Text("MATCH"),
            entry => entry.Settings.Find(["match"]) is HoconObject { Fields.Count: > 0 } ? entry.Format("match") : "all alerts"),
        new(Text("RECEIVERS"), entry => entry.Format("receivers")));

    private static readonly EntryKind StatusPages = new(
        "status-pages",
        "status-page",
        "title=Shop groups.Shop.Website.check=shop.example",
        new(Status("STATE"), entry => entry.IsEnabled ? "published" : "paused"),
        new(Text("TITLE", 2), entry => entry.Format("title")),
        new(Value("PATH", 1), entry => GetStatusPagePath(entry.Item.Name)))
    {
        GetNextStep = name => $"The web UI serves it at {GetStatusPagePath(name)}",
    };

    public static void AddTo(ProgramCommand root, ISeedHostReceivers? seedHost)
    {
        CheckCommands.AddTo(root);
        RuleCommands.AddTo(root);
        ScrapeTargetCommands.AddTo(root);
        ReceiverCommands.AddTo(root, seedHost);
        foreach (var kind in new[] { Routes, StatusPages })
        {
            var verbs = new EntryVerbs(root, kind);
            verbs.AddList();
            verbs.AddShow();
            verbs.AddAdd();
            verbs.AddEdit();
            verbs.AddRemove();
        }

        ConfigCommand.AddTo(root.GetOrAddGroup("config"));
        ImportCommand.AddTo(root.GetOrAddGroup("import"));
    }

    private static string GetStatusPagePath(string name) => name == "default" ? "/status" : $"/status/{name}";
}
