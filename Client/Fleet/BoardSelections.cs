namespace ClusterMonitor.Client.Fleet;

internal static class BoardSelections
{
    /// <summary>Parses <c>NAME=VALUE</c> terms. A name can be repeated, and an empty value selects all values.</summary>
    /// <exception cref="UsageError">A term has no equals sign.</exception>
    public static IEnumerable<BoardVariable> Parse(IEnumerable<string> terms) => terms
        .Select(term => term.Split('=', 2) is [_, _] pair ? pair : throw new UsageError("a variable must have the form NAME=VALUE"))
        .GroupBy(pair => pair[0], pair => pair[1], StringComparer.Ordinal)
        .Select(values => new BoardVariable { Name = values.Key, Selected = { values.Where(value => value.Length > 0) } });
}
