using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Settings;
using Hocon;

namespace ClusterMonitor.Tui.Views.Actions;

/// <summary>Asks which action to run on several nodes.</summary>
internal sealed class RolloutForm : Form
{
    private RolloutForm(List<string> names, IList<AllowedAction> actions)
    {
        List<string> options = [.. actions.Select(a => $"{a.Verb} {a.Target}")];
        var action = new FormField("Action", options[0], "The actions that these nodes allow") { Options = options };
        var parallel = new FormField("Batch size", "", "The number of nodes per batch")
        {
            Default = "10% of the nodes (1 to 10)",
            Validate = text => ParseCount(text) is >= 1 and <= 100 ? null : "must be a number from 1 to 100",
        };
        var wait = new FormField("Wait", "", "How long a node may take to come back after the action")
        {
            Default = "5m",
            Validate = OptionValidators.ValidatePositiveDuration,
        };
        var reason = new FormField("Reason", "", "Recorded in the audit log") { Default = "none" };
        Title = $"Run an action on {(names is [var name] ? name : $"{names.Count} nodes")}";
        Fields = [action, parallel, wait, reason];
        Message = new FormMessage("The next step lists the nodes and asks for confirmation.");
        Actions = [new FormAction("Next", state =>
        {
            if (ValidateFields())
            {
                var chosen = actions[options.IndexOf(action.Text)];
                var request = new RolloutRequest { Verb = chosen.Verb, Target = chosen.Target, BatchSize = ParseCount(parallel.Text) };
                var waitMs = HoconUnits.TryDuration(wait.Text.Trim(), out var duration) ? (long)duration.TotalMilliseconds : 0;
                Plan(state, names, request, plan => new RolloutProgressForm(plan, reason.Text.Trim(), waitMs));
            }
        })];
    }

    public override string Title { get; }

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    public static void Open(AppState state, List<string> names) =>
        Plan(state, names, new RolloutRequest(), plan => new RolloutForm(names, plan.Actions));

    private static int ParseCount(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var count) ? count : 0;

    private static void Plan(AppState state, List<string> names, RolloutRequest request, Func<Rollout, Form> createForm)
    {
        var waiting = state.Form = new MessageForm("Run an action", "Asking the nodes which actions they allow");
        var plan = new RolloutRequest(request) { Operation = RolloutOperation.Plan, Nodes = { names } };
        state.PendingCommands.Enqueue(new SeedRequest("rollout plan", plan, OnResponse) { Timeout = ActionSession.RequestTimeout });

        void OnResponse(object response)
        {
            if (state.Form == waiting)
            {
                state.Form = response is Rollout rollout
                    ? createForm(rollout)
                    : new MessageForm("Run an action", EntryActions.GetError(response));
            }
        }
    }
}
