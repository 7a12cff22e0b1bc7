namespace ClusterMonitor.Hosting.Manual;

/// <summary>
/// Decides what the shell offers for an argument or an option without fixed choices. The decision follows the naming conventions of the
/// commands, so it also covers new ones. A source that is not a constant of this class is a kind of config entry.
/// </summary>
public static class CompletionSource
{
    /// <summary>The hidden command that prints the names of a source.</summary>
    public const string CommandName = "complete";

    public const string Nodes = "nodes";
    public const string Metrics = "metrics";
    public const string Kinds = "kinds";
    public const string Alerts = "alerts";
    public const string Boards = "boards";
    public const string Applications = "running-applications";
    public const string Checks = "checks";

    /// <summary>The shell completes the paths of local files.</summary>
    internal const string Files = "files";

    /// <summary>The first argument of the command names the kind of entry.</summary>
    internal const string FirstArgument = "first-argument";

    /// <summary>Returns the source for an argument of a command such as <c>node show</c>, or null if there is nothing to offer.</summary>
    internal static string? FindForArgument(string commandPath, string name) => name switch
    {
        "FILE" or "RULES" => Files,
        "NODE" or "NODES" or "OLD" => Nodes,
        "METRIC" => Metrics,
        "KIND" => Kinds,
        "BOARD" => Boards,
        "ID" when commandPath.StartsWith("alert ", StringComparison.Ordinal) => Alerts,
        "NAME" or "NAME|KEY=VALUE" => FindForName(commandPath),
        _ => null,
    };

    internal static string? FindForOption(ParameterHelp option) => (option.Name, option.ValueName) switch
    {
        (_, "FILE" or "DIR") => Files,
        (_, "RECEIVER") => "receivers",
        ("--node" or "--nodes", _) => Nodes,
        ("--checks", _) => Checks,
        ("--rule", _) => "rules",
        ("--alert", _) => Alerts,
        _ => null,
    };

    private static string? FindForName(string commandPath) => commandPath.Split(' ') switch
    {
        [_, "add" or "create" or "retired"] => null,
        ["node", _] => Nodes,
        ["board", _] => Boards,
        ["application", "show"] => Applications,
        ["application", _] => "applications",
        ["wall", _] => "walls",
        ["maintenance", _] => "maintenance",
        ["config", _] => FirstArgument,
        [("check" or "rule" or "receiver" or "route" or "status-page" or "user" or "token") and var noun, _] => $"{noun}s",
        _ => null,
    };
}
