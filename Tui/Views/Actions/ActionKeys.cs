namespace ClusterMonitor.Tui.Views.Actions;

/// <summary>Creates the key bindings that run an action on the selected item or show its log.</summary>
internal static class ActionKeys
{
    /// <param name="getTarget">Returns the selected target, or null if nothing is selected.</param>
    public static KeyboardShortcut CreateActionKey(Func<AppState, ActionTarget?> getTarget, int position) =>
        new('x', "action", position, state => Open(state, getTarget(state), isLog: false)) { RequiresOperator = true };

    public static KeyboardShortcut CreateLogKey(Func<AppState, ActionTarget?> getTarget, int position) =>
        new('l', "log", position, state => Open(state, getTarget(state), isLog: true)) { RequiresOperator = true };

    private static void Open(AppState state, ActionTarget? target, bool isLog)
    {
        if (target is { Target: "", Process: null })
        {
            state.Views.OfType<ActionsView>().First().Open(state, target, isLog);
        }
        else if (target is not null && isLog)
        {
            OutputView.Start(state, target, OutputView.LogCommand);
        }
        else if (target is not null)
        {
            state.Form = new ActionForm(target);
        }
    }
}
