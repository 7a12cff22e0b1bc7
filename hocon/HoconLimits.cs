namespace Hocon;

/// <summary>
/// Parser limits. They are far above the needs of any real configuration, and prevent input from exhausting the stack. The limits that
/// depend on the available memory are in <see cref="Parsing.HoconBudget"/>.
/// </summary>
internal static class HoconLimits
{
    /// <summary>The maximum nesting depth of objects and lists, including path elements.</summary>
    public const int MaxDepth = 100;

    /// <summary>The maximum length of one source, in UTF-16 code units.</summary>
    public const int MaxTextLength = 4 << 20;

    public const int MaxIncludeDepth = 20;

    /// <summary>The maximum total number of includes. A file that is included several times is counted each time.</summary>
    public const int MaxIncludes = 200;

    /// <summary>
    /// The maximum recursion depth during resolution. Each frame uses a few hundred bytes, and each link in a substitution chain uses two
    /// or three frames.
    /// </summary>
    public const int MaxResolveDepth = 500;

    /// <summary>
    /// The maximum number of values plus characters in the result. Bounds the size of substitutions that expand exponentially.
    /// </summary>
    public const long MaxResultSize = 16 << 20;
}
