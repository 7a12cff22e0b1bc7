namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>Opens the edit forms for configuration entries. Loads the entry first so that the form shows the current revision.</summary>
internal static class ConfigEditor
{
    public static void Add(AppState state, ConfigKind kind) => state.Form = CreateForm(state, kind, item: null);

    public static void AddLogRule(AppState state) => state.Form = RuleForm.CreateForType("log");

    public static void Edit(AppState state, ConfigKind kind, string name) =>
        Load(state, kind, name, item => CreateForm(state, kind, item));

    public static void Delete(AppState state, ConfigKind kind, string name) => Load(state, kind, name, item =>
        item.Source == ConfigItemSource.Default
            ? new MessageForm(
                $"Built-in {kind.Noun}",
                $"{name} is built in and cannot be deleted. To pause it, press z.")
            : new DeleteEntryForm(kind, item));

    /// <summary>Loads an entry that can be changed, and shows the form that the callback returns, if any.</summary>
    public static void Load(AppState state, ConfigKind kind, string name, Func<ConfigItem, Form?> createForm)
    {
        var view = state.View;
        state.Send(new GetConfig { Kind = kind.Name, Name = name }, response =>
        {
            if (response is not ConfigItem item)
            {
                state.Notice = ((response as QueryRefused)?.Text ?? "no response from the seed", false);
            }
            else if (state.View == view && state.Form is null && state.Prompt is null)
            {
                state.Form = item.Source == ConfigItemSource.File
                    ? new MessageForm($"Read-only {kind.Noun}", $"{name} is defined in a file. To change it, edit:\n{FormatLocation(item)}")
                    : createForm(item);
            }
        });
    }

    public static string FormatLocation(ConfigItem item) => item.Line > 0 ? $"{item.File}:{item.Line}" : item.File;

    private static EntryForm CreateForm(AppState state, ConfigKind kind, ConfigItem? item) =>
        kind == ConfigKind.Checks ? new CheckForm(item)
        : kind == ConfigKind.ScrapeTargets ? new ScrapeTargetForm(item)
        : kind == ConfigKind.Receivers ? new ReceiverForm(state.LiveFleet.Seed.Name, item)
        : item is null ? RuleForm.CreateForType("metric")
        : new RuleForm(item);
}
