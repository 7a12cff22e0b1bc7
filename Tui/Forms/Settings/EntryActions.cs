using ClusterMonitor.Tui.Forms.Config;
using Google.Protobuf;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Settings;

/// <summary>Makes changes to configuration entries that need no form.</summary>
internal static class EntryActions
{
    /// <summary>Pauses an enabled entry after a confirmation, or resumes a paused one.</summary>
    public static void TogglePause(AppState state, ConfigKind kind, string name) => ConfigEditor.Load(state, kind, name, item =>
    {
        if (!new LoadedEntry(item).IsEnabled)
        {
            Send(state, CreateEnableRequest(kind, item, enable: true), $"Resumed {kind.Noun} {name}");
            return null;
        }

        return new ConfirmationForm($"Pause {kind.Noun}", $"Pause {kind.Noun} {name} until it is resumed?", "Pause", (_, _) =>
        {
            state.Form = null;
            Send(state, CreateEnableRequest(kind, item, enable: false), $"Paused {kind.Noun} {name}");
        });
    });

    public static IMessage CreateEnableRequest(ConfigKind kind, ConfigItem item, bool enable)
    {
        var entry = new LoadedEntry(item);
        var flag = entry.Defaults.IsEnabled() == enable ? null : new HoconScalar(enable ? "true" : "false", quoted: false, default);
        return CreateReplaceRequest(kind, item, entry.OwnSettings.WithValue([ConfigBody.EnabledKey], flag));
    }

    public static DeleteConfig CreateDeleteRequest(ConfigKind kind, ConfigItem item) =>
        new() { Kind = kind.Name, Name = item.Name, Precondition = new ConfigPrecondition { IfMatch = { item.Revision } } };

    /// <param name="body">The new settings. If they are empty, a built-in entry is restored.</param>
    public static void Replace(AppState state, ConfigKind kind, ConfigItem item, HoconObject body, string successText) =>
        Send(state, CreateReplaceRequest(kind, item, body), successText);

    public static void TestReceiver(AppState state, string name)
    {
        state.Notice = ($"sending a test notification to {name}", true);
        state.SendCommand(new TestReceiver { Name = name }, (text, succeeded) => ShowResult(state, succeeded, text, succeeded ? "" : text));
    }

    public static void TestCheck(AppState state, string name)
    {
        state.Notice = ($"testing {name}", true);
        state.Send(new TestCheck { Check = name }, response =>
        {
            var locations = (response as CheckTestResult)?.Locations ?? [];
            var passed = locations.Count(location => location.Result == LocationResult.Passed);
            var lines = locations.Select(location =>
                $"{location.Node}: {CheckTableWriter.FormatResult(location.Result)}  {CheckTableWriter.FormatLocationReason(location)}");
            var summary = $"{name} passed from {passed} of {Quantity.Format(locations.Count, "{location}")}";
            var isResult = response is CheckTestResult;
            ShowResult(state, isResult, summary, isResult ? string.Join('\n', lines) : GetError(response));
        });
    }

    public static string GetError(object response) => (response as QueryRefused)?.Text ?? AppState.UnknownOutcomeMessage;

    private static IMessage CreateReplaceRequest(ConfigKind kind, ConfigItem item, HoconObject body)
    {
        if (body.Fields.Count == 0 && item.DefaultBody.Length > 0)
        {
            return CreateDeleteRequest(kind, item);
        }

        var precondition = new ConfigPrecondition { IfMatch = { item.Revision } };
        return new PutConfig { Kind = kind.Name, Name = item.Name, Body = ConfigJson.Serialize(body), Precondition = precondition };
    }

    private static void Send(AppState state, IMessage request, string successText) =>
        state.Send(state.WithUser(request), response => ShowResult(state, response is ConfigResult, successText, response switch
        {
            ConfigResult result => string.Join('\n', result.Warnings.Select(warning => $"Warning: {warning}")),
            _ => GetError(response),
        }));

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
