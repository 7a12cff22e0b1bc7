using Google.Protobuf;

namespace ClusterMonitor.Tui;

/// <param name="IsGood">Null: neither good nor bad.</param>
internal readonly record struct FormMessage(string Text, bool? IsGood = null);

/// <param name="hint">Shown while the field has the focus.</param>
internal sealed class FormField(string label, string text, string hint)
{
    public string Label { get; } = label;
    public string Hint { get; } = hint;
    public string Text { get; set; } = text;

    /// <summary>The allowed values; empty: any text.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];

    /// <summary>Whether it matters, as the others are filled in.</summary>
    public Func<bool> Matters { get; init; } = static () => true;
}

internal sealed record FormAction(string Name, Action<AppState> Run)
{
    /// <summary>Keys that press it where nothing is typed into.</summary>
    public string Letters { get; init; } = "";
}

internal abstract class Form
{
    public abstract string Title { get; }

    public abstract IReadOnlyList<FormField> Fields { get; }

    /// <summary>The buttons, the one that one goes on with first.</summary>
    public abstract IReadOnlyList<FormAction> Acts { get; }

    public FormMessage Word { get; protected set; } = new("");

    public virtual IEnumerable<SeedRequest> Questions(AppState state) => [];

    protected void Order(AppState state, IMessage order, Action? done = null)
    {
        Word = new FormMessage("asking the seed");
        state.Ask(order, (text, isDone) =>
        {
            Word = new FormMessage(text, isDone);
            if (isDone)
            {
                done?.Invoke();
            }
        });
    }
}
