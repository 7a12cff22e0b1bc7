using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Views.Actions;

/// <summary>Prompts for confirmation before an action runs on a node. Only the actions that the node allows are offered.</summary>
internal sealed class ActionForm : Form
{
    private static readonly FormAction CancelAction = new("Cancel", state => state.Form = null) { ShortcutKeys = "nN" };

    private readonly ActionTarget _target;
    private readonly bool _isLoading;

    public ActionForm(ActionTarget target)
    {
        _target = target;
        _isLoading = true;
        Actions = [CancelAction];
        Message = new FormMessage($"loading allowed actions from {target.Node.Name}");
    }

    /// <param name="actions">The actions allowed for the target.</param>
    public ActionForm(ActionTarget target, params IReadOnlyList<AllowedAction> actions)
    {
        _target = target;

        // Cancel is listed first so that pressing Enter does not run an action by accident.
        Actions = [CancelAction, .. actions.Select((a, i) => new FormAction(
            FieldGroup.Capitalize(ActionVerbs.ToName(a.Verb)), state => OutputView.Start(state, target, a.Verb))
        {
            ShortcutKeys = i == 0 ? "yY" : "",
        })];
        var state = target.Process is null && actions[0].State.Length > 0 ? $": {actions[0].State}" : "";
        Message = new FormMessage($"{target.Name} on {target.Node.Name}{state}\nConfirm {ActionVerbs.ToName(actions[0].Verb)}? (y/n)");
    }

    private ActionForm(ActionTarget target, string error)
    {
        _target = target;
        Actions = [CancelAction];
        Message = new FormMessage(error, false);
    }

    public override string Title => "Run action";

    public override IReadOnlyList<FormField> Fields => [];

    public override IReadOnlyList<FormAction> Actions { get; }

    public override IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        if (_isLoading)
        {
            yield return new SeedRequest($"actions for {_target.Target}", new ActionsQuery { Node = _target.Node.Id }, response =>
            {
                if (state.Form == this)
                {
                    state.Form = CreateFromResponse(response);
                }
            })
            { Timeout = ActionSession.RequestTimeout };
        }
    }

    private ActionForm CreateFromResponse(object response)
    {
        var allowed = (response as AllowedActions)?.Actions.Where(MatchesTarget).ToList() ?? [];
        return allowed.Count > 0 ? new ActionForm(_target, allowed) : new ActionForm(_target, response switch
        {
            AllowedActions { Problem.Length: > 0 } denied => denied.Problem,
            AllowedActions => $"{_target.Node.Name} does not allow any action on {_target.Name}. "
                + "Use :actions to list the allowed actions, or edit monitor.agent.actions in the node's agent.conf.",
            QueryRefused refused => refused.Text,
            _ => "no response from the seed",
        });
    }

    private bool MatchesTarget(AllowedAction action) => _target.Process is null
        ? action.Target == _target.Target && action.Verb != OutputView.LogCommand
        : action.Verb == ActionVerbs.KillWireValue;
}
