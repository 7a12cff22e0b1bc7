namespace ClusterMonitor.Tui.Views.Actions;

/// <summary>Creates the key bindings that run an action on the selected item or show its log.</summary>
internal static class ActionKeys
{
    /// <param name="getTarget">Returns the selected target, or null if nothing is selected.</param>
    public static KeyboardShortcut CreateActionKey(Func<AppState, ActionTarget?> getTarget, int position) =>
        new('x', "action", position, state => Open(state, getTarget(state), ShowConfirmation)) { RequiresOperator = true };

    public static KeyboardShortcut CreateLogKey(Func<AppState, ActionTarget?> getTarget, int position) =>
        new('l', "log", position, state => Open(state, getTarget(state), ShowLog)) { RequiresOperator = true };

    private static void ShowConfirmation(AppState state, ActionTarget target) => state.Form = new ActionForm(target);

    private static void ShowLog(AppState state, ActionTarget target) => OutputView.Start(state, target, OutputView.LogCommand);

    private static void Open(AppState state, ActionTarget? target, Action<AppState, ActionTarget> handler)
    {
        if (target is { Target: "", Process: null })
        {
            state.Views.OfType<ActionsView>().First().Open(state, target);
        }
        else if (target is not null)
        {
            handler(state, target);
        }
    }
}
