using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;
using Google.Protobuf;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Changes the marked entries of a kind other than checks, one after the other.</summary>
internal sealed class EntrySelectionForm(
    ConfigKind kind, IReadOnlyList<string> names, string verb, string participle, Func<ConfigItem, IMessage> createRequest)
    : SelectionForm(kind, names, verb, [])
{
    private readonly string _kindName = kind.Name;
    private readonly List<string> _errors = [];
    private readonly List<string> _warnings = [];

    public static SelectionForm ForDelete(ConfigKind kind, IReadOnlyList<string> names) => kind == ConfigKind.Checks
        ? CheckSelectionForm.For(names, "Delete", CheckAction.Remove)
        : new EntrySelectionForm(kind, names, "Delete", "Removed", item => EntryActions.CreateDeleteRequest(kind, item));

    public static SelectionForm ForPause(ConfigKind kind, IReadOnlyList<string> names) => kind == ConfigKind.Checks
        ? CheckSelectionForm.For(names, "Pause", CheckAction.Pause)
        : new EntrySelectionForm(kind, names, "Pause", "Paused", item => EntryActions.CreateEnableRequest(kind, item, enable: false));

    public static SelectionForm ForResume(ConfigKind kind, IReadOnlyList<string> names) => kind == ConfigKind.Checks
        ? CheckSelectionForm.For(names, "Resume", CheckAction.Resume)
        : new EntrySelectionForm(kind, names, "Resume", "Resumed", item => EntryActions.CreateEnableRequest(kind, item, enable: true));

    protected override void Apply(AppState state) => Apply(state, 0);

    /// <summary>Stops after the current entry if the user closes the form.</summary>
    private void Apply(AppState state, int index)
    {
        if (index == Names.Count || state.Form != this)
        {
            ShowOutcome(state, participle, index - _errors.Count, _errors, _warnings);
            return;
        }

        Message = new FormMessage($"{index} of {Names.Count} done. Esc stops");
        state.Send(new GetConfig { Kind = _kindName, Name = Names[index] }, response =>
        {
            if (response is ConfigItem item)
            {
                state.Send(state.WithUser(createRequest(item)), Continue);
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
                _warnings.AddRange(result.Warnings);
            }
            else
            {
                _errors.Add($"{Names[index]}: {EntryActions.GetError(response)}");
            }

            Apply(state, index + 1);
        }
    }
}
