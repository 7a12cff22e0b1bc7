using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Confirms a change to multiple entries, and lists the entries that failed.</summary>
internal abstract class SelectionForm : Form
{
    private const int MaxListed = 8;

    private readonly string _noun;
    private bool _isRunning;

    protected SelectionForm(ConfigKind kind, IReadOnlyList<string> names, string verb, FormField[] fields)
    {
        _noun = kind.Noun;
        Names = names;
        Title = $"{verb} {Quantity.FormatCount(names.Count, kind.Noun)}";
        Fields = fields;
        Message = new FormMessage(FormatList(names, ", ") + (fields.Length > 0 ? "" : $"\n{Title}? (y/n)"));
        var apply = new FormAction(fields.Length > 0 ? "Save" : verb, state =>
        {
            if (!_isRunning && ValidateFields())
            {
                _isRunning = true;
                state.View.Keys.FindList(state)?.ClearMarks();
                Apply(state);
            }
        });

        // Cancel comes first so that pressing Enter does not delete by accident.
        Actions = fields.Length > 0
            ? [apply]
            : [new FormAction("Cancel", state => state.Form = null) { ShortcutKeys = "nN" }, apply with { ShortcutKeys = "yY" }];
    }

    public sealed override string Title { get; }

    public sealed override IReadOnlyList<FormField> Fields { get; }

    public sealed override IReadOnlyList<FormAction> Actions { get; }

    protected IReadOnlyList<string> Names { get; }

    protected abstract void Apply(AppState state);

    /// <param name="participle">The past participle, such as "Paused".</param>
    protected void ShowOutcome(AppState state, string participle, int doneCount, List<string> errors, IEnumerable<string> warnings)
    {
        var summary = $"{participle} {doneCount} of {Quantity.FormatCount(Names.Count, _noun)}";
        state.Notice = (summary, errors.Count == 0);
        if (state.Form == this)
        {
            List<string> details = [.. errors, .. warnings.Distinct().Select(warning => $"Warning: {warning}")];
            state.Form = details.Count > 0 ? new MessageForm(summary, FormatList(details, "\n")) : null;
        }
    }

    private static string FormatList(IReadOnlyList<string> items, string separator) =>
        string.Join(separator, items.Take(MaxListed)) + (items.Count > MaxListed ? $"{separator}and {items.Count - MaxListed} more" : "");
}
