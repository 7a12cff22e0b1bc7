namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>An action or log request from the agent to the helper. Each property is serialized as one argument.</summary>
/// <param name="StartedMs">The start time of the target process in Unix milliseconds.</param>
/// <param name="Filter">The text that log lines must contain.</param>
/// <param name="Lines">The number of existing log lines to return.</param>
/// <param name="Follow">Whether to stream new log lines.</param>
internal sealed record ActionRequest(
    string Action, string Target, string RequestedBy, long StartedMs, string Filter, int Lines, bool Follow)
{
    private const int DefaultLineCount = 200;
    private const int MaxLineCount = 10_000;

    public string Description => Action == ActionNames.Kill ? $"terminating process {Target}" : $"action \"{Action} {Target}\"";

    public static ActionRequest FromMessage(RunAction message) => new(
        SanitizeArgument(message.Verb),
        SanitizeArgument(message.Target),
        SanitizeArgument(message.User),
        message.StartedMs,
        SanitizeArgument(message.Filter),
        message.Lines <= 0 ? DefaultLineCount : Math.Min(message.Lines, MaxLineCount),
        message.Follow);

    /// <exception cref="IOException">The arguments are not a valid request.</exception>
    public static ActionRequest Parse(ImmutableArray<string> arguments) =>
        arguments is [var actionName, var target, var requestedBy, var started, var filter, var lines, var follow]
            && long.TryParse(started, CultureInfo.InvariantCulture, out var startedMs)
            && int.TryParse(lines, CultureInfo.InvariantCulture, out var count)
                ? new ActionRequest(
                    actionName, target, requestedBy, startedMs, filter, Math.Clamp(count, 0, MaxLineCount), follow == "follow")
                : throw new IOException("invalid action request; check that the agent and helper versions match");

    public IEnumerable<string> ToArguments() =>
    [
        Action,
        Target,
        RequestedBy,
        StartedMs.ToString(CultureInfo.InvariantCulture),
        Filter,
        Lines.ToString(CultureInfo.InvariantCulture),
        Follow ? "follow" : "",
    ];

    private static string SanitizeArgument(string text) => text.ReplaceLineEndings(" ").Replace('\t', ' ');
}
