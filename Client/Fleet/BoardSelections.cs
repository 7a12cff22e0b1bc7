namespace ClusterMonitor.Client.Fleet;

internal static class BoardSelections
{
    /// <summary>Parses <c>NAME=VALUE</c> terms. A name can be repeated, and an empty value selects all values.</summary>
    /// <exception cref="UsageError">A term has no equals sign.</exception>
    public static IEnumerable<BoardVariable> Parse(IEnumerable<string> terms) => terms
        .Select(term => term.Split('=', 2) is [_, _] pair ? pair : throw new UsageError("a variable must have the form NAME=VALUE"))
        .GroupBy(pair => pair[0], pair => pair[1], StringComparer.Ordinal)
        .Select(values => new BoardVariable { Name = values.Key, Selected = { values.Where(value => value.Length > 0) } });

    /// <summary>Creates a query that evaluates only the variables of a board.</summary>
    public static BoardQuery CreateQuery(string board, IEnumerable<string> terms, long nowMs) =>
        new() { Name = board, FromMs = nowMs - 3_600_000, ToMs = nowMs, Variables = { Parse(terms) } };

    /// <summary>Returns a warning for each selected value that is not an option of its variable.</summary>
    public static IEnumerable<string> FindUnknownValues(BoardFrame frame) =>
        from variable in frame.Variables
        from value in variable.Selected.Except(variable.Options)
        let hint = value.Contains('*', StringComparison.Ordinal)
            ? "; patterns are not supported, so repeat the variable for each value"
            : SpellingSuggester.FormatHint(value, variable.Options)
        select $"warning: the variable {variable.Name} has no option \"{value}\"{hint}";
}
