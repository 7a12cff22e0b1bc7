namespace ClusterMonitor.Client.Dtos;

/// <summary>The actions that are allowed on a node.</summary>
internal readonly struct ActionsDto(AllowedActions allowed)
{
    /// <summary>Gets a ticket that is valid for one action within 30 seconds.</summary>
    public string Ticket => allowed.Ticket.ToString(CultureInfo.InvariantCulture);

    /// <summary>Gets the reason no actions are allowed, if any.</summary>
    public string? Problem => Json.NullIfEmpty(allowed.Problem);

    /// <summary>Gets whether the node is known to allow no log at all.</summary>
    public bool LogsDenied => allowed.LogsDenied;

    public IEnumerable<AllowedActionDto> Actions => allowed.Actions.Select(a => new AllowedActionDto(a.Verb, a.Target, a.State));
}

internal readonly record struct AllowedActionDto(string Verb, string Target, string State);

/// <summary>The audit record of a node action.</summary>
internal readonly struct ActionDto(ActionRecord action)
{
    public string Id => action.Id.ToString(CultureInfo.InvariantCulture);
    public string Who => action.Attribution.User;
    public DateTimeOffset? Time => Json.ToTimestamp(action.Attribution.TimeMs);
    public string Node => action.Node;
    public string Verb => action.Verb;
    public string Target => action.Target;
    public string? Alert => Json.NullIfEmpty(action.Alert);
    public DateTimeOffset? Ended => Json.ToTimestamp(action.EndedMs);
    public int? ExitCode => action.EndedMs > 0 ? action.ExitCode : null;
    public string Text => ActionText.FormatSentence(action);

    public static ActionDto? From(ActionRecord? action) => action is null ? null : new ActionDto(action);
}

/// <summary>The output of an action or log stream.</summary>
internal readonly struct OutputDto(ActionOutput output)
{
    public string Id => output.Id.ToString(CultureInfo.InvariantCulture);

    /// <summary>Gets the offset to pass in the next request.</summary>
    public long Next => output.Next;

    public IEnumerable<string> Lines => output.Lines;

    /// <summary>Gets the result, or null if the action is still running.</summary>
    public ActionResultDto? End => output.End is { } end ? new ActionResultDto(end.ExitCode, end.Text) : null;
}

/// <param name="ExitCode">The exit code, where 0 indicates success.</param>
/// <param name="Text">The resulting state, or the reason the action was not run.</param>
internal readonly record struct ActionResultDto(int ExitCode, string Text);

/// <summary>A request to run an action or read a log.</summary>
/// <param name="Ticket">The ticket returned with the list of allowed actions.</param>
/// <param name="Alert">The ID of the related alert.</param>
/// <param name="Filter">For logs, the text that each returned line must contain.</param>
/// <param name="Follow">For logs, whether to keep streaming new lines.</param>
internal sealed record RunActionRequest(
    string? Ticket, string? Verb, string? Target, string? Why, string? Alert, string? Filter, int? Lines, bool? Follow);

/// <param name="State">"planned", "running", "succeeded", "failed" or "stopped".</param>
/// <param name="Parallel">The number of nodes per batch.</param>
/// <param name="Actions">For a plan without a verb, the actions that any of the nodes allows.</param>
internal sealed record RolloutDto(
    string Id, string State, string Summary, int Parallel, IEnumerable<RolloutNodeDto> Nodes, IEnumerable<AllowedActionDto> Actions)
{
    public static RolloutDto From(Rollout rollout) => new(
        rollout.Id.ToString(CultureInfo.InvariantCulture),
        rollout.State,
        rollout.Summary,
        rollout.BatchSize,
        rollout.Nodes.Select(node => new RolloutNodeDto(node.Name, node.State, node.Text, node.Lines)),
        rollout.Actions.Select(action => new AllowedActionDto(action.Verb, action.Target, action.State)));
}

/// <param name="State">"ready", "blocked", "running", "verifying", "succeeded", "failed" or "skipped".</param>
/// <param name="Lines">The last lines of output of a failed action.</param>
internal sealed record RolloutNodeDto(string Name, string State, string Text, IEnumerable<string> Lines);

/// <param name="Nodes">Name patterns and LABEL=PATTERN terms.</param>
internal sealed record PlanRolloutRequest(string[]? Nodes, string? Verb, string? Target);

/// <param name="Wait">How long a node may take to come back after the action.</param>
internal sealed record StartRolloutRequest(int? Parallel, string? Wait, bool? SkipBlocked, string? Why);

/// <param name="Nodes">Name patterns and LABEL=PATTERN terms.</param>
/// <param name="Unset">The keys of the labels to remove.</param>
internal sealed record LabelNodesRequest(string[]? Nodes, Dictionary<string, string>? Labels, string[]? Unset);
