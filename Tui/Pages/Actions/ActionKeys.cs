namespace ClusterMonitor.Tui;

/// <summary>The keys that act on what is selected, and show its log.</summary>
internal static class ActionKeys
{
    /// <param name="selected">Returns null where there is nothing to act on.</param>
    public static PageKey Act(Func<AppState, ActionTarget?> selected, int place) =>
        new('x', "act", place, state => Open(state, selected(state), Ask)) { NeedsOperator = true };

    public static PageKey Log(Func<AppState, ActionTarget?> selected, int place) =>
        new('l', "log", place, state => Open(state, selected(state), ShowLog)) { NeedsOperator = true };

    private static void Ask(AppState state, ActionTarget subject) => state.Form = new ActionForm(subject);

    private static void ShowLog(AppState state, ActionTarget subject) => OutputView.Begin(state, subject, OutputView.Log);

    private static void Open(AppState state, ActionTarget? subject, Action<AppState, ActionTarget> act)
    {
        if (subject is { Target: "", Process: null })
        {
            state.Views.OfType<ActionsView>().First().Open(state, subject);
        }
        else if (subject is not null)
        {
            act(state, subject);
        }
    }
}
