using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;
using Google.Protobuf;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Confirms a change to multiple entries, applies it sequentially, and lists the entries that failed.</summary>
internal sealed class EntrySelectionForm : Form
{
    private const int MaxListed = 8;

    private readonly ConfigKind _kind;
    private readonly IReadOnlyList<string> _names;
    private readonly Change _change;
    private readonly List<string> _errors = [];
    private readonly List<string> _warnings = [];
    private bool _isRunning;

    private EntrySelectionForm(ConfigKind kind, IReadOnlyList<string> names, Change change, params FormField[] fields)
    {
        _kind = kind;
        _names = names;
        _change = change;
        Title = $"{change.Verb} {Quantity.FormatCount(names.Count, kind.Noun)}";
        Fields = fields;
        Message = new FormMessage(FormatList(names, ", ") + (fields.Length > 0 ? "" : $"\n{Title}? (y/n)"));
        var apply = new FormAction(fields.Length > 0 ? "Save" : change.Verb, state =>
        {
            if (!_isRunning && ValidateFields())
            {
                _isRunning = true;
                state.View.Keys.FindList(state)?.ClearMarks();
                Apply(state, 0);
            }
        });

        // Cancel comes first so that pressing Enter does not delete by accident.
        Actions = fields.Length > 0
            ? [apply]
            : [new FormAction("Cancel", state => state.Form = null) { ShortcutKeys = "nN" }, apply with { ShortcutKeys = "yY" }];
    }

    public override string Title { get; }

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    public static EntrySelectionForm ForDelete(ConfigKind kind, IReadOnlyList<string> names) =>
        new(kind, names, new Change("Delete", "Removed", item => EntryActions.CreateDeleteRequest(kind, item)));

    public static EntrySelectionForm ForPause(ConfigKind kind, IReadOnlyList<string> names) =>
        new(kind, names, new Change("Pause", "Paused", item => EntryActions.CreateEnableRequest(kind, item, enable: false)));

    public static EntrySelectionForm ForResume(ConfigKind kind, IReadOnlyList<string> names) =>
        new(kind, names, new Change("Resume", "Resumed", item => EntryActions.CreateEnableRequest(kind, item, enable: true)));

    public static EntrySelectionForm ForCheckLabels(IReadOnlyList<string> names)
    {
        var labels = new FormField("Labels", "", "For example, team=web, env=prod. KEY= removes a label")
        {
            Default = "unchanged",
            Validate = text => LabelText.Split(text).Select(CheckChange.ValidateLabel).FirstOrDefault(error => error is not null),
        };
        var group = new FormField("Group", "", "Enter - to remove the checks from their group") { Default = "unchanged" };

        // The fields are read once, because they remain editable while the checks are being changed.
        var change = new Lazy<CheckChange>(() =>
            CheckChange.Label(LabelText.Split(labels.Text), group.Text.Trim() switch { "" => null, "-" => "", var text => text }));
        return new(ConfigKind.Checks, names, new Change("Label", "Updated", item => change.Value.CreateRequest(item)), labels, group);
    }

    private static string FormatList(IReadOnlyList<string> items, string separator) =>
        string.Join(separator, items.Take(MaxListed)) + (items.Count > MaxListed ? $"{separator}and {items.Count - MaxListed} more" : "");

    /// <summary>Stops after the current entry if the user closes the form.</summary>
    private void Apply(AppState state, int index)
    {
        if (index == _names.Count || state.Form != this)
        {
            var summary = $"{_change.Participle} {index - _errors.Count} of {Quantity.FormatCount(_names.Count, _kind.Noun)}";
            state.Notice = (summary, _errors.Count == 0);
            if (state.Form == this)
            {
                List<string> details = [.. _errors, .. _warnings.Distinct()];
                state.Form = details.Count > 0 ? new MessageForm(summary, FormatList(details, "\n")) : null;
            }

            return;
        }

        Message = new FormMessage($"{index} of {_names.Count} done. Esc stops");
        state.Send(new GetConfig { Kind = _kind.Name, Name = _names[index] }, response =>
        {
            if (response is ConfigItem item)
            {
                state.Send(state.WithUser(_change.CreateRequest(item)), Continue);
            }
            else
            {
                Continue(response);
            }
        });

        void Continue(object response)
        {
            if (response is ConfigResult result)
            {
                _warnings.AddRange(result.Warnings.Select(warning => $"Warning: {warning}"));
            }
            else
            {
                _errors.Add($"{_names[index]}: {EntryActions.GetError(response)}");
            }

            Apply(state, index + 1);
        }
    }

    private sealed record Change(string Verb, string Participle, Func<ConfigItem, IMessage> CreateRequest);
}
