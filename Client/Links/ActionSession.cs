namespace ClusterMonitor.Client;

/// <summary>
/// One action on a machine, or a log that is read, from the order to the end. Ask the seed the <see cref="Request"/>, hand the answer to
/// <see cref="Take"/>, and go on until there is no request. A page lists <see cref="Question"/> among its questions instead.
/// </summary>
/// <param name="order">All but its ticket.</param>
internal sealed class ActionSession(DoAction order, TimeProvider time)
{
    /// <summary>For each request. The seed may first have to find out whether the machine allows it.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(40);

    private const int MostLines = 10_000;
    private const int MostSilences = 3;

    private readonly DoAction _order = order.Clone();
    private readonly DateTimeOffset _ordered = time.GetUtcNow();
    private long _next;
    private int _steps;
    private int _silences;
    private bool _isStopping;

    /// <summary>The output so far; only the newest lines if it is long.</summary>
    public List<string> Lines { get; } = [];

    /// <summary>Lines that came, also those that are no longer in <see cref="Lines"/>.</summary>
    public long Printed { get; private set; }

    /// <summary>Null: it goes on, or there is a <see cref="Problem"/>.</summary>
    public ActionEnd? End { get; private set; }

    /// <summary>Why it was not done, or why its outcome is not known here; empty: there is none.</summary>
    public string Problem { get; private set; } = "";

    public DoAction Order => _order;

    public bool HasBegun { get; private set; }

    /// <summary>The next request to the seed; null: the action has ended.</summary>
    public object? Request => End is not null || Problem.Length > 0 ? null
        : _order.Ticket == 0 ? new ActionsQuery { Node = _order.Node }
        : !HasBegun ? _order
        : _isStopping ? new ActionStop { Node = _order.Node, Id = _order.Ticket }
        : new ActionNext { Node = _order.Node, Id = _order.Ticket, After = _next };

    /// <summary>Whether this is what an order asks for. People may leave out the suffix of a service.</summary>
    public static bool Is(DoAction order, AllowedAction allowed) =>
        order.Verb == allowed.Verb
        && (allowed.Target.Length == 0 || allowed.Target == order.Target || allowed.Target == order.Target + ".service");

    /// <summary>The same for a page that is open; null: it is over.</summary>
    public SeedRequest? Question() => Request is { } request
        ? new SeedRequest($"action {_order.Node} {_order.Verb} {_order.Target} {_steps}", request, Take) { Patience = Patience }
        : null;

    /// <summary>Ends the reading of a log. An action goes on.</summary>
    public void Stop() => _isStopping = true;

    /// <param name="answer">The seed's; also a refusal, or <see cref="RequestFailed"/>.</param>
    public void Take(object answer)
    {
        _steps++;
        switch (answer)
        {
            case ActionsAllowed when time.GetUtcNow() - _ordered > ActionTickets.Life:
                Problem = "the seed answered too late, so nothing was done: try again";
                break;
            case ActionsAllowed allowed:
                _order.Ticket = allowed.Ticket;
                break;
            case ActionOutput output:
                HasBegun = true;
                _silences = 0;
                _next = output.Next;
                Printed += output.Lines.Count;
                Lines.AddRange(output.Lines);
                Lines.RemoveRange(0, Math.Max(0, Lines.Count - MostLines));
                End = output.End;
                break;
            case QueryRefused refused:
                Problem = refused.Text;
                break;
            case RequestFailed when _order.Ticket == 0:
                Problem = "the seed does not answer, so nothing was done";
                break;
            case RequestFailed when ++_silences >= MostSilences:
                Problem = "the seed does not answer: the events will have the outcome";
                break;
            case RequestFailed:
                HasBegun = true; // perhaps: it has a ticket, and must not be ordered twice
                break;
            default:
                Problem = $"the seed answered with {answer.GetType().Name}; are the seed and this program of the same version?";
                break;
        }
    }
}
