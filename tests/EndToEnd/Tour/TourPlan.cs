using ClusterMonitor.CommandHost.Tour;

namespace ClusterMonitor.EndToEnd.Tour;

/// <summary>Decides how the tour runs each command. A command that is not mentioned here is run, and must match its golden file.</summary>
internal static class TourPlan
{
    public const string RealNode = "test-host";

    /// <summary>The last words of the commands that change something, contact other systems or keep running.</summary>
    private static readonly string[] ActiveVerbs =
    [
        "run", "stop", "install", "uninstall", "join", "drain", "announce", "login", "logout", "dashboard", "job", "forget", "add", "edit",
        "remove", "retire", "rename", "label", "clone", "pause", "resume", "replace-url", "create", "revoke", "ack", "mute", "unmute",
        "test-heartbeat", "start", "end", "schedule", "open", "update", "resolve", "invite", "reset-2fa", "set", "delete", "backup",
        "restore", "confirm", "migrate", "apply",
    ];

    private static readonly string[] ActiveCommands = ["receiver add", "receiver test", "output test", "import"];

    /// <summary>The commands that show the machine on which the test runs. They have no golden file.</summary>
    private static readonly string[] HostCommands = ["agent", "node disk", "node mesh", "db verify", "config validate"];

    /// <summary>The commands whose rows depend on timing. Only their first line and their headings are compared.</summary>
    private static readonly string[] TimingCommands =
    [
        "event list", "node changes", "check changes", "metric history", "board show", "dashboard frame", "report --month", "rule test",
        "audit list", "query up --since",
    ];

    /// <summary>The commands that print text to be copied, which must keep its own line breaks.</summary>
    private static readonly string[] VerbatimCommands = ["completion", "config get", "config export"];

    /// <summary>The commands that exit with an error, because the check is down, the file differs or the agents lack a helper.</summary>
    private static readonly string[] FailingCommands = ["check test", "config diff", "node action", "log search"];

    /// <summary>Returns the command lines, without the program name.</summary>
    public static List<string> GetCommandLines(TourCatalog catalog, string month) =>
    [
        "--help",
        .. catalog.Commands
            .Where(command => !ActiveVerbs.Contains(command.Path.Split(' ')[^1]) && !StartsWithAny(command.Path, ActiveCommands))
            .Select(command => string.Join(' ', command.RequiredArguments.Select(a => GetValue(command.Path, a)).Prepend(command.Path))),
        $"node show {TourNodes.Failing}",
        $"metric list --node {TourNodes.Database}",
        $"process list {TourNodes.Database}",
        "alert list --since 1h",
        "config list routes",
        "query system_filesystem_utilization",
        "query up --since 1m",
        "rule list --expressions",
        $"report --month {month}",
    ];

    public static bool ShowsHost(string line) => StartsWithAny(line, HostCommands);

    public static bool DependsOnTiming(string line) => StartsWithAny(line, TimingCommands);

    public static bool IsFailing(string line) => StartsWithAny(line, FailingCommands);

    /// <summary>The settings that a <c>show</c> command prints are HOCON.</summary>
    public static bool IsVerbatim(string line, string outputLine) =>
        StartsWithAny(line, VerbatimCommands) || (line.Contains(" show ", StringComparison.Ordinal) && outputLine.Contains(" = "));

    private static bool StartsWithAny(string line, string[] commands) =>
        commands.Any(command => $"{line} ".StartsWith($"{command} ", StringComparison.Ordinal));

    private static string GetValue(string path, string argument) => (path.Split(' ')[0], argument) switch
    {
        ("node", "NODE") when path == "node disk" => $"{RealNode} /usr/share/terminfo",
        ("metric", "NODE") => $"{TourNodes.Database} cpu",
        (_, "NODE") => TourNodes.Database,
        (_, "METRIC") => "cpu",
        (_, "EXPR") => "up",
        (_, "SHELL") => "bash",
        (_, "KIND") => "routes",
        ("config", "FILE") => TourFleet.ConfigFile,
        ("check", "NAME") => TourFleet.FailingCheck,
        ("rule", "NAME") => path == "rule show" ? "node-unreachable" : TourFleet.Rule,
        ("receiver", "NAME") => TourFleet.Receiver,
        ("route" or "config", "NAME") => TourFleet.Route,
        ("status-page", "NAME") => TourFleet.StatusPage,
        ("board", "NAME") => TourFleet.Board,
        ("application", "NAME") => "postgresql",
        _ => throw new InvalidOperationException($"Give {argument} of `{path}` a value here, or list the command as an active one."),
    };
}
