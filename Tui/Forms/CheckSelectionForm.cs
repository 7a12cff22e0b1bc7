using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Changes the marked checks in one request.</summary>
/// <param name="createRequest">Returns the request without the names of the checks.</param>
internal sealed class CheckSelectionForm(IReadOnlyList<string> names, string verb, Func<ChangeChecks> createRequest, FormField[] fields)
    : SelectionForm(ConfigKind.Checks, names, verb, fields)
{
    public static CheckSelectionForm For(IReadOnlyList<string> names, string verb, CheckAction action) =>
        new(names, verb, () => new ChangeChecks { Action = action }, []);

    public static CheckSelectionForm ForLabels(IReadOnlyList<string> names)
    {
        var labels = new FormField("Labels", "", "For example, team=web, env=prod. KEY= removes a label")
        {
            Default = "unchanged",
            Validate = text => LabelText.Split(text).Select(CheckChange.ValidateLabel).FirstOrDefault(error => error is not null),
        };
        var group = new FormField("Group", "", "Enter - to remove the checks from their group") { Default = "unchanged" };
        return new(names, "Label", CreateRequest, [labels, group]);

        ChangeChecks CreateRequest() =>
            CheckChange.Label(LabelText.Split(labels.Text), group.Text.Trim() switch { "" => null, "-" => "", var text => text });
    }

    protected override void Apply(AppState state)
    {
        var request = createRequest();
        request.Names.Add(Names);
        Message = new FormMessage($"Saving{state.Theme.Ellipsis}");
        state.Send(state.WithUser(request), response =>
        {
            if (response is ConfigApplyResult result)
            {
                List<string> errors = [.. result.Errors.Select(error => $"{error.Name}: {error.Refusal.Text}")];
                ShowOutcome(state, CheckChange.GetParticiple(request.Action), Names.Count - errors.Count, errors, result.Warnings);
            }
            else if (state.Form == this)
            {
                state.Form = new MessageForm("Failed", EntryActions.GetError(response));
            }
            else
            {
                state.Notice = (EntryActions.GetError(response), false);
            }
        });
    }
}
