using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Settings;

/// <summary>Makes changes to configuration entries that need no form.</summary>
internal static class EntryActions
{
    /// <summary>Pauses an enabled entry, or resumes a paused one.</summary>
    public static void TogglePause(AppState state, ConfigKind kind, string name) => ConfigEditor.Load(state, kind, name, item =>
    {
        var entry = new LoadedEntry(item);
        var enable = !entry.IsEnabled;
        var flag = entry.Defaults.IsEnabled() == enable ? null : new HoconScalar(enable ? "true" : "false", quoted: false, default);
        var body = entry.OwnSettings.WithValue([ConfigBody.EnabledKey], flag);
        Replace(state, kind, item, body, $"{(enable ? "Resumed" : "Paused")} {kind.Noun} {name}");
        return null;
    });

    /// <param name="body">The new settings. If they are empty, a built-in entry is restored.</param>
    public static void Replace(AppState state, ConfigKind kind, ConfigItem item, HoconObject body, string successText)
    {
        var precondition = new ConfigPrecondition { IfMatch = { item.Revision } };
        var request = state.WithUser(body.Fields.Count == 0 && item.DefaultBody.Length > 0
            ? new DeleteConfig { Kind = kind.Name, Name = item.Name, Precondition = precondition }
            : new PutConfig { Kind = kind.Name, Name = item.Name, Body = ConfigJson.Serialize(body), Precondition = precondition });
        state.Send(request, response => ShowResult(state, response is ConfigResult, successText, response switch
        {
            ConfigResult result => string.Join('\n', result.Warnings.Select(warning => $"Warning: {warning}")),
            _ => GetError(response),
        }));
    }

    public static void TestReceiver(AppState state, string name)
    {
        state.Notice = ($"sending a test notification to {name}", true);
        state.SendCommand(new TestReceiver { Name = name }, (text, succeeded) => ShowResult(state, succeeded, text, succeeded ? "" : text));
    }

    public static void TestCheck(AppState state, string name)
    {
        state.Notice = ($"testing {name}", true);
        state.Send(new TryCheck { Check = name }, response =>
        {
            var locations = (response as CheckTried)?.Places ?? [];
            var passed = locations.Count(location => location.Says == PlaceSays.Good);
            var lines = locations.Select(location =>
                $"{location.Node}: {CheckTableWriter.FormatResult(location.Says)}  {CheckTableWriter.FormatLocationReason(location)}");
            var summary = $"{name} passed from {passed} of {Quantity.Say(locations.Count, "{location}")}";
            ShowResult(state, response is CheckTried, summary, response is CheckTried ? string.Join('\n', lines) : GetError(response));
        });
    }

    public static string GetError(object response) => (response as QueryRefused)?.Text ?? AppState.UnknownOutcomeMessage;

    /// <summary>Shows details in a dialog, because the footer would truncate them. Never interrupts the user's input.</summary>
    private static void ShowResult(AppState state, bool succeeded, string title, string details)
    {
        if (details.Length > 0 && state.Form is null && state.Prompt is null)
        {
            state.Form = new MessageForm(succeeded ? title : "Failed", details);
            state.Notice = ("", true);
        }
        else
        {
            state.Notice = (details.Length == 0 ? title : details.Replace('\n', ' '), succeeded && details.Length == 0);
        }
    }
}
