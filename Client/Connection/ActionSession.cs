namespace ClusterMonitor.Client.Connection;

/// <summary>
/// Tracks a single node action or log stream from request to completion. Send <see cref="NextMessage"/> to the seed and pass each response
/// to <see cref="HandleResponse"/> until no message remains. Views use <see cref="CreateRequest"/> instead.
/// </summary>
/// <param name="command">The command to run, without a ticket.</param>
internal sealed class ActionSession(RunAction command, TimeProvider time)
{
    /// <summary>The timeout for each request. The seed may first have to query the node for its allowed actions.</summary>
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(40);

    private const int MaxLines = 10_000;
    private const int MaxConsecutiveFailures = 3;

    private readonly RunAction _command = command.Clone();
    private readonly DateTimeOffset _createdAt = time.GetUtcNow();
    private long _nextOffset;
    private int _responseCount;
    private int _consecutiveFailures;
    private bool _isStopping;

    /// <summary>Gets the output received so far. Long output is truncated to the most recent lines.</summary>
    public List<string> Lines { get; } = [];

    /// <summary>Gets the total number of lines received, including those dropped from <see cref="Lines"/>.</summary>
    public long TotalLineCount { get; private set; }

    /// <summary>Gets the result, or null if the action is still running or <see cref="Error"/> is set.</summary>
    public ActionEnd? Result { get; private set; }

    /// <summary>Gets the error that explains why the action did not run or why its result is unknown. Empty if there is no error.</summary>
    public string Error { get; private set; } = "";

    public RunAction Command => _command;

    public bool HasStarted { get; private set; }

    /// <summary>Gets the next message to send to the seed, or null if the action has finished.</summary>
    public object? NextMessage => Result is not null || Error.Length > 0 ? null
        : _command.Ticket == 0 ? new ActionsQuery { Node = _command.Node }
        : !HasStarted ? _command
        : _isStopping ? new ActionStop { Node = _command.Node, Id = _command.Ticket }
        : new ActionNext { Node = _command.Node, Id = _command.Ticket, After = _nextOffset };

    /// <summary>Determines whether a command matches an allowed action. The <c>.service</c> suffix of a unit is optional.</summary>
    public static bool Matches(RunAction command, AllowedAction allowed) =>
        command.Verb == allowed.Verb
        && (allowed.Target.Length == 0 || allowed.Target == command.Target || allowed.Target == command.Target + ".service");

    /// <summary>Wraps the next message in a request for use by a view. Returns null if the action has finished.</summary>
    public SeedRequest? CreateRequest() => NextMessage is { } request
        ? new SeedRequest(
            $"action {_command.Node} {_command.Verb} {_command.Target} {_responseCount}",
            request,
            HandleResponse)
        { Timeout = RequestTimeout }
        : null;

    /// <summary>Stops a log stream. A running action is not canceled.</summary>
    public void StopLogStream() => _isStopping = true;

    /// <param name="response">The response from the seed, a rejection, or <see cref="RequestFailed"/>.</param>
    public void HandleResponse(object response)
    {
        _responseCount++;
        switch (response)
        {
            case AllowedActions when time.GetUtcNow() - _createdAt > ActionTicketStore.Lifetime:
                Error = "the seed responded too late and the action was not run; try again";
                break;
            case AllowedActions allowed:
                _command.Ticket = allowed.Ticket;
                break;
            case ActionOutput output:
                HasStarted = true;
                _consecutiveFailures = 0;
                _nextOffset = output.Next;
                TotalLineCount += output.Lines.Count;
                Lines.AddRange(output.Lines);
                Lines.RemoveRange(0, Math.Max(0, Lines.Count - MaxLines));
                Result = output.End;
                break;
            case QueryRefused rejection:
                Error = rejection.Text;
                break;
            case RequestFailed when _command.Ticket == 0:
                Error = "no response from the seed; the action was not run";
                break;
            case RequestFailed when ++_consecutiveFailures >= MaxConsecutiveFailures:
                Error = "no response from the seed; check the event log for the result";
                break;
            case RequestFailed:
                HasStarted = true; // The action may have started; do not resend.
                break;
            default:
                Error = $"unexpected response {response.GetType().Name} from the seed; check that the seed and client versions match";
                break;
        }
    }
}
