namespace ClusterMonitor.Tui.Forms.Settings;

internal sealed class RenameNodeForm : Form
{
    /// <summary>Keeps the form within 24 lines.</summary>
    private const int MaxWarnings = 6;

    private readonly string _nodeId;
    private readonly string _oldName;
    private readonly FormField _name;

    /// <summary>The dry run whose warnings the form shows.</summary>
    private (string Name, CommandSucceeded Result)? _preview;

    public RenameNodeForm(FleetRow node)
    {
        _nodeId = node.Id;
        _oldName = node.Name;
        _name = new FormField("New name", "", "The node keeps its history, alerts and settings")
        {
            IsRequired = true,
            Validate = OptionValidators.ValidateNodeName,
            OnEdited = ClearPreview,
        };
        Fields = [_name];
        Actions = [new FormAction("Rename", Submit) { GetDescription = () => _preview is null ? null : "rename anyway" }];
    }

    public override string Title => $"Rename {_oldName}";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    private void ClearPreview()
    {
        _preview = null;
        Message = new FormMessage("");
    }

    private void Submit(AppState state)
    {
        if (!ValidateFields())
        {
            return;
        }

        var name = _name.Text.Trim();
        if (_preview is { } preview && preview.Name == name)
        {
            Rename(state, name, preview.Result.Warnings);
            return;
        }

        Send(state, new RenameNode { Node = _nodeId, Name = name, DryRun = true }, result =>
        {
            // The user may have closed the form or changed the name in the meantime.
            if (state.Form != this || _name.Text.Trim() != name)
            {
                return;
            }

            if (result.Warnings.Count == 0)
            {
                Rename(state, name, []);
                return;
            }

            _preview = (name, result);
            Message = new FormMessage($"These entries will select different nodes:\n{FormatWarnings(result.Warnings, _oldName, name)}");
        });
    }

    private void Rename(AppState state, string name, IEnumerable<string> confirmedWarnings) =>
        Send(state, new RenameNode { Node = _nodeId, Name = name }, done =>
        {
            state.Notice = (done.Text, true);
            if (state.Form == this || state.Form is null)
            {
                var warnings = done.Warnings.Except(confirmedWarnings).ToList();
                state.Form = warnings.Count == 0 ? null : new MessageForm(done.Text, FormatWarnings(warnings, name, _oldName));
            }
        });

    private void Send(AppState state, RenameNode request, Action<CommandSucceeded> onDone) =>
        state.Send(state.WithUser(request), response =>
    {
        if (response is CommandSucceeded done)
        {
            onDone(done);
            return;
        }

        _preview = null;
        Message = new FormMessage((response as QueryRefused)?.Text ?? AppState.UnknownOutcomeMessage, false);
        FieldToFocus = _name;
    });

    private static string FormatWarnings(IList<string> warnings, string currentName, string otherName)
    {
        var command = $"{CliProgram.Name} node rename {currentName} {otherName} --dry-run";
        var others = warnings.Count > MaxWarnings ? $"\nand {warnings.Count - MaxWarnings} more, which `{command}` lists" : "";
        return string.Join('\n', warnings.Take(MaxWarnings).Select(warning => $"- {warning}")) + others;
    }
}
