namespace ClusterMonitor.Tui.Forms.Settings;

internal sealed class RenameNodeForm : Form
{
    /// <summary>Keeps the form within 24 lines.</summary>
    private const int MaxWarnings = 8;

    private readonly string _nodeId;
    private readonly string _oldName;
    private readonly FormField _name;

    public RenameNodeForm(FleetRow node)
    {
        _nodeId = node.Id;
        _oldName = node.Name;
        _name = new FormField("New name", "", "The node keeps its history, labels and alerts")
        {
            IsRequired = true,
            Validate = OptionValidators.ValidateNodeName,
        };
        Fields = [_name];
        Actions = [new FormAction("Rename", Rename)];
    }

    public override string Title => $"Rename {_oldName}";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    private void Rename(AppState state)
    {
        if (!ValidateFields())
        {
            return;
        }

        state.Send(state.WithUser(new RenameNode { Node = _nodeId, Name = _name.Text.Trim() }), response =>
        {
            if (response is not OperatorDone done)
            {
                Message = new FormMessage((response as QueryRefused)?.Text ?? AppState.UnknownOutcomeMessage, false);
                FieldToFocus = _name;
                return;
            }

            state.Notice = (done.Text, true);
            if (state.Form == this || state.Form is null)
            {
                state.Form = done.Warnings.Count == 0 ? null : new MessageForm(done.Text, FormatWarnings(done.Warnings));
            }
        });
    }

    private string FormatWarnings(IList<string> warnings)
    {
        var command = $"{UnifiedCli.Name} node rename {_name.Text.Trim()} {_oldName} --dry-run";
        var others = warnings.Count > MaxWarnings ? $"; and {warnings.Count - MaxWarnings} more, which `{command}` lists" : "";
        return $"Check these entries: {string.Join("; ", warnings.Take(MaxWarnings))}{others}.";
    }
}
