namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>One action, or a log to be read, as the agent's request to the helper has it: a word for each property.</summary>
/// <param name="StartedMs">Of a process, Unix milliseconds.</param>
/// <param name="Filter">Of a log: only lines that contain this.</param>
/// <param name="Lines">Of a log: from before.</param>
/// <param name="Follow">Of a log: goes on with new lines.</param>
internal sealed record ActionRequest(string Verb, string Target, string Who, long StartedMs, string Filter, int Lines, bool Follow)
{
    private const int UsualLines = 200;
    private const int MostLines = 10_000;

    public string What => Verb == ActionVerbs.End ? $"end of process {Target}" : $"{Verb} of {Target}";

    public static ActionRequest Of(DoAction action) => new(
        OneWord(action.Verb),
        OneWord(action.Target),
        OneWord(action.Who),
        action.StartedMs,
        OneWord(action.Filter),
        action.Lines <= 0 ? UsualLines : Math.Min(action.Lines, MostLines),
        action.Follow);

    /// <exception cref="IOException">It is none.</exception>
    public static ActionRequest Read(ImmutableArray<string> words) =>
        words is [var verb, var target, var who, var started, var filter, var lines, var follow]
            && long.TryParse(started, CultureInfo.InvariantCulture, out var startedMs)
            && int.TryParse(lines, CultureInfo.InvariantCulture, out var count)
                ? new ActionRequest(verb, target, who, startedMs, filter, Math.Clamp(count, 0, MostLines), follow == "follow")
                : throw new IOException("no action: are agent and helper of the same version?");

    public IEnumerable<string> Words() =>
    [
        Verb,
        Target,
        Who,
        StartedMs.ToString(CultureInfo.InvariantCulture),
        Filter,
        Lines.ToString(CultureInfo.InvariantCulture),
        Follow ? "follow" : "",
    ];

    private static string OneWord(string text) => text.ReplaceLineEndings(" ").Replace('\t', ' ');
}
