using System.Text.RegularExpressions;

namespace Hocon;

/// <summary>The source location of a value or an error. Lines and columns are 1-based, and columns count UTF-16 code units.</summary>
/// <param name="Source">The file name, or the name of another source such as <c>MONITOR_SEED_PORT</c>.</param>
/// <param name="Line">The line number, or 0 if the source has no lines.</param>
/// <param name="Column">The column number, or 0 if the source has no lines.</param>
public readonly record struct HoconOrigin(string Source, int Line, int Column)
{
    /// <summary>Formats the location as <c>file:line:column</c>, which editors and terminals recognize as a link.</summary>
    public override string ToString() => Line == 0 ? Source : $"{Source}:{Line}:{Column}";
}

/// <summary>
/// The exception that is thrown when text is not valid HOCON or exceeds a limit. The message is a single line with the location, the error
/// and, where possible, a suggested fix.
/// </summary>
public sealed partial class HoconException : Exception
{
    private static readonly char[] WordDelimiters = [' ', '\t', '\n', '"', '\''];

    /// <param name="problem">
    /// A single-line description of the error, without the location. Credentials in URLs and connection strings are redacted.
    /// </param>
    public HoconException(HoconOrigin origin, string problem)
        : this(HiddenLogin.In(Truncate(problem)), origin)
    {
    }

    private HoconException(string redactedProblem, HoconOrigin origin)
        : base($"{origin}: {redactedProblem}")
    {
        Origin = origin;
        Problem = redactedProblem;
    }

    public HoconOrigin Origin { get; }

    /// <summary>The error message without the location prefix.</summary>
    public string Problem { get; }

    /// <summary>The key that is missing from the block at <see cref="Origin"/>, or null for other errors.</summary>
    public string? MissingKey { get; init; }

    /// <summary>Whether the error refers to the name of the block at <see cref="Origin"/> instead of its contents.</summary>
    public bool IsInvalidName { get; init; }

    /// <summary>
    /// The error without its subject, such as "must be a number", for display after a field label. Null if the error has no such form.
    /// </summary>
    public string? Detail
    {
        get;
        init => field = value is null ? null : HiddenLogin.In(Truncate(value));
    }

    // Truncates the message, because keys and values can be megabytes long. A word that may contain credentials is removed entirely, since
    // a partial word might not be redacted.
    private static string Truncate(string problem)
    {
        const int MaxLength = 1000;
        if (problem.Length <= MaxLength)
        {
            return problem;
        }

        var text = LongWordRegex()
            .Replace(problem, word => word.Value.Contains('@', StringComparison.Ordinal) ? "…" : $"{word.Value[..50]}…");
        return text.Length <= MaxLength ? text
            : $"{text[..(text.LastIndexOfAny(WordDelimiters, MaxLength / 2) + 1)]}…"
                + $"{text[text.IndexOfAny(WordDelimiters, text.Length - (MaxLength / 2))..]}";
    }

    [GeneratedRegex("""[^\s"']{200,}""")]
    private static partial Regex LongWordRegex();
}
