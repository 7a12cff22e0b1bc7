namespace ClusterMonitor.Hosting.Output;

public enum OutputColumnKind
{
    /// <summary>A name, an ID or a time.</summary>
    Value,

    /// <summary>A value that is colored if it names a healthy or a failing state.</summary>
    Status,

    /// <summary>A right-aligned value.</summary>
    Number,

    /// <summary>Free text, which is the only kind that is ever shortened.</summary>
    Text,
}

/// <summary>A column of a table that a command prints.</summary>
/// <param name="Priority">On a narrow terminal, lower values are kept first. Columns with the same value are kept together.</param>
public sealed record OutputColumn(string Heading, OutputColumnKind Kind, int Priority)
{
    /// <summary>The priority of a column that is never dropped.</summary>
    public const int Required = 0;

    /// <summary>The priority of a column that a terminal shows only with <c>--wide</c>.</summary>
    public const int WideOnly = int.MaxValue;

    /// <summary>Gets the width below which free text is not shortened.</summary>
    public int MinTextWidth { get; init; } = 20;

    /// <summary>Gets the function that shortens a cell, given the width and the ellipsis.</summary>
    public Func<string, int, string, string> Shorten { get; init; } = LineFitter.Shorten;

    /// <summary>Gets the lines that explain symbols in the cells. They follow the table if the column is shown.</summary>
    public IReadOnlyList<string> Footnotes { get; init; } = [];

    public static OutputColumn Value(string heading, int priority = Required) => new(heading, OutputColumnKind.Value, priority);

    public static OutputColumn Status(string heading, int priority = Required) => new(heading, OutputColumnKind.Status, priority);

    public static OutputColumn Number(string heading, int priority = Required) => new(heading, OutputColumnKind.Number, priority);

    public static OutputColumn Text(string heading, int priority = Required) => new(heading, OutputColumnKind.Text, priority);
}
