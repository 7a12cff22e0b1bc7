namespace ClusterMonitor.Tui;

/// <summary>Asks before something is done on a machine. It offers only what the machine's owner allows.</summary>
internal sealed class ActionForm : Form
{
    private static readonly FormAction Leave = new("no", state => state.Form = null) { Letters = "nN" };

    private readonly ActionTarget _subject;
    private readonly bool _isAsking;

    public ActionForm(ActionTarget subject)
    {
        _subject = subject;
        _isAsking = true;
        Acts = [Leave];
        Word = new FormMessage($"asking {subject.Node.Name} for what its owner allows");
    }

    /// <param name="actions">All of this subject.</param>
    public ActionForm(ActionTarget subject, params IReadOnlyList<AllowedAction> actions)
    {
        _subject = subject;

        // Enter alone does nothing.
        Acts = [Leave, .. actions.Select((a, i) => new FormAction(a.Verb, state => OutputView.Begin(state, subject, a.Verb))
        {
            Letters = i == 0 ? "yY" : "",
        })];
        var state = subject.Process is null && actions[0].State.Length > 0 ? $": {actions[0].State}" : "";
        Word = new FormMessage($"{subject.Name} on {subject.Node.Name}{state}\n{actions[0].Verb} it? y or n");
    }

    private ActionForm(ActionTarget subject, string refusal)
    {
        _subject = subject;
        Acts = [Leave];
        Word = new FormMessage(refusal, false);
    }

    public override string Title => "act on a machine";

    public override IReadOnlyList<FormField> Fields => [];

    public override IReadOnlyList<FormAction> Acts { get; }

    public override IEnumerable<SeedRequest> Questions(AppState state)
    {
        if (_isAsking)
        {
            yield return new SeedRequest($"actions for {_subject.Target}", new ActionsQuery { Node = _subject.Node.Id }, answer =>
            {
                if (state.Form == this)
                {
                    state.Form = Answered(answer);
                }
            })
            { Patience = ActionSession.Patience };
        }
    }

    private ActionForm Answered(object answer)
    {
        var allowed = (answer as ActionsAllowed)?.Actions.Where(Fits).ToList() ?? [];
        return allowed.Count > 0 ? new ActionForm(_subject, allowed) : new ActionForm(_subject, answer switch
        {
            ActionsAllowed { Problem.Length: > 0 } none => none.Problem,
            ActionsAllowed => $"{_subject.Node.Name} allows other actions, but none on {_subject.Name}. "
                + ":actions lists them, and monitor.agent.deeds in its agent.conf allows more.",
            QueryRefused refused => refused.Text,
            _ => "the seed does not answer",
        });
    }

    private bool Fits(AllowedAction action) => _subject.Process is null
        ? action.Target == _subject.Target && action.Verb != OutputView.Log
        : action.Verb == "end";
}
