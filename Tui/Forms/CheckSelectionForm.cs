using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Confirms a change to several checks, applies it to one after the other, and lists those that could not be changed.</summary>
internal sealed class CheckSelectionForm : Form
{
    private const int MaxListed = 8;

    private readonly IReadOnlyList<string> _names;
    private readonly Action _onApplied;
    private readonly List<string> _errors = [];
    private bool _isRunning;

    /// <param name="verb">The label of the action, such as "Pause".</param>
    /// <param name="change">The change, or null to ask for labels and a group.</param>
    public CheckSelectionForm(IReadOnlyList<string> names, string verb, CheckChange? change, Action onApplied)
    {
        _names = names;
        _onApplied = onApplied;
        var labels = new FormField("Labels", "", "For example, team=web, env=prod. KEY= removes a label")
        {
            Default = "unchanged",
            Validate = text => LabelText.Split(text).Select(CheckChange.ValidateLabel).FirstOrDefault(error => error is not null),
        };
        var group = new FormField("Group", "", "Enter - to remove the checks from their group") { Default = "unchanged" };
        Title = $"{verb} {Quantity.FormatCount(names.Count, "check")}";
        Fields = change is null ? [labels, group] : [];
        Message = new FormMessage(FormatList(names, ", ") + (change is null ? "" : $"\n{verb} them? (y/n)"));
        var apply = new FormAction(change is null ? "Save" : verb, state =>
        {
            if (!_isRunning && ValidateFields())
            {
                _isRunning = true;
                var newGroup = group.Text.Trim() switch { "" => null, "-" => "", var text => text };
                Apply(state, change ?? CheckChange.Label(LabelText.Split(labels.Text), newGroup), 0);
            }
        });

        // Cancel comes first so that pressing Enter does not delete by accident.
        Actions = change is null
            ? [apply]
            : [new FormAction("Cancel", state => state.Form = null) { ShortcutKeys = "nN" }, apply with { ShortcutKeys = "yY" }];
    }

    public override string Title { get; }

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    private static string FormatList(IReadOnlyList<string> items, string separator) =>
        string.Join(separator, items.Take(MaxListed)) + (items.Count > MaxListed ? $"{separator}and {items.Count - MaxListed} more" : "");

    /// <summary>Stops after the current check if the user closes the form.</summary>
    private void Apply(AppState state, CheckChange change, int index)
    {
        if (index == _names.Count || state.Form != this)
        {
            var summary = $"{change.Verb} {index - _errors.Count} of {Quantity.FormatCount(_names.Count, "check")}";
            state.Notice = (summary, _errors.Count == 0);
            if (state.Form == this)
            {
                state.Form = _errors.Count > 0 ? new MessageForm(summary, FormatList(_errors, "\n")) : null;
            }

            _onApplied();
            return;
        }

        Message = new FormMessage($"{index} of {_names.Count} done. Esc stops");
        state.Send(new GetConfig { Kind = ConfigKind.Checks.Name, Name = _names[index] }, response =>
        {
            if (response is ConfigItem item)
            {
                state.Send(state.WithUser(change.CreateRequest(item)), Continue);
            }
            else
            {
                Continue(response);
            }
        });

        void Continue(object response)
        {
            _errors.AddRange(response is ConfigResult ? [] : [$"{_names[index]}: {EntryActions.GetError(response)}"]);
            Apply(state, change, index + 1);
        }
    }
}
