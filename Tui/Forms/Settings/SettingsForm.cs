using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Forms.Settings;

/// <summary>Adds or replaces one configuration entry, unless someone else has changed it in the meantime.</summary>
/// <param name="entry">The entry to edit, or null to add one.</param>
internal abstract class SettingsForm(ConfigKind kind, LoadedEntry? entry) : ConfigChangeForm
{
    public override string Title => Entry is null ? $"New {kind.Noun}" : $"Edit {kind.Noun} {Entry.Name}";

    protected LoadedEntry? Entry => entry;

    /// <summary>Returns the field at which the seed's error for a key path is shown, or null.</summary>
    protected virtual FormField? FindField(string key) => null;

    protected override void OnRejected(AppState state, QueryRefused rejection)
    {
        if (FindField(rejection.Field) is { } field)
        {
            field.Error = ConfigFields.GetFieldError(rejection);
            ShowFieldErrors();
        }
    }

    protected void Put(AppState state, string name, string body)
    {
        name = Entry?.Name ?? name;
        var request = new PutConfig
        {
            Kind = kind.Name,
            Name = name,
            Body = body,
            Precondition = Entry is null ? new() { IfNoneMatch = { "*" } } : new() { IfMatch = { Entry.Item.Revision } },
        };
        SendChange(state, request, $"Saved {kind.Noun} {name}", Entry is null
            ? $"A {kind.Noun} named {name} already exists. Choose another name."
            : $"Someone else has changed or deleted {name}. Cancel and review the change first.");
    }
}
