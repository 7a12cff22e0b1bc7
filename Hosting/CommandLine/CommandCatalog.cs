using System.CommandLine;

namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>A top-level command of <c>clustermonitor</c>.</summary>
/// <param name="Section">The heading under which the root help lists the command.</param>
/// <param name="Package">The smallest package that provides the command.</param>
public sealed record CatalogEntry(string Section, string Name, string Description, string Package = CommandCatalog.ClientPackage);

/// <summary>The top-level commands of <c>clustermonitor</c>, in the order of the help and the man page.</summary>
public static class CommandCatalog
{
    public const string SeedPackage = "clustermonitor-seed";
    public const string AgentPackage = "clustermonitor-agent";
    public const string ClientPackage = "clustermonitor-tui";

    private const string Setup = "Setup";
    private const string Monitoring = "Monitoring";
    private const string Alerting = "Alerting";
    private const string Access = "Access";
    private const string Administration = "Administration";

    public static IReadOnlyList<CatalogEntry> Entries { get; } =
    [
        new(Setup, "seed", "Run and manage seed servers"),
        new(Setup, "agent", "Run the agent that monitors this node", AgentPackage),
        new(Setup, "login", "Log in to a remote seed"),
        new(Setup, "logout", "Remove the saved login"),
        new(Monitoring, "dashboard", "Open the terminal dashboard (the default command)"),
        new(Monitoring, "node", "List, show, add, label and remove nodes"),
        new(Monitoring, "check", "Manage checks for websites and other services"),
        new(Monitoring, "metric", "List metrics, query their history and rank nodes"),
        new(Monitoring, "query", "Evaluate a PromQL expression"),
        new(Monitoring, "board", "List and show saved pages of charts"),
        new(Monitoring, "wall", "Manage links that show a board on a wall screen"),
        new(Monitoring, "event", "List events and mark deployments"),
        new(Monitoring, "log", "Search node logs"),
        new(Monitoring, "application", "Show applications and manage scrape targets"),
        new(Monitoring, "process", "List processes by node and user"),
        new(Monitoring, "container", "List containers"),
        new(Monitoring, "unit", "List systemd units"),
        new(Monitoring, "job", "List scheduled jobs"),
        new(Monitoring, "kubernetes", "List Kubernetes workloads and nodes"),
        new(Monitoring, "report", "Generate an availability and capacity report"),
        new(Alerting, "alert", "List, acknowledge and mute alerts"),
        new(Alerting, "rule", "Manage alert rules"),
        new(Alerting, "receiver", "Manage notification receivers"),
        new(Alerting, "route", "Route alerts to receivers"),
        new(Alerting, "on-call", "Show who is notified now and during the next two weeks"),
        new(Alerting, "maintenance", "Suppress alerts during planned work"),
        new(Alerting, "status-page", "Manage public status pages"),
        new(Alerting, "incident", "Post incidents on a status page"),
        new(Access, "user", "Manage web UI users"),
        new(Access, "token", "Manage API tokens"),
        new(Access, "join-token", "Manage join tokens for agents, dashboards and seeds"),
        new(Access, "cert", "List and revoke certificates"),
        new(Access, "audit", "Show the audit log"),
        new(Administration, "config", "Read and change stored settings"),
        new(Administration, "import", "Import checks, rules and dashboards from other products"),
        new(Administration, "output", "List and test metric outputs"),
        new(Administration, "backup", "Back up the seed to a file", SeedPackage),
        new(Administration, "restore", "Restore the seed from a backup", SeedPackage),
        new(Administration, "db", "Verify or migrate the seed's database", SeedPackage),
        new(Administration, "completion", "Generate a shell completion script"),
    ];

    /// <summary>
    /// The commands that the client has too, but that do more in the seed program. They read the data directory of a stopped seed, change
    /// the rules file or contact a notification service.
    /// </summary>
    public static IReadOnlyList<string> ExtendedBySeed { get; } =
    [
        "user list", "user remove", "user require-2fa", "user reset-2fa", "token list", "token revoke", "join-token list",
        "join-token revoke", "cert list", "cert revoke", "audit list", "receiver add",
    ];

    public static void Sort(Command root)
    {
        var names = Entries.Select(entry => entry.Name).ToList();
        var commands = root.Subcommands.OrderBy(command => names.IndexOf(command.Name)).ToList();
        root.Subcommands.Clear();
        foreach (var command in commands)
        {
            root.Add(command);
        }
    }

    public static CatalogEntry Get(string name) => Entries.FirstOrDefault(entry => entry.Name == name)
        ?? throw new ArgumentException($"{name} is not listed in {nameof(CommandCatalog)}", nameof(name));
}
