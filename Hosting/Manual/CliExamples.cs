namespace ClusterMonitor.Hosting.Manual;

/// <summary>The examples in the help and the man page of <c>clustermonitor</c>.</summary>
internal static class CliExamples
{
    /// <summary>Gets the examples that the root help shows.</summary>
    public static IReadOnlyList<CommandExample> FirstSteps { get; } =
    [
        Create("seed run", "Start a seed, monitor this host and show the dashboard"),
        Create("user invite ann --role admin", "Print a sign-in link for the web UI"),
        Create("node add --address seed.example", "Allow remote agents and print the install command for a node"),
        Create("check add https://shop.example/", "Monitor a website"),
        Create("receiver add slack --name chat", "Send alerts to Slack"),
        Create("metric top cpu --since 24h", "List the nodes with the highest CPU usage over the last 24 hours"),
    ];

    public static IReadOnlyList<CommandExample> All { get; } =
    [
        .. FirstSteps,
        Create("seed run --headless --config seed.conf", "Run a seed without the dashboard"),
        Create("agent join seed.example:4053 --token TOKEN --label rack=r12", "Join a cluster and start reporting"),
        Create("agent status", "Show whether the agent on this host is connected"),
        Create("agent job backup -- /usr/local/bin/backup /srv", "Monitor a cron job and alert if it fails or is late"),
        Create("login seed.example:4053 --token TOKEN", "Use a remote seed for all subsequent commands"),
        Create("node list --at 20:15", "Show the state of all nodes at a specific point in time"),
        Create("node show web-1", "Show the state, alerts and file systems of a node"),
        Create("process list web-1 --sort memory", "Show which processes use the most memory"),
        Create("process list --user ann --at 2h", "Show what a user ran on any node two hours ago"),
        Create("metric list disk", "Find the names of the disk metrics"),
        Create("node changes web-1 --at 20:15", "Show changes on a node in the ten minutes before the specified time"),
        Create("node action web-1", "List the actions that a node allows"),
        Create("node label web-1 rack=r12", "Set a label"),
        Create("node rename web-1 shop-1", "Rename a node"),
        Create("seed announce monitor.example", "Tell the agents where the seed is about to move"),
        Create("application add shop http://localhost:8080/metrics --node role=web", "Scrape an endpoint on all web nodes"),
        Create("metric history web-1 memory --since 1h --csv", "Export the memory usage of a node"),
        Create("metric history 'web-*' 'system.disk.io{device=sda}'", "Show the same time series for multiple nodes"),
        Create("event list --follow", "Follow events as they occur"),
        Create("alert ack a17 --reason 'replacing the disk'", "Stop repeat notifications for an alert"),
        Create("alert mute --node 'web-*' --for 2h", "Mute all alerts for matching nodes"),
        Create("rule edit filesystem-nearly-full above=95% --node db-1", "Change a threshold for one node"),
        Create("maintenance start web-1 --for 2h --reason 'new disk'", "Suppress a node's alerts for two hours"),
        Create("join-token create --role operator", "Print the login command for another computer"),
        Create("backup /srv/monitor.backup", "Back up history, keys and settings while the seed is running"),
        Create("completion bash", "Print the completion script for bash"),
    ];

    private static CommandExample Create(string arguments, string description) => new($"{CliProgram.Name} {arguments}", description);
}
