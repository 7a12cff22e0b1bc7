namespace ClusterMonitor.Tui;

/// <param name="Arguments">Names of its arguments, as <c>NODE TIME WHY</c>; empty: none.</param>
/// <param name="Run">Runs it with the rest of the line; returns an error text, or null.</param>
internal sealed record PaletteCommand(string Name, string Arguments, string Meaning, Func<AppState, string, string?> Run)
{
    /// <summary>A command without arguments.</summary>
    public PaletteCommand(string name, string meaning, Action<AppState> run)
        : this(name, "", meaning, (state, _) =>
        {
            run(state);
            return null;
        })
    {
    }

    public Func<AppState, string[], IEnumerable<string>> Choices { get; init; } = static (_, _) => [];
}
