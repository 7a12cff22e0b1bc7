using Google.Protobuf;

namespace ClusterMonitor.Tui.State;

/// <param name="IsSuccess">True for success, false for an error, or null for a neutral message.</param>
internal readonly record struct FormMessage(string Text, bool? IsSuccess = null);

/// <param name="hint">The help text shown while the field has focus.</param>
internal sealed class FormField(string label, string text, string hint)
{
    public string Label { get; } = label;
    public string Hint { get; } = hint;
    public string Text { get; set; } = text;

    /// <summary>The allowed values, or an empty list if the field accepts any text.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];

    /// <summary>Gets whether the text is masked on the screen.</summary>
    public bool IsMasked { get; init; }

    /// <summary>Gets or sets a callback that runs after the user changes the text. It can change the text of other fields.</summary>
    public Action? OnEdited { get; set; }

    /// <summary>Determines whether the field applies, given the values of the other fields.</summary>
    public Func<bool> IsApplicable { get; init; } = static () => true;
}

internal sealed record FormAction(string Name, Action<AppState> Run)
{
    /// <summary>The characters that trigger the action when no text field has focus.</summary>
    public string ShortcutKeys { get; init; } = "";
}

internal abstract class Form
{
    public abstract string Title { get; }

    public abstract IReadOnlyList<FormField> Fields { get; }

    /// <summary>The form's buttons, with the default button first.</summary>
    public abstract IReadOnlyList<FormAction> Actions { get; }

    public FormMessage Message { get; protected set; } = new("");

    /// <summary>Gets the number of rows that <see cref="DrawPreview"/> uses if the screen has room for them.</summary>
    public virtual int PreviewHeight => 0;

    public virtual IEnumerable<SeedRequest> GetRequests(AppState state) => [];

    /// <summary>Draws the area between the message and the buttons.</summary>
    public virtual void DrawPreview(Screen screen, Rect area, Theme theme)
    {
    }

    /// <summary>Creates the request that adds a configuration entry, or returns null if the seed is too old to support it.</summary>
    protected static IMessage? CreateAddRequest(AppState state, string kind, string name, string body) =>
        state.LiveFleet.Seed.SupportsConfig
            ? new PutConfig { Kind = kind, Name = name, Body = body, Precondition = new ConfigPrecondition { IfNoneMatch = { "*" } } }
            : null;

    protected void SendCommand(AppState state, IMessage command, Action? onSuccess = null)
    {
        Message = new FormMessage("waiting for a response from the seed");
        state.SendCommand(command, (text, succeeded) =>
        {
            Message = new FormMessage(text, succeeded);
            if (succeeded)
            {
                onSuccess?.Invoke();
            }
        });
    }
}
