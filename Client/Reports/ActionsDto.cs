namespace ClusterMonitor.Client;

/// <summary>The actions that a machine's owner allows.</summary>
internal readonly struct ActionsDto(ActionsAllowed allowed)
{
    /// <summary>For one action within 30 s.</summary>
    public string Ticket => allowed.Ticket.ToString(CultureInfo.InvariantCulture);

    /// <summary>Why nothing is allowed.</summary>
    public string? Problem => Json.Known(allowed.Problem);

    public IEnumerable<AllowedDto> Actions => allowed.Actions.Select(a => new AllowedDto(a.Verb, a.Target, a.State));
}

internal readonly record struct AllowedDto(string Verb, string Target, string State);

/// <summary>An action on a machine, as it is recorded.</summary>
internal readonly struct ActionDto(MachineAction action)
{
    public string Id => action.Id.ToString(CultureInfo.InvariantCulture);
    public string Who => action.Word.Who;
    public DateTimeOffset? Time => Json.Time(action.Word.TimeMs);
    public string Node => action.Node;
    public string Verb => action.Verb;
    public string Target => action.Target;
    public string? Alert => Json.Known(action.Alert);
    public DateTimeOffset? Ended => Json.Time(action.EndedMs);
    public int? ExitCode => action.EndedMs > 0 ? action.ExitCode : null;
    public string Text => ActionWords.Sentence(action);

    public static ActionDto? Of(MachineAction? action) => action is null ? null : new ActionDto(action);
}

/// <summary>The output of an action or a log.</summary>
internal readonly struct OutputDto(ActionOutput output)
{
    public string Id => output.Id.ToString(CultureInfo.InvariantCulture);

    /// <summary>For the next question.</summary>
    public long Next => output.Next;

    public IEnumerable<string> Lines => output.Lines;

    /// <summary>Null: it goes on.</summary>
    public EndDto? End => output.End is { } end ? new EndDto(end.ExitCode, end.Text) : null;
}

/// <param name="ExitCode">0: done.</param>
/// <param name="Text">The state afterwards, or why it was not done.</param>
internal readonly record struct EndDto(int ExitCode, string Text);

/// <summary>An action, or a log to be read.</summary>
/// <param name="Ticket">Of the list of what is allowed.</param>
/// <param name="Alert">Id of the alert that it is done for.</param>
/// <param name="Filter">Of a log: only lines that contain this.</param>
/// <param name="Follow">Of a log: goes on with new lines.</param>
internal sealed record RunActionRequest(
    string? Ticket, string? Verb, string? Target, string? Why, string? Alert, string? Filter, int? Lines, bool? Follow);
