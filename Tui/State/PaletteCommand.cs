namespace ClusterMonitor.Tui.State;

/// <param name="Arguments">The argument placeholders, such as <c>NODE DURATION REASON</c>, or an empty string if there are none.</param>
/// <param name="Run">Runs the command with the rest of the line. Returns an error message, or null on success.</param>
internal sealed record PaletteCommand(string Name, string Arguments, string Description, Func<AppState, string, string?> Run)
{
    /// <summary>Creates a command that takes no arguments.</summary>
    public PaletteCommand(string name, string description, Action<AppState> run)
        : this(name, "", description, (state, _) =>
        {
            run(state);
            return null;
        })
    {
    }

    /// <summary>Gets whether the command only opens a view, so that it is safe to run after a partial match.</summary>
    public bool IsView { get; init; }

    public Func<AppState, string[], IEnumerable<string>> GetCompletions { get; init; } = static (_, _) => [];
}
